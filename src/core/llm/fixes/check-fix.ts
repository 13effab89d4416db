// Decides whether a call that a model proposes becomes a fix. It trusts only the collected evidence.

import * as z from 'zod';
import { restoresHistory } from '../../../contracts/changes/revert.ts';
import type { Suspect } from '../../../contracts/changes/suspect.ts';
import { formatIssues } from '../../../contracts/common/errors.ts';
import { Json } from '../../../contracts/common/json.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { ValidatedFix } from '../../../contracts/llm/facts.ts';
import type { ProposedAction } from '../../../contracts/llm/investigation.ts';
import type { ActionCall, PlanInput, SourcedCall } from '../../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../../contracts/remediation/step.ts';
import type { RunbookDefinition } from '../../../contracts/runbooks/definition.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../../actions/action.ts';
import { applyChanges, describeTarget } from '../../actions/edit.ts';
import { findAction } from '../../actions/registry.ts';
import { digestFields } from '../../evidence/changes/fields.ts';
import { listSelectedWorkloads } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { parseServices } from '../../evidence/state/parse.ts';
import { buildPlan, draftAction } from '../../planning/build-plan.ts';
import { sourceReliability } from '../../planning/confidence.ts';
import { type FieldEdit, listFieldEdits } from '../../planning/llm/field-edits.ts';
import { checkReplacement, listDraftEdits, listTokenTexts } from '../../planning/llm/validated-fix.ts';
import { toRunbookActionId } from '../../planning/runbooks/compile.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { isInReadScope } from '../investigation/reads/scope.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { explainExclusion, getParamsSchema, isChoice, toParamsJsonSchema, toPlanInput } from './catalog.ts';
import { resolveEarlierState } from './earlier-states.ts';
import { findObject, listBackends } from './links.ts';
import { traceRunbookParams } from './runbooks.ts';
import { checkTarget, getSurroundings, resolveObject } from './targets.ts';
import { askHint, type TraceContext, type TracedValue, traceEdits } from './trace-values.ts';

/** A call that passed every check. */
export interface AcceptedFix {
  call: SourcedCall;
  validated: ValidatedFix;
  /** The change that it undoes, if it is a revert. */
  suspect?: Suspect | undefined;
  title: string;
  /** What the plan would do: its diff or its steps, and its warnings. */
  details: string[];
}

type Context = ActionContext & TraceContext & { subject: InvestigationSubject; analysis: AnalysisResult };
type Params = ActionCall['params'];

const Params = z.record(z.string(), Json);
/** Keeps an incident with all its fixes within the size limit of an item. */
const maxParamsLength = 8000;

/**
 * Checks a model's call: its action, its target, the source of each value, and then everything that any plan must pass.
 *
 * @param analysis - The finding that it is proposed for.
 */
export function checkFix(
  { action: id, target: named, params: given, ask = [] }: ProposedAction,
  analysis: AnalysisResult,
  subject: InvestigationSubject,
): AcceptedFix | ActionRefusal {
  const params = JSON.stringify(given).length <= maxParamsLength ? Params.safeParse(given).data : undefined;
  if (params === undefined) return { refused: `the parameters must be JSON of at most ${maxParamsLength} characters` };
  const target = named ? resolveObject(named, subject) : analysis.object;
  const context: Context = {
    subject,
    analysis,
    target,
    cluster: getSurroundings(subject).cluster,
    guardrails: subject.guardrails,
    isInScope: (namespace) => namespace !== undefined && isInReadScope(subject.scope, namespace),
  };
  const unlinked = checkTarget(target, subject);
  if (unlinked !== undefined) return { refused: unlinked };
  const runbook = subject.runbooks?.find(({ name }) => toRunbookActionId(name) === id);
  if (runbook !== undefined) return checkRunbook(runbook, omit(params, ask), context);
  const action = findAction(id);
  if (action === undefined) return { refused: 'there is no such action or active runbook' };
  const exclusion = explainExclusion(action);
  return exclusion === undefined ? checkAction(action, params, [...new Set(ask)], context) : { refused: exclusion };
}

const omit = (params: Params, names: readonly string[]): Params =>
  Object.fromEntries(Object.entries(params).filter(([name]) => !names.includes(name)));

function checkRunbook(runbook: RunbookDefinition, params: Params, context: Context): AcceptedFix | ActionRefusal {
  const values = traceRunbookParams(runbook, params, context);
  if ('refused' in values) return values;
  const { name, title, risk, steps } = runbook;
  return {
    call: { id: toRunbookActionId(name), params, risk, target: context.target, ...summarizeSources(values) },
    validated: { fields: [], digest: digestFields(undefined, []), tokens: [] },
    title,
    details: [...steps.map((step, index) => `${index + 1}. ${step.name}`), 'An approver enters any missing parameter.'],
  };
}

function checkAction(action: Action, given: Params, ask: string[], context: Context): AcceptedFix | ActionRefusal {
  const { id, risk } = action;
  const { target, cluster, analysis, subject } = context;
  const inputs = restoresHistory(id) ? [] : ask.flatMap((name) => toPlanInput(action, name) ?? []);
  if (inputs.length < ask.length) return { refused: `an approver cannot enter ${ask.join(', ')} for ${id}` };
  const complete = addExamples(action, given, ask);
  const parsed = getParamsSchema(action).safeParse(complete);
  if (!parsed.success)
    return {
      refused: `the parameters are invalid: ${formatIssues(parsed.error)}. Their schema is ${JSON.stringify(toParamsJsonSchema(action))}`,
    };
  const resolved = restoresHistory(id)
    ? resolveEarlierState(id, complete, { ...context, confidence: analysis.confidence })
    : { params: complete, suspect: undefined };
  if ('refused' in resolved) return resolved;
  const draft = draftAction(action, { id, params: resolved.params, risk }, context);
  if ('refused' in draft) return draft;
  const edits = listDraftEdits(draft.writes, context);
  const problem =
    checkReplacement(complete, edits) ?? draft.writes.flatMap((write) => checkWrite(write, context) ?? [])[0];
  if (problem !== undefined) return { refused: problem };

  const params = omit(resolved.params, ask);
  const fixed = new Set(listTokenTexts(params));
  const open = new Set(ask.flatMap((name) => listTokenTexts(complete[name])).filter((text) => !fixed.has(text)));
  const written = edits.flatMap(({ added }) => added.map(({ text }) => text));
  if (ask.length > 0 && draft.writes.length > 0 && !written.some((text) => open.has(text)))
    return { refused: `${ask.join(', ')} is not a value that ${id} writes, so an approver cannot be asked for it` };
  const values = traceDraft(action, { draft, params, open }, context);
  if ('refused' in values) return values;

  const fields = edits.map((edit) => edit.id);
  const validated = {
    fields,
    digest: digestFields(findObject(cluster, target), fields),
    tokens: restoresHistory(id) ? [] : [...new Set(written.filter((text) => !open.has(text)))],
  };
  const call = { id, params, risk, target, ...summarizeSources(values), ...describeInputs(inputs, params, edits) };
  if (restoresHistory(id)) call.source = 'history';
  const { suspect } = resolved;
  const built = buildPlan({
    ...context,
    analysis: { ...analysis, facts: { fixes: { [id]: validated } }, ...(suspect && { suspects: [suspect] }) },
    action: call,
    findings: subject.diagnosis.findings,
    demo: false,
  });
  if ('refused' in built) return { refused: built.refused };
  const { title, diff, warnings = [] } = built.plan;
  const details = call.inputs ? [`An approver enters ${ask.join(' and ')}.`] : [diff];
  return {
    call,
    validated,
    suspect,
    title,
    details: [...details, ...warnings.map(({ message }) => `Warning: ${message}`)],
  };
}

/** A draft needs a value for each open parameter. The model's guess is used for that only, and is not kept. */
function addExamples(action: Action, params: Params, ask: readonly string[]): Params {
  const candidates = ['open-value', '/open-value', 37, '3737Mi'].map((example) => ({
    ...Object.fromEntries(ask.map((name) => [name, example])),
    ...params,
  }));
  return candidates.find((candidate) => action.params.safeParse(candidate).success) ?? params;
}

/** Names the field that the entered values go to, as far as all edits share it. */
function describeInputs(
  inputs: PlanInput[],
  { replace }: Params,
  edits: readonly FieldEdit[],
): Pick<ActionCall, 'inputs'> {
  const path = edits[0]?.path ?? [];
  const end = path.findIndex((key, index) => edits.some((edit) => edit.path[index] !== key));
  const shared = path.slice(0, end < 0 ? undefined : end).join('.');
  const field = truncateText(shared.replace(/^spec\.(?:jobTemplate\.spec\.)?template\.spec\./, ''), 200);
  // Otherwise the approver would enter the whole field.
  const part = typeof replace === 'string' ? `, instead of ${truncateText(replace, 200)}` : '';
  const described = inputs.map((input) => ({
    ...input,
    description: `${input.description}${field && ` for ${field}`}${part}`,
  }));
  return inputs.length === 0 ? {} : { inputs: described };
}

/** Checks what a write reaches: its object, and the pods that a Service would send requests to. */
function checkWrite(write: Write, { cluster, target, subject }: Context): string | undefined {
  const object = toTarget(write.object);
  if (toTargetKey(object) !== toTargetKey(target)) {
    // The consumers of a ConfigMap are restarted, and their failing pods deleted, whoever they are.
    const isRestart = target.kind === 'ConfigMap' && listFieldEdits(write).length === 0;
    return isRestart || write.verb === 'create' ? undefined : checkTarget(object, subject);
  }
  if (target.kind !== 'Service') return undefined;
  const after = write.verb === 'patch' ? applyChanges(write.object, write.changes) : write.object;
  const backends = listBackends(cluster, target).map((backend) => backend.object);
  const selected = parseServices([after]).valid.flatMap((service) => listSelectedWorkloads(cluster, service));
  const foreign = selected.find(
    (item) => !backends.includes(item.object) && checkTarget(toTarget(item.object), subject),
  );
  return (
    foreign &&
    `the selector also matches ${describeTarget(toTarget(foreign.object))}, which is not linked to the incident`
  );
}

function traceDraft(
  action: Action,
  { draft, params, open }: { draft: ActionDraft; params: Params; open: ReadonlySet<string> },
  context: Context,
): TracedValue[] | ActionRefusal {
  // If the model has only picked from lists, every value is the action's own.
  const isFixed = open.size === 0 && Object.keys(params).every((name) => isChoice(action, name));
  if (restoresHistory(action.id) || isFixed) return [];
  if (draft.steps !== undefined) return open.size > 0 ? [] : traceSteps(draft.steps, context.guardrails);
  const isOfRules = context.subject.diagnosis.findings.some(({ origin, object, actions }) =>
    actions.some(
      ({ id, target = object, executable, params: derived }) =>
        origin !== 'llm' &&
        executable &&
        id === action.id &&
        toTargetKey(target) === toTargetKey(context.target) &&
        isJsonEqual(derived, params),
    ),
  );
  const values = traceEdits(listDraftEdits(draft.writes, context), open, context);
  if (!('refused' in values) || !isOfRules) return values;
  return {
    refused: 'the rules already propose this fix, with values that an LLM cannot supply: endorse theirs instead',
  };
}

/** Of more messages per second, a consumer that has just recovered could fail again. */
const maxRedriveRate = 50;

/** An AWS change has one new value. An action checks that a version is an earlier one, and applies its guardrail. */
function traceSteps(steps: readonly PlanStep[], { aws }: Guardrails): TracedValue[] | ActionRefusal {
  const values: TracedValue[] = [];
  const toSize = (size: number | { desired: number }) => (typeof size === 'number' ? size : size.desired);
  for (const step of steps) {
    if (step.type !== 'aws.change')
      return { refused: `an LLM cannot supply the values of a step of type ${step.type}` };
    const { change } = step;
    if (change.action === 'ecs.redeploy') continue;
    if (change.action === 'lambda.roll-back-alias') {
      values.push({ text: change.after, source: 'history', origin: 'is an earlier version' });
      continue;
    }
    const [value, limit] =
      change.action === 'sqs.redrive'
        ? [change.messagesPerSecond, maxRedriveRate]
        : [toSize(change.after), Math.ceil(Math.max(1, toSize(change.before)) * aws.maxGrowthFactor)];
    if (value > limit) return { refused: `${value} has no source: an estimate can be ${limit} at most. ${askHint}` };
    values.push({ text: String(value), source: 'estimate', origin: "is the LLM's estimate, within bounds" });
  }
  return values;
}

const maxDescribedValues = 8;

/** Returns the least reliable source, and a sentence that names the source of each value. */
function summarizeSources(values: readonly TracedValue[]): Pick<SourcedCall, 'source' | 'reason'> {
  const sorted = values.toSorted((a, b) => sourceReliability[a.source] - sourceReliability[b.source]);
  const clauses = [...new Set(sorted.map(({ text, origin }) => `"${truncateText(text, 100)}" ${origin}`))];
  const omitted = clauses.length - maxDescribedValues;
  const reason = `${clauses.slice(0, maxDescribedValues).join('; ')}${omitted > 0 ? `; and ${omitted} more` : ''}.`;
  return { source: sorted[0]?.source ?? 'state', ...(clauses.length > 0 && { reason }) };
}
