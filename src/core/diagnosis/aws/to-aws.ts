import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { alarmKind } from '../../../contracts/aws/resources.ts';
import { rethrowPostponed } from '../../../contracts/common/errors.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { type ClusterState, collectedNamespaces } from '../../evidence/types.ts';
import type { Aws } from '../../platform/ports/aws.ts';
import type { Scope } from '../scope.ts';
import { isAtHost } from './calls.ts';
import { addAlertEvidence, createAwsEvidence } from './collect.ts';
import { collectResources } from './collect-resources.ts';
import { type Lead, listConfigured, listLeads } from './leads.ts';
import { toAwsResource } from './links.ts';
import { collectAlarms } from './locate/alarms.ts';
import { findLogGroups } from './locate/log-metrics.ts';
import { attempt } from './reads.ts';
import { mergeEvidence } from './to-cluster.ts';

const maxMetrics = 3;

const formatLead = ({ address }: Lead): string => (address.ref ? formatAwsRef(address.ref) : address.text);

/** Adds to a cluster's record the AWS resources that its workloads and nodes depend on, in one Region. */
export async function followToAws(
  aws: Aws,
  record: ClusterStateRecord,
  { id, project, workload, resource }: Pick<Incident, 'id' | 'project' | 'workload' | 'resource'>,
  { namespace }: Scope,
): Promise<ClusterStateRecord> {
  const leads = listLeads(record, namespace, workload ?? resource?.name);
  const evidence = await collectLeads(aws, leads, { id, project }, record.at);
  if (evidence === undefined) return record;
  // The dependencies of a healthy workload are only context, so its diagnosis is complete without them.
  const objects = leads.filter(({ isFailing }) => isFailing).map(({ object }) => object);
  if (evidence.resources.length + objects.length === 0) return record;
  return { ...record, aws: { ...evidence, gaps: [], behind: { objects, gaps: evidence.gaps } } };
}

/** Reads the AWS resources that some workloads are configured to call. It is undefined if they name none. */
export function collectDependencies(
  aws: Aws,
  cluster: ClusterState,
  workloads: readonly Resource[],
  incident: Pick<Incident, 'id' | 'project'>,
): Promise<AwsEvidence | undefined> {
  const leads = listWorkloadSummaries(cluster, collectedNamespaces)
    .filter(({ object }) => workloads.some((workload) => isSameTarget(workload, toTarget(object))))
    .flatMap((workload) =>
      listConfigured(cluster, workload).map(
        (lead): Lead => ({ ...lead, role: 'dependency', object: toTarget(workload.object) }),
      ),
    );
  return collectLeads(aws, leads, incident, cluster.at);
}

async function collectLeads(
  aws: Aws,
  leads: readonly Lead[],
  { id, project }: Pick<Incident, 'id' | 'project'>,
  at: Instant,
): Promise<AwsEvidence | undefined> {
  const first = leads.find(({ address }) => aws.regions.includes(address.region)) ?? leads[0];
  if (first === undefined) return undefined;
  const { region, text, ref = { kind: 'AWS::Endpoint', name: text } } = first.address;
  const evidence = createAwsEvidence(aws, { ...ref, region });
  // A member could otherwise read any database's events and logs by putting its address in a pod.
  if (project !== undefined)
    evidence.gaps.push({
      source: formatLead(first),
      reason: `AWS resources are not read for project ${project}. Ask a user with access to all projects to check it`,
    });
  else await readLeads(aws, evidence, leads, { source: formatLead(first), session: id, at });
  return evidence;
}

/** Adds to a cluster's record the lines behind an alarm that names a workload, if a log filter publishes its metric. */
export async function addCountedLines(
  aws: Aws,
  record: ClusterStateRecord,
  { id: session, project }: Incident,
  alerts: readonly Alert[],
): Promise<ClusterStateRecord> {
  const alert = alerts.find(({ alarm }) =>
    alarm?.metrics.some(({ namespace }) => !/^(AWS\/|ContainerInsights$)/.test(namespace)),
  );
  const { alarm, resource: object, startedAt } = alert ?? {};
  if (!alert || !alarm || !object || project !== undefined || !aws.regions.includes(alarm.region ?? '')) return record;
  const location = { account: alarm.account, region: alarm.region };
  const evidence = createAwsEvidence(aws, { kind: alarmKind, name: alarm.name, ...location });
  const from = `alarm ${alarm.name}`;
  // An alarm of another account has no lines here, and its workload can be diagnosed without them.
  const account = await aws.open(location, 'reader', { session }).catch(rethrowPostponed);
  if (account === undefined) return record;
  const search = { account, evidence, at: record.at };
  const matches = (
    await Promise.all(alarm.metrics.slice(0, maxMetrics).map((metric) => findLogGroups(search, metric)))
  ).flat();
  if (matches.length + evidence.gaps.length === 0) return record;
  Object.assign(evidence, { alertedAt: startedAt, alertMetrics: alarm.metrics.map(({ name }) => name) });
  await collectAlarms(search, evidence, [alert]);
  await addAlertEvidence(search, matches);
  evidence.links = evidence.resources.map(({ ref }) => ({
    role: 'entry',
    resource: toAwsResource(evidence, ref),
    object,
    proof: { from, message: `counts lines in log group ${ref.name}, and is about ${formatResource(object)}` },
  }));
  return { ...record, aws: mergeEvidence(evidence, record.aws) };
}

async function readLeads(
  aws: Aws,
  evidence: AwsEvidence,
  leads: readonly Lead[],
  { source, session, at }: { source: string; session: string; at: string },
): Promise<void> {
  const { region } = evidence.subject;
  const account = await attempt(evidence, source, aws.open({ region, isOwnAccount: true }, 'reader', { session }));
  if (account === undefined) return;
  const location = { account: account.id, region };
  evidence.subject = { ...evidence.subject, ...location };
  const findObstacle = ({ address }: Lead): string | undefined => {
    if (address.region !== region)
      return `it is in ${address.region}, and this investigation reads ${region}. Add an alarm on it`;
    if ((address.account ?? account.id) !== account.id)
      return `it is in account ${address.account}. Send its alarms to a Mendgate deployment in that account`;
    return address.ref ? undefined : 'custom and serverless endpoints are not followed. Add an alarm on its resource';
  };
  for (const lead of new Map(leads.map((item) => [item.address.text, item])).values()) {
    const reason = findObstacle(lead);
    if (reason !== undefined) evidence.gaps.push({ source: formatLead(lead), reason });
  }
  const readable = leads.flatMap((lead) =>
    lead.address.ref && !findObstacle(lead) ? { ...lead, ref: lead.address.ref } : [],
  );
  // Another account can have a database of the same name, but not with the same hostname.
  const byHostname = readable.filter(({ role, address }) => role === 'dependency' && address.account === undefined);
  const hosts = new Map(byHostname.toReversed().map(({ ref, address }) => [formatAwsRef(ref), address.text]));
  const redactionKey = await aws.getRedactionKey?.();
  await collectResources(
    { account, evidence, at, alerts: [], hosts, redactionKey, seen: new Set() },
    readable.map(({ ref }) => ref),
  );
  evidence.links = readable.flatMap(({ ref, address, error, port, ...link }) => {
    const state = evidence.resources.find((item) => formatAwsRef(item.ref) === formatAwsRef(ref))?.state;
    const isSame = state !== undefined && (!('endpoints' in state) || isAtHost(state, address.text));
    // A client that calls another port fails whatever the state of this server.
    const isOtherPort = state !== undefined && 'port' in state && (port ?? state.port) !== (state.port ?? port);
    return isSame ? { ...link, ...(error && !isOtherPort && { error }), resource: { ...ref, ...location } } : [];
  });
}
