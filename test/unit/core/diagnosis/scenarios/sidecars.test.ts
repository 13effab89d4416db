import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { ago, crashLoopStatus, log, running, terminatedState, waiting } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  isObject,
  serviceFixture,
  timestampedLog,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const mapPods = (fixtures: readonly Fixture[], change: (pod: KubeObject) => Fixture[]): Fixture[] =>
  fixtures.flatMap((fixture) => (isObject(fixture) && fixture.kind === 'Pod' ? change(fixture) : [fixture]));

/** An application that needs a file written by a sidecar that was not injected. */
const withoutSidecar = (): Fixture[] =>
  mapPods(
    workloadFixtures('shop/web', {
      unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) },
      logs: "Error: ENOENT: no such file or directory, open '/vault/secrets/db.json'",
    }),
    (pod) => [{ ...pod, metadata: { ...pod.metadata, annotations: { 'vault.hashicorp.com/agent-inject': 'true' } } }],
  );

/** A pod blocked by a native sidecar proxy that is not ready. */
const withNativeSidecar = (logs: string): Fixture[] =>
  mapPods(workloadFixtures('shop/web', { unhealthy: { 0: waiting('app', 'PodInitializing', '') } }), (pod) => {
    const proxy = { name: 'istio-proxy', image: 'istio/proxyv2:1.24.0', restartPolicy: 'Always' };
    const initContainerStatuses = [running('istio-proxy', { ready: false, started: false })];
    const status = { ...(pod.status as UnknownRecord), phase: 'Pending', startTime: ago(900), initContainerStatuses };
    const updated = { ...pod, spec: { ...(pod.spec as UnknownRecord), initContainers: [proxy] }, status };
    return [
      updated,
      log(
        updated,
        timestampedLog((time) => `${time}\t${logs}`),
        false,
        'istio-proxy',
      ),
    ];
  });
const mesh = (options: UnknownRecord = {}): Fixture[] => [
  ...coreDnsFixtures(),
  ...workloadFixtures('istio-system/istiod', options),
  serviceFixture('istio-system/istiod', 15012),
];

describeScenarios('application depends on a sidecar', {
  'the sidecar is missing because the injector is OOMKilled': {
    expected: ['Deployment/vault-agent-injector pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('vault/vault-agent-injector', { unhealthy: { 0: oomKilled } }),
      ...withoutSidecar(),
    ],
  },
  'the sidecar is missing although the injector is healthy': {
    expected: ['Deployment/web pod.file-missing'],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('vault/vault-agent-injector'), ...withoutSidecar()],
  },
  'the sidecar cannot reach istiod': {
    expected: ['Deployment/istiod pod.memory-limit-exceeded'],
    fixtures: [
      ...mesh({ unhealthy: { 0: oomKilled } }),
      ...withNativeSidecar(
        'warn\tca\tca request failed: dial tcp istiod.istio-system.svc:15012: connect: connection refused',
      ),
    ],
  },
  'the sidecar does not trust the istiod certificate': {
    expected: ['Deployment/web workload.certificate-verification-failed'],
    fixtures: [
      ...mesh(),
      ...withNativeSidecar(
        'warn\tca\tca request failed: tls: failed to verify certificate: x509: certificate signed by unknown authority istiod.istio-system.svc:15012',
      ),
    ],
  },
});

const withRunningInit = (logs: string): Fixture[] =>
  mapPods(workloadFixtures('shop/web', { unhealthy: { 0: waiting('app', 'PodInitializing', '') } }), (pod) => {
    const state = { running: { startedAt: ago(1700) } };
    const initContainerStatuses = [{ name: 'migrate', ready: false, restartCount: 0, state }];
    const status = { ...(pod.status as UnknownRecord), phase: 'Pending', startTime: ago(1800), initContainerStatuses };
    const updated = { ...pod, spec: { ...(pod.spec as UnknownRecord), initContainers: [{ name: 'migrate' }] }, status };
    return [
      updated,
      log(
        updated,
        timestampedLog((time) => `${time} ${logs}`),
        false,
        'migrate',
      ),
    ];
  });
describeScenarios('init container does not finish', {
  'an interrupted migration left a lock': {
    expected: ['Deployment/web workload.migration-failed'],
    fixtures: [...coreDnsFixtures(), ...withRunningInit('INFO Waiting for changelog lock....')],
  },
});

const database = (logs: string): Fixture[] =>
  workloadFixtures('shop/db', { kind: 'StatefulSet', unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) }, logs });
describeScenarios('database has damaged data after a node failure', {
  PostgreSQL: {
    expected: ['StatefulSet/db pod.data-corrupted'],
    fixtures: database('2026-03-03 09:59:00.000 UTC [30] PANIC:  could not locate a valid checkpoint record'),
  },
  'a PostgreSQL replica that fell too far behind': {
    expected: ['StatefulSet/db pod.data-corrupted'],
    fixtures: database(
      '2026-03-03 09:59:00.000 UTC [30] FATAL:  could not receive data from WAL stream: ERROR:  requested WAL segment 000000010000000000000042 has already been removed',
    ),
  },
  Consul: {
    expected: ['StatefulSet/db pod.data-corrupted'],
    fixtures: database('panic: failed to open bolt db: invalid database'),
  },
});
