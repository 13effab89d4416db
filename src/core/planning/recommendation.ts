// Decides whether a fix is recommended, or is only an option that a user or a model can choose.

import { listBlamed, listParts, type Suspect } from '../../contracts/changes/suspect.ts';
import type { AnalysisResult, SuggestedAction } from '../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { getAwsCause } from '../diagnosis/causes/aws/registry.ts';
import { findSuspect, suspectChange } from '../diagnosis/causes/changes/suspect-change.ts';
import { draftCall, type FindingContext } from '../diagnosis/causes/derive.ts';
import { pressureCauses } from '../diagnosis/causes/node/pressure.ts';
import { getCategory, isSymptom } from '../diagnosis/causes/registry.ts';
import type { AnalyzedFinding } from '../diagnosis/result.ts';
import { isSameTarget } from '../evidence/format.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { overwrites } from './reversal.ts';

/** A finding, and its place among the others. */
export interface RankedContext extends FindingContext {
  affected: readonly Target[];
  decisions?: AnalyzedFinding['decisions'];
  /** The findings that rank higher, with their actions. */
  higher: readonly AnalyzedFinding[];
}

/**
 * Says why a fix is only an option. This depends on the kind of its evidence and not on the confidence of its finding,
 * which is low for many right fixes.
 *
 * @returns A clause, or undefined if the fix is recommended.
 * @see docs/concepts/diagnosis.md
 */
export function findDoubt(fix: SuggestedAction, context: RankedContext): string | undefined {
  if (isOnlySymptom(context.analysis) && (fix.source === 'estimate' || fix.source === 'default'))
    return 'the fix is a guess, because the evidence shows only a symptom';
  if (getCategory(context.analysis) === 'inferred' && findSuspect(context.analysis, fix) === undefined)
    return 'the fix is a guess, because the evidence does not state the cause';
  const againstDrain = fix.id === 'node.drain' ? findDoubtAboutDrain(context) : undefined;
  if (againstDrain !== undefined) return againstDrain;
  const undone = listUndoneChanges(fix, context);
  if (undone.length > 0 && undone.every(({ reason }) => reason === undefined))
    return 'nothing links the change that the fix undoes to the failure';
  if (missesNamedChange(undone, context)) return 'the errors name another change than the one that the fix undoes';
  if (undone.length > 0 && listBlamed({ suspects: undone }).length === 0)
    return 'the change that the fix undoes may be unrelated to the failure';
  if (omitsBlamedFields(fix, context)) return 'the fix does not restore the setting that the evidence blames';
  const better = findBetterExplanation(context);
  return better && `the finding on ${better.object.kind} ${better.object.name} explains the failure better`;
}

function missesNamedChange(undone: readonly Suspect[], { analysis }: FindingContext): boolean {
  const blamed = listBlamed(analysis);
  const undoesOnlyOthers = undone.length > 0 && !undone.some((suspect) => blamed.includes(suspect));
  return undoesOnlyOthers && blamed.some(({ reason }) => reason === 'named');
}

/** Whether a revert restores only the parts of a change that nothing speaks against. */
function omitsBlamedFields(fix: SuggestedAction, context: FindingContext): boolean {
  const { blamedFields = [], fields = [] } = findSuspect(context.analysis, fix) ?? {};
  if (blamedFields.length === 0 || fields.length <= 1) return false;
  const { omittedPaths = [] } = draftCall(fix, context) ?? {};
  return blamedFields.every(({ path }) => omittedPaths.some((omitted) => isJsonEqual(omitted, path)));
}

function findDoubtAboutDrain({ analysis, decisions = [] }: RankedContext): string | undefined {
  if (pressureCauses.some(({ id }) => id === analysis.analyzer))
    return 'a workload may be filling the node, and would then fill the next one';
  if (analysis.isIndirect && !decisions.some((decision) => decision.type === 'linked' && decision.hasFailingPods))
    return 'nothing links the fault of the node to the alert';
  return undefined;
}

const isOnlySymptom = (analysis: AnalysisResult): boolean =>
  isSymptom(analysis) || getAwsCause(analysis.analyzer)?.isSymptom === true;

/** Lists the recent changes whose earlier values a fix restores. */
export function listUndoneChanges(fix: SuggestedAction, context: FindingContext): Suspect[] {
  const { suspects = [] } = context.analysis;
  const reverted = findSuspect(context.analysis, fix);
  if (reverted !== undefined) return [reverted];
  if (fix.source !== 'history' || suspects.length === 0) return [];
  const writes = draftCall(fix, context)?.writes ?? [];
  return suspects.filter((suspect) => listParts(suspect).some((part) => overwrites(writes, part)));
}

/** A fault of the infrastructure that no error leads to does not show a second fault. */
function findBetterExplanation({ analysis, affected, higher }: RankedContext) {
  const failing = analysis.isIndirect ? [analysis.object, ...affected] : [];
  const isFailing = (target: Target) => failing.some((item) => isSameTarget(item, target));
  return higher.find((other) => isExplanation(other) && [other.object, ...other.affected].some(isFailing));
}

function isExplanation({ analysis, actions }: AnalyzedFinding): boolean {
  if (actions.some(({ executable }) => executable) || listBlamed(analysis).length > 0) return true;
  return analysis.analyzer !== suspectChange.id && getCategory(analysis) === 'cause' && !isOnlySymptom(analysis);
}
