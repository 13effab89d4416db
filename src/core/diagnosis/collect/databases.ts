import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import {
  type CatalogSummary,
  type DatabaseIdentity,
  type DatabaseRead,
  isResponsive,
} from '../../../contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { listDeniedNames, listMentionedNames, listUsedDatabases } from '../../evidence/databases/catalog.ts';
import { isDatabaseOnPath } from '../../evidence/databases/servers.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { maskDefinition } from '../../platform/common/code-masking.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { EvidenceClient, SignalBudget } from '../../platform/ports/evidence-sources.ts';
import { explainReadError, type QueryContext, signalBudget, toGapReason } from './run-queries.ts';

type DatabaseContext = {
  settings: Pick<QueryContext['settings'], 'signals'>;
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

/** The catalog adds to what a database is doing, and must not delay an incident for long. */
const catalogSeconds = 5;

/** The workloads whose databases are read. */
interface Path {
  cluster: ClusterState;
  workloads: readonly KubeObject[];
}

/**
 * Reads each wanted database that has a source. The results are not yet redacted, and a failure is `unknown`.
 *
 * @param path - Selects the part of a catalog that is read.
 */
export const readDatabases = (
  context: DatabaseContext,
  isWanted: (database: DatabaseIdentity) => boolean,
  path?: Path,
): Promise<DatabaseRead[]> =>
  Promise.all(
    (context.cluster.evidenceSources ?? []).flatMap(({ database, readDatabase, readCatalog }) => {
      if (!database || !readDatabase || !isWanted(database)) return [];
      const budget = getBudget(context);
      return readDatabase({ budget }).then(
        (result) => addCatalog({ ...database, result }, readCatalog, budget, path),
        (error): DatabaseRead => ({ ...database, result: { is: 'unknown', ...explainReadError(error) } }),
      );
    }),
  );

/** A server that is slow or full gets no further load. */
async function addCatalog(
  read: DatabaseRead,
  readCatalog: EvidenceClient['readCatalog'],
  budget: SignalBudget,
  path: Path | undefined,
): Promise<DatabaseRead> {
  if (readCatalog === undefined || !isResponsive(read)) return read;
  const catalog = await readCatalog({
    databases: path ? listUsedDatabases(path.cluster, path.workloads, read) : [],
    names: path ? listDeniedNames(path.cluster, path.workloads) : [],
    mentioned: path ? listMentionedNames(path.cluster, path.workloads) : [],
    budget: { ...budget, seconds: Math.min(budget.seconds, catalogSeconds) },
  }).catch((error): CatalogSummary => ({ sections: [], unread: toGapReason(error) }));
  // As in a log, a token in code has no field whose name would give it away.
  for (const entry of catalog.sections.flatMap(({ entries }) => entries))
    entry.definition &&= maskDefinition(entry.definition);
  return { ...read, catalog };
}

/** Adds the sessions, locks, limits and catalogs of the databases on a path. Returns the same record if none has a source. */
export async function addDatabaseReads(
  context: DatabaseContext,
  record: ClusterStateRecord,
  path: Path,
): Promise<ClusterStateRecord> {
  const reads = await readDatabases(
    context,
    (database) => isDatabaseOnPath(path.cluster, path.workloads, database),
    path,
  );
  if (reads.length === 0) return record;
  const redactor = createEvidenceRedactor(await context.cluster.getRedactionKey?.());
  return { ...record, databases: redactor.json(reads) };
}
