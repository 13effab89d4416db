import { node } from '../../../../support/builders/nodes.ts';
import { crashLoopStatus, terminatedState, waiting } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { type Fixture, type UnknownRecord, workloadFixtures } from './fixtures.ts';

const withCreateError = (message: string): Fixture[] =>
  workloadFixtures('shop/web', { unhealthy: { 0: waiting('app', 'CreateContainerError', message) } });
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
  'seccomp profile is missing on the node': {
    expected: ['Deployment/web pod.profile-missing'],
    fixtures: withCreateError(
      'failed to create containerd container: cannot load seccomp profile "/var/lib/kubelet/seccomp/profiles/audit.json": open /var/lib/kubelet/seccomp/profiles/audit.json: no such file or directory',
    ),
  },
  'AppArmor profile is not loaded': {
    expected: ['Deployment/web pod.profile-missing'],
    fixtures: withCreateError(
      'failed to create containerd container: failed to generate apparmor spec opts: apparmor profile not found k8s-deny-write',
    ),
  },
  'too many Service environment variables': {
    expected: ['Deployment/web pod.arguments-too-long'],
    fixtures: workloadFixtures('shop/web', {
      unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) },
      logs: 'exec /docker-entrypoint.sh: argument list too long',
    }),
  },
  'GPU driver is not loaded': {
    expected: ['Deployment/web pod.start-failed'],
    fixtures: withStartError(
      `${runc}error during container init: error running hook #0: error running hook: exit status 1, stdout: , stderr: Auto-detected mode as 'legacy'\nnvidia-container-cli: initialization error: nvml error: driver not loaded: unknown`,
      { resources: { limits: { 'nvidia.com/gpu': '1' } } },
    ),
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
