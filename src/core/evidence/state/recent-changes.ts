import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../finding.ts';
import type { ClusterState } from '../types.ts';

/** Returns evidence of a recent change to `field` or its subfields, including the author if known. */
export function findRecentFieldChange(cluster: ClusterState, object: KubeObject, field: string): Evidence | undefined {
  const { kind, metadata } = object;
  const changes = cluster.signals('changes', metadata.namespace);
  if (changes.is !== 'found') return undefined;
  const change = changes.items.find(
    ({ object: changed, fields }) =>
      changed.kind === kind &&
      changed.name === metadata.name &&
      changed.namespace === metadata.namespace &&
      fields?.some((path) => path === field || path.startsWith(`${field}.`) || path.startsWith(`${field}[`)),
  );
  if (change === undefined) return undefined;
  const author = change.by === undefined ? '' : ` by ${change.by}`;
  return {
    from: citeObject({ kind, metadata }),
    message: `${field} changed${author} at ${change.at}`,
  };
}
