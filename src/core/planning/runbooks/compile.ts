import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { Resource } from '../../../contracts/common/resource.ts';
import { type ConnectionInfo, connectionTypesByRequest } from '../../../contracts/connectors/request.ts';
import {
  type ActionCall,
  getRiskRank,
  type Plan,
  type PlanRunbook,
  type SourcedCall,
} from '../../../contracts/remediation/plan.ts';
import type { FinalStep, PlanStep } from '../../../contracts/remediation/step.ts';
import { hasRollback, isImpliedStep, leaveToUser } from '../../../contracts/remediation/step.ts';
import type { ValueSource } from '../../../contracts/remediation/value-source.ts';
import type { RunbookCommand, RunbookDefinition, RunbookStep } from '../../../contracts/runbooks/definition.ts';
import { normalizeLine } from '../../../text/text.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { CommandGuard } from '../../policy/command-guard/guard.ts';
import { renderDiff } from '../diff.ts';
import { assertPermitted, renderCommand } from './commands/render.ts';
import { resolveParameters } from './parameters.ts';
import { findCommandSource, findStepSource, type RunbookValues } from './sources.ts';
import {
  createResolver,
  createRunbookError,
  isTrue,
  type Resolver,
  readsSteps,
  renderObject,
  renderText,
} from './template.ts';

/** A runbook version, its values and the lookups that compiling it needs. */
export interface CompileOptions {
  definition: RunbookDefinition;
  runbook: PlanRunbook;
  /** Values that an approver entered. */
  inputs: Record<string, Json>;
  /** Who chose the parameters in `runbook.given`, if it was not a user. */
  givenBy?: 'llm' | undefined;
  /** Who chose the variable `resource`, if it is not the subject of the incident. */
  resourceGivenBy?: 'llm' | undefined;
  guard: CommandGuard;
  describeConnection(name: string): Promise<ConnectionInfo | undefined>;
  /** Builds a catalog action from live state, within the guardrails. */
  planAction(call: Pick<SourcedCall, 'id' | 'params' | 'source'>, target: Resource): Promise<Plan>;
}

interface Context extends CompileOptions {
  values: RunbookValues;
  resolve: Resolver;
  target: Resource;
}

/** What one step of a runbook adds to the plan. */
interface Part {
  steps: PlanStep[];
  rollback?: string | undefined;
  action?: Plan;
}

/** Returns the action ID of the plans that run a runbook. */
export const toRunbookActionId = (name: string): string => `runbook.${name}`;
/** Returns the name of the runbook that an action ID stands for, if it does. */
export const parseRunbookActionId = (id: string): string | undefined => /^runbook\.(.+)$/.exec(id)?.[1];

/** The timeout of a command that sets none. */
export const defaultTimeoutSeconds = 30;
/** A human chose the runbook for such alerts, but nothing has confirmed the cause. */
const matchConfidence = 0.8;
const endings = [
  { key: 'onRecovery', after: 'recovered', label: 'After recovery' },
  { key: 'onEscalation', after: 'escalated', label: 'After escalation' },
] as const;
/** Stands for an output until it is known. A number is valid in every position. */
const firstSample = 1_907_301_000;

/**
 * Compiles a runbook to a plan. If parameters have no value, the plan asks for them and has no steps.
 *
 * @throws MendgateError if a value is invalid, a connection is missing or unsuitable, or a command is refused.
 */
export async function compileRunbook(options: CompileOptions): Promise<Plan> {
  const { definition, runbook, inputs } = options;
  const { params, missing } = resolveParameters(
    definition.parameters,
    { ...runbook.given, ...inputs },
    runbook.variables,
  );
  const target = Resource.safeParse(runbook.variables.resource).data ?? { kind: 'Runbook', name: runbook.name };
  const { parameters } = definition;
  const sources = listSources(params, options);
  const resourceSource: ValueSource = options.resourceGivenBy ?? 'runbook';
  const values = { parameters, variables: runbook.variables, params, sources, resourceSource };
  const context = { ...options, target, values, resolve: createResolver({ ...runbook.variables, params }) };
  if (missing.length > 0) return { ...assemblePlan(context, params, []), inputs: missing };

  const parts: Part[] = [];
  for (const check of definition.prerequisites)
    parts.push(await withName(check, compileCommand({ ...check, name: `Prerequisite: ${check.name}` }, context, true)));
  for (const step of definition.steps) parts.push(...(await withName(step, compileStep(step, context))));
  if (parts.length === 0) throw createRunbookError('the condition of every step is false');
  if (parts.filter(({ steps }) => steps.some(({ type }) => type === 'git.change')).length > 1)
    throw createRunbookError(
      'several of its actions change objects that GitOps manages, and one commit cannot keep their order',
    );
  const checks = [];
  for (const check of definition.verification) {
    const { connection, text } = await withName(check, bindCommand(check, context, true));
    checks.push({ definition: check, connection, preview: text });
  }
  const finalSteps: FinalStep[] = [];
  for (const { key, after, label } of endings)
    for (const command of definition[key] ?? []) {
      const step = { ...command, name: `${label}: ${command.name}`, idempotent: false };
      for (const { steps } of await withName(step, compileStep(step, context))) {
        finalSteps.push(...steps.filter((item) => item.type === 'runbook.step').map((item) => ({ ...item, after })));
      }
    }
  const actions = parts.flatMap(({ action }) => action ?? []);
  const isAws = actions.length > 0 && actions.every(({ verification }) => verification.type === 'aws');
  return {
    ...assemblePlan(context, params, parts),
    verification: isAws && checks.length === 0 ? { type: 'aws' } : { type: 'runbook', checks },
    ...(finalSteps.length > 0 && { finalSteps }),
  };
}

const withName = <T>({ name }: { name: string }, work: Promise<T>): Promise<T> =>
  work.catch((error: unknown) => {
    throw error instanceof MendgateError
      ? new MendgateError(error.code, `"${name}": ${error.message}`, error.hint)
      : error;
  });

async function compileStep(step: RunbookStep, context: Context): Promise<Part[]> {
  if (step.if !== undefined && !readsSteps(step.if) && !isTrue(step.if, context.resolve)) return [];
  if (step.uses !== undefined) return [await compileAction(step.uses, step, context)];
  if (step.manual === undefined) return [await compileCommand(step, context, step.waitSeconds !== undefined)];
  const instruction = readsSteps(step.manual) ? step.manual : renderText(step.manual, context.resolve);
  const pause = markTemporary(buildPause(step.name, step, instruction, context), step.temporary);
  return [
    {
      steps: [leaveToUser(pause, 'the runbook leaves it to a person')],
    },
  ];
}

/** An unmarked step keeps its identity, by which the consistency check finds its call. */
const markTemporary = (step: PlanStep, temporary: string | undefined): PlanStep =>
  temporary ? { ...step, temporary } : step;

const buildPause = (title: string, definition: RunbookStep, preview: string, { target }: Context): PlanStep => ({
  type: 'runbook.step',
  title,
  ref: target,
  effect: 'read_only',
  source: 'runbook',
  idempotent: true,
  definition,
  preview,
});

async function compileAction(id: string, step: RunbookStep, context: Context): Promise<Part> {
  const { resolve, target: resource } = context;
  const fields = Object.entries(step.target ?? {}).map(([field, text = '']) => [field, renderText(text, resolve)]);
  const location = { region: resource.region, account: resource.account };
  const target = step.target ? Resource.parse({ ...location, ...Object.fromEntries(fields) }) : resource;
  const params = renderObject(step.with ?? {}, resolve);
  const source = findStepSource(step, context.values);
  const action = await context.planAction({ id, params, source }, target);
  const pause = step.checkpoint ? [buildPause(`Checkpoint: ${step.name}`, step, action.diff, context)] : [];
  const steps = action.steps.map((item) =>
    markTemporary(item, hasRollback(item) ? (step.temporary ?? action.remainingCause) : undefined),
  );
  return {
    steps: [...pause, ...steps],
    rollback: action.rollback,
    action,
  };
}

async function compileCommand(step: RunbookStep, context: Context, mustBeReadOnly: boolean): Promise<Part> {
  const { connection, request, text, isReadOnly } = await bindCommand(step, context, mustBeReadOnly);
  if (!isReadOnly && !step.checkpoint && isWrittenAsRead(step, connection, context))
    throw createRunbookError(
      `this command only reads as it is written, but not with its values: ${normalizeLine(text, 200)}. If that is intended, give the step a checkpoint`,
    );
  const undo = step.rollback && (await bindCommand({ connection: step.connection, ...step.rollback }, context, false));
  const effectWithoutRollback = isReadOnly ? 'read_only' : 'irreversible';
  const effect = undo ? 'reversible' : effectWithoutRollback;
  // A cloud account or an API has many resources, and a fix of one must not lock the others.
  const isShared = connection.type === 'aws' || step.http !== undefined;
  const timeouts = [step.waitSeconds, step.timeoutSeconds, step.rollback?.timeoutSeconds].filter(
    (seconds) => seconds !== undefined,
  );
  return {
    steps: [
      {
        type: 'runbook.step',
        title: step.name,
        ref: { kind: 'Connection', name: isShared ? `${connection.name}/${context.target.name}` : connection.name },
        effect,
        source: findCommandSource(context.values),
        idempotent: step.idempotent ?? effect === 'read_only',
        timeoutSeconds: timeouts.length > 0 ? Math.max(...timeouts) : defaultTimeoutSeconds,
        ...(step.temporary && { temporary: step.temporary }),
        definition: step,
        preview: text,
        connection,
        rollbackConnection: undo?.connection,
        ...(!readsSteps(step.if ?? '') && { request, rollbackRequest: undo?.request }),
      },
    ],
    rollback: undo && `On ${undo.connection.name}: ${undo.text}`,
  };
}

/** An owner who activates a runbook is not asked to confirm such a command, so no value may turn it into a change. */
const isWrittenAsRead = (command: RunbookCommand, { type }: ConnectionInfo, { guard }: Context): boolean =>
  command.run !== undefined && renderCommand(command, type, () => firstSample, guard).guard.verdict === 'allow';

/** Finds a command's connection and checks the command with the values that are already known. */
async function bindCommand(command: RunbookCommand, context: Context, mustBeReadOnly: boolean) {
  const name = normalizeLine(
    renderText(command.connection ?? context.definition.connection ?? '', context.resolve),
    200,
  );
  const connection = name === '' ? undefined : await context.describeConnection(name);
  if (connection === undefined)
    throw createRunbookError(`connection ${name} not found: add it with \`mendgate integrations set connection\``);
  const unknown: string[] = [];
  const resolve: Resolver = (source) =>
    readsSteps(source) ? firstSample + unknown.push(source) - 1 : context.resolve(source);
  const { request, text, guard } = renderCommand(command, connection.type, resolve, context.guard);
  if (!connectionTypesByRequest[request.type].includes(connection.type))
    throw createRunbookError(
      `connection ${name} has type ${connection.type}, which cannot run ${request.type} commands`,
    );
  if (request.type === 'shell' && (connection.type === 'aws') !== (request.instance !== undefined))
    throw createRunbookError('instance is required on an aws connection, and not allowed on others');
  assertPermitted(guard, mustBeReadOnly);
  const isReadOnly = guard.verdict === 'allow';
  if (connection.readOnly && !isReadOnly) throw createRunbookError(`connection ${name} is read-only. ${guard.reason}`);
  const preview = text.replace(/\d{10}/g, (digits) => {
    const source = unknown[Number(digits) - firstSample];
    return source === undefined ? digits : `\${{ ${source} }}`;
  });
  const known = unknown.length === 0 ? redactJson(request) : undefined;
  return { connection, request: known, isReadOnly, text: redactText(preview) };
}

/** Whoever requests a runbook, or approves it, can give parameters. The alert or the runbook determines the others. */
function listSources(params: ActionCall['params'], options: CompileOptions): Plan['sources'] {
  const { definition, runbook, inputs, givenBy = 'human', resourceGivenBy } = options;
  const findSource = (name: string): ValueSource => {
    // An edit repeats all values, and does not make the unchanged ones the editor's choice.
    const isGiven = Object.hasOwn(runbook.given, name);
    if (Object.hasOwn(inputs, name) && !(isGiven && String(inputs[name]) === String(runbook.given[name])))
      return 'human';
    if (isGiven) return givenBy;
    const { from = '', default: fallback } = definition.parameters[name] ?? {};
    if (params[name] === fallback) return 'runbook';
    if (resourceGivenBy && /\bresource\b/.test(from)) return resourceGivenBy;
    return /\balert\b/.test(from) ? 'alert' : 'runbook';
  };
  return Object.fromEntries(Object.keys(params).map((name) => [name, findSource(name)]));
}

/** The position of a commit counts from the start of its action, and must count from the start of the runbook. */
function relinkCommit(step: PlanStep, _position: number, steps: readonly PlanStep[]): PlanStep {
  if (step.type !== 'git.change' || step.committedBy === undefined) return step;
  return { ...step, committedBy: steps.findIndex((other) => other.type === 'git.change' && !isImpliedStep(other)) };
}

function assemblePlan(
  { definition, runbook, target, values }: Context,
  params: ActionCall['params'],
  parts: readonly Part[],
): Plan {
  const id = toRunbookActionId(runbook.name);
  const steps = parts.flatMap((part) => part.steps).map(relinkCommit);
  const actions = parts.flatMap(({ action }) => action ?? []);
  const rollbacks = parts.flatMap(({ rollback }) => rollback ?? []).reverse();
  const risks = [definition.risk, ...actions.map(({ action }) => action.risk)];
  const declared = definition.steps.flatMap(({ temporary }) => temporary ?? []);
  const isStopgap = steps.some(({ temporary = '' }) => declared.includes(temporary));
  const connections = new Set(
    steps.flatMap(({ type, effect, ref }) => (type === 'runbook.step' && effect !== 'read_only' ? ref.name : [])),
  );
  return {
    title: definition.title,
    rootCause: runbook.reason,
    evidence: [{ id: 'e1', from: `runbook ${runbook.name}`, message: runbook.reason }],
    solution: definition.description?.trim() ?? definition.title,
    basis: `runbook ${runbook.name}, version ${runbook.version}`,
    confidence: matchConfidence,
    ...(isStopgap && { remainingCause: 'the runbook only works around it' }),
    pattern: id,
    action: { id, params, risk: risks.reduce((a, b) => (getRiskRank(b) > getRiskRank(a) ? b : a)) },
    ...(actions.length > 0 && { parts: actions.map(({ action }) => ({ action: action.id, risk: action.risk })) }),
    sources: values.sources,
    runbook,
    target: actions[0]?.target ?? target,
    preconditions: [],
    steps,
    verification: { type: 'runbook', checks: [] },
    diff: renderDiff(steps),
    ...(rollbacks.length > 0 && { rollback: rollbacks.join('\n') }),
    blastRadius: {
      workloads: actions.reduce((sum, { blastRadius }) => sum + blastRadius.workloads, connections.size),
      replicas: actions.reduce((sum, { blastRadius }) => sum + blastRadius.replicas, 0),
      services: [...new Set(actions.flatMap(({ blastRadius }) => blastRadius.services))],
    },
  };
}
