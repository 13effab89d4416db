import { gitOpsKinds } from '../../../contracts/gitops/source.ts';
import { isKnownKind, nameKind } from '../../../contracts/kubernetes/any-kind.ts';
import { type AnyKind, type Kind, type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../../platform/ports/cluster.ts';
import { sha256Hex } from '../../platform/store/hash.ts';
import { getDesiredState } from '../changes/desired-state.ts';
import { getController } from '../cluster/workloads/ownership.ts';
import { asRecord } from '../state/parse.ts';
import { kindsWithHealth } from './health.ts';

/** A type of object whose changes are recorded. */
export interface RecordedType extends ResourceType {
  /** The name of its kind. */
  id: AnyKind;
}

const recordedKinds: readonly Kind[] = [
  ...kindsWithHealth,
  ...([
    'CronJob',
    'Service',
    'EndpointSlice',
    'ConfigMap',
    'ServiceAccount',
    'Ingress',
    'Gateway',
    'HTTPRoute',
  ] as const),
  ...(['NetworkPolicy', 'PodDisruptionBudget', 'HorizontalPodAutoscaler', 'ResourceQuota', 'LimitRange'] as const),
  ...(['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'] as const),
  ...(['Namespace', 'Node', 'IngressClass', 'StorageClass', 'PriorityClass'] as const),
  ...(['Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding'] as const),
];

/** The types that are recorded in every cluster. */
export const alwaysRecordedTypes: readonly RecordedType[] = recordedKinds.map((kind) => ({
  kind,
  ...kinds[kind],
  id: kind,
}));

/** Kubernetes itself writes these kinds without an owner reference, or they are secret or very large. */
const unrecordedKinds: ReadonlySet<string> = new Set([
  ...['Secret.core', 'Endpoints.core', 'ComponentStatus.core', 'Event.events.k8s.io', 'IPAddress.networking.k8s.io'],
  ...['CSINode.storage.k8s.io', 'CSIStorageCapacity.storage.k8s.io', 'VolumeAttachment.storage.k8s.io'],
  ...['CertificateSigningRequest.certificates.k8s.io', 'CustomResourceDefinition.apiextensions.k8s.io'],
  // What these deploy is recorded, with its commit.
  ...Object.entries(gitOpsKinds).map(([kind, { group }]) => nameKind({ kind, group })),
]);

/** Selects the types that are recorded besides the {@link alwaysRecordedTypes}, from those that the reader may list. */
export const selectOtherTypes = (readable: readonly ResourceType[]): RecordedType[] =>
  readable
    .map((type) => ({ ...type, id: nameKind(type) }))
    .filter(({ id }) => !isKnownKind(id) && !unrecordedKinds.has(id));

/** These small objects have no generation and their status changes all the time, so metadata does not show an edit. */
export const isListedInFull = ({ id }: RecordedType): boolean =>
  id === 'HorizontalPodAutoscaler' || id === 'ResourceQuota';

/** Whether the status of a type is read too. */
export const hasHealth = ({ id }: Pick<RecordedType, 'id'>): boolean => kindsWithHealth.some((kind) => kind === id);

const digest = (value: unknown): string => sha256Hex(new TextEncoder().encode(JSON.stringify(value))).slice(0, 16);

/** Returns a text that differs whenever an object must be fetched again. */
export function getVersion(type: RecordedType, object: KubeObject): string {
  const { uid, generation, resourceVersion = '', deletionTimestamp, ownerReferences } = object.metadata;
  if (!isListedInFull(type) && (generation === undefined || hasHealth(type))) return resourceVersion;
  // A generation does not cover labels and annotations.
  const desired = getDesiredState(object);
  const content = isListedInFull(type) ? desired : desired.metadata;
  return digest([uid, generation, deletionTimestamp, ownerReferences, content]);
}

const generatedConfigMaps = /^(?:kube-root-ca\.crt|openshift-service-ca\.crt|cluster-autoscaler-status)$/;
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';
/** Only RBAC objects can have longer names. */
const maxNameLength = 253;

/** Whether an object's changes are recorded. Those of a controller's objects follow from other changes. */
export function isRecorded({ id }: RecordedType, { metadata }: KubeObject): boolean {
  if (id === 'Job' || metadata.name.length > maxNameLength) return false;
  if (id !== 'Node' && metadata.ownerReferences?.some(({ controller }) => controller)) return false;
  if (!isKnownKind(id)) return getController({ metadata }) === undefined;
  // The API server lists its own addresses here.
  if (id === 'EndpointSlice') return metadata.namespace !== 'default' || metadata.name !== 'kubernetes';
  const isLock = leaderAnnotation in asRecord(metadata.annotations);
  return id !== 'ConfigMap' || !(isLock || generatedConfigMaps.test(metadata.name));
}
