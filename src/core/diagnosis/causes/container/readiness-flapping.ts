import * as z from 'zod';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { ageSeconds, findCondition, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { probeNames } from '../../../evidence/cluster/probes/container-probes.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import { findDependencyErrors } from '../../../evidence/graph/errors.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { findStarvedProbe } from '../../../evidence/metrics/starved-probe.ts';
import {
  getObjectEvents,
  listEventsByReason,
  type NormalizedEvent,
  toEventEvidence,
} from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { relaxTiming } from '../fixes/probes.ts';
import { onWorkload } from '../fixes/workloads.ts';

/** A flapping pod always has a Ready transition within this window. */
const recentTransitionSeconds = 600;
/** A probe that failed within this window is considered to be still failing. */
const recentFailureSeconds = 60;
/** Required uptime before a transition, so that initial startup does not count. */
const minUptimeSeconds = 300;
/** Transitions closer together than this suggest one shared outage. */
const minSpreadSeconds = 30;

interface Transition {
  pod: Pod;
  container: string;
  failure: NormalizedEvent;
  /** Seconds since the Ready condition last changed. */
  age: number;
}

/** Detects pods that alternate between ready and unready without restarting. */
export const readinessFlapping = defineCause({
  id: 'pod.readiness-flapping',
  title: 'Pod readiness is flapping',
  summary: 'keeps switching between ready and not ready',
  category: 'symptom',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), probe: z.literal('readinessProbe') },
  recommendations: ['workload.set-probe', 'escalate'],
  detect: forWorkload((cluster, view, candidate) => {
    const probeEvents = listEventsByReason(cluster, view.namespace, 'Unhealthy');
    if (view.problems.length > 0 || probeEvents?.length === 0) return { is: 'healthy' };
    // More patience does not help a container that has no CPU to answer with.
    if (findStarvedProbe(cluster, view)) return { is: 'healthy' };
    const transitions: Transition[] = [];
    for (const pod of view.pods) {
      const transition = findTransition(cluster, pod);
      if (transition !== undefined && 'is' in transition) return transition;
      if (transition !== undefined) transitions.push(transition);
    }
    const [first] = transitions;
    if (first === undefined || hasDependencyErrors(cluster, candidate)) return { is: 'healthy' };
    // Occasional probe failures on ready pods are normal. Report them only if clients are affected.
    if (
      !isRecurring(transitions, cluster) &&
      !(isFailing(transitions, cluster) && hasClientImpact(cluster, candidate, view))
    )
      return { is: 'healthy' };
    const { container, failure } = first;
    const lastGood = findLastGoodRevision(view.earlier);
    const [previous, current] = [lastGood?.template, view.template].map(
      (template) => template && findContainer(template, container)?.readinessProbe,
    );
    const hasProbeChanged = previous !== undefined && JSON.stringify(previous) !== JSON.stringify(current);
    const changed: Evidence[] =
      lastGood === undefined || !hasProbeChanged
        ? []
        : [{ from: lastGood.from, message: `revision ${lastGood.number} ran with a different readinessProbe` }];
    const isTimeout = /deadline exceeded|timeout|timed? ?out|awaiting headers/i.test(failure.message);
    return createFinding({
      view,
      container,
      confidence: hasProbeChanged ? 'possible' : 'weak',
      evidence: [
        toEventEvidence(failure),
        ...transitions.slice(0, 3).map(({ pod, age }) => ({
          from: citeObject(pod),
          message: `${age > recentTransitionSeconds ? 'is ready' : `Ready changed ${Math.round(age)} s ago, long after it started`}, and no container was restarted`,
        })),
        ...changed,
      ],
      facts: { container, probe: 'readinessProbe' as const },
      recommendations: [
        {
          id: 'workload.set-probe',
          message: isTimeout
            ? `Raise timeoutSeconds and failureThreshold of the readinessProbe of ${container}, and investigate the slow responses`
            : `Review the readinessProbe of ${container}: a brief dependency failure should not make every pod unready`,
        },
      ],
      pods: transitions.map(({ pod }) => pod),
    });
  }),
  producedBy: probeNames,
  fixes: [
    {
      action: 'workload.set-probe',
      derive: onWorkload((context) => {
        const transitions = findSubjectView(context)?.pods.flatMap((pod) => findTransition(context.cluster, pod) ?? []);
        return relaxTiming(context, transitions?.find((item) => 'failure' in item)?.failure.message);
      }),
    },
  ],
});

/** A readiness check may include dependencies. If those are failing, the dependency analyzers are more specific. */
function hasDependencyErrors(cluster: ClusterState, candidate: KubeObject): boolean {
  const errors = findDependencyErrors(cluster, candidate, dependencyErrors);
  return (
    errors !== undefined && !('is' in errors) && errors.errors.some(({ dependency }) => dependency.workloads.length > 0)
  );
}
const dependencyErrors: readonly LogSignalKind[] = [
  'connection-refused',
  'connection-lost',
  'timed-out',
  'upstream-error',
  'too-many-connections',
];

function findTransition(cluster: ClusterState, pod: Pod): Transition | UnknownResult | undefined {
  const ready = findCondition(pod.status?.conditions, 'Ready');
  const age = ageSeconds(ready?.lastTransitionTime, cluster.at);
  if (age === undefined) return undefined;
  const longRunning = listContainers(pod).filter(
    ({ status, spec }) =>
      spec.readinessProbe !== undefined &&
      (ageSeconds(status.state?.running?.startedAt, cluster.at) ?? 0) >
        Math.min(age, recentTransitionSeconds) + minUptimeSeconds,
  );
  if (longRunning.length === 0) return undefined;
  const found = getObjectEvents(cluster, pod);
  if (found.is === 'unknown') return found;
  for (const { spec } of longRunning) {
    const minFailures = 2 * (spec.readinessProbe?.failureThreshold ?? 3);
    const failure = found.events.findLast(
      (event) =>
        event.reason === 'Unhealthy' &&
        event.message.startsWith('Readiness') &&
        (event.container ?? spec.name) === spec.name &&
        event.count >= minFailures &&
        (ageSeconds(event.last, cluster.at) ?? 0) <= recentTransitionSeconds,
    );
    if (failure !== undefined) return { pod, container: spec.name, failure, age };
  }
  return undefined;
}

/** Distinguishes flapping from one past outage: a probe has failed since, or pods changed state at different times. */
function isRecurring(all: readonly Transition[], cluster: ClusterState): boolean {
  const transitions = all.filter(({ age }) => age <= recentTransitionSeconds);
  const ages = transitions.map(({ age }) => age);
  return (
    Math.max(...ages) - Math.min(...ages) >= minSpreadSeconds ||
    transitions.some(({ failure, age }) => (ageSeconds(failure.last, cluster.at) ?? age) < age)
  );
}

const isFailing = (transitions: readonly Transition[], cluster: ClusterState): boolean =>
  transitions.some(({ failure }) => (ageSeconds(failure.last, cluster.at) ?? 0) <= recentFailureSeconds);
