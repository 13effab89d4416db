import { expect, test } from 'vitest';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { node } from '../../../../support/builders/nodes.ts';
import { crashLoopStatus, terminatedState } from '../../../../support/builders/objects.ts';
import { fromCluster } from '../causes/examples/example.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { type Fixture, type UnknownRecord, workloadFixtures } from './fixtures.ts';

const runc =
  'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: ';
const withStartError = (message: string, container: UnknownRecord = {}): Fixture[] =>
  workloadFixtures('shop/web', {
    container,
    unhealthy: {
      0: crashLoopStatus('app', 128, 'StartError', 9, {
        lastState: terminatedState(128, 'StartError', 60, { message }),
      }),
    },
  });

describeScenarios('container fails before the application starts', {
  'too many Service environment variables': {
    expected: ['Deployment/web pod.arguments-too-long'],
    fixtures: workloadFixtures('shop/web', {
      unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) },
      logs: 'exec /docker-entrypoint.sh: argument list too long',
    }),
  },
  'memory limit of 512m instead of 512Mi': {
    expected: ['Deployment/web pod.memory-limit-exceeded'],
    fixtures: withStartError(`${runc}container init was OOM-killed (memory limit too low?): unknown`, {
      resources: { limits: { memory: '512m' } },
    }),
  },
});

const killed: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const nodes = ['node-1', 'node-2', 'node-3'];
const unready = { key: 'node.cilium.io/agent-not-ready', effect: 'NoSchedule' };

describeScenarios('network plugin is OOMKilled on all nodes', {
  'reports the OOM kill without a separate networking finding': {
    expected: ['DaemonSet/cilium pod.memory-limit-exceeded'],
    fixtures: [
      ...nodes.map((name) => node(name, [], { spec: { taints: [unready] } })),
      ...workloadFixtures('kube-system/cilium', {
        kind: 'DaemonSet',
        nodes,
        unhealthy: { 0: killed, 1: killed, 2: killed },
      }),
    ],
  },
});

test.each([
  ['Do not use Unconfined', 'apparmor profile not found k8s-deny-write'],
  ['Check mountPath', 'error mounting "/conf" to rootfs at "/etc/app.conf"'],
  ['kubectl describe', 'nvml error: driver not loaded'],
])('a start error without a cause of its own is quoted, with the advice "%s"', async (advice, error) => {
  const { record } = await fromCluster({ fixtures: withStartError(runc + error) })();
  const [finding] = diagnose(record, {}).findings;
  expect(finding?.evidence.map(({ message }) => message).join()).toContain(error);
  expect(finding?.analysis.recommendations?.[0]?.message).toContain(advice);
});
