// Mendgate cannot know what an application does with a setting, so even a restored or derived one is never routine.

import { type BlamedField, restoresHistory, undoActionId } from '../../../../contracts/changes/revert.ts';
import { formatResource } from '../../../../contracts/common/resource.ts';
import { truncateText } from '../../../../contracts/common/text.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { describeSource, isDerived, isRestored } from '../../../../contracts/remediation/value-source.ts';
import { listKeys } from '../../../evidence/changes/fields.ts';
import type { PlanEffect } from '../effect.ts';
import { describeEdit, isImplied, isReleaseMetadata } from '../effects/describe-edit.ts';
import type { Effect } from '../effects/effects.ts';
import { type FieldEdit, isApplicationSetting, listFieldEdits } from '../effects/field-edits.ts';
import { escapeHidden, revealsSecret } from '../effects/quoting.ts';
import { type Objection, type SafetyRule, warn } from '../rule.ts';

type Edit = Effect & { field: FieldEdit };

/** The diff has the rest of a longer change. */
const maxQuoteLength = 600;

/** Lists the edits of existing objects. Another rule checks what a chart changes besides the planned fields. */
const listEdits = ({ effects }: PlanEffect): Edit[] =>
  effects
    .filter((effect): effect is Edit => effect.field?.versions !== undefined && !createsObject(effect.step))
    .filter(({ field }) => !isImplied(field, effects))
    .filter(({ field, source }) => !(isRestored(source) && isReleaseMetadata(field, new Set())));

/** A container that is added or removed changes what runs, as a command does. */
const isWholeContainer = ({ schema, before, after }: FieldEdit): boolean =>
  schema.endsWith('ontainers.*.image') && (before === undefined || after === undefined);

/** Lists the settings that change because a reference names another ConfigMap, as with generated names. */
function listReferencedEdits({ cluster, getAfter }: PlanEffect, { field, resource }: Edit): FieldEdit[] {
  if (!/\.configMap(?:Ref)?\.name$/.test(field.schema) || !field.before || !field.after) return [];
  const ref = { kind: 'ConfigMap', namespace: resource.namespace } as const;
  const [old, updated] = [cluster.get({ ...ref, name: field.before }), getAfter({ ...ref, name: field.after })];
  if (old.is !== 'found' || updated.is !== 'found') return [];
  return listFieldEdits(old.object, updated.object).filter(({ schema }) => schema.startsWith('data.'));
}

/** Whether one path leads to the other. A list element without a name has only a position in an edit. */
const isSameField = ({ path }: BlamedField, field: FieldEdit): boolean => {
  // The settings of an AWS resource are compared as the `spec` of an object.
  const keys = path[0] !== 'spec' && field.path[0] === 'spec' ? field.path.slice(1) : field.path;
  return listKeys(keys).every((key, index) => {
    const part = path[index] ?? key;
    return typeof part === 'string' ? part === key : String(part.value) === key || key.startsWith('#');
  });
};

/** Names what an edit restores only because it was in the blamed release: all of it, or some settings of a file. */
function nameUnblamed({ plan, isRevert }: PlanEffect, { field, source }: Edit, isOnlyEdit: boolean): string {
  const action = plan.action?.id ?? '';
  if (source !== 'history' || action === undoActionId || !(isRevert || restoresHistory(action))) return '';
  const blamedFields = plan.reverses?.blamedFields ?? [];
  const blamed = blamedFields.filter((item) => isSameField(item, field));
  const inFile = field.settings.slice(1);
  const isWholeRelease = isOnlyEdit && inFile.length <= 1 && blamedFields.length === 0 && !plan.reverses?.omitted;
  if (blamed.length === 0) return isWholeRelease ? '' : 'this setting';
  const isBlamed = (name: string) => blamed.some(({ lines }) => lines?.includes(name.split('.').at(-1) ?? '') ?? true);
  return inFile.filter((name) => name !== field.name && !isBlamed(name)).join(' or ');
}

function describeSetting(plan: PlanEffect, edit: Edit): string {
  const { place, change } = describeEdit(plan, edit, edit.field);
  const shown = change === undefined || revealsSecret(edit.field) ? 'change a value that is masked' : change;
  return `in ${place}, ${truncateText(shown, maxQuoteLength)} (${describeSource(edit.source)})`;
}

/** A version of a function and a task definition bring their own variables. */
function checkVersion({ step, field, resource }: Edit): Objection[] {
  const isUncompared = step.type === 'aws.change' && step.details === undefined;
  return isUncompared && /^spec\.(?:taskDefinition|aliases\.\*\.version)$/.test(field.schema)
    ? warn(`the settings of ${formatResource(resource)} may differ between versions ${field.before} and ${field.after}`)
    : [];
}

/** A new object has no earlier values, so all of its settings get one message. */
const checkCreation = ({ step, field, resource }: Effect): Objection[] =>
  createsObject(step) && field && isApplicationSetting(field)
    ? warn(`the new ${formatResource(resource)} has settings whose meaning is not known, so read them in the diff`)
    : [];

/** Lists each restored or derived setting with both values. The rule for unknown effects confirms the others. */
export const setting: SafetyRule = {
  id: 'setting',
  check(plan) {
    const edits = listEdits(plan);
    // The words of a command line are one edit, and a version only stands for its details.
    const places = edits.map(({ field }) => field.id.replace(/\.#\d+$/, ''));
    const isOnlyEdit = new Set(places.filter((id) => !/^spec\.(?:taskDefinition|aliases)/.test(id))).size === 1;
    const listed = edits
      .filter(({ source }) => isDerived(source))
      .flatMap((edit) => {
        if (!isApplicationSetting(edit.field) && !isWholeContainer(edit.field)) return checkVersion(edit);
        const unblamed = escapeHidden(truncateText(nameUnblamed(plan, edit, isOnlyEdit), maxQuoteLength));
        const note = unblamed && `. No evidence blames ${unblamed}, which only changed in the same release`;
        return [
          ...warn(`${describeSetting(plan, edit)}${note}`),
          ...listReferencedEdits(plan, edit).flatMap((field) => warn(describeSetting(plan, { ...edit, field }))),
        ];
      });
    return [...listed, ...plan.effects.flatMap(checkCreation)];
  },
};
