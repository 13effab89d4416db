import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isAwsResource } from '../../../../contracts/common/resource.ts';
import { simulatedClusterId } from '../../../../contracts/deployment/simulation.ts';
import { type ClusterStateRecord, hasCluster } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import {
  canAccessProject,
  findConnectionOwner,
  getIncidentScope,
  getProjectLimit,
  isInScope,
  type Principal,
} from '../../../../contracts/tenancy/project.ts';
import { toConnectionInfo } from '../../../../views/connectors/connection.ts';
import { listEntries } from '../../../diagnosis/aws/links.ts';
import { attachHistory } from '../../../evidence/history/evidence.ts';
import { maySendLogs } from '../../../knowledge/log-documents.ts';
import { type SearchPorts, searchKnowledge } from '../../../knowledge/retrieval/search.ts';
import { type CodePorts, openCodeReaders } from '../../../planning/gitops/code/reader.ts';
import { selectRuleFindings } from '../../../planning/opinions.ts';
import { listConnections } from '../../../platform/access/connections/connections.ts';
import { openIncidentSources } from '../../../platform/access/evidence-sources/scan-budget.ts';
import { requireCluster } from '../../../platform/access/tenancy/clusters.ts';
import { listProjects } from '../../../platform/access/tenancy/projects.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../../platform/store/keys.ts';
import { loadItems } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { loadCommandInspector } from '../../../policy/command-guard/inspector.ts';
import { loadOfferedRunbooks } from '../../fixes/runbooks.ts';
import { recordToolCall, type SourceToolCall } from '../../tool-call-audit.ts';
import type { InvestigationSubject } from '../subject.ts';
import { openAwsScope } from './aws/account.ts';
import type { ToolContext } from './reader.ts';
import { ownsCluster, type ReadScope, resolveReadScope } from './scope.ts';

/** What is read about: an incident, or the topic of a question outside one. `id` is what pays for the reads. */
export interface ReadTarget
  extends Pick<
    Incident,
    'tenant' | 'id' | 'project' | 'cluster' | 'namespace' | 'workload' | 'resource' | 'located' | 'diagnosis'
  > {
  /** Set to read in every project of the user. `project` then only selects evidence sources and repositories. */
  spansProjects?: true;
}

/** Returns the project that limits reads. For a user who has access to all projects, none limits a question. */
const getLimitingProject = ({ project, spansProjects }: ReadTarget, user: Principal | undefined) =>
  spansProjects && user && !getProjectLimit(user) ? undefined : project;

/**
 * Loads what an investigation of an incident is about, with its scope. It opens no client.
 *
 * @param user - Narrows the scope to the namespaces of this user's projects.
 * @param connected - Narrows the scope to the namespaces to which the cluster's connection is limited.
 * @throws MendgateError `Unprocessable` if the incident has no diagnosis, `Forbidden` if the user cannot access it.
 */
export async function loadSubject(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  incident: ReadTarget,
  clusterState: ClusterStateRecord,
  user?: Principal,
  connected?: readonly string[],
): Promise<InvestigationSubject> {
  const { tenant, id, cluster, spansProjects, diagnosis } = incident;
  const project = getLimitingProject(incident, user);
  if (user !== undefined && !canAccessProject(user, project))
    throw new MendgateError('Forbidden', `incident ${id} is not in any of your projects`, 'Ask an owner for access.');
  if (diagnosis === undefined)
    throw new MendgateError('Unprocessable', `incident ${id} has no diagnosis`, 'Wait for the investigation to end.');
  const projects = await listProjects(store, tenant);
  const shared = (await settings.read(tenant, 'llm')).value.projectsMayRead;
  return {
    scope: resolveReadScope(incident, clusterState, {
      projects,
      cluster,
      project,
      user,
      spansProjects,
      shared,
      connected,
    }),
    resource: listEntries(clusterState.aws)[0]?.object ?? incident.located?.resource ?? incident.resource,
    runbooks: await loadOfferedRunbooks(store, incident),
    inspector: await loadCommandInspector((await settings.read(tenant, 'guard')).value),
    databases: (await listConnections(store, tenant))
      .filter(({ spec }) => spec.type === 'postgres' || spec.type === 'mysql')
      .filter(({ name }) => {
        const owner = findConnectionOwner(projects, name);
        return owner === undefined || isInScope(getIncidentScope(incident), [owner]);
      })
      .map(toConnectionInfo),
    clusterState,
    diagnosis: selectRuleFindings(diagnosis),
    // The evidence for a user's question is newer than the fixes of the rules.
    records: user
      ? []
      : (await loadItems(store, schemas.finding, incidentPartition(tenant, id), prefixes.finding)).map(
          ({ value }) => value,
        ),
    guardrails: (await settings.read(tenant, 'guardrails')).value,
  };
}

type ReadPorts = Pick<Ports, 'store' | 'settings' | 'clock' | 'clusters' | 'aws' | 'inventory' | 'evidence'>;

/**
 * Opens everything that the agent may read about an incident, with the reader identity.
 *
 * @param user - Who asks a question. Reads are then limited to their projects, and return the present state.
 * @throws MendgateError as {@link loadSubject} does, or if the cluster or account cannot be opened.
 */
export async function openReadContext(
  ports: SearchPorts & ReadPorts & CodePorts,
  incident: ReadTarget,
  clusterState: ClusterStateRecord,
  user?: Principal,
): Promise<ToolContext> {
  const context = await openClients(ports, incident, clusterState, user);
  const excludeSamples = context.cluster === undefined || incident.cluster !== simulatedClusterId;
  const search = (text: string) =>
    searchKnowledge(ports, incident.tenant, { text, profile: 'planning', excludeSamples });
  return { ...context, search, code: await openCodeReaders(ports, incident) };
}

/** Like {@link openReadContext}, without the knowledge base and the repositories. */
export async function openClients(
  ports: ReadPorts,
  incident: ReadTarget,
  clusterState: ClusterStateRecord,
  user?: Principal,
): Promise<ToolContext> {
  const { tenant, id: session } = incident;
  const now = user && ports.clock.now();
  const connected = ports.inventory.clusters.find(({ id }) => id === incident.cluster)?.namespaces;
  const shared = {
    subject: await loadSubject(ports, incident, clusterState, user, connected),
    settings: (await ports.settings.read(tenant, 'diagnosis')).value,
    sendLogs: await maySendLogs(ports.settings, tenant),
    now,
    clock: ports.clock,
    sources: await openIncidentSources(ports, incident, {
      cluster: incident.cluster,
      // The Region of a pod's database says nothing about where its logs are.
      aws: incident.resource && isAwsResource(incident.resource) ? clusterState.aws?.subject : undefined,
      session,
    }),
    recordToolCall: (call: SourceToolCall) => recordToolCall(ports, { tenant, incident: incident.id }, call),
  };
  const { aws, probes, notExamined } = clusterState;
  if (probes !== undefined || notExamined !== undefined) return shared;
  const openAws = () => openAwsScope(ports, { ...incident, project: getLimitingProject(incident, user) }, clusterState);
  if (!hasCluster(clusterState)) return { ...shared, aws: await openAws() };
  const cluster = requireCluster(incident);
  const client = await ports.clusters.open(cluster, 'reader', { session });
  // A simulated cluster has nothing to do with a connected account.
  const mayUseAws = !client.isSimulated || aws !== undefined;
  const { subject } = shared;
  const isMember = user !== undefined && getProjectLimit(user) !== undefined;
  return {
    ...shared,
    ...(isMember && { subject: { ...subject, scope: await limitToExisting(subject.scope, client) } }),
    // The cluster can be investigated even if no account opens.
    aws: mayUseAws ? await openAws().catch(() => undefined) : undefined,
    cluster: attachHistory(ports.store, { tenant, cluster, client }, { at: now ?? clusterState.at }),
  };
}

/** Sets {@link ReadScope.existingNamespaces} for a scope that has all of a cluster except other projects' namespaces. */
async function limitToExisting(scope: ReadScope, client: Cluster): Promise<ReadScope> {
  if (!ownsCluster(scope) || scope.connectedNamespaces !== undefined) return scope;
  const listed = await client.list('Namespace', undefined, { omitManagedFields: true }).catch(() => []);
  return { ...scope, existingNamespaces: listed.map(({ metadata }) => metadata.name).concat(scope.namespace ?? []) };
}
