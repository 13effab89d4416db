import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { isDependencySignal } from '../../../evidence/cluster/pods/logged-failure.ts';
import { ageSeconds, getRunSeconds, isReady, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import {
  getProbeTarget,
  isProbeTimeout,
  listProbeFailures,
  matchesProbeFailure,
  type ProbeFailure,
  type ProbeName,
  probeNames,
  resolvePort,
} from '../../../evidence/cluster/probes/container-probes.ts';
import { parseListenPorts } from '../../../evidence/cluster/probes/listeners.ts';
import { findProgress } from '../../../evidence/cluster/probes/progress.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { readLog } from '../../../evidence/logs/read.ts';
import { listFailureSignals } from '../../../evidence/logs/workload-signals.ts';
import { findStarvedProbe } from '../../../evidence/metrics/starved-probe.ts';
import { getObjectEvents, type NormalizedEvent, toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { relaxTiming } from '../fixes/probes.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named, nameProbe } from '../wording.ts';
import { listenAddressMismatch } from './listen-address-mismatch.ts';
import { probeMismatch } from './probe-mismatch.ts';
import { probeWrongPort } from './probe-wrong-port.ts';

/** Failures that more time could resolve: a timeout, or a port that is not open yet. */
const notResponding = /connection refused|timeout|timed? ?out|deadline exceeded|no route to host/i;

/** Older kills are ignored. */
const maxAgeSeconds = 900;

interface ProbeKill {
  podContainer: PodContainer;
  /** Has no event if the kill was recognized by its timing. */
  failure: Omit<ProbeFailure, 'event'> & Partial<ProbeFailure>;
  /** Set if the log shows that the start was advancing when it was killed. */
  progress?: Evidence | undefined;
}

/** Detects a liveness or startup probe that restarts a container that is only slow. */
export const probeTooAggressive = defineCause({
  id: 'pod.probe-too-aggressive',
  title: 'Unhealthy: probe restarts the container before it can respond',
  summary: 'is restarted by its probe before it can answer',
  describe: ({ probe }) => ({
    title: named`The ${nameProbe(probe)} probe restarts the container too early`,
    summary: named`is restarted by its ${nameProbe(probe)} probe before it can answer`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), probe: z.enum(probeNames), needsLongerStart: z.literal(true).optional() },
  // Any restart repeats the same work, so a release that only caused one is not to blame.
  canComeFromRelease: ({ facts }) => facts.needsLongerStart === undefined,
  recommendations: ['workload.set-probe'],
  detect: forWorkload((cluster, view) => {
    const { kills, gap } = listUnexplainedKills(cluster, view);
    const [first] = kills;
    if (first === undefined) return gap ?? { is: 'healthy' };
    const { podContainer, failure, progress } = first;
    // More patience does not help a container that has no CPU to answer with.
    if (!isKnownSlow(cluster, view, first) || findStarvedProbe(cluster, view)) return { is: 'healthy' };
    const spec = findContainer(view.template, podContainer.spec.name);
    const timing = getProbeTiming(spec, failure.probe);
    const lastGood = findLastGoodRevision(view.earlier);
    const previousTiming = getProbeTiming(
      findContainer(lastGood?.template ?? { spec: { containers: [] } }, podContainer.spec.name),
      failure.probe,
    );
    const wasMoreLenient =
      lastGood !== undefined &&
      (previousTiming === undefined ||
        timing === undefined ||
        previousTiming.seconds > timing.seconds ||
        previousTiming.timeout > timing.timeout);
    const isSlow = isProbeTimeout(failure.message);
    return createFinding({
      view,
      container: podContainer.spec.name,
      confidence: !failure.event ? 'possible' : wasMoreLenient || progress ? 'confirmed' : 'likely',
      evidence: [
        ...describeKill(first).toSpliced(1, 0, ...(progress ? [progress] : [])),
        ...(wasMoreLenient
          ? [
              {
                from: lastGood.from,
                message: `revision ${lastGood.number} ran with a more lenient ${failure.probe}`,
              },
            ]
          : []),
      ],
      facts: {
        container: podContainer.spec.name,
        probe: failure.probe,
        needsLongerStart: progress && !wasMoreLenient ? (true as const) : undefined,
      },
      recommendations: [
        {
          id: 'workload.set-probe',
          message:
            failure.probe === 'startupProbe'
              ? `Raise failureThreshold of the startupProbe of ${podContainer.spec.name} until it covers the slowest start`
              : isSlow
                ? `Raise timeoutSeconds and failureThreshold of the livenessProbe of ${podContainer.spec.name}`
                : `Add a startupProbe to ${podContainer.spec.name} that covers its startup time, or increase initialDelaySeconds`,
        },
      ],
      pods: kills.map((item) => item.podContainer.pod),
    });
  }),
  producedBy: [...probeNames, 'resources', ...templateFields.application],
  // A start can also outgrow a probe that has not become stricter.
  faultyFields: ['resources'],
  fixes: [
    {
      action: 'workload.set-probe',
      derive: onWorkload((context) => {
        const view = findSubjectView(context);
        const [kill] = view ? listProbeKills(context.cluster, view).kills : [];
        return relaxTiming(context, kill?.failure.message);
      }),
    },
  ],
});

/** Detects a probe that restarts a container without evidence that more time would help. */
export const probeNeverPassed = defineCause({
  id: 'pod.probe-never-passed',
  title: 'Unhealthy: probe restarts the container and was never seen to pass',
  summary: 'is restarted by a probe that it was never seen to pass',
  describe: ({ probe }) => ({
    title: named`The ${nameProbe(probe)} probe was never seen to pass`,
    summary: named`is restarted by its ${nameProbe(probe)} probe, which was never seen to pass`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), probe: z.enum(probeNames) },
  recommendations: ['escalate'],
  detect: forWorkload((cluster, view) => {
    const {
      kills: [kill],
    } = listUnexplainedKills(cluster, view);
    if (kill === undefined || isKnownSlow(cluster, view, kill)) return { is: 'healthy' };
    if (listenAddressMismatch.analyze(cluster, { ...view.object, kind: view.kind }).is === 'finding')
      return { is: 'healthy' };
    const {
      podContainer: { pod, spec },
      failure,
    } = kill;
    const flags = `${pod.metadata.name} -n ${pod.metadata.namespace ?? 'default'}`;
    return createFinding({
      view,
      container: spec.name,
      confidence: failure.event ? 'likely' : 'possible',
      evidence: describeKill(kill),
      facts: { container: spec.name, probe: failure.probe },
      recommendations: [
        {
          id: 'escalate',
          message: `Find out whether the ${failure.probe} has a wrong port (connection refused) or a wrong path (status 404): \`kubectl describe pod ${flags}\``,
        },
        {
          id: 'workload.set-probe',
          message: `Correct the probe. Allow more time only if the log shows a slow start: \`kubectl logs ${flags} -c ${spec.name} --previous\``,
        },
      ],
      pods: [pod],
    });
  }),
});

function describeKill({ podContainer: { pod, spec, status }, failure }: ProbeKill): Evidence[] {
  const [from, timing] = [citeObject(pod), getProbeTiming(spec, failure.probe)];
  return [
    failure.event ? toEventEvidence(failure.event) : { from, message: failure.message },
    {
      from,
      message: `container ${spec.name}: ${status.restartCount} restarts; ${failure.probe} kills it after ${timing?.seconds ?? '?'} s, with a timeout of ${timing?.timeout ?? 1} s`,
    },
  ];
}

const startupWork =
  /\b(?:starting|initiali[sz]ing|loading|warming|migrating|replaying|recovering|restoring|(?:re)?building|indexing|compiling|bootstrapping)\b/i;
const startupDone = /\b(?:started|ready|listening|serving|resuming normal operations)\b/i;

/** Whether the endpoint has answered before, is open but slow, or the log ends during work that precedes serving. */
function isKnownSlow(
  cluster: ClusterState,
  view: WorkloadView,
  { podContainer: { pod, spec }, failure, progress }: ProbeKill,
): boolean {
  if (progress || isProbeTimeout(failure.message) || findLastGoodRevision(view.earlier) !== undefined) return true;
  // Without one of these probes, a container is ready as soon as it runs.
  if ((spec.startupProbe ?? spec.readinessProbe) && view.pods.some(isReady)) return true;
  const log = readLog(cluster, pod, spec.name);
  const listening = parseListenPorts(log);
  const port = getProbeTarget(spec, failure.probe)?.port;
  if (port !== undefined && listening.length > 0) return listening.includes(resolvePort(spec, port) ?? 0);
  const lines = log.slice(-20_000).split('\n');
  return lines.findLastIndex((line) => startupWork.test(line)) > lines.findLastIndex((line) => startupDone.test(line));
}

function listUnexplainedKills(cluster: ClusterState, view: WorkloadView): ReturnType<typeof listProbeKills> {
  const found = listProbeKills(cluster, view);
  const workload = { ...view.object, kind: view.kind };
  const isExplained =
    found.kills.length > 0 &&
    // The application is waiting for a dependency, so relaxing the probe would not help.
    (listFailureSignals(cluster, view).some((fact) => isDependencySignal(fact.kind)) ||
      [probeWrongPort, probeMismatch].some((other) => other.analyze(cluster, workload).is === 'finding'));
  return isExplained ? { kills: [], gap: undefined } : found;
}

function listProbeKills(cluster: ClusterState, view: WorkloadView) {
  const found = view.unstableContainers
    .filter(({ status }) => status.restartCount > 0)
    .flatMap((podContainer) => findProbeKill(cluster, podContainer, view) ?? []);
  return { kills: found.filter((item) => 'failure' in item), gap: found.find((item) => 'is' in item) };
}

/** Finds a recent restart caused by a probe that targets the correct port. */
function findProbeKill(
  cluster: ClusterState,
  podContainer: PodContainer,
  view: WorkloadView,
): ProbeKill | UnknownResult | undefined {
  const { status, spec } = podContainer;
  const termination = status.lastState?.terminated ?? status.state?.terminated;
  if (termination === undefined || termination.reason === 'OOMKilled') return undefined;
  // A container that is not ready yet may be on its way to the next kill.
  const maxAge = maxAgeSeconds + (status.ready ? 0 : (getProbeTiming(spec, 'startupProbe')?.seconds ?? 0));
  if ((ageSeconds(termination.finishedAt, cluster.at) ?? 0) > maxAge) return undefined;
  const found = getObjectEvents(cluster, podContainer.pod);
  if (found.is === 'unknown') return findKillByTiming(podContainer, view) ?? found;
  if (found.events.length === 0) return findKillByTiming(podContainer, view);
  const kill = found.events.findLast(
    (event) =>
      event.reason === 'Killing' &&
      /failed (?:liveness|startup) probe/.test(event.message) &&
      (event.container ?? spec.name) === spec.name &&
      (ageSeconds(event.last, cluster.at) ?? 0) <= maxAge,
  );
  // A process that exits with an error by itself also fails its probe.
  const wasSignaled = [0, 137, 143].includes(termination.exitCode);
  if (!wasSignaled && !(kill && explainsRestarts(kill, termination.startedAt, status.restartCount))) return undefined;
  // Once the container is ready again, ignore a single restart and probe failures that did not cause one.
  if (status.ready && (!kill || status.restartCount < 2)) return undefined;
  const failures = listProbeFailures(cluster, podContainer);
  if ('is' in failures) return failures;
  const progress = wasKilledAtStart(podContainer) ? findProgress(cluster, podContainer) : undefined;
  const failure = failures.find(
    (item) => item.probe !== 'readinessProbe' && (progress !== undefined || notResponding.test(item.message)),
  );
  if (failure === undefined) return undefined;
  const target = getProbeTarget(findContainer(view.template, spec.name), failure.probe);
  const port = target === undefined ? undefined : resolvePort(spec, target.port);
  const declared = spec.ports ?? [];
  // An undeclared port suggests a wrong port, not a slow start.
  if (target !== undefined && declared.length > 0 && !declared.some((item) => item.containerPort === port))
    return undefined;
  return { podContainer, failure, progress };
}

/** Whether a probe ended the last run. The kubelet can hold back events, so having ended most runs is enough. */
function explainsRestarts(kill: NormalizedEvent, lastStart: string | null | undefined, restarts: number): boolean {
  const isOfLastRun = kill.last === undefined || (ageSeconds(lastStart, kill.last) ?? 0) >= 0;
  return isOfLastRun || kill.count > restarts / 2;
}

/** Whether the last run ended just when the first probe that can kill it had used up its attempts. */
function wasKilledAtStart({ pod, spec, status }: PodContainer): boolean {
  const probe = getFirstProbe(spec);
  const last = status.lastState?.terminated;
  const [timing, seconds] = [getProbeTiming(spec, probe), getRunSeconds(last)];
  if (timing === undefined || seconds === undefined) return false;
  const shutdown = last?.exitCode === 137 ? Number(pod.spec.terminationGracePeriodSeconds ?? 30) : 0;
  return Math.abs(seconds - shutdown - timing.seconds) <= (spec[probe]?.periodSeconds ?? 10) + timing.timeout;
}

const getFirstProbe = (spec: PodContainer['spec']) => (spec.startupProbe ? 'startupProbe' : 'livenessProbe');

/** Without events: a container that was stopped by a signal just when its probe had used up its attempts. */
function findKillByTiming(podContainer: PodContainer, view: WorkloadView): ProbeKill | undefined {
  const { pod, spec, status } = podContainer;
  const probe = getFirstProbe(spec);
  if (!wasKilledAtStart(podContainer) || !matchesProbeFailure(probe, podContainer)) return undefined;
  // If an earlier revision worked, the change is the better explanation.
  if (findLastGoodRevision(view.earlier) || !view.problems.some((problem) => problem.pod === pod)) return undefined;
  const last = status.lastState?.terminated;
  const message = `last run ended after ${getRunSeconds(last)} s with exit ${last?.exitCode}`;
  return { podContainer, failure: { probe, message } };
}

/** Returns the seconds until the probe kills the container and the per-attempt timeout, using Kubernetes defaults. */
function getProbeTiming(container: PodContainer['spec'] | undefined, name: ProbeName) {
  const probe = container?.[name];
  if (probe === undefined) return undefined;
  const numberOr = (value: unknown, otherwise: number): number => (typeof value === 'number' ? value : otherwise);
  const retrySeconds = (probe.periodSeconds ?? 10) * (probe.failureThreshold ?? 3);
  return { seconds: numberOr(probe.initialDelaySeconds, 0) + retrySeconds, timeout: numberOr(probe.timeoutSeconds, 1) };
}
