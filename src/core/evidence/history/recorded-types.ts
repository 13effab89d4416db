import { type Kind, type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../../platform/ports/cluster.ts';
import { sha256Hex } from '../../platform/store/hash.ts';
import { getDesiredState } from '../changes/desired-state.ts';
import { asRecord } from '../state/parse.ts';
import { kindsWithHealth } from './health.ts';

/** A type of object whose changes are recorded. */
export interface RecordedType extends ResourceType {
  /** Unique in a cluster. */
  id: string;
  /** The kind in changes and gaps. It includes the group if a built-in kind has the same name. */
  label: string;
}

const recordedKinds: readonly Kind[] = [
  ...kindsWithHealth,
  ...(['CronJob', 'Service', 'ConfigMap', 'ServiceAccount', 'Ingress', 'Gateway', 'HTTPRoute'] as const),
  ...(['NetworkPolicy', 'PodDisruptionBudget', 'HorizontalPodAutoscaler', 'ResourceQuota', 'LimitRange'] as const),
  ...(['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'] as const),
  ...(['Namespace', 'Node', 'IngressClass', 'StorageClass', 'PriorityClass'] as const),
  ...(['Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding'] as const),
];
const builtInTypes: readonly ResourceType[] = recordedKinds.map((kind) => ({ kind, ...kinds[kind] }));

/** Lists the built-in types, followed by the given custom resources. */
export function listRecordedTypes(custom: readonly ResourceType[]): RecordedType[] {
  const isBuiltIn = ({ group, plural }: ResourceType) =>
    builtInTypes.some((type) => type.group === group && type.plural === plural);
  return [
    ...builtInTypes.map((type) => ({ ...type, id: type.kind, label: type.kind })),
    ...custom
      .filter((type) => !isBuiltIn(type))
      .map((type) => {
        const id = `${type.kind}.${type.group}`;
        const isAmbiguous = Object.hasOwn(kinds, type.kind);
        return { ...type, id, label: isAmbiguous ? id : type.kind };
      }),
  ];
}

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
  const isLock = leaderAnnotation in asRecord(metadata.annotations);
  return id !== 'ConfigMap' || !(isLock || generatedConfigMaps.test(metadata.name));
}
