import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { listJobRuns } from '../../evidence/cluster/batch/runs.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { listWorkloadSummaries, selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { getStartTime } from '../../evidence/cluster/pods/health.ts';
import { getWorkloadView, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findContention } from '../../evidence/databases/contention.ts';
import type { Evidence, Recommendation } from '../../evidence/finding.ts';
import { findBackingDataStore, isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { fitsBusyServer } from '../../evidence/logs/error-kinds.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { clientBlocksDependency } from '../causes/requests/registry.ts';
import { isFailing, listReachable } from '../graph/component.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { type Explainer, type Explanation, mayBeWaiting, quoteFailure, type WorkloadFailure } from './explanation.ts';
import { explainOverload } from './overload.ts';

/** A client that started this long before the first error can still have caused it, because it must warm up. */
const leadSeconds = 120;
/** Clocks differ, and Kubernetes rounds times down to a second. */
const clockSeconds = 3;
/** With an onset that is less certain than this, a start may be a coincidence. */
const certainSeconds = 300;

/** Asks the databases on the path who holds their locks or connections. A client that just started is the next best guess. */
export const explainByContention: Explainer = (failure) => {
  const { cluster, components, error } = failure;
  const workloads = components.map(({ object }) => object);
  const [contention] = error && fitsBusyServer(error) === 'no' ? [] : findContention(cluster, workloads);
  if (contention === undefined) return undefined;
  const { type, database, holder, isHolderInferred, evidence } = contention;
  const what = type === 'lock' ? `a lock in ${database.name}` : `the connections of ${database.name}`;
  const guess = holder ? undefined : findNewClient(failure, true);
  if (guess !== undefined)
    return {
      ...guess,
      confidence: 'likely',
      evidence: guess.evidence.toSpliced(1, 0, ...evidence.slice(0, 1)),
    };
  // A client on the path that takes every connection may only be busy with more requests.
  if (type === 'connections' && holder && workloads.includes(holder) && explainOverload(failure)) return undefined;
  const who = holder
    ? `${holder.kind} ${holder.metadata.name}${isHolderInferred ? ' probably' : ''}`
    : 'An unknown client';
  // Stopping a workload that serves the failing requests would complete the outage.
  const shouldStop =
    holder !== undefined && ![failure.source, ...failure.relays].some(({ object }) => object === holder);
  return {
    cause: clientBlocksDependency,
    object: holder ?? database.workload ?? failure.source.object,
    title: `${who} holds ${what}`,
    confidence: holder ? 'confirmed' : 'likely',
    evidence: [...evidence.slice(0, 1), ...quotePath(failure), ...evidence.slice(1)],
    facts: { dependency: database.name, shouldStop },
    recommendations: holder
      ? recommendStop(holder, database.name)
      : [{ id: 'escalate', message: `Find the client that holds ${what}, and ask its owner to end its sessions` }],
  };
};

/** Finds a Job or another client that started as the failure began, and uses what the failing workloads wait for. */
export const explainByNewClient: Explainer = (failure) => {
  const isBusy = [failure.source, ...failure.relays].some(({ errors }) =>
    errors.some((item) => fitsBusyServer(item) === 'yes'),
  );
  // A queue fills because of its consumers, whoever sends the work.
  return !failure.backlog && mayBeWaiting(failure) ? findNewClient(failure, isBusy) : undefined;
};

/** @param isBusy - Whether errors or a database show that a server is busy. */
function findNewClient(failure: WorkloadFailure, isBusy: boolean): Explanation | undefined {
  const { cluster, components, source, relays, error, callee, onset } = failure;
  const isDated = secondsBetween(onset.earliest, onset.latest) <= certainSeconds;
  if (!isBusy && !isDated) return undefined;
  // With nothing but an alert, any client may only have happened to start. A Job is worth naming, but not stopping.
  const isShown = isBusy || isFailing(source);
  // A client that came after the errors that are in the log did not cause them.
  const [failedBy = onset.latest] = isDated ? [] : [onset.latest, (error ?? source.failedRequests)?.firstAt].sort();
  const shared = [...listReachable([callee?.component ?? source], 'calls').filter(isWorkload), source, ...relays];
  const [client] = [...new Set(shared.map(({ view }) => view.namespace))]
    .flatMap((namespace) => listWorkloadSummaries(cluster, namespace))
    .filter(
      ({ object }) => !components.some((item) => item.object === object) && (isShown || object.kind.endsWith('Job')),
    )
    .flatMap(({ object }) => findStart(cluster, object) ?? [])
    .filter(({ at }) => at >= addSeconds(onset.earliest, -leadSeconds) && at <= addSeconds(failedBy, clockSeconds))
    .flatMap((start) => findUse(cluster, start.object, start.view, shared).map((use) => ({ ...start, ...use })))
    .sort((a, b) => compareStrings(b.at, a.at));
  if (client === undefined) return undefined;
  const { object, at, server, link } = client;
  const store = findBackingDataStore(cluster, server.object).metadata.name;
  return {
    cause: clientBlocksDependency,
    object,
    title: `${object.kind} ${object.metadata.name} is probably holding up ${store}`,
    confidence: isBusy && isDated ? 'likely' : 'possible',
    evidence: [
      {
        from: citeObject(object),
        message: `started at ${at}, ${isDated ? 'as the failure began' : 'shortly before the alert'}, is still running, and ${link}`,
      },
      ...quotePath(failure),
    ],
    // If it is not known when the failure began, the client may only have happened to start.
    facts: { dependency: store, shouldStop: isDated && isShown },
    recommendations: recommendStop(object, store),
  };
}

const quotePath = (failure: WorkloadFailure): Evidence[] =>
  [failure.source, ...failure.relays.slice(-1)].flatMap((component) => quoteFailure(failure, component));

function recommendStop({ kind, metadata: { name } }: KubeObject, server: string): Recommendation[] {
  const message = `Ask the owner of ${name} to end its transactions or to reduce its load on ${server}`;
  const suspend: Recommendation[] = kind === 'Job' ? [{ id: 'job.suspend', message: `Suspend Job ${name}` }] : [];
  return [...suspend, { id: 'escalate', message }];
}

/** Returns when a workload began to run, unless that was routine. A CronJob is represented by its active run. */
function findStart(cluster: ClusterState, workload: KubeObject) {
  const result = getWorkloadView(cluster, workload);
  if (result.is !== 'found') return undefined;
  const { view } = result;
  const [at] = view.pods.flatMap((pod) => (pod.status?.phase === 'Running' ? getStartTime(pod) : [])).sort();
  if (at === undefined) return undefined;
  // A new revision of a client that was there before is a release, and is judged as one.
  const createdAt = parseInstant(workload.metadata.creationTimestamp) ?? '';
  if (workload.kind !== 'CronJob') return { object: workload, view, at: workload.kind === 'Job' ? at : createdAt };
  const listed = listJobRuns(cluster, workload);
  const runs = listed.is === 'found' ? listed.runs : [];
  const active = runs.findLast(({ status }) => status?.active);
  const isRoutine = runs.some(({ status }) => measureRun(status) >= secondsBetween(at, cluster.at));
  return active && !isRoutine ? { object: active as KubeObject, view, at } : undefined;
}

function measureRun(status: { startTime?: unknown; completionTime?: unknown } | undefined): number {
  const [from, to]: (Instant | undefined)[] = [status?.startTime, status?.completionTime].map(parseInstant);
  return from && to ? secondsBetween(from, to) : 0;
}

/** Finds the component that a client uses: by an address or, because that is often secret, by a data store's Secret. */
function findUse(cluster: ClusterState, object: KubeObject, client: WorkloadView, shared: readonly Workload[]) {
  const edges = getDependencyEdges(cluster, object);
  const called = shared.flatMap((server) => {
    const edge = edges.find(
      ({ destination }) => destination.to === 'service' && selectsWorkload(destination.service, server.view),
    );
    return edge ? { server, link: `connects to ${edge.address.text}` } : [];
  });
  const listSecrets = ({ template }: WorkloadView) =>
    listConfigReferences(template).flatMap(({ kind, name }) => (kind === 'Secret' ? name : []));
  const authorized = shared.flatMap((server) => {
    const isStore = server.view.namespace === client.namespace && isDataStoreTemplate(server.view.template);
    const secret = listSecrets(client).find((name) => isStore && listSecrets(server.view).includes(name));
    return secret ? { server, link: `reads Secret ${secret}, as ${server.view.name} does` } : [];
  });
  return [...called, ...authorized].slice(0, 1);
}
