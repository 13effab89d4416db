import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { condition, node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  crashLoopStatus,
  deployment,
  event,
  pod,
  replicaSetName,
  template,
} from '../../../../support/builders/objects.ts';
import { job } from '../../../../support/builders/platform.ts';
import { persistentVolumeClaim, storageClass } from '../../../../support/builders/storage.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  repeatEveryMinute,
  serviceFixture,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

const api = serviceFixture('default/kubernetes', 443, 6443, { selector: undefined });

/** Events of two pods that were deleted while the network plugin restarted. */
const sandboxTeardownEvents = ['aaaaa', 'bbbbb'].map((suffix) =>
  event(
    pod(`${replicaSetName('cart', 2)}-${suffix}`),
    'FailedKillPod',
    'error killing pod: failed to "KillPodSandbox" for "b541" with KillPodSandboxError: "rpc error: code = Unknown desc = failed to destroy network for sandbox: plugin type=\\"calico\\" failed (delete): connection refused"',
  ),
);

/** A pod whose containers have been ready for `seconds` while load balancer registration is pending. */
function registering(seconds: number): Fixture[] {
  const type = 'target-health.elbv2.k8s.aws/k8s-shop-cart';
  return workloadFixtures('shop/cart', { nodes: ['node-1', 'node-2'], age: seconds + 20 }).map((fixture): Fixture => {
    if ('query' in fixture || fixture.kind !== 'Pod' || !fixture.metadata.name.includes('-xa')) return fixture;
    const since = { lastTransitionTime: ago(seconds) };
    const conditions = [
      { type: 'PodScheduled', status: 'True', ...since },
      { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady', ...since },
      { type: 'ContainersReady', status: 'True', ...since },
      {
        type,
        status: 'False',
        reason: 'Elb.RegistrationInProgress',
        message: 'Target registration is in progress',
        ...since,
      },
    ];
    const spec = { ...(fixture.spec as UnknownRecord), readinessGates: [{ conditionType: type }] };
    return { ...fixture, spec, status: { ...(fixture.status as UnknownRecord), conditions } };
  });
}

const failedJob = {
  failed: 1,
  conditions: [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded', lastTransitionTime: ago(6500) }],
};
const doneJob = { succeeded: 1, conditions: [{ type: 'Complete', status: 'True', lastTransitionTime: ago(6000) }] };

const withCreateFailure = (message: string): KubeObject[] =>
  deployment('cart', [{ number: 1, template: template('cart') }], {
    status: {
      conditions: [
        { type: 'Available', status: 'False', lastTransitionTime: ago(300) },
        { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message, lastTransitionTime: ago(300) },
      ],
    },
  });

/** Applies the label that the driver's Helm chart sets on all components. */
const withDriverLabels = (fixtures: readonly Fixture[]): Fixture[] =>
  fixtures.map((fixture) => {
    if ('query' in fixture || fixture.kind === 'Pod') return fixture;
    const labels = { 'app.kubernetes.io/name': 'aws-ebs-csi-driver' };
    return { ...fixture, metadata: { ...fixture.metadata, labels } };
  });

const spot = node('node-3', [condition('Ready', 'False', 'KubeletNotReady', 'node is shutting down', 90)], {
  spec: { taints: [{ key: 'cloud.google.com/impending-node-termination', effect: 'NoSchedule' }] },
});

/** A WaitForFirstConsumer PVC. Its pod has no scheduling condition until the volume is provisioned. */
const data = persistentVolumeClaim('data', { storageClassName: 'gp2' }, 'Pending', {
  annotations: { 'volume.kubernetes.io/selected-node': 'node-2' },
});
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const binding = workloadFixtures('shop/cart', { nodes: [''], age: 900, spec: { volumes } }).map(
  (fixture): Fixture =>
    'query' in fixture || fixture.kind !== 'Pod' ? fixture : { ...fixture, status: { phase: 'Pending' } },
);

/** A daily CronJob that last ran nine days ago. */
const nightly = (overrides: UnknownRecord = {}) =>
  object('CronJob', 'backup', {
    metadata: { creationTimestamp: ago(9_000_000) },
    spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template: template('backup') } }, ...overrides },
    status: { lastScheduleTime: ago(86_400 * 9) },
  });

const workloadWithTlsError = workloadFixtures('shop/cart', {
  nodes: ['node-2'],
  logs: 'Request log error: remote error: tls: internal error',
});

/** A new ReplicaSet of a Rollout that cannot create pods. */
const canary = withCreateFailure(
  'pods "cart-x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=9, limited: pods=9',
)
  .filter(({ kind }) => kind === 'Deployment')
  .map(({ spec, status }) => {
    const owner = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'cart', uid: 'r1', controller: true };
    return object('ReplicaSet', 'cart-6b8f', { metadata: { ownerReferences: [owner] }, spec, status });
  });

describeScenarios('managed clusters and common add-ons', {
  'healthy: an external service throttles a client': {
    expected: [],
    fixtures: [
      ...coreDnsFixtures(),
      api,
      ...workloadFixtures('shop/feed', {
        logs: repeatEveryMinute('WARN partner says: Too many requests, please try again later.'),
      }),
    ],
  },
  'healthy: the network plugin restarted during pod deletion': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/cart'), ...sandboxTeardownEvents],
  },
  'healthy: load balancer registration is in progress': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...registering(150)],
  },
  'load balancer registration never completes': {
    expected: ['Deployment/cart pod.readiness-gate-unmet'],
    fixtures: [...coreDnsFixtures(), ...registering(900)],
  },
  'healthy: a later Job with a timestamp suffix succeeded': {
    expected: [],
    fixtures: [
      job('velero', 'shop-default-kopia-maintain-job-1772500000123', failedJob),
      job('velero', 'shop-default-kopia-maintain-job-1772503600456', doneJob),
    ],
  },
  'healthy: a later Job with a commit suffix succeeded': {
    expected: [],
    fixtures: [job('shop', 'migrate-3f9c2ab', failedJob), job('shop', 'migrate-77d01e4', doneJob)],
  },
  'a request exceeds the default limit of the namespace': {
    expected: ['Deployment/cart workload.outside-limit-range'],
    fixtures: withCreateFailure(
      'Pod "cart-5c7d-x2k9p" is invalid: spec.containers[0].resources.requests: Invalid value: "1": must be less than or equal to cpu limit of 500m',
    ),
  },
  'a node monitor reports a kernel problem in a small cluster': {
    expected: ['Node/node-2 node.problem-reported'],
    fixtures: [
      node('node-1', [condition('KernelReady', 'True', 'KernelIsReady')]),
      node('node-2', [condition('KernelReady', 'False', 'SoftLockup', 'CPU stuck for 23s')]),
      node('node-3', [condition('KernelReady', 'True', 'KernelIsReady')]),
    ],
  },
  'the CSI controller is down but its node plugins are healthy': {
    expected: ['Deployment/ebs-csi-controller pod.memory-limit-exceeded'],
    fixtures: [
      ...withDriverLabels(
        workloadFixtures('kube-system/ebs-csi-controller', {
          unhealthy: { 0: crashLoopStatus('app', 137, 'OOMKilled') },
        }),
      ),
      ...withDriverLabels(
        workloadFixtures('kube-system/ebs-csi-node', {
          kind: 'DaemonSet',
          nodes: ['node-1', 'node-2', 'node-3'],
          container: { args: ['--kubelet-registration-path=/var/lib/kubelet/plugins/ebs.csi.aws.com/csi.sock'] },
        }),
      ),
      storageClass('gp3', { provisioner: 'ebs.csi.aws.com' }),
      persistentVolumeClaim('data', { storageClassName: 'gp3' }),
    ],
  },
  'healthy: a spot node is being reclaimed': {
    expected: [],
    fixtures: [...coreDnsFixtures(), spot],
  },
  'provisioning fails for a WaitForFirstConsumer volume': {
    expected: ['PersistentVolumeClaim/data pvc.provisioning-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...binding,
      storageClass('gp2', { volumeBindingMode: 'WaitForFirstConsumer' }),
      data,
      event(data, 'ProvisioningFailed', 'Could not create volume "pvc-1": UnauthorizedOperation'),
    ],
  },
  'healthy: a resumed CronJob with a starting deadline': {
    expected: [],
    fixtures: [nightly({ startingDeadlineSeconds: 300 })],
  },
  'a CronJob without a deadline missed its runs': {
    expected: ['CronJob/backup cron.runs-missed'],
    fixtures: [nightly()],
  },
  'healthy: a new kubelet is waiting for its serving certificate': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...workloadWithTlsError, node('node-2', [], { age: 90 })],
  },
  'a kubelet has had no serving certificate for days': {
    expected: ['Node/node-2 node.kubelet-certificate-invalid'],
    fixtures: [...coreDnsFixtures(), ...workloadWithTlsError, node('node-2')],
  },
  'a Rollout exceeds the pod quota': {
    expected: ['Rollout/cart workload.quota-exceeded'],
    fixtures: canary,
  },
});
