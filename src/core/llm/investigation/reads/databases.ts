// Shows what a database is doing, and which pods its clients are.
import * as z from 'zod';
import { formatCount } from '../../../../contracts/common/text.ts';
import {
  type DatabaseClient,
  type DatabaseIdentity,
  type DatabaseRead,
  formatDatabase,
} from '../../../../contracts/diagnosis/databases.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { formatObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { readDatabases } from '../../../diagnosis/collect/databases.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { describeDatabase, findClientWorkload, hasAddress } from '../../../evidence/databases/sessions.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { createEvidenceRedactor } from '../../../platform/common/evidence-redactor.ts';
import { joinLines, maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { limitRecord, type ScopedReader, type ToolResult, toGap } from './reader.ts';
import { isInReadScope, type ReadScope } from './scope.ts';
import { createSourceInput, getAllowedNamespaces, selectSources } from './sources/query.ts';

const maxDatabases = 3;
const overviewLength = 3000;
/** In a cluster whose pods do not fit in one list, each address costs a request. */
const maxLookups = 5;

const isInScope = (scope: ReadScope, { service }: DatabaseIdentity): boolean =>
  service === undefined || isInReadScope(scope, service.namespace);

/**
 * Describes the databases that the rules have read.
 *
 * @param cluster - Contains only what is in scope.
 */
export const describeDatabases = (reader: ScopedReader, cluster: ClusterState): Promise<ToolResult[]> =>
  Promise.all(
    (cluster.databases ?? [])
      .filter((read) => isInScope(reader.context.subject.scope, read))
      .slice(0, maxDatabases)
      .map((read) => describeRead(reader, cluster, read, overviewLength)),
  );

/** Creates the tool that reads a database's sessions. Undefined if no source that the incident may use has any. */
export function createDatabaseTool(reader: ScopedReader): AgentTool | undefined {
  const { context } = reader;
  const { scope, clusterState } = context.subject;
  const sources = selectSources(context, 'readDatabase').filter((source) => {
    const { database } = source;
    if (database === undefined || !isInScope(scope, database)) return false;
    // Without a Service, only the configuration of a project's workloads shows that a shared source is about its database.
    const isOnPath = clusterState.databases?.some(({ host }) => host === database.host);
    return database.service !== undefined || isOnPath || getAllowedNamespaces(context, source) === undefined;
  });
  if (sources.length === 0) return undefined;
  const input = z.strictObject({ source: createSourceInput(sources) });
  const names = sources.flatMap(({ name, database }) => (database ? `${name}: ${formatDatabase(database)}` : []));
  const tool: AgentTool<z.infer<typeof input>> = {
    name: 'database',
    description: `Reads the present sessions, locks, limits and clients of a database. ${names.join(', ')}.`,
    input,
    async run({ source }) {
      const { settings, cluster } = context;
      const reads = await readDatabases({ cluster: { evidenceSources: [source] }, settings }, () => true);
      const [read] = createEvidenceRedactor(await cluster?.getRedactionKey?.()).json(reads);
      if (read === undefined) throw new Error(`source ${source.name} has no database`);
      if (read.result.is === 'unknown') return toGap(`database ${formatDatabase(read)}`, read.result.reason);
      return describeRead(reader, createClusterState(limitRecord(context)), read, maxObservationLength);
    },
  };
  return tool;
}

async function describeRead(
  reader: ScopedReader,
  cluster: ClusterState,
  read: DatabaseRead,
  maxLength: number,
): Promise<ToolResult> {
  const clients = read.result.is === 'read' ? read.result.clients : [];
  const unknown = clients.filter(({ address }) => address && findClientWorkload(cluster, address) === undefined);
  const lines = [...(await traceClients(reader, unknown)), ...describeDatabase(cluster, read)];
  return { type: 'cluster', from: `database ${formatDatabase(read)}`, text: joinLines(lines, maxLength) };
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
