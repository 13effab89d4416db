// Shows what a database is doing and which pods its clients are, and lets a model query its catalog.
import * as z from 'zod';
import type { DatabaseClient, DatabaseIdentity, DatabaseRead } from '../../../../contracts/diagnosis/databases.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { formatObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { formatCount, normalizeLine } from '../../../../text/text.ts';
import { formatDatabase } from '../../../../views/diagnosis/databases.ts';
import { readDatabases } from '../../../diagnosis/collect/databases.ts';
import { toGapReason } from '../../../diagnosis/collect/run-queries.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { compactDefinition, describeCatalog, namedTypes } from '../../../evidence/databases/catalog.ts';
import { describeClient } from '../../../evidence/databases/client.ts';
import { isDatabaseOnPath } from '../../../evidence/databases/servers.ts';
import { describeDatabase, findClientWorkload, hasAddress } from '../../../evidence/databases/sessions.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { maskDefinition } from '../../../platform/common/code-masking.ts';
import { createEvidenceRedactor } from '../../../platform/common/evidence-redactor.ts';
import { maskText } from '../../../platform/common/masking.ts';
import type { CatalogResult } from '../../../platform/ports/evidence-sources.ts';
import { joinLines, maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { findFocus } from './focus.ts';
import { limitRecord, type ScopedReader, type ToolContext, type ToolResult, toGap, toNotice } from './reader.ts';
import { isInReadScope, ownsCluster, type ReadScope } from './scope.ts';
import { getAllowedNamespaces, getBudget, type SourceWith, selectSources } from './sources/query.ts';

type Source = SourceWith<'readDatabase'> & { database: DatabaseIdentity };

const maxDatabases = 3;
const overviewLength = 3000;
/** The first request waits for a database that the rules did not need. */
const overviewSeconds = 3;
const maxValueLength = 4000;
/** In a cluster whose pods do not fit in one list, each address costs a request. */
const maxLookups = 5;

const isInScope = (scope: ReadScope, { service }: DatabaseIdentity): boolean =>
  service === undefined || isInReadScope(scope, service.namespace);

/** Lists the sources whose sessions the incident may read. */
function listSources(context: ToolContext): Source[] {
  const { scope, clusterState } = context.subject;
  return selectSources(context, 'readDatabase').filter((source): source is Source => {
    const { database } = source;
    if (database === undefined || !isInScope(scope, database)) return false;
    // Without a Service, only the configuration of a project's workloads shows that a shared source is about its database.
    const isOnPath = clusterState.databases?.some(({ host }) => host === database.host);
    return database.service !== undefined || isOnPath || getAllowedNamespaces(context, source) === undefined;
  });
}

/** A catalog cannot be divided, and only a Service or an owner says that a server in scope has no other project's data. */
const mayReadCatalog = (
  { subject: { scope }, sources = [] }: ToolContext,
  { service, host }: DatabaseIdentity,
): boolean =>
  service !== undefined ||
  ownsCluster(scope) ||
  sources.some(({ isProjectSource, database }) => isProjectSource && database?.host === host);

/**
 * Describes the databases of an incident. The rules read none if pods cannot run, for which a database can be the reason.
 *
 * @param cluster - Contains only what is in scope.
 */
export async function describeDatabases(reader: ScopedReader, cluster: ClusterState): Promise<ToolResult[]> {
  const { context } = reader;
  const reads = cluster.databases ?? (await readOnPath(context, cluster));
  return Promise.all(
    reads
      .filter((read) => isInScope(context.subject.scope, read))
      .slice(0, maxDatabases)
      .map((read) => describeRead(reader, cluster, read, overviewLength)),
  );
}

async function readOnPath(context: ToolContext, cluster: ClusterState): Promise<DatabaseRead[]> {
  const sources = listSources(context);
  if (sources.length === 0) return [];
  const workloads = listWorkloads(context, cluster);
  const onPath = sources.filter(({ database }) => isDatabaseOnPath(cluster, workloads, database));
  const signals = { ...getBudget(context), seconds: overviewSeconds };
  return readSources(
    { ...context, settings: { ...context.settings, signals } },
    cluster,
    onPath.slice(0, maxDatabases),
  );
}

const listWorkloads = ({ subject }: ToolContext, cluster: ClusterState) =>
  findFocus(cluster, subject).workloads.map(({ object }) => object);

async function readSources(context: ToolContext, cluster: ClusterState, evidenceSources: Source[]) {
  const path = { cluster, workloads: listWorkloads(context, cluster) };
  const reading = { cluster: { evidenceSources }, settings: context.settings, isAwaited: true };
  const reads = await readDatabases(reading, () => true, path);
  return createEvidenceRedactor(await context.cluster?.getRedactionKey?.()).json(reads);
}

const Input = z.strictObject({
  sql: z.string().optional(),
  source: z.string().max(300).optional().describe('If there are several'),
  database: z.string().max(63).optional().describe("PostgreSQL. Default: the incident's"),
});

/** Creates the tool that reads a database. Its definition is the same for every incident. Undefined without such a source. */
export function createDatabaseTool(reader: ScopedReader): AgentTool | undefined {
  const { context } = reader;
  if (selectSources(context, 'readDatabase').length === 0) return undefined;
  const tool: AgentTool<z.infer<typeof Input>> = {
    name: 'database',
    description:
      "Without sql, reads a database's sessions and locks again. With it, runs one standard SELECT of pg_catalog, or " +
      "MySQL's information_schema or mysql.user. No table rows or string_agg. Code and statements can be selected, not searched.",
    input: Input,
    isVolatile: true,
    async run({ sql, source: name, database }) {
      const sources = listSources(context);
      const source = findSource(context, sources, name);
      if (source === undefined) {
        const names = sources.map((item) => formatDatabase(item.database)).join(', ');
        return toNotice('database', names ? `Set source to one of ${names}.` : 'This incident may read no database.');
      }
      if (sql) return runQuery(context, source, sql, database);
      const cluster = createClusterState(limitRecord(context));
      const [read] = await readSources(context, cluster, [source]);
      if (read === undefined) throw new Error(`source ${source.name} has no database`);
      if (read.result.is === 'unknown') return toGap(`database ${formatDatabase(read)}`, read.result.reason);
      return describeRead(reader, cluster, read, maxObservationLength);
    },
  };
  return tool;
}

/** Finds a source by its name or by that of its database. The default is the only one, or the only one on the path. */
function findSource(
  { subject }: ToolContext,
  sources: readonly Source[],
  name: string | undefined,
): Source | undefined {
  const named = sources.find((source) => [source.name, formatDatabase(source.database)].includes(name ?? ''));
  if (name !== undefined) return named;
  const recorded = subject.clusterState.databases?.map(formatDatabase) ?? [];
  const onPath = sources.filter(({ database }) => recorded.includes(formatDatabase(database)));
  return [sources, onPath].find(({ length }) => length === 1)?.[0];
}

async function runQuery(
  context: ToolContext,
  source: Source,
  sql: string,
  wanted: string | undefined,
): Promise<ToolResult> {
  const name = `database ${formatDatabase(source.database)}`;
  if (!mayReadCatalog(context, source.database))
    return toGap(
      `catalog of ${name}`,
      "it may have other projects' objects. An owner can assign its source to this project",
    );
  if (source.queryCatalog === undefined) return toGap(`catalog of ${name}`, 'its source cannot be queried');
  const from = `${name}: ${normalizeLine(sql.replace(/\s+/g, ' '), 200)}`;
  const recorded = context.subject.clusterState.databases?.find(
    (read) => formatDatabase(read) === formatDatabase(source.database),
  );
  try {
    const database = wanted ?? recorded?.catalog?.database;
    const result = await source.queryCatalog({ sql, database, budget: getBudget(context) });
    return result.is === 'rows' ? { type: 'cluster', from, text: renderRows(result) } : toNotice(from, result.reason);
  } catch (error) {
    return toGap(`catalog of ${name}`, maskText(toGapReason(error)));
  }
}

/** Writes one line for each row. A definition is masked before it is cut, and long rows are cut to make room for others. */
function renderRows({ database, columns, omitted = [], rows, isCut }: Extract<CatalogResult, { is: 'rows' }>): string {
  const renderValue = (value: string | null, index: number) => {
    if (value === null) return 'NULL';
    return normalizeLine(
      columns[index]?.masked ? compactDefinition(maskDefinition(value)) : value.replace(/\s+/g, ' '),
      maxValueLength,
    );
  };
  const count = `${isCut ? 'Only the first ' : ''}${formatCount(rows.length, 'row')}${database ? ` in database ${database}` : ''}`;
  const lines = rows.map((row) => row.map(renderValue).join(' | '));
  const head = `${count}: ${columns.map(({ name }) => name).join(' | ')}`;
  const note = omitted.length > 0 ? [`Left out, because not available: ${omitted.join(', ')}`] : [];
  const all = [...note, head, ...lines];
  const fits = (width: number) =>
    all.reduce((sum, { length }) => sum + Math.min(length, width) + 1, 0) <= maxObservationLength;
  return joinLines(all, maxObservationLength, [maxValueLength, maxValueLength / 2].find(fits) ?? maxValueLength / 4);
}

async function describeRead(
  reader: ScopedReader,
  cluster: ClusterState,
  read: DatabaseRead,
  maxLength: number,
): Promise<ToolResult> {
  const clients = read.result.is === 'read' ? read.result.clients : [];
  const unknown = clients.filter(({ address }) => address && findClientWorkload(cluster, address) === undefined);
  const catalog = [...describeClient(cluster, read), ...describeAllowedCatalog(reader.context, read)];
  const lines = [...(await traceClients(reader, unknown)), ...describeDatabase(cluster, read, catalog)];
  return { type: 'cluster', from: `database ${formatDatabase(read)}`, text: joinLines(lines, maxLength) };
}

function describeAllowedCatalog(context: ToolContext, { catalog, ...read }: DatabaseRead): string[] {
  if (catalog === undefined || !mayReadCatalog(context, read)) return [];
  const sections = catalog.sections.filter(({ type }) => context.sendLogs || !namedTypes.includes(type));
  return describeCatalog({ ...catalog, sections });
}

/** Names the workloads of some clients, which may be in any namespace in scope. Those with the most connections come first. */
async function traceClients(reader: ScopedReader, clients: readonly DatabaseClient[]): Promise<string[]> {
  if (clients.length === 0) return [];
  const pods = await findPods(reader, [...new Set(clients.flatMap(({ address }) => address ?? []))]);
  const traced = clients.flatMap(({ address = '', connections }) => {
    const [pod, other] = pods.filter((candidate) => hasAddress(candidate, address));
    return pod && !other ? { address, connections, owner: formatObjectRef(getPodOwner(pod)) } : [];
  });
  return [...Map.groupBy(traced, ({ owner }) => owner)]
    .map(([owner, group]) => ({
      owner,
      connections: group.reduce((sum, { connections }) => sum + connections, 0),
      addresses: [...new Set(group.map(({ address }) => address))].join(', '),
    }))
    .sort((a, b) => b.connections - a.connections)
    .slice(0, maxLookups)
    .map(
      ({ owner, connections, addresses }) =>
        `${owner} holds ${formatCount(connections, 'connection')} from ${addresses}`,
    );
}

async function findPods(reader: ScopedReader, addresses: readonly string[]): Promise<readonly Pod[]> {
  const all = await reader.search({ kind: 'Pod' });
  const lookUp = (podIP: string) => reader.search({ kind: 'Pod' }, { podIP });
  const lists = [all, ...(all.isCut ? await Promise.all(addresses.slice(0, maxLookups).map(lookUp)) : [])];
  const objects = lists.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  return parsePods([...new Map(objects.map((pod) => [pod.metadata.uid, pod])).values()]).valid;
}
