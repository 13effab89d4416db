import type { FieldDiff } from '../../contracts/changes/change.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { copyAsJson, isRecord } from '../../contracts/common/json.ts';
import { AnyKind, type KubeObject, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import type {
  CreateStep,
  DeleteStep,
  EvictStep,
  FieldChange,
  PatchStep,
  PlanStep,
} from '../../contracts/remediation/step.ts';
import type { ValueSource } from '../../contracts/remediation/value-source.ts';
import { ownsClaims } from '../../shared/kubernetes/dependents.ts';
import { findApplier } from '../../shared/kubernetes/field-managers.ts';
import { formatKind } from '../../views/common/resource.ts';
import { diffObjects } from '../evidence/changes/diff.ts';
import { applyChanges, buildGuardedPatch } from './patch.ts';
import { isOnlyRestart } from './restart.ts';

/** The source of a step's values, and overrides for its defaults. */
export interface StepOptions extends Pick<PlanStep, 'byUser'> {
  source: ValueSource;
  title?: string;
  /** Marks a change that cannot be undone, such as growing a volume or running a Job. */
  irreversible?: boolean;
}

/** How a patch is applied, and what its rollback needs besides the inverse patch. */
export type PatchOptions = Pick<PatchStep, 'isReplacement' | 'rollBackLast' | 'rollBackPods'>;

/** Allows for termination grace periods, and for replacements to become ready under a PodDisruptionBudget. */
const removalTimeoutSeconds = 1800;

/**
 * Builds a step that changes fields of an object.
 *
 * @throws MendgateError `Internal` if the object has no uid or the changes do not match it.
 */
export function buildPatchStep(
  object: KubeObject,
  changes: FieldChange[],
  options: StepOptions & PatchOptions,
): PatchStep {
  const step: PatchStep = {
    type: 'kubernetes.patch',
    ...buildBase('Patch', object, options),
    ...buildGuardedPatch(object, changes),
  };
  const isRestart = isOnlyRestart(object, changes);
  // The inverse of a restart is another restart, which is of use only if the pods must load a restored value.
  if (isRestart && !options.rollBackLast) return { ...step, effect: 'restart' };
  // No source declares the annotation of a restart, so it conflicts with no deployment.
  const appliedBy = isRestart ? undefined : findApplier(object);
  return {
    ...step,
    ...(appliedBy !== undefined && { appliedBy, ...(swapsFields(object, changes) && { isSwap: true }) }),
    ...(options.isReplacement && { isReplacement: true }),
    ...(options.rollBackLast && { rollBackLast: true }),
    ...(options.rollBackPods && { rollBackPods: true }),
  };
}

/** The fields that identify an element of a list. With another value, it is another element to a server-side apply. */
const listKeys = ['name', 'port', 'containerPort', 'protocol', 'mountPath'];

/** Whether some changes both remove and add a field, or replace an element of a list. */
function swapsFields(object: KubeObject, changes: readonly FieldChange[]): boolean {
  const fields = diffObjects(object, applyChanges(object, changes));
  const replacesElement = ({ path, before, after }: FieldDiff) =>
    (isRecord(before) && isRecord(after)) || listKeys.includes(String(path.at(-1)));
  const isRemoved = fields.some(({ after }) => after === undefined);
  return fields.some((field) => replacesElement(field) || (isRemoved && field.before === undefined));
}

/** Builds a step that creates an object. It needs a fixed name, so that a retry cannot create a second one. */
export function buildCreateStep(object: KubeObject, options: StepOptions): CreateStep {
  const manifest = copyAsJson(object) as CreateStep['manifest'];
  return { type: 'kubernetes.create', ...buildBase('Create', object, options), manifest };
}

/** What a deletion records besides its object. */
export type DeleteOptions = Pick<DeleteStep, 'dependents' | 'isForced'> & { manifest?: KubeObject };

/** Builds a step that deletes this instance of an object. Without a manifest, it is irreversible. */
export function buildDeleteStep(
  object: KubeObject,
  { manifest, dependents, isForced, ...options }: Omit<StepOptions, 'irreversible'> & DeleteOptions,
): DeleteStep {
  return {
    type: 'kubernetes.delete',
    ...leaveCascade([object]),
    ...buildBase('Delete', object, { ...options, irreversible: manifest === undefined }),
    uid: requireUid(object),
    timeoutSeconds: removalTimeoutSeconds,
    ...(manifest && { manifest: copyAsJson(manifest) as CreateStep['manifest'] }),
    ...(dependents && { dependents }),
    ...(isForced && { isForced }),
  };
}

/** Leaves a removal to a user if Kubernetes would go on to delete objects that Mendgate cannot see. */
function leaveCascade(removed: readonly KubeObject[]): Pick<PlanStep, 'byUser'> {
  if (removed.some(({ kind }) => kind === 'ServiceAccount'))
    return { byUser: { reason: 'the token Secrets of a ServiceAccount are deleted with it' } };
  const owner = removed.find(ownsClaims);
  const reason = `${owner?.kind} ${owner?.metadata.name} has a volume or device claim that must be deleted with it`;
  return owner ? { byUser: { reason } } : {};
}

/**
 * Builds an irreversible step that evicts pods.
 *
 * @param owner - The node or workload that the pods belong to, or the pod itself.
 */
export function buildEvictStep(
  owner: KubeObject,
  pods: readonly KubeObject[],
  options: Omit<StepOptions, 'irreversible'>,
): EvictStep {
  const names = pods.length === 1 ? `pod ${pods[0]?.metadata.name}` : `${pods.length} pods`;
  return {
    type: 'kubernetes.evict',
    ...leaveCascade(pods),
    ...buildBase(owner.kind === 'Pod' ? 'Evict' : `Evict ${names} of`, owner, { ...options, irreversible: true }),
    pods: pods.map((pod) => ({
      namespace: pod.metadata.namespace ?? '',
      name: pod.metadata.name,
      uid: requireUid(pod),
    })),
    timeoutSeconds: removalTimeoutSeconds,
  };
}

function buildBase(verb: string, { kind, metadata: { namespace, name } }: KubeObject, options: StepOptions) {
  const ref: ObjectRef = { kind: AnyKind.parse(kind), ...(namespace !== undefined && { namespace }), name };
  return {
    title: options.title ?? `${verb} ${formatKind(kind)} ${name}`,
    ...(options.byUser && { byUser: options.byUser }),
    ref,
    effect: options.irreversible ? ('irreversible' as const) : ('reversible' as const),
    source: options.source,
    idempotent: true,
  };
}

function requireUid({ kind, metadata }: KubeObject): string {
  if (metadata.uid !== undefined) return metadata.uid;
  throw new MendgateError('Internal', `${kind} ${metadata.name} has no uid`, 'Read the object first.');
}
