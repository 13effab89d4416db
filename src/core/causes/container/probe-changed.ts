import canonicalize from 'canonicalize';
import * as z from 'zod';
import { findContainer } from '../../model/configuration/environment.ts';
import { createFinding } from '../../model/finding.ts';
import { listContainers } from '../../model/pods/pod-state.ts';
import { matchesProbeFailure, type ProbeName, probeNames } from '../../model/probes/container-probes.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { findLastGoodRevision } from '../../model/workloads/revisions.ts';
import { type ChangedField, diffTemplates } from '../../model/workloads/template-diff.ts';
import { getWorkloadView } from '../../model/workloads/workload-view.ts';
import { type Cause, defineCause } from '../cause.ts';
import { rollBack } from '../fixes/rollback.ts';
import { probeMismatch } from './probe-mismatch.ts';
import { probeTooAggressive } from './probe-too-aggressive.ts';
import { probeWrongPort } from './probe-wrong-port.ts';

/** These take precedence, because they identify the exact problem while probe events are available. */
const specificCauses: readonly Cause[] = [probeWrongPort, probeMismatch, probeTooAggressive];
const serialize = (value: unknown): string => canonicalize(value) ?? '';

/** Detects a failing container whose only change since the last working revision is a probe. */
export const probeChanged = defineCause({
  id: 'pod.probe-changed',
  title: 'Pods fail after a probe change',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), probe: z.enum(probeNames) },
  recommendations: ['workload.set-probe', 'workload.roll-back'],
  detect(cluster, candidate) {
    const lookup = getWorkloadView(cluster, candidate);
    if (lookup.is === 'unknown') return lookup;
    if (lookup.is === 'idle') return { is: 'healthy' };
    const { view } = lookup;
    const lastGood = findLastGoodRevision(view.earlier);
    if (lastGood === undefined || view.problems.length === 0) return { is: 'healthy' };
    const changed = diffTemplates(lastGood.template, view.template);
    for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
      const { name } = podContainer.spec;
      const [previous, current] = [findContainer(lastGood.template, name), findContainer(view.template, name)];
      const probe = findSoleProbeChange(changed, name);
      if (probe === undefined || current?.[probe] === undefined || !matchesProbeFailure(probe, podContainer)) continue;
      if (specificCauses.some((item) => item.analyze(cluster, candidate).is === 'finding')) return { is: 'healthy' };
      const previousProbe = previous?.[probe];
      return createFinding({
        view,
        container: name,
        confidence: 0.85,
        evidence: [
          {
            from: `${view.kind.toLowerCase()}/${view.namespace ?? ''}/${view.name}`,
            message: `${probe} of ${name} is now ${serialize(current[probe]).slice(0, 300)}`,
          },
          {
            from: `replicaset/${view.namespace ?? ''}/${lastGood.replicaSet}`,
            message: `revision ${lastGood.number} ran with ${previousProbe === undefined ? 'none' : serialize(previousProbe).slice(0, 300)}`,
          },
        ],
        facts: { container: name, probe },
        recommendations: [
          { id: 'workload.set-probe', message: `Revert the change to the ${probe} of ${name}` },
          { id: 'workload.roll-back', message: `Or roll back to revision ${lastGood.number}` },
        ],
        pods: view.problems.map(({ pod }) => pod),
      });
    }
    return { is: 'healthy' };
  },
  fixes: [rollBack(probeNames)],
});

/** Returns the changed probe if it is the container's only changed field. */
function findSoleProbeChange(changed: readonly ChangedField[], name: string): ProbeName | undefined {
  const [field, ...otherFields] = changed.filter(({ container }) => container === name).map((item) => item.field);
  return otherFields.length > 0 ? undefined : probeNames.find((item) => item === field);
}
