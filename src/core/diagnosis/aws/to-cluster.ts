import type { AwsEvidence, AwsLink } from '../../../contracts/aws/evidence.ts';
import { alarmKind, awsKinds, hasAddress, leadsToCluster } from '../../../contracts/aws/resources.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { canBeIn, findNamedCluster } from '../../alerts/clusters.ts';
import { listReached } from '../../evidence/aws/view.ts';
import { listConnectedClusters } from '../../platform/access/tenancy/clusters.ts';
import { isVisibleToProject } from '../../platform/access/tenancy/projects.ts';
import type { AwsReader } from '../../platform/ports/aws.ts';
import type { InventoryCluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { type Backend, createBackendSearch, type TargetGroup } from './backends.ts';
import { findClusterClients } from './clients.ts';
import { listEntries, toAwsResource } from './links.ts';
import { findAlarmWorkload } from './locate/alarms.ts';
import { attempt, reportOmitted } from './reads.ts';
import { listSuspectGroups } from './target-groups.ts';

type GraphPorts = Pick<Ports, 'store' | 'inventory' | 'clusters' | 'aws'>;
type Entry = { cluster: string; link: AwsLink };
type Gaps = AwsEvidence['gaps'];

/** The search for clients lists the workloads of a whole cluster. */
const maxClientClusters = 5;

/** Returns the incident with the cluster, namespace and workload that its alarm has led to, if there are any. */
export function locateIncident(
  incident: Incident,
  { source, aws }: Pick<ClusterStateRecord, 'source' | 'aws'>,
): Incident {
  const entry = listEntries(aws)[0] ?? aws?.links?.[0];
  return entry && leadsToCluster(incident.resource)
    ? { ...incident, cluster: source, namespace: entry.object.namespace, workload: entry.object.name }
    : incident;
}

/**
 * Follows the target groups, child alarms and clients of a record's subject into a cluster, and adds the evidence of
 * that namespace.
 *
 * @param readCluster - Collects the evidence for the located incident.
 */
export async function followToCluster(
  ports: GraphPorts,
  incident: Incident,
  record: ClusterStateRecord,
  readCluster: (located: Incident) => Promise<ClusterStateRecord>,
): Promise<ClusterStateRecord> {
  if (record.aws === undefined) return record;
  const gaps: Gaps = [];
  const clusters = await listCandidates(ports, incident);
  const entries: Entry[] = [];
  for (const entry of [
    ...(await findGroupEntries(ports, incident, clusters, { ...record, aws: record.aws }, gaps)),
    ...findAlarmEntries(record.aws, clusters, gaps),
    ...(await findClientEntries(ports, incident, clusters, { ...record.aws, gaps }, record.at)),
  ]) {
    const { cluster, link } = entry;
    const source = formatAwsRef(link.resource);
    const [first = entry] = entries;
    if (!(await isVisibleToProject(ports.store, incident, cluster)(link.object.namespace ?? '')))
      gaps.push({
        source,
        reason: `it leads outside project ${incident.project}. Ask a user with access to all projects`,
      });
    else if (cluster === first.cluster && link.object.namespace === first.link.object.namespace) entries.push(entry);
    else {
      const reason = `${formatResource(link.object)} in cluster ${cluster} was not examined. Add a separate alarm for it`;
      gaps.push({ source, reason });
    }
  }
  // A list that fails does so for every target group.
  const distinct = new Map(gaps.map((gap) => [`${gap.source} ${gap.reason}`, gap])).values();
  const aws = { ...record.aws, links: entries.map(({ link }) => link), gaps: [...record.aws.gaps, ...distinct] };
  if (entries[0] === undefined) return { ...record, aws };
  const inCluster = await readCluster(locateIncident(incident, { source: entries[0].cluster, aws }));
  return { ...inCluster, aws: mergeEvidence(aws, inCluster.aws) };
}

/** An incident stays in its cluster, because its plans were made for that one. */
async function listCandidates(ports: GraphPorts, { tenant, webhook, cluster }: Incident): Promise<InventoryCluster[]> {
  const stored = (await loadItem(ports.store, schemas.webhook, keys.webhook(webhook)))?.value;
  const limit = stored?.tenant === tenant ? stored.clusters?.concat(stored.cluster ?? []) : undefined;
  return (await listConnectedClusters(ports, tenant)).filter(
    ({ id }) => (limit?.includes(id) ?? true) && (cluster ?? id) === id,
  );
}

async function findGroupEntries(
  ports: GraphPorts,
  { id: session }: Incident,
  clusters: readonly InventoryCluster[],
  { aws, at, notExamined }: ClusterStateRecord & { aws: AwsEvidence },
  gaps: Gaps,
): Promise<Entry[]> {
  const served = aws.resources.flatMap(({ ref, related }) =>
    ref.kind === awsKinds.service ? related.map(formatAwsRef) : [],
  );
  const groups: TargetGroup[] = listSuspectGroups(aws, at)
    .filter(({ ref }) => !served.includes(formatAwsRef(ref)))
    .map(({ ref, state }) => ({ resource: toAwsResource(aws, ref), state }));
  // A TargetGroupBinding can be found without access to the account.
  if (aws.subject.kind === awsKinds.targetGroup && aws.resources.length === 0) groups.push({ resource: aws.subject });
  if (groups.length === 0) return [];
  const account = notExamined
    ? undefined
    : await attempt({ gaps }, 'instances', ports.aws.open(aws.subject, 'reader', { session }));
  const searches = await openSearches(ports, session, clusters, account, gaps);
  const entries: Entry[] = [];
  for (const group of groups) {
    const source = formatAwsRef(group.resource);
    const found = await findBackends(searches, group, gaps);
    const [only, other] = found;
    if (only === undefined && isServedInAws(aws, group)) continue;
    if (only === undefined || other !== undefined) gaps.push({ source, reason: explainNoBackend(group, found) });
    else {
      const { cluster, object, proof } = only;
      const message = `leads to ${formatResource(object)} in cluster ${cluster}, according to ${proof}`;
      entries.push({
        cluster,
        link: { role: 'entry', resource: group.resource, object, proof: { from: source, message } },
      });
    }
  }
  return entries;
}

/** Whether the targets of a group were read. Those that are the nodes of a cluster only pass requests on to its pods. */
function isServedInAws(aws: AwsEvidence, { resource }: TargetGroup): boolean {
  const reached = listReached(aws, resource);
  const kinds = aws.resources.filter(({ ref }) => reached.has(formatAwsRef(ref))).map(({ ref }) => ref.kind);
  return kinds.length > 1 && !kinds.includes(awsKinds.nodeGroup);
}

async function findClientEntries(
  ports: GraphPorts,
  { id: session }: Incident,
  all: readonly InventoryCluster[],
  evidence: AwsEvidence,
  at: Instant,
): Promise<Entry[]> {
  const { subject, resources, gaps } = evidence;
  const clusters = all.filter((cluster) => canBeIn(cluster, subject));
  if (!hasAddress(subject) || resources.length === 0 || clusters.length === 0) return [];
  const account = await attempt(evidence, 'clients', ports.aws.open(subject, 'reader', { session }));
  if (account === undefined) return [];
  reportOmitted(evidence, 'clusters that may have clients', clusters.length - maxClientClusters);
  const searches = await openSearches(ports, session, clusters.slice(0, maxClientClusters), account, gaps);
  const found = searches.map(async (search) =>
    (await findClusterClients({ account, evidence, at }, search)).map((link) => ({ cluster: search.cluster, link })),
  );
  return (await Promise.all(found)).flat();
}

async function openSearches(
  ports: GraphPorts,
  session: string,
  clusters: readonly InventoryCluster[],
  account: AwsReader | undefined,
  gaps: Gaps,
): Promise<Search[]> {
  const opened = clusters.map(async (cluster) => {
    const open = ports.clusters.open(cluster.id, 'reader', { session });
    const client = await attempt({ gaps }, `cluster ${cluster.id}`, open);
    return client ? { cluster: cluster.id, ...createBackendSearch(cluster, client, account) } : [];
  });
  return (await Promise.all(opened)).flat();
}

type Search = ReturnType<typeof createBackendSearch> & { cluster: string };
type Found = Backend & { cluster: string };

/** A restored cluster has a copy of each binding, so the registered targets decide the cluster. */
async function findBackends(searches: readonly Search[], group: TargetGroup, gaps: Gaps): Promise<Found[]> {
  async function run(proof: Exclude<keyof Search, 'cluster' | 'list'>): Promise<Found[]> {
    const results = searches.map(async (search) => {
      const { cluster } = search;
      const backend = await attempt({ gaps }, `search of cluster ${cluster}`, search[proof](group));
      return backend ? { ...backend, cluster } : [];
    });
    return (await Promise.all(results)).flat();
  }
  const bound = await run('findByBinding');
  const declared = bound.length > 0 ? bound : await run('findByTags');
  if (declared.length === 1 && searches.length === 1) return declared;
  const registered = await run('findByTargets');
  const isConfirmed = declared.length === 1 && registered.some(({ cluster }) => cluster === declared[0]?.cluster);
  return isConfirmed || registered.length === 0 ? declared : registered;
}

function explainNoBackend({ state }: TargetGroup, found: readonly Found[]): string {
  if (found.length > 1)
    return `several clusters serve it (${found.map(({ cluster }) => cluster).join(', ')}). Alert on the workload in each of them`;
  return state?.createdFor
    ? `it was created for cluster ${state.createdFor.cluster}, but no connected cluster was shown to have its Service. Connect that cluster, and allow the webhook to use it`
    : 'no ECS service or connected cluster was shown to have its targets. If they are pods, connect their cluster and bind the group with a TargetGroupBinding';
}

/** Finds the workloads of a composite alarm's firing children, and those that wrote the lines behind a log metric. */
function findAlarmEntries(aws: AwsEvidence, clusters: readonly InventoryCluster[], gaps: Gaps): Entry[] {
  const { account, region } = aws.subject;
  const leads = [
    ...(aws.subject.kind === alarmKind ? aws.alarms : []).map((alarm) => ({
      from: `alarm ${alarm.name}`,
      ref: { kind: alarmKind, name: alarm.name },
      named: findAlarmWorkload(alarm),
    })),
    ...aws.resources.map(({ ref, writer }) => ({ from: formatAwsRef(ref), ref, named: writer })),
  ];
  return leads.flatMap(({ from, ref, named }): Entry[] => {
    if (named === undefined) return [];
    const cluster = findNamedCluster(clusters, named.cluster, { account, region })?.id;
    if (cluster === undefined) {
      gaps.push({
        source: from,
        reason: `it is about cluster ${named.cluster}. Connect it, and allow the webhook to use it`,
      });
      return [];
    }
    const proof = { from, message: `is about ${formatResource(named.object)} in cluster ${cluster}` };
    const resource = { ...ref, account, region };
    return [{ cluster, link: { role: 'entry', resource, object: named.object, proof } }];
  });
}

/** Adds what the workloads depend on to the evidence about the alarm. Evidence covers one account and Region. */
export function mergeEvidence(alarm: AwsEvidence, linked: AwsEvidence | undefined): AwsEvidence {
  if (linked === undefined) return alarm;
  const { subject, resources, links = [], behind } = linked;
  if (resources.length > 0 && (subject.account !== alarm.subject.account || subject.region !== alarm.subject.region)) {
    const reason = 'it is not in the account and Region of the alarm. Add an alarm on it';
    return { ...alarm, gaps: [...alarm.gaps, { source: formatAwsRef(subject), reason }] };
  }
  const toKey = ({ role, resource, object }: AwsLink) => `${role} ${formatAwsRef(resource)} ${formatResource(object)}`;
  const known = alarm.resources.map(({ ref }) => formatAwsRef(ref));
  return {
    ...alarm,
    resources: [...alarm.resources, ...resources.filter(({ ref }) => !known.includes(formatAwsRef(ref)))],
    // A link that was found from both sides keeps its place, and gets what the pods have logged.
    links: [...new Map([...(alarm.links ?? []), ...links].map((link) => [toKey(link), link])).values()],
    changeGaps: alarm.changeGaps ?? linked.changeGaps,
    behind,
  };
}
