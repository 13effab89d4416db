import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { ClusterState } from '../types.ts';

/** Returns the collected log of a container's previous and current run. */
export function readLog(cluster: ClusterState, { metadata }: Pod, container: string): string {
  return [true, false]
    .map((previous) => cluster.logs({ namespace: metadata.namespace ?? '', pod: metadata.name, container, previous }))
    .flatMap((log) => (log.is === 'found' ? [log.text] : []))
    .join('\n');
}
