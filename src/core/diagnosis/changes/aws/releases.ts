// The releases of an AWS resource, and what it takes to undo one.

import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import { toBlamedField } from '../../../../contracts/changes/revert.ts';
import type { Suspect } from '../../../../contracts/changes/suspect.ts';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { labelField, labelFields } from '../../../../views/changes/field-label.ts';
import { nameResource } from '../../../../views/common/resource.ts';
import { isSameTarget } from '../../../evidence/format.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { toAwsResource } from '../../aws/links.ts';
import type { AwsComponent } from '../../graph/aws-component.ts';
import { findVerdict, type ReleaseAssessment, type ReleasedChange, type ReleaseReport } from '../release.ts';
import { getRelease, getSetting, listStandingChanges, type StandingChange } from './changes.ts';
import { compareWithEarlierRevision } from './controls.ts';
import { listAwsFields, weighSetting } from './fields.ts';
import { findAwsLoading, wasHealthy } from './timing.ts';

/**
 * Lists the recent changes to a resource and to what it uses, newest first.
 *
 * @param all - The resources that were read. One update of a stack can have changed several.
 */
export function listAwsChanges(component: AwsComponent, all: readonly AwsComponent[]): ReleasedChange[] {
  const changes = listStandingChanges(component.view).toSorted((a, b) => secondsBetween(a.at, b.at));
  return changes.map((change) => ({
    release: getRelease(change),
    object: getObject(component, change),
    at: change.at,
    notBefore: change.notBefore,
    by: change.by,
    exposure: 1,
    isTraceable: false,
    predecessors: compareWithEarlierRevision(component, change),
    verdict: findVerdict([change], component.resource),
    needsManualUndo: !canBeUndone(component, change),
    fields: listAwsFields(component, change),
    findLoading: (onset) => findAwsLoading(component, change, onset),
    compareWithOnset: (workedUntil) =>
      workedUntil === undefined ? undefined : wasHealthy(component, change, workedUntil) ? 'served' : 'at-onset',
    report: (assessment) => reportRelease(component, change, assessment, listOtherParts(change, all, assessment)),
  }));
}

/** A masked earlier value rules a plan out. */
function canBeUndone({ view }: AwsComponent, { diff = [] }: StandingChange): boolean {
  const writable = diff.filter((field) => getSetting(view, field).writtenBy);
  return writable.length > 0 && !writable.some(({ before = null }) => hasPlaceholder(before));
}

const getObject = ({ view }: AwsComponent, { object }: StandingChange): Target =>
  toAwsResource(view.evidence, object ?? view.ref);

/** The fields to undo on one resource. */
interface Part {
  object: Target;
  fields: FieldDiff[];
}

/** Undoing a release also undoes what it did to the other resources that can affect the failure. */
function listOtherParts(change: StandingChange, all: readonly AwsComponent[], assessment: ReleaseAssessment): Part[] {
  const linked = all.filter(({ resource }) => assessment.linked.some((object) => isSameTarget(object, resource)));
  return linked.flatMap((component) =>
    listStandingChanges(component.view)
      .filter((other) => other !== change && getRelease(other) === getRelease(change))
      .flatMap((other) => {
        const fields = listRiskyFields(component, other, assessment);
        return fields.length === 0 ? [] : { object: component.resource, fields: [...fields, ...(other.details ?? [])] };
      }),
  );
}

/**
 * Undoing a likely change leaves its loose limits and new variables alone, unless the evidence singles them out or nothing
 * else in the change can be at fault.
 */
function listRiskyFields(
  component: AwsComponent,
  change: StandingChange,
  { suspected }: ReleaseAssessment,
): FieldDiff[] {
  const { diff = [], published = [] } = change;
  const isLikely = (field: FieldDiff) =>
    singlesOut(suspected.get(field)) || weighSetting(component, change, field) >= 1;
  const isSuspected = (field: FieldDiff) => suspected.has(field) && !diff.some(isLikely);
  return diff.filter(
    (field) =>
      isLikely(field) ||
      isSuspected(field) ||
      (field.path[0] === 'aliases' && published.some((edit) => suspected.has(edit))) ||
      getSetting(component.view, field).detailOf !== undefined,
  );
}

/** Time alone does not say which of several settings is at fault. */
const singlesOut = (reason: ReleaseAssessment['reason']): boolean => reason === 'named' || reason === 'failing';

function reportRelease(
  component: AwsComponent,
  change: StandingChange,
  assessment: ReleaseAssessment,
  others: Part[],
): ReleaseReport {
  const { at, notBefore, by, revision, message, diff = [], published = [] } = change;
  const { reason, suspected } = assessment;
  const object = getObject(component, change);
  const best = assessment.fields.slice(0, 1);
  const undone = reason ? listRiskyFields(component, change, assessment) : diff;
  const fields = [...new Set([...assessment.fields.filter((field) => undone.includes(field)), ...undone])];
  const isSingledOut =
    best.some((field) => singlesOut(suspected.get(field))) || Math.max(fields.length, published.length) <= 1;
  const shown = [...new Set([...best, ...(isSingledOut ? [] : published), ...fields])];
  const also = others.map((part) => `${labelFields(part.fields)} of ${nameResource(part.object)}`).join(' and ');
  // A limit can be blamed although it has served, and the approver is told so.
  const wasHealthyAfter = wasHealthy(component, change, component.condition.workedUntil);
  return {
    change: { object, at, notBefore, by, revision, message, diff: shown },
    notes: also ? [`the same update changed ${also}`] : [],
    title:
      isSingledOut && best[0]
        ? `A change to ${labelField(best[0].path)} of ${object.name} probably caused the failure`
        : undefined,
    suspects: [toSuspect(change, { ...assessment, wasHealthyAfter }, { object, fields }, others)],
  };
}

function toSuspect(
  change: StandingChange,
  assessment: ReleaseAssessment,
  { object, fields }: Part,
  others: Part[],
): Suspect {
  const { at, by, stack, revision, diff = [], published = [], details = [] } = change;
  const { confidence, reason, suspected, wasHealthyAfter } = assessment;
  const blamed = [...published, ...diff].filter((field) => singlesOut(suspected.get(field)));
  return {
    object,
    ...(fields.length > 0 && { fields: [...fields, ...details] }),
    confidence,
    ...(reason && { reason }),
    ...(blamed.length > 0 && { blamedFields: blamed.map(toBlamedField) }),
    at,
    ...(by && { by }),
    ...(stack && { stack, revision }),
    ...(wasHealthyAfter && { wasHealthyAfter }),
    ...(others.length > 0 && { others }),
  };
}
