import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import {
  ago,
  crashLoopStatus,
  deployment,
  event,
  log,
  template,
  terminatedState,
  waiting,
} from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  isObject,
  repeatEveryMinute,
  serviceFixture,
  timestampedLog,
  toPlainTimestamp,
  type UnknownRecord,
  unready,
  workloadFixtures,
} from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const findPod = (fixtures: readonly Fixture[]): KubeObject =>
  fixtures.filter(isObject).find(({ kind }) => kind === 'Pod') as never;

/** A workload whose init container keeps running and writes this log. */
function blockedInInit(qualifiedName: string, initName: string, logs: string): Fixture[] {
  const initStatus = { name: initName, ready: false, restartCount: 0, state: { running: { startedAt: ago(1200) } } };
  return workloadFixtures(qualifiedName, { unhealthy: { 0: waiting('app', 'PodInitializing', '') } }).flatMap(
    (fixture): Fixture[] => {
      if (!isObject(fixture) || fixture.kind !== 'Pod') return [fixture];
      const spec = {
        ...(fixture.spec as UnknownRecord),
        initContainers: [{ name: initName, image: 'hashicorp/vault:1.15' }],
      };
      const status = { ...(fixture.status as UnknownRecord), phase: 'Pending', initContainerStatuses: [initStatus] };
      const updated = { ...fixture, spec, status } as KubeObject;
      return [updated, log(updated, logs, false, initName)];
    },
  );
}

const sealed = workloadFixtures('vault/vault', {
  kind: 'StatefulSet',
  unhealthy: { 0: unready },
  container: { readinessProbe: { exec: { command: ['vault', 'status', '-tls-skip-verify'] } } },
});

const waitsForSecret = workloadFixtures('shop/web', {
  unhealthy: { 0: waiting('app', 'CreateContainerConfigError', 'secret "login" not found') },
  container: { env: [{ name: 'KEY', valueFrom: { secretKeyRef: { name: 'login', key: 'key' } } }] },
});

describeScenarios('root cause is in another component', {
  'a database is down behind a ready connection pooler': {
    expected: ['StatefulSet/db pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/db', { kind: 'StatefulSet', unhealthy: { 0: oomKilled } }),
      serviceFixture('shop/db', 5432),
      ...workloadFixtures('shop/pgbouncer', { env: { DB_HOST: 'db' } }),
      serviceFixture('shop/pgbouncer', 6432),
      ...workloadFixtures('shop/web', {
        env: { DB: 'postgres://pgbouncer:6432/a' },
        unhealthy: { 0: unready },
        logs: repeatEveryMinute(
          'ERROR psycopg2.OperationalError: connection to server at "pgbouncer" (10.96.182.9), port 6432 failed: FATAL:  server login has been failing, try again later (server_login_retry)',
        ),
      }),
    ],
  },
  'a sealed Vault blocks init containers': {
    expected: ['StatefulSet/vault pod.health-check-failing'],
    fixtures: [
      ...coreDnsFixtures(),
      ...sealed,
      event(
        findPod(sealed),
        'Unhealthy',
        'Readiness probe failed: Key                Value\n---                -----\nSeal Type          shamir\nInitialized        true\nSealed             true',
        { count: 210 },
      ),
      serviceFixture('vault/vault', 8200),
      ...blockedInInit(
        'shop/web',
        'vault-agent-init',
        timestampedLog(
          (time) =>
            `${time} [ERROR] agent.auth.handler: error authenticating: error="Error making API request.\\n\\nURL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login\\nCode: 503. Errors:\\n\\n* Vault is sealed" backoff=4m`,
        ),
      ),
    ],
  },
  'a read-only index is logged only as a client warning': {
    expected: ['StatefulSet/es database.read-only'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('log/es', { kind: 'StatefulSet' }),
      serviceFixture('log/es', 9200),
      ...workloadFixtures('log/fluentd', {
        env: { ES: 'http://es:9200' },
        logs: timestampedLog(
          (time) =>
            `${toPlainTimestamp(time)} +0000 [warn]: #0 [es] failed to flush the buffer. retry_times=12 error="cluster_block_exception: index [logs] blocked by: [TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has read-only-allow-delete block];"`,
        ),
      }),
    ],
  },
  'a failing load balancer controller blocks a readiness gate': {
    expected: ['Deployment/aws-load-balancer-controller pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('kube-system/aws-load-balancer-controller', { unhealthy: { 0: oomKilled } }),
      ...workloadFixtures('shop/cart', { age: 920 }).map((fixture): Fixture => {
        if (!isObject(fixture) || fixture.kind !== 'Pod') return fixture;
        const since = { lastTransitionTime: ago(900) };
        const conditions = [
          { type: 'PodScheduled', status: 'True', ...since },
          { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady', ...since },
          { type: 'ContainersReady', status: 'True', ...since },
        ];
        const gate = { conditionType: 'target-health.elbv2.k8s.aws/k8s-shop-cart' };
        const spec = { ...(fixture.spec as UnknownRecord), readinessGates: [gate] };
        return { ...fixture, spec, status: { ...(fixture.status as UnknownRecord), conditions } };
      }),
    ],
  },
  'a failing node autoscaler leaves a pod unschedulable': {
    expected: ['Deployment/karpenter pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('kube-system/karpenter', { unhealthy: { 0: oomKilled } }),
      ...workloadFixtures('shop/fill', {
        nodes: ['node-1', 'node-2', 'node-3'],
        container: { resources: { requests: { cpu: '3500m' } } },
      }),
      ...workloadFixtures('shop/late', {
        nodes: [''],
        unhealthy: { 0: {} },
        container: { resources: { requests: { cpu: '1' } } },
      }).map((fixture): Fixture => {
        if (!isObject(fixture) || fixture.kind !== 'Pod') return fixture;
        const message = '0/3 nodes are available: 3 Insufficient cpu.';
        const conditions = [
          { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message, lastTransitionTime: ago(900) },
        ];
        return { ...fixture, status: { phase: 'Pending', conditions } };
      }),
    ],
  },
  'a failing secrets operator leaves a Secret missing': {
    expected: ['Deployment/external-secrets pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/external-secrets', { unhealthy: { 0: oomKilled } }),
      ...waitsForSecret,
    ],
  },
  'a ready secrets operator is denied access to its provider': {
    expected: ['Deployment/external-secrets workload.dependency-access-denied'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/external-secrets', {
        logs: timestampedLog(
          (time) =>
            `{"level":"error","ts":"${time}","msg":"Reconciler error","ExternalSecret":{"name":"login","namespace":"shop"},"error":"could not get secret data from provider: AccessDeniedException: User: arn:aws:sts::1:assumed-role/eso/1 is not authorized to perform: secretsmanager:GetSecretValue"}`,
        ),
      }),
      ...waitsForSecret,
    ],
  },
  'one failing operator replica does not explain a missing Secret': {
    expected: ['Deployment/external-secrets pod.memory-limit-exceeded', 'Deployment/web pod.reference-missing'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/external-secrets', { nodes: ['node-1', 'node-2'], unhealthy: { 0: oomKilled } }),
      ...waitsForSecret,
    ],
  },
  'a broker blocks publishers because it is low on memory': {
    expected: ['StatefulSet/rabbit database.read-only'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/rabbit', { kind: 'StatefulSet' }),
      serviceFixture('shop/rabbit', 5672),
      ...workloadFixtures('shop/web', {
        env: { BROKER: 'amqp://rabbit:5672' },
        unhealthy: { 0: unready },
        logs: repeatEveryMinute('ERROR amqp publish timed out: connection blocked by broker: low on memory'),
      }),
    ],
  },
  'a healthy operator does not explain a missing Secret': {
    expected: ['Deployment/web pod.reference-missing'],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('ops/external-secrets'), ...waitsForSecret],
  },
  'an OOMKilled primary takes precedence over read-only errors': {
    expected: ['StatefulSet/pg pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/pg', { kind: 'StatefulSet', nodes: ['node-1', 'node-2'], unhealthy: { 0: oomKilled } }),
      serviceFixture('shop/pg', 5432),
      ...workloadFixtures('shop/web', {
        env: { DB: 'postgres://pg:5432/a' },
        unhealthy: { 0: unready },
        logs: repeatEveryMinute('ERROR: cannot execute INSERT in a read-only transaction'),
      }),
    ],
  },
  'an untrusted broker certificate is reported once for all clients': {
    expected: ['Deployment/cart workload.certificate-verification-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/kafka', { kind: 'StatefulSet' }),
      serviceFixture('shop/kafka', 9093),
      ...['cart', 'mail', 'web'].flatMap((name) =>
        workloadFixtures(`shop/${name}`, {
          env: { BROKERS: 'kafka:9093' },
          unhealthy: { 0: unready },
          logs: timestampedLog(
            (time) =>
              `${time} ERROR [Producer clientId=p1] Connection to node -1 (kafka/10.96.93.5:9093) failed authentication due to: SSL handshake failed\nCaused by: javax.net.ssl.SSLHandshakeException: PKIX path building failed`,
          ),
        }),
      ),
    ],
  },
  'a failing CA injector breaks an admission webhook': {
    expected: ['Deployment/cert-manager-cainjector pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/cert-manager-cainjector', { unhealthy: { 0: oomKilled } }),
      ...workloadFixtures('ops/guard'),
      serviceFixture('ops/guard', 443),
      object('ValidatingWebhookConfiguration', 'guard', {
        metadata: { annotations: { 'cert-manager.io/inject-ca-from': 'ops/guard' } },
        webhooks: [
          {
            name: 'pods.guard.io',
            failurePolicy: 'Fail',
            clientConfig: { service: { name: 'guard', namespace: 'ops' } },
          },
        ],
      }),
      ...deployment('web', [{ number: 1, template: template('web'), replicas: 0 }], {
        status: {
          replicas: 0,
          conditions: [
            {
              type: 'ReplicaFailure',
              status: 'True',
              reason: 'FailedCreate',
              message:
                'Internal error occurred: failed calling webhook "pods.guard.io": failed to call webhook: Post "https://guard.ops.svc:443/validate?timeout=10s": x509: certificate signed by unknown authority',
              lastTransitionTime: ago(900),
            },
          ],
        },
      }),
    ],
  },
  'missing cloud credentials are not attributed to the database': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/db'),
      serviceFixture('shop/db', 5432),
      ...workloadFixtures('shop/web', {
        env: { DB: 'postgres://db:5432/a' },
        unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) },
        logs: 'botocore.exceptions.NoCredentialsError: Unable to locate credentials',
      }),
    ],
  },
});
