import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { ago, crashLoopStatus, event, log, terminatedState, waiting } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { coreDnsFixtures, type Fixture, isObject, type UnknownRecord, unready, workloadFixtures } from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const mapPods = (fixtures: readonly Fixture[], change: (pod: KubeObject) => Fixture[]): Fixture[] =>
  fixtures.flatMap((fixture) => (isObject(fixture) && fixture.kind === 'Pod' ? change(fixture) : [fixture]));

/** A workload whose pods all fail kubelet admission. */
const rejectedByKubelet = (reason: string, message: string, container: UnknownRecord = {}): Fixture[] =>
  mapPods(
    workloadFixtures('shop/web', {
      age: 300,
      nodes: ['node-1', 'node-1'],
      unhealthy: { 0: unready, 1: unready },
      container,
    }),
    (pod) => [{ ...pod, status: { phase: 'Failed', reason, message, startTime: ago(300) } }],
  );

describeScenarios('kubelet rejects pods', {
  'GPUs are unavailable because the device plugin is down': {
    expected: ['DaemonSet/nvidia-device-plugin pod.memory-limit-exceeded'],
    fixtures: [
      ...workloadFixtures('kube-system/nvidia-device-plugin', { kind: 'DaemonSet', unhealthy: { 0: oomKilled } }),
      ...rejectedByKubelet(
        'UnexpectedAdmissionError',
        'Pod was rejected: Allocate failed due to no healthy devices present; cannot allocate unhealthy devices nvidia.com/gpu, which is unexpected',
        { resources: { limits: { 'nvidia.com/gpu': '1' } } },
      ),
    ],
  },
  'forbidden sysctl': {
    expected: ['Deployment/web pod.rejected-by-kubelet'],
    fixtures: rejectedByKubelet('SysctlForbidden', 'forbidden sysctl: "net.core.somaxconn" not allowlisted'),
  },
  'CPU and memory cannot be NUMA-aligned': {
    expected: ['Deployment/web pod.rejected-by-kubelet'],
    fixtures: rejectedByKubelet('TopologyAffinityError', 'Resources cannot be allocated with Topology locality'),
  },
});

const driver = 'disk.csi.azure.com';
const withAttachFailure = (message: string): Fixture[] => {
  const name = 'data-db-0';
  const csi = { driver, volumeHandle: 'disk-1' };
  const size = { storage: '10Gi' };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  const creationTimestamp = ago(900_000);
  return [
    object('PersistentVolume', 'pv-1', {
      metadata: { creationTimestamp },
      spec: { capacity: size, accessModes: ['ReadWriteOnce'], claimRef: { namespace: 'shop', name }, csi },
      status: { phase: 'Bound' },
    }),
    object('PersistentVolumeClaim', name, {
      metadata: { creationTimestamp },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: size }, volumeName: 'pv-1' },
      status: { phase: 'Bound', capacity: size },
    }),
    ...mapPods(
      workloadFixtures('shop/db', {
        kind: 'StatefulSet',
        spec: { volumes },
        unhealthy: { 0: waiting('app', 'ContainerCreating', '') },
      }),
      (pod) => {
        const updated = { ...pod, status: { ...(pod.status as UnknownRecord), phase: 'Pending', startTime: ago(900) } };
        return [updated, event(updated, 'FailedAttachVolume', message, { count: 21 })];
      },
    ),
  ];
};
const nodePlugin = (options: UnknownRecord = {}): Fixture[] =>
  workloadFixtures('kube-system/csi-azuredisk-node', {
    kind: 'DaemonSet',
    container: { args: [`--kubelet-registration-path=/var/lib/kubelet/plugins/${driver}/csi.sock`] },
    ...options,
  });

describeScenarios('volume attachment fails', {
  'the CSI controller is OOMKilled and only the node plugin references the driver': {
    expected: ['Deployment/csi-azuredisk-controller pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...nodePlugin(),
      ...workloadFixtures('kube-system/csi-azuredisk-controller', { unhealthy: { 0: oomKilled } }),
      ...withAttachFailure(
        `AttachVolume.Attach failed for volume "pv-1" : timed out waiting for external-attacher of ${driver} CSI driver to attach volume disk-1`,
      ),
    ],
  },
  'the driver is not registered on the node': {
    expected: ['DaemonSet/csi-azuredisk-node pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...nodePlugin({ unhealthy: { 0: oomKilled } }),
      ...withAttachFailure(
        `AttachVolume.Attach failed for volume "pv-1" : CSINode node-1 does not contain driver ${driver}`,
      ),
    ],
  },
});

describeScenarios('init container lacks privileges', {
  'istio-init cannot set iptables rules': {
    expected: ['Deployment/web pod.permission-denied'],
    fixtures: mapPods(
      workloadFixtures('shop/web', { unhealthy: { 0: waiting('app', 'PodInitializing', '') } }),
      (pod) => {
        const spec = {
          ...(pod.spec as UnknownRecord),
          initContainers: [{ name: 'istio-init', image: 'istio/proxyv2:1.24.0' }],
        };
        const initContainerStatuses = [crashLoopStatus('istio-init', 1, 'Error', 9)];
        const updated = {
          ...pod,
          spec,
          status: { ...(pod.status as UnknownRecord), phase: 'Pending', initContainerStatuses },
        };
        return [
          updated,
          log(
            updated,
            "iptables-restore: unable to initialize table 'nat'\n\nError occurred at line: 1",
            true,
            'istio-init',
          ),
        ];
      },
    ),
  },
});
