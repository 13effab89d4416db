import * as z from 'zod';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { ageSeconds, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds, workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision, recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import {
  forWorkload,
  isWorkloadPodName,
  type WorkloadView,
} from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents, listEventsByReason, toEventEvidence } from '../../../evidence/state/events.ts';
import { parseEvents } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';

const postStartMaxAgeSeconds = 900;

/** Detects containers that are killed because their postStart hook fails. */
export const postStartHookFailed = defineCause({
  id: 'pod.post-start-hook-failed',
  title: 'FailedPostStartHook: postStart hook fails',
  summary: 'cannot start because its postStart hook fails',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), hook: z.string() },
  recommendations: ['workload.set-command', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
      const { name } = podContainer.spec;
      const hook = formatPostStartHook(findContainer(view.template, name) ?? podContainer.spec);
      if (hook === undefined) continue;
      const { reason, message = '' } = podContainer.status.state?.waiting ?? {};
      const evidence: Evidence[] = [];
      if (reason === 'PostStartHookError')
        evidence.push({
          from: citeObject(podContainer.pod),
          message: `container ${name} ${reason}: ${shortenAround(message, 300)}`,
        });
      const found = getObjectEvents(cluster, podContainer.pod);
      if (found.is === 'unknown' && evidence.length === 0) return found;
      const event =
        found.is === 'unknown'
          ? undefined
          : found.events.findLast(
              (item) =>
                item.reason === 'FailedPostStartHook' &&
                (item.container ?? name) === name &&
                (ageSeconds(item.last, cluster.at) ?? 0) <= postStartMaxAgeSeconds,
            );
      if (event !== undefined) evidence.push(toEventEvidence(event));
      if (evidence.length === 0) continue;
      const lastGood = findLastGoodRevision(view.earlier);
      const previousHook = lastGood === undefined ? hook : formatPostStartHook(findContainer(lastGood.template, name));
      return createFinding({
        view,
        container: name,
        confidence: 'confirmed',
        evidence: [...evidence, { from: citeObject(podContainer.pod), message: `postStart of ${name}: ${hook}` }],
        facts: { container: name, hook },
        recommendations: [
          {
            id: 'workload.set-command',
            message: `Fix the postStart hook of ${name}, or move its work to the application or an init container`,
          },
          ...(previousHook === hook ? [] : recommendRollback(view.earlier)),
        ],
        pods: [podContainer.pod],
      });
    }
    return { is: 'healthy' };
  }),
  producedBy: ['lifecycle', 'image'],
});

/** Returns the container's postStart hook as truncated JSON, or undefined if it has none. */
function formatPostStartHook(container: Readonly<Record<string, unknown>> | undefined): string | undefined {
  const { postStart } = (container?.lifecycle ?? {}) as { postStart?: Record<string, unknown> };
  return postStart === undefined ? undefined : JSON.stringify(postStart).slice(0, 300);
}

/** A single failure may be transient. */
const minPreStopFailures = 2;
const preStopMaxAgeSeconds = 3600;
const hookNotExecutable = /exited with (?:126|127)\b|not found|no such file|permission denied/i;
const hookKilled = /exited with (?:137|143)\b/;

/** Detects repeated preStop failures, which drop requests during rollouts. Uses events, since the pods are gone. */
export const preStopHookFailed = defineCause({
  id: 'pod.pre-stop-hook-failed',
  title: 'FailedPreStopHook: preStop hook fails on every rollout',
  summary: 'has a preStop hook that fails on every rollout',
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: {},
  recommendations: ['workload.set-command'],
  detect: forWorkload((cluster, view) => {
    // No pod is unhealthy in this case, so unreadable events are not reported as an evidence gap.
    const events = parseEvents(listEventsByReason(cluster, view.namespace, 'FailedPreStopHook') ?? []).valid.filter(
      (event) =>
        isWorkloadPodName(view, event.involvedObject?.name ?? '') &&
        !wasInterrupted(view, event.message ?? '') &&
        (ageSeconds(event.lastTimestamp ?? event.eventTime, cluster.at) ?? 0) <= preStopMaxAgeSeconds,
    );
    if (events.reduce((sum, { count = 1 }) => sum + count, 0) < minPreStopFailures) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 'possible',
      evidence: events.slice(0, 3).map(({ metadata, involvedObject, message = '' }) => ({
        from: citeObject({ kind: 'Event', metadata }),
        message: `FailedPreStopHook of ${involvedObject?.name}: ${shortenAround(message, 300)}`,
      })),
      facts: {},
      recommendations: [
        {
          id: 'workload.set-command',
          message: 'Fix the preStop hook: its command must exist in the image and finish within the grace period',
        },
      ],
    });
  }),
  producedBy: ['lifecycle', 'image'],
});

/** A hook that is still waiting when the main process exits is killed with it. This is harmless. */
function wasInterrupted({ template }: WorkloadView, message: string): boolean {
  if (hookNotExecutable.test(message)) return false;
  const hooks = template.spec.containers.map(
    ({ lifecycle }) => (lifecycle as { preStop?: unknown } | undefined)?.preStop,
  );
  return hookKilled.test(message) || /\b(?:sleep|wait|while|until)\b/.test(JSON.stringify(hooks));
}
