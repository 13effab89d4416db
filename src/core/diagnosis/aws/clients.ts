// Finds the clients of a queue, database or cache: the functions, ECS services and workloads whose settings name it.

import type { AwsLink } from '../../../contracts/aws/evidence.ts';
import { namingDimensions } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import { type AwsRef, awsKinds, hasAddress } from '../../../contracts/aws/resources.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import { sortByLikeness } from '../../../text/text.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { listReached } from '../../evidence/aws/view.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { type Call, isAtHost, listCalls } from './calls.ts';
import { listConfigured } from './leads.ts';
import { toAwsResource } from './links.ts';
import { attempt, type Reading, reportOmitted } from './reads.ts';

const limits = { clients: 5, intermediaries: 8 };
/** Clients reach a database or a cache node through these, whose related resources are their members. */
const intermediaryKinds: readonly string[] = [awsKinds.databaseProxy, awsKinds.databaseCluster, awsKinds.cacheGroup];
const settingKinds: readonly Kind[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'ConfigMap', 'Service'];

function isCalledByName({ kind, namespace = '' }: AwsRef): boolean {
  const type = findResourceType(kind);
  return type?.isCalledByName === true || Object.hasOwn(namingDimensions, type?.namespaces[0] ?? namespace);
}

const isCallable = (ref: AwsRef) => hasAddress(ref) || isCalledByName(ref);
const getService = ({ kind }: AwsRef) => kind.split('::')[1];

/** Lists the collected resources that can have clients: the roots, their members and the sources of a dead-letter queue. */
function listTargets({ evidence }: Reading, roots: readonly AwsRef[]) {
  const labels = roots.filter(isCallable).flatMap((root) => [...listReached(evidence, root)]);
  return evidence.resources.filter(({ ref }) => isCallable(ref) && labels.includes(formatAwsRef(ref)));
}

/** Selects the calls that reach a target, either directly or through a proxy, a DB cluster or a replication group. */
async function selectReaching<T extends Call>(
  { account, evidence }: Reading,
  targets: ReturnType<typeof listTargets>,
  calls: readonly T[],
): Promise<T[]> {
  const states = new Map(targets.map(({ ref, state }) => [formatAwsRef(ref), state]));
  const services = targets.map(({ ref }) => getService(ref));
  const candidates = calls
    .map(({ ref }) => ref)
    .filter((ref) => intermediaryKinds.includes(ref.kind) && services.includes(getService(ref)))
    .filter((ref) => !states.has(formatAwsRef(ref)));
  const distinct = [...new Map(candidates.map((ref) => [formatAwsRef(ref), ref])).values()];
  reportOmitted(evidence, 'proxies and clusters that may lead to it', distinct.length - limits.intermediaries);
  for (const ref of sortByLikeness(distinct, evidence.subject.name, ({ name }) => name).slice(
    0,
    limits.intermediaries,
  )) {
    const description = await attempt(evidence, formatAwsRef(ref), account.describe(ref));
    if (description?.related.some((member) => states.has(formatAwsRef(member))))
      states.set(formatAwsRef(ref), description.state);
  }
  return calls.filter(({ ref, host }) => {
    const state = states.get(formatAwsRef(ref));
    return state !== undefined && isAtHost(state, host);
  });
}

/** Finds the functions and ECS services that call the resources. Those with a similar name are first. */
export async function findAwsClients(reading: Reading, roots: readonly AwsRef[]): Promise<AwsRef[]> {
  const { account, evidence } = reading;
  const targets = listTargets(reading, roots);
  if (targets.length === 0) return [];
  const source = `clients of ${formatAwsRef(evidence.subject)}`;
  const near = targets.map(({ ref }) => ref.name).join(' ');
  const lists = await Promise.all(
    [awsKinds.service, awsKinds.function].map((kind) => attempt(evidence, source, account.listWorkloads(kind, near))),
  );
  if (lists.some((list) => list?.isPartial))
    evidence.gaps.push({
      source,
      reason: 'there are too many services or functions to search all. Add an alarm on each client',
    });
  const named = targets.map(({ ref }) => ref).filter(isCalledByName);
  const calls = lists
    .flatMap((list) => list?.workloads ?? [])
    .flatMap(({ ref: client, values }) =>
      listCalls(values, named, evidence.subject).map((call) => ({ ...call, client })),
    );
  const clients = [...new Set((await selectReaching(reading, targets, calls)).map(({ client }) => client))];
  reportOmitted(evidence, source, clients.length - limits.clients);
  return sortByLikeness(clients, near, ({ name }) => name).slice(0, limits.clients);
}

/** Finds the workloads of a cluster that call the subject. Those with a similar name are first. */
export async function findClusterClients(
  reading: Reading,
  { cluster: source, list }: { cluster: string; list(kind: Kind): Promise<KubeObject[]> },
): Promise<AwsLink[]> {
  const { evidence, at } = reading;
  const { subject } = evidence;
  const reads: ClusterStateRecord['reads'] = await Promise.all(
    settingKinds.map(async (kind) => {
      const objects = (await attempt(evidence, `clients in cluster ${source}`, list(kind))) ?? [];
      return { query: { verb: 'list', kind }, result: { is: 'objects', objects } };
    }),
  );
  const cluster = createClusterState({ schema: 'mendgate.cluster-state/1', source, at, reads });
  const calls = listWorkloadSummaries(cluster, undefined).flatMap((workload) =>
    listConfigured(cluster, workload).flatMap(({ address, proof }) =>
      listCalls([address.text], [], subject).map((call) => ({ ...call, object: toTarget(workload.object), proof })),
    ),
  );
  const reaching = await selectReaching(reading, listTargets(reading, [subject]), calls);
  return sortByLikeness(reaching, subject.name, ({ object }) => `${object.namespace} ${object.name}`).map(
    ({ ref, object, proof }) => ({ role: 'dependency', resource: toAwsResource(evidence, ref), object, proof }),
  );
}
