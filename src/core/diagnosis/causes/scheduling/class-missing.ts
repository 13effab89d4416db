import * as z from 'zod';
import { findPodRejection, toRejectionEvidence } from '../../../evidence/cluster/admission/rejections.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause, type WithFixes, type WithWording } from '../cause.ts';
import { changeScheduling } from '../fixes/scheduling.ts';
import { hasRunWith, listNames } from '../fixes/workloads.ts';
import { named } from '../wording.ts';

const facts = { name: z.string() };

interface ClassRule extends WithWording<typeof facts>, WithFixes<typeof facts> {
  id: `pod.${string}`;
  field: 'priorityClassName' | 'runtimeClassName';
  kind: string;
  /** Matches the admission error and captures the class name. */
  pattern: RegExp;
}

/** A RuntimeClass that exists but is unsupported on a node fails later, during sandbox creation. */
const rules: readonly ClassRule[] = [
  {
    id: 'pod.priority-class-missing',
    title: 'FailedCreate: PriorityClass does not exist',
    summary: 'cannot create pods because its PriorityClass does not exist',
    describe: ({ name }) => ({
      title: named`PriorityClass ${name} does not exist`,
      summary: named`cannot create pods without PriorityClass ${name}`,
    }),
    field: 'priorityClassName',
    kind: 'PriorityClass',
    pattern: /no PriorityClass with name (\S{1,253}) was found/i,
    producedBy: ['priorityClassName'],
    fixes: [
      // Corrects a misspelled PriorityClass, or else removes one that never existed.
      changeScheduling((context) => {
        if (hasRunWith(context, 'priorityClassName')) return [];
        const similar = correctTypo(
          String(context.template.spec.priorityClassName),
          listNames(context, 'PriorityClass'),
        );
        return [
          [
            { priorityClassName: similar ?? null },
            similar === undefined
              ? 'The class does not exist, so the pods get the default priority.'
              : `${similar} corrects a misspelling.`,
            similar === undefined ? 'default' : 'typo',
          ],
        ];
      }),
    ],
  },
  {
    id: 'pod.runtime-class-missing',
    title: 'FailedCreate: RuntimeClass does not exist',
    summary: 'cannot create pods because its RuntimeClass does not exist',
    describe: ({ name }) => ({
      title: named`RuntimeClass ${name} does not exist`,
      summary: named`cannot create pods without RuntimeClass ${name}`,
    }),
    field: 'runtimeClassName',
    kind: 'RuntimeClass',
    pattern: /RuntimeClass "?([^\s":]{1,253})"? not found/i,
    producedBy: ['runtimeClassName'],
  },
];

/** Detects pod templates that reference a missing PriorityClass or RuntimeClass. */
export const missingClassCauses: readonly Cause[] = rules.map((rule) => {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
    facts,
    isInTemplate: ({ spec }, { name }) => spec[rule.field] === name,
    producedBy: rule.producedBy,
    fixes: rule.fixes,
    recommendations: ['workload.set-scheduling', 'workload.roll-back', 'reference.create'],
    followUpQueries(cluster, candidate) {
      const result = getWorkloadView(cluster, candidate);
      const isRejected = result.is === 'found' && findMissingClass(cluster, result.view, rule) !== undefined;
      return isRejected && rule.kind === 'PriorityClass' ? [{ verb: 'list', kind: 'PriorityClass' }] : [];
    },
    detect: forWorkload((cluster, view) => {
      const missing = findMissingClass(cluster, view, rule);
      if (missing === undefined) return { is: 'healthy' };
      const { name, line } = missing;
      const classes = rule.kind === 'PriorityClass' ? cluster.list('PriorityClass', undefined) : undefined;
      const names = classes?.is === 'found' ? classes.objects.map((priorityClass) => priorityClass.metadata.name) : [];
      const suggestion = correctTypo(name, names);
      return createFinding({
        view,
        confidence: 'confirmed',
        evidence: [line],
        facts: { name },
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message:
              suggestion === undefined
                ? `Correct or remove ${rule.field} ${name}`
                : `Set ${rule.field} to ${suggestion}`,
            ...(suggestion === undefined ? {} : { params: { [rule.field]: suggestion } }),
          },
          { id: 'reference.create', message: `Create the ${rule.kind} ${name}` },
        ],
        pods: view.pods,
      });
    }),
  });
});

function findMissingClass(
  cluster: ClusterState,
  view: WorkloadView,
  { pattern }: ClassRule,
): { name: string; line: Evidence } | undefined {
  const rejection = findPodRejection(cluster, view);
  const name = pattern.exec(rejection?.message ?? '')?.[1];
  return rejection === undefined || name === undefined ? undefined : { name, line: toRejectionEvidence(rejection) };
}
