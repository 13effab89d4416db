import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseIdentity, DatabaseRead } from '../../../contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { isDatabaseOnPath } from '../../evidence/databases/servers.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { type QueryContext, signalBudget, toGapReason } from './run-queries.ts';

type DatabaseContext = Pick<QueryContext, 'settings'> & {
  cluster: Pick<Cluster, 'evidenceSources' | 'getRedactionKey'>;
};

/** Reads each wanted database that has a source. The results are not yet redacted, and a failure is `unknown`. */
export const readDatabases = (
  { cluster, settings }: DatabaseContext,
  isWanted: (database: DatabaseIdentity) => boolean,
): Promise<DatabaseRead[]> =>
  Promise.all(
    (cluster.evidenceSources ?? []).flatMap(({ database, readDatabase }) =>
      database && readDatabase && isWanted(database)
        ? readDatabase({ budget: settings.signals ?? signalBudget }).then(
            (result): DatabaseRead => ({ ...database, result }),
            (error): DatabaseRead => ({ ...database, result: { is: 'unknown', reason: toGapReason(error) } }),
          )
        : [],
    ),
  );

/** Adds the sessions, locks and limits of the databases on a path. Returns the same record if none has a source. */
export async function addDatabaseReads(
  context: DatabaseContext,
  record: ClusterStateRecord,
  path: { cluster: ClusterState; workloads: readonly KubeObject[] },
): Promise<ClusterStateRecord> {
  const reads = await readDatabases(context, (database) => isDatabaseOnPath(path.cluster, path.workloads, database));
  if (reads.length === 0) return record;
  const redactor = createEvidenceRedactor(await context.cluster.getRedactionKey?.());
  return { ...record, databases: redactor.json(reads) };
}
