import * as z from 'zod';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { ageSeconds } from '../../model/pods/pod-state.ts';
import type { ClusterState } from '../../model/types.ts';
import { longRunningKinds } from '../../model/workloads/kinds.ts';
import { forWorkload, isWorkloadPodName } from '../../model/workloads/workload-view.ts';
import { defineCause } from '../cause.ts';
import { askFor } from '../fix.ts';
import { onWorkload } from '../fixes/workloads.ts';

const KILL_REASONS = new Set(['ExceededGracePeriod', 'FailedKillPod']);
/** The containers exited and only network teardown failed, which is not an application problem. */
const isSandboxTeardownError = ({ message }: KubeObject): boolean =>
  /KillPodSandbox/.test(String(message)) && !/KillContainer/.test(String(message));
const RECENT_SECONDS = 3600;
/** A single slow shutdown may be transient. */
const MIN_KILLS = 2;

const eventCache = new WeakMap<readonly KubeObject[], readonly KubeObject[]>();
/** Filters the namespace's events once and caches the result for all workloads. */
function listKillEvents(cluster: ClusterState, namespace: string | undefined): readonly KubeObject[] {
  const listed = cluster.list('Event', namespace);
  if (listed.is === 'unknown') return [];
  const events =
    eventCache.get(listed.objects) ??
    listed.objects.filter((event) => KILL_REASONS.has(String(event.reason)) && !isSandboxTeardownError(event));
  eventCache.set(listed.objects, events);
  return events;
}

/** Detects pods that repeatedly fail to exit within their termination grace period. */
export const killedAtShutdown = defineCause({
  id: 'workload.killed-at-shutdown',
  title: 'Pods exceed the termination grace period and are killed',
  version: 1,
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'Event'],
  facts: { terminationGracePeriodSeconds: z.number() },
  recommendations: ['workload.set-strategy', 'workload.set-command'],
  detect: forWorkload((cluster, view) => {
    const events = listKillEvents(cluster, view.namespace).filter(
      (event) =>
        (ageSeconds(event.lastTimestamp ?? event.eventTime, cluster.at) ?? 0) <= RECENT_SECONDS &&
        isWorkloadPodName(view, getPodName(event)),
    );
    const pods = new Set(events.map(getPodName));
    const [first] = events;
    // StatefulSet pods reuse their names, so repeats appear in one event's count.
    const killCount = Math.max(
      pods.size,
      ...events.map((event) => (typeof event.count === 'number' ? event.count : 1)),
    );
    if (first === undefined || killCount < MIN_KILLS) return { is: 'healthy' };
    const grace = view.template.spec.terminationGracePeriodSeconds;
    const seconds = typeof grace === 'number' ? grace : 30;
    return createFinding({
      view,
      confidence: 0.75,
      evidence: [
        {
          from: formatObjectRef(first),
          message: `${String(first.reason)}: ${String(first.message ?? '').slice(0, 300)}`,
        },
        {
          from: formatObjectRef({ ...view.object, kind: view.kind }),
          message: `${killCount} pods were killed; terminationGracePeriodSeconds is ${seconds}`,
        },
      ],
      facts: { terminationGracePeriodSeconds: seconds },
      recommendations: [
        {
          id: 'workload.set-command',
          message: 'Make the application exit on SIGTERM; a shell running as PID 1 does not forward the signal',
        },
        { id: 'workload.set-strategy', message: `Or raise terminationGracePeriodSeconds above ${seconds}` },
      ],
    });
  }),
  fixes: [
    {
      action: 'workload.set-grace-period',
      derive: onWorkload(() => [
        askFor(
          {},
          { name: 'seconds', type: 'integer', description: 'The seconds that the application needs to shut down' },
        ),
      ]),
    },
  ],
});

const getPodName = (event: KubeObject): string => {
  const { kind, name } = (event.involvedObject ?? {}) as { kind?: unknown; name?: unknown };
  return kind === 'Pod' && typeof name === 'string' ? name : '';
};
