import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getRecentTermination, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { listFailureSignals } from '../../../evidence/logs/workload-signals.ts';
import { defineCause } from '../cause.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Keyed by exit code, which is 128 plus the signal number. */
const fatalSignals: Readonly<Record<number, { name: string; message: string }>> = {
  132: { name: 'SIGILL', message: 'illegal CPU instruction' },
  134: { name: 'SIGABRT', message: 'process aborted' },
  135: { name: 'SIGBUS', message: 'bus error' },
  136: { name: 'SIGFPE', message: 'arithmetic error' },
  139: { name: 'SIGSEGV', message: 'segmentation fault' },
  159: { name: 'SIGSYS', message: 'system call blocked by seccomp' },
};

const sigabrtExitCode = 134;
const unhandledException = /\bunhandled exception\b/i;

/** Detects a process that is terminated by a fatal signal such as SIGSEGV or SIGILL. */
export const nativeCrash = defineCause({
  id: 'pod.native-crash',
  title: 'Process crashes with a fatal signal',
  summary: 'crashes with a fatal signal',
  describe: ({ signal }) => ({
    title: named`Process crashes with ${signal}`,
    summary: named`crashes with the fatal signal ${signal}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), signal: z.string() },
  recommendations: ['workload.roll-back', 'workload.set-image', 'workload.set-scheduling'],
  detect: forWorkload((cluster, view) => {
    const crashes = view.problems.flatMap(({ pod }) =>
      listContainers(pod).flatMap((podContainer) => {
        const code = getRecentTermination(podContainer.status, cluster.at)?.exitCode ?? 0;
        const signal = Object.hasOwn(fatalSignals, code) ? fatalSignals[code] : undefined;
        return signal === undefined ? [] : [{ podContainer, code, signal }];
      }),
    );
    const [first] = crashes;
    if (first === undefined) return { is: 'healthy' };
    const signals = listFailureSignals(cluster, view);
    const logSignal = signals[0];
    // Runtimes also abort on a full heap or a missing file. The log error is then more specific than the signal.
    if (signals.some(({ kind }) => kind !== 'crashed')) return { is: 'healthy' };
    // Managed runtimes abort on any unhandled exception, which is an application error and not a native crash.
    if (first.code === sigabrtExitCode && (logSignal === undefined || unhandledException.test(logSignal.line)))
      return { is: 'healthy' };
    const { podContainer, code, signal } = first;
    const { name } = podContainer.spec;
    return createFinding({
      view,
      container: name,
      confidence: code === sigabrtExitCode ? 'likely' : 'confirmed',
      evidence: [
        {
          from: citeObject(podContainer.pod),
          message: `container ${name}: exit ${code} (${signal.name}), ${signal.message}, ${podContainer.status.restartCount} restarts`,
        },
        ...(logSignal === undefined ? [] : [{ from: logSignal.from, message: logSignal.line }]),
      ],
      facts: { container: name, signal: signal.name },
      recommendations: [
        ...recommendRollback(view.earlier),
        code === 132
          ? {
              id: 'workload.set-scheduling',
              message: `Schedule ${name} on nodes with the CPU features it requires, or rebuild it for older CPUs`,
            }
          : {
              id: 'workload.set-image',
              message: `Use an image of ${name} that fixes the crash; more memory will not help`,
            },
      ],
      pods: crashes.map((crash) => crash.podContainer.pod),
    });
  }),
  producedBy: templateFields.application,
});
