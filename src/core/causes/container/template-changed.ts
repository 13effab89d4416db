import * as z from 'zod';
import type { RecommendedActionId } from '../../../contracts/diagnosis/recommended-actions.ts';
import { createFinding } from '../../model/finding.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { findLastGoodRevision } from '../../model/workloads/revisions.ts';
import { diffTemplates } from '../../model/workloads/template-diff.ts';
import { forWorkload } from '../../model/workloads/workload-view.ts';
import { type Cause, defineCause, type WithFixes } from '../cause.ts';
import { rollBack } from '../fixes/rollback.ts';

const facts = { changed: z.array(z.string()) };

interface Rule extends WithFixes<typeof facts> {
  id: `pod.${string}`;
  label: string;
  fields: readonly string[];
  action: RecommendedActionId;
}

/** Groups of pod template fields that commonly break a rollout. */
const rules: readonly Rule[] = [
  {
    id: 'pod.variables-changed',
    label: 'environment variables',
    fields: ['env', 'envFrom'],
    action: 'workload.set-env',
    fixes: [rollBack('any')],
  },
  {
    id: 'pod.command-changed',
    label: 'command or arguments',
    fields: ['command', 'args', 'workingDir'],
    action: 'workload.set-command',
    fixes: [rollBack('any')],
  },
  {
    id: 'pod.security-changed',
    label: 'security context',
    fields: ['securityContext'],
    action: 'workload.set-security-context',
    fixes: [rollBack('any')],
  },
  {
    id: 'pod.volumes-changed',
    label: 'volumes or mounts',
    fields: ['volumes', 'volumeMounts'],
    action: 'workload.set-volumes',
    fixes: [rollBack('any')],
  },
];

/** Causes for pods that fail after a change to exactly one group of template fields. */
export const templateChangeCauses: readonly Cause[] = rules.map(defineRuleCause);

function defineRuleCause(rule: Rule): Cause {
  return defineCause({
    id: rule.id,
    title: `Pods fail after a change to ${rule.label}`,
    // Identifies the changed fields, but not what is wrong with them.
    category: 'symptom',
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet'],
    facts,
    fixes: rule.fixes,
    recommendations: ['workload.roll-back', rule.action],
    detect: forWorkload((_, view) => {
      const problems = view.problems.filter(({ symptom }) => symptom === 'crash' || symptom === 'not-ready');
      const lastGood = findLastGoodRevision(view.earlier);
      // If the old pods fail too, the change is not the cause.
      if (problems.length === 0 || lastGood === undefined || lastGood.availability !== 'now') return { is: 'healthy' };
      const changed = diffTemplates(lastGood.template, view.template);
      const matching = changed.filter(({ field }) => rule.fields.includes(field));
      if (matching.length === 0 || matching.length < changed.length) return { is: 'healthy' };
      const containers = [...new Set(matching.flatMap(({ container }) => container ?? []))];
      const scope = containers.length === 0 ? 'the pod' : containers.join(', ');
      return createFinding({
        view,
        ...(containers.length === 1 && { container: containers[0] ?? '' }),
        confidence: 0.79,
        evidence: [
          {
            from: `${view.kind.toLowerCase()}/${view.namespace ?? ''}/${view.name}`,
            message: `only ${matching.map(({ field }) => field).join(', ')} of ${scope} changed since revision ${lastGood.number}, which is healthy`,
          },
          {
            from: `pod/${view.namespace ?? ''}/${problems[0]?.pod.metadata.name}`,
            message: problems[0]?.message ?? '',
          },
        ],
        facts: { changed: matching.map(({ container, field }) => `${container ?? 'pod'}.${field}`) },
        recommendations: [
          { id: 'workload.roll-back', message: `Roll back to revision ${lastGood.number}` },
          { id: rule.action, message: `Or correct the ${rule.label} of ${scope}` },
        ],
        pods: problems.map(({ pod }) => pod),
      });
    }),
  });
}
