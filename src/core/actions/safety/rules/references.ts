// What a plan points to in AWS, and what Mendgate cannot see. The rule `replacement` checks the objects that pods need.

import type { AwsReference } from '../../../../contracts/aws/evidence.ts';
import { isPublishing } from '../../../../contracts/aws/resource-types/action.ts';
import { type AwsStep, listPatches } from '../../../../contracts/remediation/step.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { type AwsView, findAwsView } from '../../../evidence/aws/view.ts';
import { listIdentities } from '../../../evidence/cluster/configuration/identities.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { toTarget } from '../../../evidence/finding.ts';
import {
  describeAbsent,
  formatReference,
  getStatus,
  listChangeReferences,
  listNamedResources,
} from '../../aws/references.ts';
import type { PlanEffect } from '../effect.ts';
import { findObject } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { noteLimit, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';

/** Fields whose new value names something that Mendgate may not read. */
const unreadReferences: [field: RegExp, what: string][] = [
  [/\.(?:secret(?:Key)?Ref\.name|secretName|imagePullSecrets\.\*\.name)$/, 'Secret'],
  [/\.image$/, 'image'],
];

/** Checks the versions, layers, task definitions and other resources that a step in AWS points to. */
function checkAwsStep({ cluster, plan }: PlanEffect, step: AwsStep): Objection[] {
  if (isPublishing(step.change)) return [];
  const view = findAwsView(cluster, step.ref);
  const stack = plan.reverses?.stack;
  const named = listNamedResources(step, view?.namedResources);
  const references = [...listChangeReferences(step.ref.kind, step.change), ...named];
  return [
    ...references.flatMap((reference) => checkAwsReference(view, reference, stack)),
    ...(view && stack && named.length > 0 ? checkStackUpdates(view, named, stack) : []),
  ];
}

function checkAwsReference(view: AwsView | undefined, reference: AwsReference, stack: string | undefined): Objection[] {
  const status = view && getStatus(view, reference);
  if (status === 'absent') return refuse(describeAbsent(reference, stack));
  if (status === 'idle')
    return warn(
      `${formatReference(reference)} is inactive, so its calls fail until Lambda has reactivated it: invoke it once, and approve when it is active`,
    );
  return status ? [] : noteLimit(`whether ${formatReference(reference)} still exists is not known`);
}

/** A grant of the CDK moves with a reference, and CloudFormation deletes what it has replaced at the end of an update. */
function checkStackUpdates(
  { ref, settings, stackUpdates }: AwsView,
  named: readonly AwsReference[],
  stack: string,
): Objection[] {
  const names = [...new Set(named.map(formatReference))].join(' and ');
  if (stackUpdates?.isInProgress)
    return warn(`stack ${stack} is still being updated, and may yet delete ${names}, or the access to it`);
  return stackUpdates?.hasChangedPolicy && settings?.role
    ? warn(
        `stack ${stack} also changed an IAM policy, which Mendgate does not restore: check that ${ref.name} may still use ${names}`,
      )
    : [];
}

function checkEffect({ workloads }: PlanEffect, { type, step, field }: Effect): Objection[] {
  if (type === 'opaque' && step.type === 'git.change')
    return noteLimit(`Mendgate cannot tell what "${step.title}" changes`);
  if (field?.after === undefined) return [];
  const name = field.after;
  const [, what] = unreadReferences.find(([pattern]) => pattern.test(field.schema)) ?? [];
  // A ready pod shows that its image and Secrets exist.
  const isInUse = workloads.some(({ pods }) =>
    pods
      .filter(isReady)
      .flatMap(listIdentities)
      .some((item) => item.name === name),
  );
  return what === undefined || isInUse ? [] : noteLimit(`whether ${what} ${name} exists is not known`);
}

/** Without its object, the other rules have nothing to compare. */
function checkObject({ cluster, objects, workloads, plan }: PlanEffect): Objection[] {
  const unread = listPatches(plan)
    .filter(({ ref }) => findObject(cluster, ref).length === 0 && cluster.get(ref).is === 'unknown')
    .map(({ ref }) => `${formatResource(ref)} could not be read`);
  const invalid = objects
    .filter(
      ({ before }) =>
        'value' in normalizeWorkload(before) && !workloads.some(({ workload }) => workload.object === before),
    )
    .map(({ after }) => `${formatResource(toTarget(after))} would not be a valid ${after.kind}`);
  return [...unread, ...invalid].flatMap((reason) =>
    refuse(`the effects of the plan cannot be determined, because ${reason}`),
  );
}

function checkSecrets({ plan: { reverses }, objects }: PlanEffect): Objection[] {
  const usesSecret = objects.some(({ after }) => /"secret(?:Ref|KeyRef)?":\{/.test(JSON.stringify(after.spec ?? null)));
  return reverses?.revision && usesSecret
    ? noteLimit('Mendgate does not read Secrets, so one that this release changed keeps its new value')
    : [];
}

/** Refuses a plan that points to something that is gone, and names what could not be checked. */
export const reference: SafetyRule = {
  id: 'reference',
  check: (effect) => [
    ...checkObject(effect),
    ...checkSecrets(effect),
    ...effect.plan.steps.flatMap((step) => (step.type === 'aws.change' ? checkAwsStep(effect, step) : [])),
    ...effect.effects.flatMap((item) => checkEffect(effect, item)),
  ],
};
