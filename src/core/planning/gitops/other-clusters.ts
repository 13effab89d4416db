// Several clusters can deploy the same files. The Argo CD or Flux objects that do so need not be in any repository.

import pMap from 'p-map';
import { isFailedRead } from '../../../contracts/diagnosis/evidence.ts';
import { type GitOpsKind, gitOpsKinds } from '../../../contracts/gitops/source.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { explainReadError } from '../../diagnosis/collect/run-queries.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { listConnectedClusters } from '../../platform/access/tenancy/clusters.ts';
import { waitAtMost } from '../../platform/common/deadline.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { ClusterObjects } from './proof/environments.ts';

/** A slow cluster must not use up the time for rendering. */
const searchSeconds = 5;

/** The objects that were found, and the clusters that did not answer. */
interface SearchResult {
  found: ClusterObjects[];
  unread: string[];
}

/** Lists the objects of some Argo CD or Flux kinds in all clusters of a tenant, except that of the proposal. */
export async function searchOtherClusters(
  ports: Pick<Ports, 'store' | 'inventory' | 'clusters'>,
  { tenant, cluster: own, id: session }: Pick<Proposal, 'tenant' | 'cluster' | 'id'>,
  kinds: readonly GitOpsKind[],
): Promise<SearchResult> {
  const names = (await listConnectedClusters(ports, tenant)).map(({ id }) => id).filter((id) => id !== own);
  const found: ClusterObjects[] = [];
  async function search(name: string): Promise<void> {
    const cluster = await ports.clusters.open(name, 'reader', { session });
    const lists = await pMap(kinds, async (kind) => {
      const { group, versions, plural } = gitOpsKinds[kind];
      return cluster
        .listByType?.({ kind, group, version: versions[0], plural, namespaced: true }, {})
        .catch((error) => {
          if (isFailedRead(explainReadError(error))) throw error;
          return [];
        });
    });
    // The status of an Application lists all that it deploys, which can be large.
    const objects = lists.flatMap((list = []) => list).map(({ status: _status, ...object }) => object);
    found.push({ cluster: name, objects });
  }
  await waitAtMost(searchSeconds, Promise.allSettled(names.map(search)));
  return {
    found: found.toSorted((a, b) => compareStrings(a.cluster, b.cluster)),
    unread: names.filter((name) => !found.some(({ cluster }) => cluster === name)),
  };
}
