import type { Change } from '../../../../contracts/changes/change.ts';
import { formatFieldName } from '../../../../views/changes/change.ts';

/**
 * Removes what the members of a project may not see. They learn which fields of a cluster-scoped object changed, because
 * that can affect them, but its values only if they own the cluster.
 *
 * @param isOwned - Whether they own a namespace or, for undefined, the cluster.
 */
export function limitChanges(
  changes: readonly Change[],
  isOwned: (namespace: string | undefined) => boolean,
): Change[] {
  return changes.flatMap((change) => {
    const { kind, name } = change.object;
    if (kind.startsWith('AWS::')) return isOwned(undefined) ? change : [];
    const namespace = kind === 'Namespace' ? name : change.object.namespace || undefined;
    if (isOwned(namespace)) return change;
    if (namespace !== undefined) return [];
    const { diff = [], manifest: _, ...rest } = change;
    const fields = [...diff.map(({ path }) => formatFieldName(path)), ...(change.fields ?? [])];
    return { ...rest, message: change.type ?? change.message, ...(fields.length > 0 && { fields }) };
  });
}
