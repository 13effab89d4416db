import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { keepsCompleting } from '../../../evidence/cluster/pods/health.ts';
import { getRunSeconds, listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askForCommand } from '../fixes/settings.ts';
import { templateFields } from '../template-fields.ts';

/** Detects a container in a long-running workload that keeps exiting with code 0. */
export const processExits = defineCause({
  id: 'pod.process-exits',
  title: 'CrashLoopBackOff: process completes instead of staying up',
  summary: 'keeps restarting because its process ends instead of staying up',
  kinds: [...longRunningKinds, 'Pod'],
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string() },
  recommendations: ['workload.set-command', 'workload.roll-back', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const exited = view.problems
      .flatMap(({ pod }) => listContainers(pod))
      .filter((container) => keepsCompleting(container, cluster.at));
    const [first] = exited;
    if (first === undefined) return { is: 'healthy' };
    const stopped = wasStoppedByProbe(cluster, first);
    if (stopped !== false) return stopped === true ? { is: 'healthy' } : stopped;
    const { name } = first.spec;
    const container = findContainer(view.template, name);
    const commandLine = [...(container?.command ?? []), ...(container?.args ?? [])].join(' ').slice(0, 200);
    return createFinding({
      view,
      container: name,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(first.pod),
          message: `container ${name}: exit 0, ${first.status.restartCount} restarts; command: ${commandLine === '' ? 'image default' : commandLine}`,
        },
      ],
      facts: { container: name },
      recommendations: [
        { id: 'workload.set-command', message: `Give ${name} a command that stays in the foreground` },
        ...recommendRollback(view.earlier),
        { id: 'escalate', message: 'Use a Job if the process is meant to run to completion' },
      ],
      pods: exited.map((item) => item.pod),
    });
  }),
  producedBy: templateFields.application,
  fixes: [askForCommand],
});

/** A process that is stopped after a failed probe can also exit with code 0. */
function wasStoppedByProbe(cluster: ClusterState, { pod, spec, status }: PodContainer): boolean | UnknownResult {
  if (spec.livenessProbe === undefined && spec.startupProbe === undefined) return false;
  const found = getObjectEvents(cluster, pod);
  if (found.is === 'unknown') return found;
  // Without events, only an exit before the second probe attempt rules it out.
  const period = (spec.startupProbe ?? spec.livenessProbe)?.periodSeconds ?? 10;
  if (found.events.length === 0) return (getRunSeconds(status.lastState?.terminated) ?? 0) > period;
  return found.events.some(
    ({ reason, message }) =>
      (reason === 'Killing' && /failed (?:liveness|startup) probe/.test(message)) ||
      (reason === 'Unhealthy' && /^(?:Liveness|Startup)/.test(message)),
  );
}
