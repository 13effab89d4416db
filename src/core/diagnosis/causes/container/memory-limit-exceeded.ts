import * as z from 'zod';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { formatCount } from '../../../../text/text.ts';
import { citeObject, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { getRecentTermination, type PodContainer, type Termination } from '../../../evidence/cluster/pods/pod-state.ts';
import { getContainerUsage, hasUnusableMemoryLimit } from '../../../evidence/cluster/pods/resources.ts';
import {
  findVerticalAutoscaler,
  verticalAutoscalerAdvice,
} from '../../../evidence/cluster/pods/vertical-autoscaler.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { formatResourceQuantity } from '../../../evidence/format.ts';
import { compareStrings } from '../../../evidence/state/cluster-state.ts';
import { listKnownEvents } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { raiseMemory } from '../fixes/resources.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { hasLowMemoryLimit } from './template-faults.ts';

interface OomKill extends PodContainer {
  termination: Termination;
  limit: string;
}

/** With a limit of a few MiB, the container's init process is killed or the runtime rejects the limit. */
const limitTooLow = /oom-?killed|memory limit.{0,60}too low|minimum memory limit/i;
/** Exit code 137 alone is not enough, because any SIGKILL produces it. */
const isOomKill = (termination: Termination): boolean =>
  termination.reason === 'OOMKilled' ||
  (/^(?:StartError|ContainerCannotRun)$/.test(termination.reason) && limitTooLow.test(termination.message));

/** Detects containers that are OOM-killed, or cannot start, because of their own memory limit. */
export const memoryLimitExceeded = defineCause({
  id: 'pod.memory-limit-exceeded',
  title: 'OOMKilled: memory limit exceeded',
  summary: 'is killed because it uses more memory than its limit allows',
  describe: ({ memoryLimit }) => ({
    summary: named`is killed because it needs more than its memory limit of ${memoryLimit}`,
  }),
  version: 2,
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event', 'PodMetrics'],
  facts: { lastGoodLimit: z.string().optional(), container: z.string(), memoryLimit: z.string() },
  isInTemplate: hasLowMemoryLimit,
  recommendations: ['workload.set-resources'],
  detect: forWorkload((cluster, view) => {
    const kills = view.unstableContainers.flatMap((podContainer) => findOomKill(podContainer, cluster));
    kills.sort(compareBySeverity);
    const worst = kills[0];
    if (worst === undefined) return { is: 'healthy' };
    const affected = kills.filter((kill) => kill.spec.name === worst.spec.name);
    const usage = getContainerUsage(cluster, worst.pod, worst.spec);
    const previous = findPreviousHigherLimit(view, worst);
    const evidence = affected.slice(0, 3).map((kill) => ({ from: citeObject(kill.pod), message: describeKill(kill) }));
    if (affected.length > 3)
      evidence.push({ from: citeObject(worst.pod), message: `${affected.length} pods are affected` });
    const override = describeOverride(view, worst);
    if (override !== undefined) evidence.push({ from: citeObject(worst.pod), message: override.evidence });
    if (usage !== undefined) evidence.push(usage);
    if (previous !== undefined)
      evidence.push({ from: previous.from, message: `ran with a memory limit of ${previous.limit}` });
    return createFinding({
      view,
      container: worst.spec.name,
      // A few kills, or kills from which the container recovers, may be spikes.
      confidence: worst.status.ready || worst.status.restartCount < 4 ? 'likely' : 'confirmed',
      evidence,
      facts: {
        container: worst.spec.name,
        memoryLimit: worst.limit,
        lastGoodLimit: previous?.limit,
      },
      recommendations: [
        override === undefined
          ? { id: 'workload.set-resources', message: recommendLimit(worst, previous?.limit) }
          : { id: 'escalate', message: override.advice },
      ],
      pods: affected.map((kill) => kill.pod),
    });
  }),
  producedBy: ['resources', ...templateFields.application],
  faultyFields: ['limits.memory'],
  fixes: [raiseMemory],
});

/** Says what has given the pod another limit than its template has, if anything. */
function describeOverride(view: WorkloadView, { pod, spec, limit }: OomKill) {
  const autoscaler = findVerticalAutoscaler(pod);
  // Without revisions, a pod can differ because it is older than the template.
  const template = view.kind === 'Deployment' ? view.current?.template : undefined;
  const source = autoscaler === undefined ? template : view.template;
  const wanted = source && findContainer(source, spec.name)?.resources?.limits?.memory;
  if (wanted === undefined || parseQuantity(wanted) === parseQuantity(limit)) return undefined;
  const actual = formatResourceQuantity('memory', parseQuantity(limit) ?? 0n);
  const difference = `has a memory limit of ${actual}, but its template has ${wanted}`;
  return autoscaler === undefined
    ? {
        evidence: difference,
        advice: `Find the admission webhook or resize that sets the memory limit of ${spec.name}, and raise the limit there`,
      }
    : {
        evidence: `${difference}: VerticalPodAutoscaler ${autoscaler} changed it`,
        advice: `Change VerticalPodAutoscaler ${autoscaler}: ${verticalAutoscalerAdvice}`,
      };
}

/** Returns the container's memory limit in the last working revision, if it was higher. */
function findPreviousHigherLimit(
  view: WorkloadView,
  { spec, limit }: OomKill,
): { from: Provenance; limit: string } | undefined {
  const lastGood = findLastGoodRevision(view.earlier);
  const previous =
    lastGood === undefined ? undefined : findContainer(lastGood.template, spec.name)?.resources?.limits?.memory;
  const [previousBytes, currentBytes] = [parseQuantity(previous), parseQuantity(limit)];
  return lastGood === undefined ||
    previousBytes === undefined ||
    currentBytes === undefined ||
    previousBytes <= currentBytes
    ? undefined
    : { from: lastGood.from, limit: String(previous) };
}

function recommendLimit({ spec, limit }: OomKill, previous: string | undefined): string {
  if (previous !== undefined) return `Set the memory limit of ${spec.name} back to ${previous}: ${limit} is too low`;
  if (!hasUnusableMemoryLimit(spec)) return `Raise the memory limit of ${spec.name} above ${limit}`;
  // The suffix `m` means milli, so `512m` of memory is about half a byte.
  const intendedMebibytes = /^(\d{1,9})m$/.exec(limit)?.[1];
  return `Correct the memory limit of ${spec.name}: ${limit} is too low for any process${intendedMebibytes === undefined ? '; check the unit' : `; ${intendedMebibytes}Mi was probably intended`}`;
}

function findOomKill(podContainer: PodContainer, cluster: ClusterState): OomKill[] {
  const termination = getRecentTermination(podContainer.status, cluster.at);
  const limit = podContainer.spec.resources?.limits?.memory;
  if (termination === undefined && limit !== undefined && podContainer.status.state?.waiting !== undefined) {
    const startFailure = findStartFailure(podContainer, cluster);
    if (startFailure !== undefined) return [{ ...podContainer, termination: startFailure, limit: String(limit) }];
  }
  // An OOM kill without a limit means that the node ran out of memory. See `nodeOutOfMemory`.
  if (termination === undefined || limit === undefined || !isOomKill(termination)) return [];
  return [{ ...podContainer, termination, limit: String(limit) }];
}

/** Represents a container or sandbox creation failure caused by the memory limit as a termination. */
function findStartFailure(podContainer: PodContainer, cluster: ClusterState): Termination | undefined {
  const { reason = '', message = '' } = podContainer.status.state?.waiting ?? {};
  const isLimitError = (text: string) => limitTooLow.test(text) || hasUnusableMemoryLimit(podContainer.spec);
  const defaults = { exitCode: 128, startedAt: undefined, finishedAt: undefined };
  if (reason === 'CreateContainerError' || reason === 'RunContainerError')
    return isLimitError(message) ? { ...defaults, reason, message } : undefined;
  if (reason !== 'ContainerCreating') return undefined;
  const event = listKnownEvents(cluster, podContainer.pod).findLast((item) => item.reason === 'FailedCreatePodSandBox');
  if (event === undefined || !isLimitError(event.message)) return undefined;
  return { ...defaults, reason: event.reason, message: event.message };
}

const compareBySeverity = (a: OomKill, b: OomKill): number =>
  b.status.restartCount - a.status.restartCount ||
  compareStrings(a.spec.name, b.spec.name) ||
  compareStrings(a.pod.metadata.name, b.pod.metadata.name);

function describeKill({ spec, status: { restartCount }, termination, limit }: OomKill): string {
  const { reason, exitCode, finishedAt, message } = termination;
  if (restartCount === 0 && finishedAt === undefined && message !== '')
    return `container ${spec.name} cannot start with a limit of ${limit}: ${reason}: ${shortenAround(message, 300)}`;
  const end = reason === 'OOMKilled' ? 'was OOMKilled' : `ended with ${reason} (exit code ${exitCode})`;
  const time = finishedAt === undefined ? '' : ` at ${finishedAt}`;
  return `container ${spec.name} ${end}${time} with a limit of ${limit}, and has had ${formatCount(restartCount, 'restart')}`;
}
