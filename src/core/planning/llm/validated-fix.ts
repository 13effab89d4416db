// Ties a plan that is built from live state to what was validated on the evidence.

import { restoresHistory } from '../../../contracts/changes/revert.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { parseQuantity } from '../../../contracts/kubernetes/quantity.ts';
import { LlmFacts } from '../../../contracts/llm/facts.ts';
import type { ActionCall, Precondition } from '../../../contracts/remediation/plan.ts';
import type { ValueSources } from '../../../contracts/remediation/value-source.ts';
import type { ActionContext, Write } from '../../actions/action.ts';
import { describeTarget, findTarget } from '../../actions/edit.ts';
import { splitAtToken } from '../../actions/objects/configuration.ts';
import { classifyEdit, type FieldEdit, listFieldEdits } from './field-edits.ts';
import { splitTokens, type Token } from './tokens.ts';

/** Lists the edits of all of a draft's writes. */
export function listDraftEdits(writes: readonly Write[], context: Pick<ActionContext, 'target' | 'cluster'>) {
  const found = findTarget(context);
  return writes.flatMap((write) => listFieldEdits(write, 'object' in found ? found.object : undefined));
}

/** Refuses a text replacement that matches several places, some of which may be correct. */
export function checkReplacement({ replace }: ActionCall['params'], edits: readonly FieldEdit[]): string | undefined {
  if (typeof replace !== 'string') return undefined;
  const count = Math.max(0, ...edits.map(({ before = '' }) => splitAtToken(before, replace).length - 1));
  return count > 1
    ? `the text to replace occurs ${count} times: include more of its line, so that it occurs once`
    : undefined;
}

/**
 * Checks that the writes for an LLM's call have only the fields and tokens that were validated, or that a human entered.
 *
 * @returns Why the plan is refused, or undefined.
 */
export function checkValidatedFix(
  writes: readonly Write[],
  { analysis, call, sources }: { analysis: AnalysisResult; call: ActionCall; sources: ValueSources },
  context: ActionContext,
): string | undefined {
  const { fixes } = LlmFacts.parse(analysis.facts);
  const fix = fixes?.[call.id];
  if (fix === undefined) return `the LLM's action ${call.id} was not validated: investigate again`;
  const entered = Object.entries(call.params).filter(([name]) => sources[name] === 'human');
  const typed = entered.flatMap(([, value]) => listTokenTexts(value));
  const allowed = new Set([...fix.tokens, ...typed]);
  // An action writes a quantity in its canonical form.
  const amounts = typed.flatMap((text) => parseQuantity(text) ?? []);
  const isAllowed = ({ text }: Token) => allowed.has(text) || amounts.some((amount) => amount === parseQuantity(text));
  const edits = listDraftEdits(writes, context);
  // An entered value can have any shape, and the evidence has placeholders where the history has credentials.
  const isExpected = (edit: FieldEdit) =>
    (fix.fields.includes(edit.id) || (entered.length > 0 && classifyEdit(edit) !== 'code')) &&
    (restoresHistory(call.id) || edit.added.every(isAllowed));
  const unexpected = edits.find((edit) => !isExpected(edit));
  return unexpected === undefined
    ? checkReplacement(call.params, edits)
    : `the change of ${unexpected.id} in ${describeTarget(context.target)} is not the one that was validated: investigate again`;
}

/** Lists the tokens and keys anywhere in a parameter. */
export function listTokenTexts(value: unknown): string[] {
  if (typeof value !== 'object') return splitTokens(String(value), '').map(({ text }) => text);
  return Object.entries(value ?? {}).flatMap(([key, inner]) => [
    ...(Array.isArray(value) ? [] : [key]),
    ...listTokenTexts(inner),
  ]);
}

/** Builds the precondition of the plan for one of an LLM's calls. It is about the object that the plan changes. */
export function buildLlmPrecondition(analysis: AnalysisResult, call: ActionCall): Precondition {
  const { analyzer, version, object, cause, facts } = analysis;
  const fix = LlmFacts.parse(facts).fixes?.[call.id];
  const own = fix && { fixes: { [call.id]: fix } };
  return { analyzer, version, object: call.target ?? object, cause: cause.id, facts: { ...facts, ...own } };
}
