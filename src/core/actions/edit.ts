import { copyAsJson, type Json } from '../../contracts/common/json.ts';
import { AnyKind, type KubeObject } from '../../contracts/kubernetes/core.ts';
import type { FieldChange } from '../../contracts/remediation/step.ts';
import { formatResource } from '../../views/common/resource.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import { type Difference, diffValues } from '../platform/common/diff.ts';
import { formatPointer } from '../platform/common/json.ts';
import type { ActionContext, ActionRefusal, Write } from './action.ts';

/** Lists the objects of a kind, or none if they could not be read. Do not use it to prove that an object is absent. */
export function listKnown(cluster: ClusterState, kind: AnyKind, namespace: string | undefined): readonly KubeObject[] {
  const listed = cluster.list(kind, namespace);
  return listed.is === 'found' ? listed.objects : [];
}

/** Finds the object that an action is called on. Refuses one that is unreadable, gone or being deleted. */
export function findTarget({
  target,
  cluster,
}: Pick<ActionContext, 'target' | 'cluster'>): { object: KubeObject } | ActionRefusal {
  const label = formatResource(target);
  const kind = AnyKind.safeParse(target.kind).data;
  if (kind === undefined)
    return {
      refused: `${target.kind} is not a built-in kind: write it with its API group, as in Certificate.cert-manager.io`,
    };
  const found = cluster.get({ kind, namespace: target.namespace, name: target.name });
  if (found.is === 'unknown') return { refused: `${label} could not be read: ${found.reason}` };
  if (found.is === 'absent') return { refused: `${label} no longer exists: diagnose again` };
  return found.object.metadata.deletionTimestamp ? { refused: `${label} is being deleted` } : { object: found.object };
}

/**
 * Returns the patch for the edits that `edit` makes to a copy of the object. Write values as the API server stores them
 * (canonical quantities, defaults filled in, no empty lists), because the rollback tests them.
 */
export function editObject<T extends KubeObject>(
  object: T,
  edit: (draft: T) => void,
): Extract<Write, { verb: 'patch' }> {
  const draft = structuredClone(object);
  edit(draft);
  return { verb: 'patch', object, changes: diffFields([], object, draft) };
}

/** Computes the smallest field changes between two values. A list whose elements were added or moved is replaced. */
export const diffFields = (root: readonly string[], before: unknown, after: unknown): FieldChange[] =>
  diffValues(before, after, [...root], diffNamedElements).map((change) => ({
    ...change,
    path: formatPointer(change.path),
    ...(change.after !== undefined && { after: copyAsJson(change.after) as Json }),
  }));

/** Only named elements are patched in place, because a patch identifies an element by testing its name. */
function diffNamedElements(before: unknown, after: unknown, path: string[]): Difference[] | undefined {
  if (!Array.isArray(before) || !Array.isArray(after) || before.length !== after.length) return undefined;
  const names = before.map((item) => asRecord(item).name);
  if (names.some((name, index) => name === undefined || name !== asRecord(after[index]).name)) return undefined;
  return before.flatMap((item, index) => diffValues(item, after[index], [...path, String(index)], diffNamedElements));
}
