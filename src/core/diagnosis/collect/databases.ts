import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseIdentity, DatabaseRead } from '../../../contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { isDatabaseOnPath } from '../../evidence/databases/servers.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { SignalBudget } from '../../platform/ports/evidence-sources.ts';
import { type QueryContext, signalBudget, toGapReason } from './run-queries.ts';

type DatabaseContext = Pick<QueryContext, 'settings'> & {
  cluster: Pick<Cluster, 'evidenceSources' | 'getRedactionKey'>;
  /** Set if a request waits for the result, so that a database gets no more time than another source. */
  isAwaited?: boolean | undefined;
};

/** The calls of a model's reply must end before another attempt takes over its conversation. */
const maxSeconds = 45;

/** A database is slowest when its evidence matters most, so it gets twice the time of another source. */
function getBudget({ settings, isAwaited }: DatabaseContext): SignalBudget {
  const budget = settings.signals ?? signalBudget;
  return { ...budget, seconds: Math.min(maxSeconds, isAwaited ? budget.seconds : 2 * budget.seconds) };
}

/** Reads each wanted database that has a source. The results are not yet redacted, and a failure is `unknown`. */
export const readDatabases = (
  context: DatabaseContext,
  isWanted: (database: DatabaseIdentity) => boolean,
): Promise<DatabaseRead[]> =>
  Promise.all(
    (context.cluster.evidenceSources ?? []).flatMap(({ database, readDatabase }) =>
      database && readDatabase && isWanted(database)
        ? readDatabase({ budget: getBudget(context) }).then(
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
