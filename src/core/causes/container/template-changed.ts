import type { RecommendedActionId } from '../../../contracts/diagnosis/recommended-actions.ts';
import { createFinding } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { findLastGoodRevision } from '../../model/workloads/revisions.ts';
import { diffTemplates } from '../../model/workloads/template-diff.ts';
import { forWorkload } from '../../model/workloads/workload-view.ts';

interface Rule {
  id: `pod.${string}`;
  label: string;
  fields: readonly string[];
  failureModes: readonly number[];
  action: RecommendedActionId;
}

/** Groups of pod template fields that commonly break a rollout. */
const rules: readonly Rule[] = [
  {
    id: 'pod.variables-changed',
    label: 'environment variables',
    fields: ['env', 'envFrom'],
    failureModes: [3],
    action: 'workload.set-env',
  },
  {
    id: 'pod.command-changed',
    label: 'command or arguments',
    fields: ['command', 'args', 'workingDir'],
    failureModes: [3, 5],
    action: 'workload.set-command',
  },
  {
    id: 'pod.security-changed',
    label: 'security context',
    fields: ['securityContext'],
    failureModes: [21, 22, 113],
    action: 'workload.set-security-context',
  },
  {
    id: 'pod.volumes-changed',
    label: 'volumes or mounts',
    fields: ['volumes', 'volumeMounts'],
    failureModes: [22, 73],
    action: 'workload.set-volumes',
  },
];

/** Analyzers for pods that fail after a change to exactly one group of template fields. */
export const templateChangeAnalyzers: readonly Analyzer[] = rules.map(createAnalyzer);

function createAnalyzer(rule: Rule): Analyzer {
  const analyzer: Analyzer = {
    id: rule.id,
    title: `Pods fail after a change to ${rule.label}`,
    version: 1,
    // Identifies the changed fields, but not what is wrong with them.
    category: 'symptom',
    failureModes: rule.failureModes,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet'],
    recommendations: ['workload.roll-back', rule.action],
    analyze: forWorkload((cluster, view) => {
      const problems = view.problems.filter(({ symptom }) => symptom === 'crash' || symptom === 'not-ready');
      const lastGood = findLastGoodRevision(view.earlier);
      // If the old pods fail too, the change is not the cause.
      if (problems.length === 0 || lastGood === undefined || lastGood.availability !== 'now') return { is: 'healthy' };
      const changed = diffTemplates(lastGood.template, view.template);
      const matching = changed.filter(({ field }) => rule.fields.includes(field));
      if (matching.length === 0 || matching.length < changed.length) return { is: 'healthy' };
      const containers = [...new Set(matching.flatMap(({ container }) => container ?? []))];
      const scope = containers.length === 0 ? 'the pod' : containers.join(', ');
      return createFinding(analyzer, cluster, {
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
  };
  return analyzer;
}
