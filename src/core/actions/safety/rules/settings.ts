// Shows each restored or derived value that is not routine, be it a setting of an application or of the platform.

import { type BlamedField, restoresHistory, undoActionId } from '../../../../contracts/changes/revert.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { isRestored, isTrusted } from '../../../../contracts/remediation/value-source.ts';
import { truncateText } from '../../../../text/text.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { describeSource } from '../../../../views/remediation/value-source.ts';
import { listKeys } from '../../../evidence/changes/fields.ts';
import type { PlanEffect } from '../effect.ts';
import { describeEdit, isImplied, isReleaseMetadata } from '../effects/describe-edit.ts';
import { type Edit, isFieldEdit } from '../effects/effects.ts';
import { type FieldEdit, isApplicationSetting, listFieldEdits } from '../effects/field-edits.ts';
import { listMeanings } from '../effects/meaning.ts';
import { escapeHidden, revealsSecret } from '../effects/quoting.ts';
import { isRoutineEdit, isWholeContainer } from '../effects/routine.ts';
import { type Objection, type SafetyRule, showEffect } from '../rule.ts';
import { isDerivedForController } from './unknown-effects.ts';

/** The diff has the rest of a longer change. */
const maxQuoteLength = 600;

/** Lists the edits of existing objects. The rule `rendered-effects` checks what else a chart changes. */
const listEdits = ({ effects, cluster }: PlanEffect): Edit[] =>
  effects
    .filter(isFieldEdit)
    .filter(({ field, step }) => field.versions !== undefined && !createsObject(step) && !isImplied(field, effects))
    .filter(({ field, source, resource }) => !(isRestored(source) && isReleaseMetadata(field, cluster, resource)));

/** Lists the settings that change because a reference names another ConfigMap, as with generated names. */
function listReferencedEdits({ cluster, getAfter }: PlanEffect, { field, resource }: Edit): FieldEdit[] {
  if (!/\.configMap(?:Ref)?\.name$/.test(field.schema) || !field.before || !field.after) return [];
  const ref = { kind: 'ConfigMap', namespace: resource.namespace } as const;
  const [old, updated] = [cluster.get({ ...ref, name: field.before }), getAfter({ ...ref, name: field.after })];
  if (old.is !== 'found' || updated.is !== 'found') return [];
  return listFieldEdits(old.object, updated.object).filter(({ schema }) => schema.startsWith('data.'));
}

/** Whether one path leads to the other. A list element without a name has only a position in an edit. */
const overlaps = ({ path }: BlamedField, field: FieldEdit): boolean => {
  // The settings of an AWS resource are compared as the `spec` of an object.
  const keys = path[0] !== 'spec' && field.path[0] === 'spec' ? field.path.slice(1) : field.path;
  return listKeys(keys).every((key, index) => {
    const part = path[index] ?? key;
    return typeof part === 'string' ? part === key : String(part.value) === key || key.startsWith('#');
  });
};

/** The first name is that of the file itself. */
const listSettingsInFile = ({ settings }: FieldEdit): string[] => settings.slice(1);

/** Whether a plan undoes a release that has more in it than the evidence may be about. */
function undoesSeveralSettings({ plan, isRevert }: PlanEffect, edits: readonly Edit[]): boolean {
  const action = plan.action?.id ?? '';
  if (action === undoActionId || !(isRevert || restoresHistory(action))) return false;
  if (plan.reverses?.omitted || plan.reverses?.blamedFields?.length) return true;
  // The words of a command line are one setting, and a version only stands for its details.
  const places = edits.filter(({ field }) => !isVersion(field)).map(({ field }) => field.id.replace(/\.#\d+$/, ''));
  return new Set(places).size > 1 || edits.some(({ field }) => listSettingsInFile(field).length > 1);
}

/** Lists what no evidence blames: the whole field, or some settings of a file. */
function listUnblamed(field: FieldEdit, blamedFields: readonly BlamedField[] = []): string[] {
  const blamed = blamedFields.filter((item) => overlaps(item, field));
  if (blamed.length === 0) return ['this setting'];
  const isBlamed = (name: string) => blamed.some(({ lines }) => lines?.includes(name.split('.').at(-1) ?? '') ?? true);
  return listSettingsInFile(field).filter((name) => name !== field.name && !isBlamed(name));
}

function showValues(plan: PlanEffect, edit: Edit, unblamed: readonly string[] = []): Objection[] {
  const { place, change } = describeEdit(plan, edit, edit.field);
  const shown = change === undefined || revealsSecret(edit.field) ? 'change a value that is masked' : change;
  const message = `in ${place}, ${truncateText(shown, maxQuoteLength)} (${describeSource(edit.source)})`;
  if (unblamed.length === 0) return showEffect(edit.source, message);
  const names = escapeHidden(truncateText(unblamed.join(' or '), maxQuoteLength));
  return showEffect(edit.source, `${message}. No evidence blames ${names}, which only changed in the same release`);
}

/** Like `showValues`, for an edit that is in the diff. If it only restores a value that is shown, the diff says it all. */
function showEditInDiff(plan: PlanEffect, edit: Edit, unblamed: readonly string[] = []): Objection[] {
  const objections = showValues(plan, edit, unblamed);
  if (unblamed.length > 0 || revealsSecret(edit.field)) return objections;
  if (edit.source === 'history') return objections.map((objection) => ({ ...objection, isInDiff: true }));
  const beyondDiff = `The new value of ${describeEdit(plan, edit, edit.field).place} is ${describeSource(edit.source)}`;
  return objections.map((objection) => ({ ...objection, beyondDiff }));
}

const isVersion = ({ schema }: FieldEdit): boolean => /^spec\.(?:taskDefinition|aliases\.\*\.version)$/.test(schema);

function checkPlatformField(plan: PlanEffect, edit: Edit): Objection[] {
  const { step, field, resource, source } = edit;
  // A version of a function and a task definition bring their own variables.
  if (isVersion(field) && step.type === 'aws.change' && step.details === undefined)
    return showEffect(
      source,
      `the settings of ${formatResource(resource)} may differ between versions ${field.before} and ${field.after}`,
    );
  return isRoutineEdit(plan, edit) ? [] : showEditInDiff(plan, edit);
}

/**
 * Names a new object, and lists what it runs, connects to and acts as, and its application's settings. The rule
 * `unknown-effect` has a value confirmed instead if somebody chose it, or if it is an earlier one that can do harm.
 */
function checkCreation(plan: PlanEffect): Objection[] {
  const fields = plan.effects.filter(isFieldEdit).filter(({ step, field }) => createsObject(step) && field.versions);
  const named = fields
    .filter(({ source }) => isTrusted(source))
    .flatMap(({ step, source }) => showEffect(source, `this creates ${formatResource(step.ref)}`));
  const settings = fields.flatMap((edit) => {
    const { field, source, resource } = edit;
    if (!isTrusted(source) && !isRestored(source)) return [];
    if (isImplied(field, fields) || isReleaseMetadata(field, plan.cluster, resource)) return [];
    const [meaning] = listMeanings(plan, edit);
    const isConfirmed = isDerivedForController(edit) || (!isTrusted(source) && meaning && meaning.level !== 'review');
    if (isConfirmed || (meaning === undefined && !isApplicationSetting(field))) return [];
    return { edit, isReserved: meaning?.level === 'reserved' };
  });
  // A long list is cut, and must then still have the images, identities and privileges.
  const sorted = settings.toSorted((a, b) => Number(b.isReserved) - Number(a.isReserved));
  return [...named, ...sorted.flatMap(({ edit }) => showValues(plan, edit))];
}

/** Shows both values of each trusted edit that is not routine. The rule `unknown-effect` has the others confirmed. */
export const setting: SafetyRule = {
  id: 'setting',
  check(plan) {
    const edits = listEdits(plan);
    const hasSeveral = undoesSeveralSettings(plan, edits);
    const { application = [], platform = [] } = Object.groupBy(
      edits.filter((edit) => isTrusted(edit.source) && !isDerivedForController(edit)),
      ({ field }) => (isApplicationSetting(field) || isWholeContainer(field) ? 'application' : 'platform'),
    );
    const showSetting = (edit: Edit) => {
      const mayBeUnblamed = hasSeveral && edit.source === 'history';
      return [
        ...showEditInDiff(plan, edit, mayBeUnblamed ? listUnblamed(edit.field, plan.plan.reverses?.blamedFields) : []),
        ...listReferencedEdits(plan, edit).flatMap((field) => showValues(plan, { ...edit, field })),
      ];
    };
    return [
      ...application.flatMap(showSetting),
      ...platform.flatMap((edit) => checkPlatformField(plan, edit)),
      ...checkCreation(plan),
    ];
  },
};
