// Turns the steps that a model proposes into one call. It trusts only the collected evidence.

import * as z from 'zod';
import { restoresHistory } from '../../../contracts/changes/revert.ts';
import type { Suspect } from '../../../contracts/changes/suspect.ts';
import { formatIssues } from '../../../contracts/common/errors.ts';
import { copyAsJson, Json } from '../../../contracts/common/json.ts';
import type { AnalysisResult, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import type { LlmFacts } from '../../../contracts/llm/facts.ts';
import type { ProposedStep } from '../../../contracts/llm/investigation.ts';
import { commandActionId } from '../../../contracts/remediation/command.ts';
import type { PlanInput, SourcedCall, Target } from '../../../contracts/remediation/plan.ts';
import { patchActionId, sequenceActionId } from '../../../contracts/remediation/sequence.ts';
import type { RunbookDefinition } from '../../../contracts/runbooks/definition.ts';
import { summarizeSafety } from '../../../views/remediation/safety.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { draftAction } from '../../actions/draft.ts';
import { findAction } from '../../actions/registry.ts';
import { checkSafety } from '../../actions/safety/check-safety.ts';
import { computeEffect } from '../../actions/safety/effect.ts';
import { unknownEffect } from '../../actions/safety/rules/unknown-effects.ts';
import { findSuspect } from '../../diagnosis/causes/changes/suspect-change.ts';
import { draftResult } from '../../diagnosis/causes/derive.ts';
import { recordEdits } from '../../diagnosis/llm-precondition.ts';
import { getPodOwner } from '../../evidence/cluster/nodes/node-pods.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import { buildPlan, toSteps } from '../../planning/build-plan.ts';
import { addIntent } from '../../planning/intent/intent.ts';
import { recognizeRestore } from '../../planning/restored-values.ts';
import { toRunbookActionId } from '../../planning/runbooks/compile.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { listCandidates } from './candidates.ts';
import { getParamsSchema, listOfferedActions, ProposedPatch, toParamsJsonSchema } from './catalog.ts';
import { checkValues } from './check-values.ts';
import { resolveCommandStep, splitCommandStep } from './commands/step.ts';
import { resolveEarlierState } from './earlier-states.ts';
import { toPlanInput } from './inputs.ts';
import { toPodRemoval } from './pod-removal.ts';
import { listReversibleChanges } from './reversible-changes.ts';
import { selectRunbookParams } from './runbooks.ts';
import { checkTarget, getSurroundings, isLinked, resolveObject } from './targets.ts';

/** A plan that passed the check. */
export interface AcceptedFix {
  /** Not executable if an approver must enter a value. */
  action: SuggestedAction;
  /** The objects that its steps name, and the owners of the pods that they remove. */
  targets: Target[];
  facts: Pick<LlmFacts, 'edited' | 'unlinked'>;
  /** The changes that it may reverse. */
  suspects: Suspect[];
}

type Step = SourcedCall & { target: Target; suspect?: Suspect | undefined };
interface Context {
  subject: InvestigationSubject;
  analysis: AnalysisResult;
  /** Collects what the steps ask an approver for. */
  inputs: PlanInput[];
  proposed: readonly ProposedStep[];
  /** Says whether to use the value of an edit that has `ask` too. It is called for each of them, in order. */
  usesValue(): boolean;
}

const Params = z.record(z.string(), Json);
/** Keeps an incident with its fix within the size limit of an item. */
const maxParamsLength = 12_000;
/** Each value that is tried by itself costs a check of the whole plan. */
const maxTriedValues = 10;

/**
 * Checks a model's plan: its actions and targets, its resulting diff, and then everything that any plan must pass. An
 * edit with both a value and `ask` is left to the approver only if the plan is refused with that value.
 *
 * @param analysis - The finding that it is proposed for.
 */
export function checkFix(
  proposed: readonly ProposedStep[],
  analysis: AnalysisResult,
  subject: InvestigationSubject,
): AcceptedFix | ActionRefusal {
  if (JSON.stringify(proposed).length > maxParamsLength)
    return {
      refused: `a plan can have at most ${maxParamsLength} characters: use \`replace\` to give only the text that changes`,
    };
  let offered = 0;
  const check = (isUsed: (position: number) => boolean) => {
    offered = 0;
    return checkSteps({ subject, analysis, inputs: [], proposed, usesValue: () => isUsed(offered++) });
  };
  const whole = check(() => true);
  if (!('refused' in whole) || offered === 0) return whole;
  let best = check(() => false);
  if ('refused' in best) return best;
  const used = new Set<number>();
  for (const position of Array(Math.min(offered, maxTriedValues)).keys()) {
    const fix = check((other) => other === position || used.has(other));
    if ('refused' in fix) continue;
    used.add(position);
    best = fix;
  }
  return best;
}

function checkSteps(context: Context): AcceptedFix | ActionRefusal {
  const { subject, analysis, proposed } = context;
  const steps: Step[] = [];
  for (const [index, item] of proposed.entries()) {
    for (const part of splitCommandStep(toPodRemoval(item, analysis.object, subject), subject)) {
      const step = resolveStep(part, context);
      if ('refused' in step) return { refused: `${proposed.length > 1 ? `step ${index + 1}: ` : ''}${step.refused}` };
      steps.push(step);
    }
  }
  const [first, second] = steps;
  if (first === undefined) return { refused: 'it has no step' };
  const { suspect: _suspect, ...only } = first;
  const call = {
    ...(second ? toSequence(first, steps) : only),
    ...(context.inputs.length > 0 && { inputs: context.inputs }),
  };
  const runbook = findRunbook(subject, call.id);
  return runbook ? acceptRunbook(runbook, call) : checkCall(call, steps, context);
}

const findRunbook = ({ runbooks }: InvestigationSubject, id: string) =>
  runbooks?.find(({ name }) => toRunbookActionId(name) === id);

function resolveStep(
  { action: id, target: named, params: given }: ProposedStep,
  context: Context,
): Step | ActionRefusal {
  const { subject, analysis } = context;
  const candidate = listCandidates(subject).find((item) => item.id === id);
  if (candidate !== undefined) {
    const { call, record, isProposed } = candidate;
    if (call.inputs !== undefined || call.risk === 'critical') return { refused: `${id} can only be the whole plan` };
    // Only the return that the rules propose is known to be safe.
    const source = call.source === 'history' && !isProposed ? 'earlier' : call.source;
    return { ...call, source, suspect: findSuspect(record.analysis, call) };
  }
  const target = named ? resolveObject(named, subject) : analysis.object;
  if (id === commandActionId) return resolveCommandStep(given, target, context);
  const outside = checkTarget(target, subject);
  if (outside !== undefined) return { refused: outside };
  const params = Params.safeParse(given).data ?? {};
  const runbook = findRunbook(subject, id);
  if (runbook !== undefined) {
    const selected = selectRunbookParams(runbook, params, target);
    return 'refused' in selected ? selected : { id, ...selected, risk: runbook.risk, target, source: 'llm' };
  }
  const action = listOfferedActions(subject).find((item) => item.id === id);
  if (action === undefined)
    return {
      refused: `${/^[\w.-]+$/.test(id) ? id : 'its action'} is not a candidate plan, an active runbook or an action that the tool \`actions\` lists`,
    };
  const parsed = getParamsSchema(action).safeParse(params);
  if (!parsed.success)
    return {
      refused: `the parameters are invalid: ${formatIssues(parsed.error)}. Their schema is ${JSON.stringify(toParamsJsonSchema(action))}`,
    };
  const { cluster } = getSurroundings(subject);
  const step = { id, params, risk: action.risk, target, source: 'llm' } as const;
  if (restoresHistory(id)) {
    const resolved = resolveEarlierState(id, params, { subject, cluster, target, confidence: analysis.confidence });
    return 'refused' in resolved ? resolved : attributeRestore({ ...step, ...resolved }, context);
  }
  if (id === 'lambda.roll-back-alias') return attributeRestore(step, context);
  if (id !== patchActionId) return step;
  const edits = ProposedPatch.parse(params).edits.map(({ ask, ...edit }) => {
    const hasValue = (edit.value ?? '') !== '';
    if (!ask || (hasValue && context.usesValue())) return edit;
    // A refused value is not even suggested to the approver.
    const { value: _refused, ...open } = edit;
    const input = `value${context.inputs.length > 0 ? context.inputs.length + 1 : ''}`;
    context.inputs.push(toPlanInput(input, open, target, cluster));
    return { ...open, input };
  });
  return { ...step, params: Params.parse({ edits }) };
}

/** A model can name any earlier state. Only one that a proposed fix of the rules restores too is known to be safe. */
function attributeRestore(step: Step, { subject, analysis }: Context): Step {
  const { cluster } = getSurroundings(subject);
  const getResult = (call: SourcedCall) => draftResult(call, { analysis, cluster, guardrails: subject.guardrails });
  const result = getResult(step);
  const isProposed = listCandidates(subject).some(
    ({ call, isProposed }) => isProposed && result !== undefined && isJsonEqual(getResult(call), result),
  );
  return { ...step, source: isProposed ? 'history' : 'earlier' };
}

function toSequence({ target }: Step, steps: readonly Step[]): SourcedCall & { target: Target } {
  const calls = steps.map(({ id, target, params, source }) => ({ id, target, params, source }));
  const chosen = steps.filter(({ params }) => Object.keys(params).length > 0).map(({ source }) => source);
  const source = (['llm', 'earlier', 'history'] as const).find((item) => chosen.includes(item)) ?? 'llm';
  return {
    id: sequenceActionId,
    params: Params.parse(copyAsJson({ steps: calls })),
    risk: 'medium',
    target,
    source,
  };
}

const acceptRunbook = ({ title }: RunbookDefinition, call: SourcedCall & { target: Target }): AcceptedFix => ({
  action: { ...call, message: title, executable: true },
  targets: [call.target],
  facts: { edited: [], unlinked: [] },
  suspects: [],
});

function checkCall(
  call: SourcedCall & { target: Target },
  steps: readonly Step[],
  { subject, analysis }: Context,
): AcceptedFix | ActionRefusal {
  const { guardrails, diagnosis } = subject;
  const context = { target: call.target, cluster: getSurroundings(subject).cluster, guardrails };
  const action = findAction(call.id);
  // A plan that waits for a value has no writes yet, so they are drafted and checked here too.
  const draft = action ? draftAction(action, call, context) : { refused: `there is no action ${call.id}` };
  if ('refused' in draft) return draft;
  const named = steps.flatMap(({ suspect }) => (suspect ? addIntent(context.cluster, suspect) : []));
  const suspects = [...named, ...listReversibleChanges(draft, subject)];
  const restore = recognizeRestore(call, draft, { ...context, analysis: { ...analysis, suspects } });
  const pending = {
    action: call,
    steps: toSteps(restore.draft, restore.call.source),
    target: call.target,
    pattern: analysis.cause.id,
  };
  const [refusal] = checkSafety({ ...context, plan: pending }, [unknownEffect]).refusals;
  if (refusal !== undefined) return { refused: refusal.message };
  const unknownName = checkValues(computeEffect({ ...context, plan: pending }), subject);
  if (unknownName !== undefined) return unknownName;

  // The parameters of a step can name the pods of another workload than its target.
  const pods = parsePods(draft.writes.map(({ object }) => object).filter(({ kind }) => kind === 'Pod')).valid;
  const changed = [...steps.map(({ target }) => target), ...pods.map(getPodOwner)];
  const targets = [...new Map(changed.map((target) => [toTargetKey(target), target])).values()];
  const facts = { edited: recordEdits(draft.writes), unlinked: targets.filter((target) => !isLinked(target, subject)) };
  const built = buildPlan({
    ...context,
    analysis: { ...analysis, facts: Params.parse(copyAsJson(facts)), suspects },
    action: call,
    findings: diagnosis.findings,
  });
  if ('refused' in built) return { refused: built.refused };
  const { action: planned, toConfirm } = built.plan;
  const { level } = summarizeSafety(built.plan);
  const offer = { ...call, level, risk: planned.risk, message: draft.title, executable: !call.inputs };
  return { targets, facts, suspects, action: { ...offer, ...(toConfirm && { needsConfirmation: true }) } };
}
