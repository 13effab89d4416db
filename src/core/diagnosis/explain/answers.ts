// The recent answers of a server. Any of them refutes that it is silent.

import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Container } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { getProbeTarget, resolvePort } from '../../evidence/cluster/probes/container-probes.ts';
import { listOwnDatabaseReads } from '../../evidence/databases/servers.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { listServices } from '../../evidence/graph/dependency-path.ts';
import { listCurrentLines } from '../../evidence/logs/answers.ts';
import { type ContainerLog, type LogLine, listUsualTemplates } from '../../evidence/logs/container-log.ts';
import { hasKind } from '../../evidence/logs/error-kinds.ts';
import { listKnownEvents } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isFailing } from '../graph/component.ts';
import type { Workload, WorkloadError } from '../graph/workload.ts';
import { findWorkingCaller, hasStoppedLogging } from './explanation.ts';

/** An older answer does not show that a server still answers. */
const recentSeconds = 60;
/** Requests that were under way as a server stopped can still end well for this long. */
const inFlightSeconds = 5;

/** Finds any sign that a server has answered since its failure began. */
export function findAnswer(cluster: ClusterState, server: Workload): Evidence | undefined {
  // The answer of one replica says nothing about the others.
  const isAlone = server.view.pods.length === 1;
  const answer = findAnswerToOthers(cluster, server) ?? (isAlone ? findLoggedAnswer(cluster, server) : undefined);
  // A probe or a caller can succeed without the part of the server whose work has visibly stopped.
  if (answer || hasStoppedLogging(cluster, server, findOnset(listErrorsAbout(server)))) return answer;
  return findPassingProbe(cluster, server) ?? (isAlone ? findSuccessOfFailingCaller(cluster, server) : undefined);
}

/** Finds an answer that a server gave to Mendgate, or to a caller that has no errors. */
export function findAnswerToOthers(cluster: ClusterState, server: Workload): Evidence | undefined {
  const from = citeObject(server.object);
  if (listOwnDatabaseReads(cluster, server.object).some(({ result }) => result.is !== 'unknown'))
    return { from, message: 'has just answered a query from Mendgate' };
  return findEarlierAnswer(cluster, server) ?? findServedCaller(cluster, server);
}

/** Mendgate reads a database only once in each diagnosis, so its answers count for longer than others. */
const earlierAnswerSeconds = 600;

/** Finds an answer that a database gave to Mendgate while its callers were already failing. */
function findEarlierAnswer(cluster: ClusterState, server: Workload): Evidence | undefined {
  const [failingSince = cluster.at] = listErrorsAbout(server)
    .flatMap(({ since, firstAt }) => since ?? firstAt ?? [])
    .sort();
  const answeredAt = listOwnDatabaseReads(cluster, server.object)
    .flatMap(({ result }) => (result.is === 'unknown' && result.answeredAt) || [])
    .find((at) => at > failingSince && secondsBetween(at, cluster.at) <= earlierAnswerSeconds);
  if (answeredAt === undefined) return undefined;
  return { from: citeObject(server.object), message: `answered a query from Mendgate at ${answeredAt}` };
}

const listErrorsAbout = (server: Workload): WorkloadError[] =>
  server.callers.flatMap((caller) => caller.errors).filter(({ callee }) => callee?.component === server);

const findOnset = (errors: readonly WorkloadError[]): Instant | undefined => errors.map(({ since }) => since).sort()[0];

/** Finds a caller that works, while another logs errors about the same server. */
export function findServedCaller(cluster: ClusterState, server: Workload): Evidence | undefined {
  const from = citeObject(server.object);
  const errors = listErrorsAbout(server);
  // A caller may need the server only rarely, so its work does not outweigh a failure that the server shows itself.
  if (isFailing(server) || errors.length === 0) return undefined;
  const served = findWorkingCaller(cluster, server, server.callers, findOnset(errors));
  return served && { from, message: `${served.view.name} has its address too, and works without such errors` };
}

/** Returns from when on an answer counts, given the errors of callers. */
function findStartOfEvidence(cluster: ClusterState, errors: readonly WorkloadError[]): Instant {
  const [onset] = errors.flatMap(({ since, firstAt }) => since ?? firstAt ?? []).sort();
  const recent = addSeconds(cluster.at, -recentSeconds);
  return onset && secondsBetween(recent, onset) > -inFlightSeconds ? addSeconds(onset, inFlightSeconds) : recent;
}

const isSuccess = ({ status, level }: LogLine): boolean => status !== undefined && status < 400 && level !== 'error';

function findLoggedAnswer(cluster: ClusterState, server: Workload): Evidence | undefined {
  const errors = listErrorsAbout(server);
  const from = findStartOfEvidence(cluster, errors);
  const answer = listCurrentLines(cluster, server.view).findLast(
    (line) => isSuccess(line) && !line.request?.upstream && (line.at ?? '') >= from,
  );
  const isCalled = errors.length > 0 || server.symptoms.length > 0;
  return isCalled && answer
    ? { from: citeObject(server.object), message: `logged an answer at ${answer.at}` }
    : undefined;
}

/** Finds a caller that logs errors about a server, and between them succeeds at the same work. */
export function findSuccessOfFailingCaller(cluster: ClusterState, server: Workload): Evidence | undefined {
  const errors = listErrorsAbout(server);
  const from = findStartOfEvidence(cluster, errors);
  const log = errors.flatMap(({ logs }) => logs).find((item) => succeedsAtTimes(item, from));
  return log && { from: log.from, message: `still succeeds between its failed calls to ${server.view.name}` };
}

/** Other routes may not need the server, so the route must be one that fails. Without routes, all usual work must go on. */
function succeedsAtTimes(log: ContainerLog, from: Instant): boolean {
  const isRecent = ({ at = '' }: LogLine) => at >= from;
  const requests = log.lines.filter(isRecent).flatMap(({ request }) => request ?? []);
  const failed = new Set(requests.flatMap(({ status, path }) => (status >= 500 ? path : [])));
  if (requests.length > 0) return requests.some(({ status, path }) => status < 300 && failed.has(path));
  const usual = listUsualTemplates(log);
  return usual.length > 0 && usual.every((template) => log.templates.get(template)?.some(isRecent));
}

/** Finds a probe that every pod of a server passes on what its callers use, although it has had the time to fail. */
function findPassingProbe(cluster: ClusterState, server: Workload): Evidence | undefined {
  const { view, object, symptoms } = server;
  const errors = listErrorsAbout(server);
  // A probe says nothing about a consumer that takes no work from its queue.
  if (errors.length + symptoms.length === 0 || view.pods.length === 0 || !view.pods.every(isReady)) return undefined;
  const from = findStartOfEvidence(cluster, errors);
  const hasFailed = view.pods
    .flatMap((pod) => listKnownEvents(cluster, pod))
    .some(({ reason, last = cluster.at }) => reason === 'Unhealthy' && last >= from);
  // The kernel accepts connections for a hung process, so a TCP probe refutes only that they are refused.
  const isRefused = errors.length > 0 && errors.every((error) => hasKind(error, 'connection-refused'));
  const ports = listServices(cluster, object).flatMap(({ spec }) => spec.ports ?? []);
  const targets = ports.map(({ port, targetPort = port }) => targetPort);
  const seconds = secondsBetween(from, cluster.at);
  const { containers } = view.template.spec;
  const probed = containers.find((container) => {
    const served = targets.flatMap((target) => resolvePort(container, target) ?? []);
    const isServing = containers.length === 1 || container.ports?.some((port) => served.includes(port.containerPort));
    return listProbes(container, seconds).some(({ handler, port }) =>
      handler === 'exec' ? isServing : served.includes(port ?? 0) && (handler !== 'tcpSocket' || isRefused),
    );
  });
  if (hasFailed || probed === undefined) return undefined;
  return { from: citeObject(object), message: `container ${probed.name} still passes its probes` };
}

/** Source: the defaults of a probe. */
const probeDefaults = { periodSeconds: 10, timeoutSeconds: 1 };

/** Lists the probes of a running container that must have ended at least once within some time. */
const listProbes = (container: Container, seconds: number): { handler: string; port?: number | undefined }[] =>
  (['readinessProbe', 'livenessProbe'] as const).flatMap((name) => {
    const { periodSeconds, timeoutSeconds, exec } = { ...probeDefaults, exec: undefined, ...container[name] };
    if (Number(periodSeconds) + Number(timeoutSeconds) > seconds) return [];
    const target = getProbeTarget(container, name);
    if (target) return { handler: target.handler, port: resolvePort(container, target.port) };
    return exec ? { handler: 'exec' } : [];
  });
