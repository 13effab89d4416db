// Every effect that is not on the short list of safe ones is confirmed separately, in full and with what it could lose.

import { formatResource } from '../../../../contracts/common/resource.ts';
import type { Deployment } from '../../../../contracts/kubernetes/core.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { describeSource, isDerived, isRestored } from '../../../../contracts/remediation/value-source.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { asRecord, asRecords } from '../../../evidence/state/parse.ts';
import { createMasker } from '../../../platform/common/masking.ts';
import { hide } from '../../../platform/common/redaction.ts';
import type { PlanEffect } from '../effect.ts';
import { isBoundedIncrease, isIncrease, listResizes } from '../effects/amounts.ts';
import type { Effect } from '../effects/effects.ts';
import type { FieldEdit } from '../effects/field-edits.ts';
import { compareLines } from '../effects/field-edits.ts';
import type { ReservedKind, Surroundings } from '../effects/reserved.ts';
import { describeSurroundings, findReservedKind, keepsReservedValue } from '../effects/reserved.ts';
import { confirm, type Objection, refuse, type SafetyRule } from '../rule.ts';

/** What can follow from a wrong value of each reserved kind. */
const consequences: Readonly<Record<ReservedKind, string>> = {
  image: "Other code then runs with this resource's credentials and data",
  command: "What this runs has the resource's credentials and data",
  address: 'Requests, with their credentials and data, may then go to another receiver',
  identity: 'The resource may then act with other permissions or credentials, or on other data',
  'security setting': 'This can open access that is closed now',
};

/** Tools set these with each release, and nothing selects by them. */
const releaseMetadata = /(?:^|\/)(?:version|chart|change-cause|revision)$|checksum/;

function checkEdit(plan: PlanEffect, effect: Effect, field: FieldEdit, surroundings: Surroundings): Objection[] {
  const { resource, source, step } = effect;
  const kind = findReservedKind(field, surroundings);
  if ((kind === undefined || kind === 'command') && isBoundedIncrease(field)) return [];
  const place = `${nameField(field)} of ${formatResource(resource)}`;
  if (source === 'llm' && kind !== undefined && !keepsReservedValue(field, kind, surroundings))
    return refuse(
      `the edit of ${place} sets ${/^[aeiou]/.test(kind) ? 'an' : 'a'} ${kind}, which an LLM cannot write. Restore an earlier value with change.revert, or give this edit \`ask: true\` so that the approver chooses the value`,
    );
  if (isImplied(field, plan.effects)) return [];
  if (isRestored(source)) {
    // The creation itself is confirmed, so only the values that decide what it can do are listed too.
    if (createsObject(step) && (kind === undefined || /\.(?:labels|selector)\b/.test(field.schema))) return [];
    if (field.path.includes('metadata') && releaseMetadata.test(field.name)) return [];
  }
  const change = describeEdit(field, isRestored(source));
  if (change === undefined)
    return refuse(
      `the new value of ${place} looks like a secret or personal data, so an approver could not read it: make the change manually`,
    );
  const isSetting = field.settings.length > 0 || kind === 'command';
  const consequence = describeConsequence(field, kind, isSetting);
  const canLoseData = isSetting || kind === 'image' || field.schema.includes('.volume');
  return confirm(
    `in ${place}, ${change} (${describeSource(source)}). ${consequence}`,
    canLoseData ? resource : undefined,
  );
}

function describeConsequence(field: FieldEdit, kind: ReservedKind | undefined, isSetting: boolean): string {
  if (kind !== undefined) return consequences[kind];
  if (isIncrease(field))
    return 'Mendgate does not know this increase to be safe: it can use up shared resources, or loosen a limit that protects something';
  if (!isSetting) return 'If this is wrong, requests or running work can be lost';
  const isAmount = listResizes(field).length > 0;
  return isAmount
    ? 'If this limits how long or how much data is kept, data may be lost for good'
    : 'Mendgate does not know what this setting does: it may open access, or lose data for good';
}

/** The name of a list's item is part of the path of its other fields. */
const isImplied = (edit: FieldEdit, effects: readonly Effect[]): boolean =>
  edit.schema.endsWith('.*.name') &&
  edit.path.at(-2) === (edit.before ?? edit.after) &&
  effects.some(
    ({ field }) => field && field !== edit && edit.path.slice(0, -1).every((key, index) => key === field.path[index]),
  );

const nameField = ({ id, settings: [setting] }: FieldEdit): string =>
  escapeHidden(setting ?? id.replace(/^spec\.(?:(?:jobTemplate\.spec\.)?template\.spec\.)?/, ''));

/** Shows the characters that a terminal or browser would hide, or that would reorder the text. */
const escapeHidden = (text: string): string =>
  text.replace(/(?! )[\p{C}\p{Z}]/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);

/**
 * Quotes the changed lines of a field.
 *
 * @param isRestore - Set if the new text is from the resource, and so is masked like its other configuration.
 * @returns Undefined if masking would hide a part of the new text that the present text does not have.
 */
function describeEdit(field: FieldEdit, isRestore: boolean): string | undefined {
  const hidden = { removed: new Set<string>(), added: new Set<string>() };
  const quote = (lines: readonly string[], side: keyof typeof hidden) => {
    const masker = createMasker((secret) => {
      hidden[side].add(secret);
      return hide(secret);
    });
    const isConfiguration = field.settings.length > 0 || /\.(?:command|args)\./.test(field.schema);
    // An author's own text is masked only if it has a credential or personal data, but the resource's also by its form.
    const isMaskedByForm = isConfiguration && (side === 'removed' || isRestore);
    const mask = (value: string) =>
      isMaskedByForm ? String(asRecord(masker.json({ name: field.name, value }, '')).value) : masker.text(value);
    return lines.map((line) => escapeHidden(JSON.stringify(mask(line)))).join(', ');
  };
  const clauses = compareLines(field).map(({ removed, added }) => {
    const [from, to] = [quote(removed, 'removed'), quote(added, 'added')];
    if (added.length === 0) return `remove ${from}`;
    return removed.length === 0 ? `add ${to}` : `change ${from} to ${to}`;
  });
  return [...hidden.added].every((secret) => hidden.removed.has(secret)) ? clauses.join(' and ') : undefined;
}

/** Returns what an operation could lose, or undefined if it is known to be safe. Other rules check the pods that go. */
function describeOperation({ workloads }: PlanEffect, { type, resource, step }: Effect): string | undefined {
  const name = formatResource(resource);
  switch (type) {
    case 'restart': {
      const change = workloads.find(({ workload }) => toObjectKey(workload.object) === toTargetKey(resource));
      return change && isStateful(change.before)
        ? `this restarts ${name}, which stores data: its clients lose their connections and unfinished writes`
        : undefined;
    }
    case 'create':
      return resource.kind === 'Job'
        ? `this runs the work of a failed Job again as ${name}, which repeats any side effect that it had`
        : `this creates ${name}, which may have been removed or left out on purpose`;
    case 'delete':
      return resource.kind === 'Pod' ? undefined : `this deletes ${name}, whose unfinished work and logs are lost`;
    case 'run':
      return `"${step.title}" cannot be stopped or undone, and repeats any side effect of the work that it starts`;
    default:
      return undefined;
  }
}

const isStateful = ({ kind, spec: { template } }: Deployment): boolean =>
  kind === 'StatefulSet' ||
  template.spec.containers.some((container) => getStoreType(container)) ||
  asRecords(template.spec.volumes).some((volume) => volume.persistentVolumeClaim ?? volume.hostPath);

/**
 * Lets through only what is known to be safe: a derived value, a bounded increase of a known capacity, and the restart
 * of a stateless workload or of a pod. It refuses a reserved value that a model wrote, and text that cannot be shown.
 */
export const unknownEffect: SafetyRule = {
  id: 'unknown-effect',
  check(plan) {
    const chosen = plan.effects.filter(({ source }) => !isDerived(source));
    return [...Map.groupBy(chosen, ({ resource }) => toTargetKey(resource)).values()].flatMap((effects) => {
      let surroundings: Surroundings | undefined;
      return effects.flatMap((effect) => {
        if (effect.field === undefined) {
          const message = describeOperation(plan, effect);
          return message === undefined ? [] : confirm(message);
        }
        surroundings ??= describeSurroundings(plan, effect.resource);
        return checkEdit(plan, effect, effect.field, surroundings);
      });
    });
  },
};
