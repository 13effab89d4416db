// Shows the operations that are not routine, and has the values confirmed that a model, a submitter or a user chose.

import { isKnownKind } from '../../../../contracts/kubernetes/any-kind.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { isFromCluster, isRestored, isTrusted } from '../../../../contracts/remediation/value-source.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { describeSource } from '../../../../views/remediation/value-source.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { listAllContainers } from '../../workloads/workload.ts';
import { findWorkloadChange, type PlanEffect } from '../effect.ts';
import { isIncrease } from '../effects/amounts.ts';
import { describeEdit, formatPlace, isImplied, isReleaseMetadata } from '../effects/describe-edit.ts';
import { type Edit, type Effect, isFieldEdit } from '../effects/effects.ts';
import { isApplicationSetting } from '../effects/field-edits.ts';
import { listMeanings, type Meaning } from '../effects/meaning.ts';
import { changesSecret, escapeHidden, revealsSecret } from '../effects/quoting.ts';
import { isOpaqueKind } from '../effects/reserved.ts';
import { isBoundedIncrease, isCustomCapacity } from '../effects/routine.ts';
import {
  confirm,
  confirmDanger,
  confirmUnlessTrusted,
  type Objection,
  refuse,
  type SafetyRule,
  showEffect,
} from '../rule.ts';

/** What can follow from a wrong value of each kind. */
const consequences: Readonly<Record<Meaning['kind'], string>> = {
  image: "Other code then runs with this resource's credentials and data",
  'binary file': 'Mendgate cannot read this file, which can be a program',
  code: "This can change what runs with the resource's credentials and data",
  address: 'Requests, with their credentials and data, may then go to another receiver',
  Service: 'Requests, with their credentials and data, may then go to another receiver',
  placement: 'Pods may then run on other nodes, use other settings or data, or match other Services and policies',
  identity: 'The resource may then act with other permissions or credentials, or on other data',
  'security setting': 'This can open access that is closed now',
  tightening: 'The pods then run with fewer privileges or as another user, and may fail to start or to use their files',
};

function checkEdit(plan: PlanEffect, effect: Edit): Objection[] {
  const { field, source } = effect;
  const meanings = listMeanings(plan, effect);
  const [meaning] = meanings;
  if (meaning === undefined && isBoundedIncrease(plan, effect)) return [];
  const place = formatPlace(effect, field);
  if (source === 'llm' && meaning?.level === 'reserved')
    return refuse(
      `the edit of ${place} sets ${/^[aeiou]/.test(meaning.kind) ? 'an' : 'a'} ${meaning.kind}, which an LLM cannot write: restore its earlier value, or give this edit \`ask: true\` so that the approver chooses the value`,
    );
  if (revealsSecret(field))
    return refuse(
      `the edit of ${place} would show a value that is masked now: keep the text that marks it as a secret`,
    );
  const isService = (host: string) =>
    resolveAddress(plan.cluster, { text: host, host }, effect.resource.namespace).to === 'service';
  if (source === 'llm' && changesSecret(field, isService))
    return refuse(
      `the edit of ${place} changes a masked value, its key or its host: restore the earlier text, or give this edit \`ask: true\` so that the approver chooses it`,
    );
  if (isCovered(plan, effect, meaning)) return [];
  const edit = describeEdit(plan, effect, field);
  if (edit.change === undefined)
    return refuse(
      `the new value of ${place} looks like a secret or personal data, so an approver could not read it: leave that part out, or have a user make this change`,
    );
  const change = `in ${edit.place}, ${edit.change} (${describeSource(source)})`;
  const consequence = describeRelease(plan, effect) ?? describeConsequence(effect, meaning);
  const isDanger = meanings.some(({ level }) => level === 'danger') || isOpaqueValue(effect);
  const objections = (isDanger && !isRestored(source) ? confirmDanger : confirm)(`${change}. ${consequence}`);
  const isOnlyUnknown = source === 'llm' && !isDanger && meaning === undefined && isApplicationSetting(effect.field);
  return isOnlyUnknown ? objections.map((item) => ({ ...item, beyondDiff: consequence })) : objections;
}

/** Whether an edit gives a controller a value with which it can do anything. */
const isOpaqueValue = (edit: Edit): boolean => isOpaqueKind(edit.resource.kind) && !isCustomCapacity(edit);

/** Whether an edit adds nothing to what the approver confirms anyway. */
function isCovered(
  { cluster, effects }: PlanEffect,
  { step, source, resource, field }: Edit,
  meaning?: Meaning,
): boolean {
  const others = effects.filter((other) => other.step === step);
  if (isImplied(field, others)) return true;
  // A creation is confirmed as a whole, so only the values that decide what the object can do are listed too.
  const isDetail =
    createsObject(step) &&
    (meaning === undefined || meaning.level === 'review' || /\.(?:labels|selector)\b/.test(field.schema));
  return isRestored(source) && (isDetail || isReleaseMetadata(field, cluster, resource));
}

/** Resuming a rollout changes one field, but starts everything that was edited during the pause. */
function describeRelease(plan: PlanEffect, { resource, field }: Effect): string | undefined {
  const change = findWorkloadChange(plan, resource);
  if (change === undefined || field?.schema !== 'spec.paused' || field.after === 'true') return undefined;
  const images = listAllContainers(change.after.spec.template).map(({ image }) => image);
  return `This rolls out all pending changes of the pod template, which runs ${images.join(' and ')}`;
}

function describeConsequence(edit: Edit, meaning: Meaning | undefined): string {
  const { field } = edit;
  if (isOpaqueValue(edit) && meaning?.level !== 'reserved')
    return 'Mendgate does not know what a controller does with this value, so it can run code, lose data or open access';
  if (meaning !== undefined) return consequences[meaning.kind];
  if (isApplicationSetting(field)) return 'Mendgate does not know what this setting does';
  return isIncrease(field)
    ? 'Mendgate does not know this increase to be safe: it can use up shared resources, or loosen a limit that protects something'
    : 'Mendgate cannot tell whether this value is right';
}

/** Says what an operation could lose. The rule `interruption` checks restarts and the pods that go. */
function checkOperation({ plan }: PlanEffect, { type, resource, step, source }: Effect): Objection[] {
  const name = formatResource(resource);
  const report = (message: string) => confirmUnlessTrusted(source, message);
  switch (type) {
    case 'create': {
      if (isOpaqueKind(resource.kind) && !isKnownKind(resource.kind) && !isTrusted(source))
        return confirmDanger(
          `this creates ${name}, which may have been removed on purpose. A controller then does all that its manifest says again, which can run code, lose data or open access`,
        );
      if (resource.kind === 'Job')
        return report(`this runs the work of a failed Job again as ${name}, which repeats any side effect that it had`);
      // The rule `setting` shows an object from a trusted source.
      return isTrusted(source)
        ? []
        : confirm(`this creates ${name}, which may have been removed or left out on purpose`);
    }
    case 'delete':
      // The rule `deletion` checks a step that lists what goes with its object.
      return resource.kind === 'Pod' || 'dependents' in step
        ? []
        : report(`this deletes ${name}, with its logs and any unfinished work`);
    case 'restart':
      // Only for a workload is it known that a patch without a new value does no more than replace pods.
      return isOpaqueKind(resource.kind) && !isTrusted(source)
        ? confirmDanger(`this patches ${name}, whose controller may then restart or replace all that it manages`)
        : [];
    case 'run':
      return report(
        `"${step.title}" cannot be stopped or undone, and repeats any side effect of the work that it starts`,
      );
    case 'opaque': {
      if (step.type !== 'runbook.step') return [];
      if (isTrusted(source)) return showEffect(source, `Mendgate cannot tell what "${redactText(step.title)}" changes`);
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

/** The rule `rendered-effects` checks what a chart adds or removes. */
const isOwnOperation = ({ field, step, resource }: Effect): boolean =>
  field === undefined && toTargetKey(resource) === toTargetKey(step.ref);

/** A rule that derives a value for a custom resource does not know its controller either. */
export const isDerivedForController = ({ resource: { kind }, source }: Effect): boolean =>
  isOpaqueKind(kind) && !isKnownKind(kind) && isFromCluster(source) && !isRestored(source);

/**
 * Has every value confirmed that is neither trusted nor a bounded increase of a capacity. It refuses a reserved value that
 * a model wrote, and text that cannot be shown.
 */
export const unknownEffect: SafetyRule = {
  id: 'unknown-effect',
  check: (plan) =>
    plan.effects
      .filter((effect) => !isTrusted(effect.source) || isOwnOperation(effect) || isDerivedForController(effect))
      .flatMap((effect) => (isFieldEdit(effect) ? checkEdit(plan, effect) : checkOperation(plan, effect))),
};
