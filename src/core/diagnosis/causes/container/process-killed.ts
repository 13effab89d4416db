import * as z from 'zod';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { readContainerLogs } from '../../../evidence/logs/container-log.ts';
import { defineCause } from '../cause.ts';
import { memoryFacts, raiseMemory } from '../fixes/resources.ts';
import { named } from '../wording.ts';
import { hasLowMemoryLimit } from './template-faults.ts';

/** How shells and process managers name SIGKILL: by its description, name, number or exit status. */
const killed = /(?:^|\d )Killed\b|\bSIGKILL\b|\bsignal:? (?:9|killed)\b|\b(?:status|code):? 137\b/;
/** A process manager also kills a worker that is too slow. */
const timeout = /time[d ]{0,2}out/i;
/** One kill may have been a user's. */
const minKills = 3;
const recent = { seconds: 300, entries: 20 };

/**
 * Detects a process that is killed repeatedly while its container keeps running. With cgroup v1 or
 * `singleProcessOOMKill`, the kernel kills only the largest process, and the container's status shows nothing.
 */
export const processKilled = defineCause({
  id: 'pod.process-killed',
  title: 'A process in the container is repeatedly killed, probably at the memory limit',
  summary: 'has a process that is killed again and again, probably at the memory limit',
  describe: ({ memoryLimit }) => ({
    summary: named`has a process that is killed again and again, probably at the memory limit of ${memoryLimit}`,
  }),
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { ...memoryFacts, container: z.string() },
  isInTemplate: hasLowMemoryLimit,
  recommendations: ['workload.set-resources'],
  detect: forWorkload((cluster, view) => {
    for (const { container, templates, from, lines, hasExited } of readContainerLogs(cluster, view)) {
      const { pod, spec } = container;
      const limit = spec.resources?.limits?.memory;
      if (limit === undefined || hasExited || !view.pods.includes(pod)) continue;
      const kills = [...templates.values()].find(
        (lines) => lines.length >= minKills && lines.slice(-minKills).every(({ line }) => killed.test(line)),
      );
      const last = kills?.at(-1);
      if (last === undefined || templates.keys().some((template) => timeout.test(template))) continue;
      const age = ageSeconds(last.at, cluster.at);
      if (age === undefined ? last.index < lines.length - recent.entries : age > recent.seconds) continue;
      return createFinding({
        view,
        container: spec.name,
        pods: [pod],
        confidence: 'possible',
        evidence: [
          { from, message: `logged ${kills?.length} times: ${shortenAround(last.line, 300)}` },
          { from: citeObject(pod), message: `container ${spec.name} keeps running, with a memory limit of ${limit}` },
        ],
        facts: { container: spec.name, memoryLimit: String(limit) },
      });
    }
    return { is: 'healthy' };
  }),
  faultyFields: ['limits.memory'],
  fixes: [raiseMemory],
});
