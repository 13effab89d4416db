// Every effect that is not on the short list of routine ones is shown in full. One that somebody chose is confirmed.

import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { describeSource, isDerived, isRestored } from '../../../../contracts/remediation/value-source.ts';
import { listSelectedLabels } from '../../../evidence/cluster/network/selected-labels.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { listAllContainers } from '../../workloads/workload.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import { isBoundedIncrease, isIncrease } from '../effects/amounts.ts';
import { describeEdit, formatPlace, isImplied, isReleaseMetadata } from '../effects/describe-edit.ts';
import type { Effect } from '../effects/effects.ts';
import { type FieldEdit, isApplicationSetting } from '../effects/field-edits.ts';
import { escapeHidden, revealsSecret } from '../effects/quoting.ts';
import type { ReservedKind, Surroundings } from '../effects/reserved.ts';
import { describeSurroundings, findReservedKind, writesNoName } from '../effects/reserved.ts';
import { confirm, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';
import { describeRestart } from './stateful.ts';

/** What can follow from a wrong value of each reserved kind. */
const consequences: Readonly<Record<ReservedKind, string>> = {
  image: "Other code then runs with this resource's credentials and data",
  command: "What this runs has the resource's credentials and data",
  address: 'Requests, with their credentials and data, may then go to another receiver',
  identity: 'The resource may then act with other permissions or credentials, or on other data',
  'security setting': 'This can open access that is closed now',
};

function checkEdit(plan: PlanEffect, effect: Effect, field: FieldEdit, surroundings: Surroundings): Objection[] {
  const { resource, source } = effect;
  const kind = findReservedKind(field, surroundings);
  const workload = findWorkloadChange(plan.workloads, resource);
  // The increase is safe, but it must not be a way to restart a database that serves.
  if (kind === undefined && isBoundedIncrease(field))
    return workload?.replaced.some(isReady) ? checkOperation(plan, { ...effect, type: 'restart' }) : [];
  const place = formatPlace(effect, field);
  if (source === 'llm' && kind !== undefined && !writesNoName(field, kind))
    return refuse(
      `the edit of ${place} sets ${/^[aeiou]/.test(kind) ? 'an' : 'a'} ${kind}, which an LLM cannot write. Restore an earlier value with change.revert, or give this edit \`ask: true\` so that the approver chooses the value`,
    );
  if (revealsSecret(field))
    return refuse(`the edit of ${place} would show a value that is masked now: make the change manually`);
  if (isCovered(plan, effect, field, kind)) return [];
  const edit = describeEdit(plan, effect, field);
  if (edit.change === undefined)
    return refuse(
      `the new value of ${place} looks like a secret or personal data, so an approver could not read it: make the change manually`,
    );
  const consequence = describeRelease(plan, effect) ?? describeConsequence(field, kind);
  return confirm(`in ${edit.place}, ${edit.change} (${describeSource(source)}). ${consequence}`);
}

/** Whether an edit adds nothing to what the approver confirms anyway. */
function isCovered(
  { cluster, effects }: PlanEffect,
  { step, source, resource }: Effect,
  field: FieldEdit,
  kind?: ReservedKind,
): boolean {
  const others = effects.filter((other) => other.step === step);
  if (isImplied(field, others)) return true;
  // A creation is confirmed as a whole, so only the values that decide what the object can do are listed too.
  const isDetail = createsObject(step) && (kind === undefined || /\.(?:labels|selector)\b/.test(field.schema));
  return isRestored(source) && (isDetail || isReleaseMetadata(field, listSelectedLabels(cluster, resource.namespace)));
}

/** Resuming a rollout changes one field, but starts everything that was edited during the pause. */
function describeRelease({ workloads }: PlanEffect, { resource, field }: Effect): string | undefined {
  const change = findWorkloadChange(workloads, resource);
  if (change === undefined || field?.schema !== 'spec.paused' || field.after === 'true') return undefined;
  const images = listAllContainers(change.after.spec.template).map(({ image }) => image);
  return `This rolls out all pending changes of the pod template, which runs ${images.join(' and ')}`;
}

const findWorkloadChange = (workloads: readonly WorkloadChange[], resource: Resource) =>
  workloads.find(({ workload }) => toObjectKey(workload.object) === toTargetKey(resource));

function describeConsequence(field: FieldEdit, kind: ReservedKind | undefined): string {
  if (kind !== undefined && (kind === 'security setting' || !writesNoName(field, kind))) return consequences[kind];
  if (isApplicationSetting(field)) return 'Mendgate does not know what this setting does';
  return isIncrease(field)
    ? 'Mendgate does not know this increase to be safe: it can use up shared resources, or loosen a limit that protects something'
    : 'Mendgate cannot tell whether this value is right';
}

/** Says what an operation could lose, unless it is known to be safe. Other rules check the pods that go. */
function checkOperation(planEffect: PlanEffect, { type, resource, step, source }: Effect): Objection[] {
  const { plan } = planEffect;
  const name = formatResource(resource);
  const report = isDerived(source) ? warn : confirm;
  switch (type) {
    case 'restart':
      return isDerived(source) ? [] : describeRestart(planEffect, resource).flatMap(confirm);
    case 'create': {
      if (resource.kind === 'Job')
        return report(`this runs the work of a failed Job again as ${name}, which repeats any side effect that it had`);
      return isDerived(source)
        ? []
        : confirm(`this creates ${name}, which may have been removed or left out on purpose`);
    }
    case 'delete':
      return resource.kind === 'Pod' ? [] : report(`this deletes ${name}, with its logs and any unfinished work`);
    case 'run':
      return report(
        `"${step.title}" cannot be stopped or undone, and repeats any side effect of the work that it starts`,
      );
    case 'opaque': {
      if (step.type !== 'runbook.step' || isDerived(source)) return [];
      const quote = (text: string) => `${escapeHidden(JSON.stringify(text))}, with values ${describeSource(source)}`;
      const risk = 'Mendgate cannot tell what that changes or deletes';
      return [
        ...confirm(`on ${resource.name}, this runs ${quote(step.preview)}. ${risk}`),
        ...(step.definition.rollback && plan.rollback ? confirm(`a rollback runs ${quote(plan.rollback)}`) : []),
      ];
    }
    default:
      return [];
  }
}

/** An owner has reviewed the operations of an activated runbook, and another rule checks what a chart adds or removes. */
const isOwnOperation = ({ field, source, step, resource }: Effect): boolean =>
  field === undefined && source !== 'runbook' && toTargetKey(resource) === toTargetKey(step.ref);

/**
 * Lets through only what is known to be safe: a derived value, a bounded increase of a schema's capacity, and the restart
 * of a stateless workload or of a pod. It refuses a reserved value that a model wrote, and text that cannot be shown.
 */
export const unknownEffect: SafetyRule = {
  id: 'unknown-effect',
  check(plan) {
    const unknown = plan.effects.filter((effect) => !isDerived(effect.source) || isOwnOperation(effect));
    return [...Map.groupBy(unknown, ({ resource }) => toTargetKey(resource)).values()].flatMap((effects) => {
      let surroundings: Surroundings | undefined;
      return effects.flatMap((effect) => {
        if (effect.field === undefined) return checkOperation(plan, effect);
        surroundings ??= describeSurroundings(plan, effect.resource);
        return checkEdit(plan, effect, effect.field, surroundings);
      });
    });
  },
};
