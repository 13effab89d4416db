import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { condition } from '../../../../../support/builders/nodes.ts';
import { event } from '../../../../../support/builders/objects.ts';
import {
  defaultStorageClass,
  persistentVolumeClaim,
  storageClass,
  volume,
} from '../../../../../support/builders/storage.ts';
import { type UnknownRecord, workloadFixtures } from '../../scenarios/fixtures.ts';
import { cart, newImage, pending, rollBack, unscheduled, withPvc, withVolume } from './cart.ts';
import { type Example, fromNamespace } from './example.ts';

const unbound = cart(
  unscheduled('0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.'),
  withPvc('cart-data'),
);
const claim = persistentVolumeClaim('cart-data', { storageClassName: 'standard' });
const bound = (name: string, spec: UnknownRecord = {}): [KubeObject, KubeObject] => [
  persistentVolumeClaim(name, { volumeName: 'pv-1', storageClassName: 'standard', ...spec }, 'Bound'),
  volume('pv-1', { claimRef: { namespace: 'shop', name }, storageClassName: 'standard' }, 'Bound'),
];
const [expanded, expandedVolume] = bound('cart-data', { resources: { requests: { storage: '20Gi' } } });
const resizePending = condition(
  'FileSystemResizePending',
  'True',
  '',
  'Waiting for user to (re-)start a pod to finish file system resize of volume on node.',
);

export const storageExamples: Example[] = [
  {
    cause: 'pod.host-path-invalid',
    evidence: cart(
      pending('ContainerCreating', '', {
        FailedMount:
          'MountVolume.SetUp failed for volume "data" : hostPath type check failed: /mnt/cart is not a directory',
      }),
      { change: withVolume({ hostPath: { path: '/mnt/cart', type: 'Directory' } }) },
    ),
    ...rollBack,
  },
  {
    cause: 'pod.pvc-missing',
    evidence: [
      ...bound('cart-data'),
      ...cart(unscheduled('0/3 nodes are available: persistentvolumeclaim "cart-dta" not found.'), withPvc('cart-dta')),
    ],
    action: 'workload.set-volumes',
    params: { volume: 'data', claim: 'cart-data' },
  },
  {
    cause: 'pod.pvc-in-use',
    evidence: [
      ...bound('cart-data', { accessModes: ['ReadWriteOncePod'] }),
      ...cart(
        unscheduled(
          '0/3 nodes are available: 3 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod.',
        ),
        { ...withPvc('cart-data'), change: newImage },
      ),
    ],
    action: 'workload.set-strategy',
    params: { type: 'Recreate' },
  },
  { cause: 'pod.pvc-unbound', evidence: fromNamespace([claim, ...unbound]) },
  {
    cause: 'pvc.no-default-class',
    evidence: [storageClass('gp3'), persistentVolumeClaim('cart-data'), ...unbound],
    action: 'pvc.set-class',
    params: { className: 'gp3' },
  },
  {
    cause: 'pvc.provisioning-failed',
    evidence: [
      defaultStorageClass,
      claim,
      ...unbound,
      event(
        claim,
        'ProvisioningFailed',
        'failed to provision volume with StorageClass "standard": rpc error: code = InvalidArgument desc = Volume capabilities not supported',
      ),
    ],
  },
  {
    cause: 'pvc.provisioner-unresponsive',
    evidence: [
      defaultStorageClass,
      claim,
      ...unbound,
      event(
        claim,
        'ExternalProvisioning',
        "Waiting for a volume to be created either by the external provisioner 'disk.csi.example' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.",
        { type: 'Normal', first: 3600, count: 240 },
      ),
    ],
  },
  {
    cause: 'pvc.volume-missing',
    evidence: [
      defaultStorageClass,
      persistentVolumeClaim('cart-data', { volumeName: 'pv-9', storageClassName: 'standard' }),
      ...bound('orders-data'),
      ...unbound,
    ],
  },
  {
    cause: 'pvc.volume-already-bound',
    evidence: [
      defaultStorageClass,
      persistentVolumeClaim('cart-data', { volumeName: 'pv-1', storageClassName: 'standard' }),
      ...bound('orders-data'),
      ...unbound,
    ],
  },
  {
    cause: 'pvc.expansion-incomplete',
    evidence: [
      defaultStorageClass,
      expandedVolume,
      { ...expanded, status: { phase: 'Bound', capacity: { storage: '10Gi' }, conditions: [resizePending] } },
      ...workloadFixtures('shop/cart', withPvc('cart-data')),
    ],
    action: 'pod.evict',
    params: { pods: ['cart-52mc9-xa2kp'] },
  },
];
