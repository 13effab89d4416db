import { alarmKind, leadsToCluster } from '../../../contracts/aws/resources.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { type AnyKind, type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { mentionsReplicas } from '../../actions/safety/evidence.ts';
import { findScaled } from '../../actions/safety/headroom/kubernetes.ts';
import { collectAwsState } from '../../diagnosis/aws/collect.ts';
import { collectDependencies, followToAws } from '../../diagnosis/aws/to-aws.ts';
import { collectClusterState, collectedKinds } from '../../diagnosis/collect/collect.ts';
import { getScopeNamespace, type Scope } from '../../diagnosis/scope.ts';
import { toTarget } from '../../evidence/finding.ts';
import { keepReads } from '../../evidence/history/aws/collected-reads.ts';
import { addAwsChanges } from '../../evidence/history/aws/evidence.ts';
import { attachHistory, type Refresh } from '../../evidence/history/evidence.ts';
import { createClusterState, createEmptyState } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { addEarlierReferences, fetchAwsPlanningState } from '../../planning/aws-state.ts';
import { addDeclarations, fetchPlanningState } from '../../planning/live-state.ts';
import { attachSources } from '../../platform/access/evidence-sources/attach.ts';
import { meterAws, openIncidentSources } from '../../platform/access/evidence-sources/scan-budget.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { isVisibleToProject } from '../../platform/access/tenancy/projects.ts';
import type { Cluster, ListOptions } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import type { ProbePorts } from '../../probes/run-probe.ts';
import { collectProbeEvidence } from '../../probes/services/evidence.ts';
import { alarmDescriptionHint } from '../unlocated.ts';

/** Reads one kind of target. `diagnosis/graph/graph.ts` interprets what it collects. */
export interface TargetReader {
  isSimulated?: boolean | undefined;
  /**
   * Collects the evidence for a new diagnosis.
   *
   * @param options - `budgets` is how many investigations' budgets of follow-up queries it may spend (default 1).
   * Logs are read along the path of the `alerting` resources first.
   */
  collect(scope: Scope, options?: { budgets?: number; alerting?: readonly Resource[] }): Promise<ClusterStateRecord>;
  /** Reads the live state that the findings' actions need. */
  readLive(findings: readonly FindingRecord[]): Promise<ClusterState>;
}

type ResourcePorts = Pick<Ports, 'store' | 'settings' | 'clusters' | 'aws' | 'evidence'>;
type Place = Pick<
  Incident,
  'tenant' | 'id' | 'project' | 'cluster' | 'namespace' | 'workload' | 'resource' | 'located'
>;
/** The ports that reading any kind of target needs. */
export type TargetPorts = ResourcePorts & ProbePorts;
/** `session` names the reader in audit logs. Only `createRefresh` adds to a cluster's history, and `clock` to that of AWS. */
type ReadOptions = {
  session: string;
  at: Instant;
  createRefresh?: (client: Cluster) => Refresh;
  clock?: Ports['clock'];
};

/** Opens what an incident is about: a probed service, an AWS resource or a cluster. */
export const openTarget = async (ports: TargetPorts, incident: Incident, options: ReadOptions) =>
  openOutsideCluster(ports, incident, options) ?? openCluster(ports, incident, options);

/** Opens an incident's target if it is not in a cluster. */
export const openOutsideCluster = (ports: TargetPorts, incident: Incident, options: ReadOptions) =>
  openService(ports, incident, options) ?? openAwsResource(ports, incident, options);

/** Opens the AWS resource or cluster that an action is called on. Its callers need no permission to run probes. */
export const openResource = async (ports: ResourcePorts, incident: Place, options: ReadOptions) =>
  openAwsResource(ports, incident, options) ?? openCluster(ports, incident, options);

function openService(ports: TargetPorts, incident: Incident, { at }: ReadOptions): TargetReader | undefined {
  if (incident.source !== 'probe') return undefined;
  return {
    collect: () => collectProbeEvidence(ports, incident),
    readLive: async () =>
      createClusterState({ schema: 'mendgate.cluster-state/1', source: requireCluster(incident), at, reads: [] }),
  };
}

function openAwsResource(
  ports: ResourcePorts,
  { tenant, id, resource, located, cluster, namespace }: Place,
  { session, at, clock }: ReadOptions,
): TargetReader | undefined {
  const { aws, store } = ports;
  if (resource === undefined || !isAwsResource(resource)) return undefined;
  // Once an alarm has led to a cluster, its plans are made there.
  if (cluster !== undefined && namespace !== undefined && leadsToCluster(resource)) return undefined;
  return {
    async collect() {
      const stored = await loadItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert);
      const alerts = stored.map(({ value }) => value.alert);
      const metered = meterAws(ports, { tenant, id });
      const reads = clock && keepReads({ aws: metered, store, clock }, tenant);
      const collected = await collectAwsState(reads?.aws ?? metered, { resource, at, session: id, alerts });
      const changed = await addAwsChanges(ports, collected, { tenant, session, clock, reads });
      const record = await addEarlierReferences(aws, changed, session);
      if (!record.notExamined || resource.kind !== alarmKind) return record;
      return { ...record, notExamined: `${record.notExamined} ${alarmDescriptionHint}` };
    },
    async readLive(findings) {
      const declarations = (await ports.settings.read(tenant, 'declarations')).value;
      const state = addDeclarations(createEmptyState(at), declarations, undefined);
      const subject = located?.resource ?? resource;
      return { ...state, aws: await fetchAwsPlanningState(aws, findings, { subject, at, session }) };
    },
  };
}

async function openCluster(
  ports: ResourcePorts,
  incident: Place,
  { session, at, createRefresh, clock }: ReadOptions,
): Promise<TargetReader> {
  const source = requireCluster(incident);
  const { tenant } = incident;
  const client = await ports.clusters.open(source, 'reader', { session });
  return {
    isSimulated: client.isSimulated,
    async collect(scope, { budgets = 1, alerting } = {}) {
      const shared = shareLists(client, getScopeNamespace(scope));
      const refresh = createRefresh?.(shared);
      const cluster = attachHistory(ports.store, { tenant, cluster: source, client: shared }, { at, refresh });
      const { value } = await ports.settings.read(incident.tenant, 'diagnosis');
      const settings = { ...value, maxFollowUpQueries: value.maxFollowUpQueries * budgets };
      const mayFollow = isVisibleToProject(ports.store, incident, source);
      const sources = await openIncidentSources(ports, incident, { cluster: source, session });
      const record = await collectClusterState({
        cluster: attachSources(cluster, sources),
        source,
        at,
        scope,
        settings,
        alerting,
        mayFollow,
      });
      const metered = meterAws(ports, incident);
      const reads = clock && keepReads({ aws: metered, store: ports.store, clock }, tenant);
      const followed = await followToAws(reads?.aws ?? metered, record, incident, scope);
      const changed = await addAwsChanges(ports, followed, { tenant, session, clock, reads });
      return addEarlierReferences(ports.aws, changed, session);
    },
    async readLive(findings) {
      const declarations = (await ports.settings.read(tenant, 'declarations')).value;
      // More replicas need room in their databases.
      const scaled = findings.flatMap(({ analysis, actions }) =>
        actions.filter(mentionsReplicas).map(({ target = analysis.object }) => target),
      );
      const sources = scaled.length > 0 ? await openIncidentSources(ports, incident, { cluster: source, session }) : [];
      const live = await fetchPlanningState(client, findings, at, attachSources(client, sources).evidenceSources);
      const state = addDeclarations(live, declarations, source);
      const workloads = scaled
        .flatMap((target) => findObject(state, target))
        .flatMap((item) => findScaled(state, item));
      const aws =
        (await fetchAwsPlanningState(ports.aws, findings, { at, session })) ??
        (await collectDependencies(meterAws(ports, incident), state, workloads.map(toTarget), incident));
      return aws === undefined ? state : { ...state, aws };
    },
  };
}

/**
 * Returns a client for one collection, in which the change history and the evidence share one list of each kind.
 *
 * The history compares a list with versions that it has loaded before, so its own lists are never reused ones.
 *
 * @param scope - The namespace that is collected, or undefined for the whole cluster.
 */
function shareLists(client: Cluster, scope: string | undefined): Cluster {
  const { listByType } = client;
  const lists = new Map<string, Promise<KubeObject[]>>();
  const toKey = (kind: AnyKind, namespace: string | undefined) => `${kind}/${namespace ?? ''}`;
  function remember(kind: AnyKind, namespace: string | undefined, options?: ListOptions) {
    const objects = client.list(kind, namespace, options);
    lists.set(toKey(kind, namespace), objects);
    return objects;
  }
  return {
    ...client,
    list: (kind, namespace, options) => lists.get(toKey(kind, namespace)) ?? remember(kind, namespace, options),
    // If `list` refuses some kinds, it cannot stand in for `listByType`, which finds no objects of those kinds.
    ...(listByType &&
      !client.listableKinds && {
        async listByType(type, query) {
          const { namespace, name } = query;
          const kind = [...collectedKinds].find((item) => item === type.kind && kinds[item].group === type.group);
          const exceedsScope = type.namespaced && namespace === undefined && scope !== undefined;
          // The history would record the objects that a project's view leaves out as deleted.
          const isLimited = client.canRead && !(namespace && client.canRead(namespace));
          if (kind === undefined || exceedsScope || isLimited || name !== undefined) return listByType(type, query);
          // The metadata of a list that is too large may still fit.
          return remember(kind, namespace).catch((error: unknown) => {
            if (toMendgateError(error).code === 'TooLarge' && query.metadataOnly) return listByType(type, query);
            throw error;
          });
        },
      }),
  };
}
