import { hasRawParams } from '../../../contracts/changes/revert.ts';
import type { GuardResult } from '../../../contracts/config/guard.ts';
import {
  commandKeys,
  type RunbookCommand,
  type RunbookDefinition,
  type RunbookProblem,
  type RunbookStep,
} from '../../../contracts/runbooks/definition.ts';
import { findAction } from '../../actions/registry.ts';
import { compileExpression } from '../../platform/common/cel.ts';
import { createPatternBudget } from '../../platform/common/patterns.ts';
import type { CommandGuard } from '../../policy/command-guard/guard.ts';
import { assertPermitted, renderCommand } from './commands/render.ts';
import { compilePattern, parseParameter } from './parameters.ts';
import {
  attempt,
  createRunbookError,
  fillTemplate,
  parseTemplate,
  type Resolver,
  renderObject,
  renderText,
  scopes,
  unwrapExpression,
} from './template.ts';

/** A problem at a field of a runbook. */
export type Issue = Pick<RunbookProblem, 'severity' | 'message'> & { path: PropertyKey[] };

/** The longest call that fits in one invocation of a workflow step. */
const maxCallSeconds = 90;
/** In characters. A shell command is checked again for each of its expressions. */
const maxExpressionWork = 100_000;

interface Context {
  definition: RunbookDefinition;
  guard: CommandGuard;
  path: PropertyKey[];
  /** The steps whose outputs are available. */
  earlier: readonly RunbookStep[];
}

const commonFields = ['id', 'name', 'if', 'checkpoint', 'sources', 'temporary'];
const actionFields = ['uses', 'with', 'target'];

/** Checks what the schema cannot: expressions, references, where values go, and the command guard's verdicts. */
export function validateDefinition(definition: RunbookDefinition, guard: CommandGuard): Issue[] {
  const { match, connection, prerequisites, steps, verification, onRecovery = [], onEscalation = [] } = definition;
  try {
    createPatternBudget()(Object.values(definition.parameters).flatMap(({ pattern }) => pattern ?? []));
  } catch (error) {
    return [{ severity: 'error', path: ['parameters'], message: (error as Error).message }];
  }
  const excess = checkExpressionWork(definition);
  if (excess.length > 0) return excess;
  const at = (path: PropertyKey[], stepCount = 0): Context => ({
    definition,
    guard,
    path,
    earlier: steps.slice(0, stepCount),
  });
  return [
    ...checkExpression(at(['match']), 'if', match?.if, 'incident'),
    ...checkTemplate(at([]), 'connection', connection, 'plan'),
    ...Object.entries(definition.parameters).flatMap(([name, parameter]) => {
      const context = at(['parameters', name]);
      const { from, pattern, default: value } = parameter;
      return [
        ...checkExpression(context, 'from', from, 'incident'),
        ...check(context, 'pattern', () => pattern && compilePattern(pattern)),
        ...check(context, 'default', () => value !== undefined && parseParameter(name, parameter, value)),
      ];
    }),
    ...prerequisites.flatMap((item, index) => checkCommand(at(['prerequisites', index]), item, true)),
    ...steps.flatMap((step, index) => checkStep(at(['steps', index], index), step)),
    ...verification.flatMap((item, index) => checkVerification(at(['verification', index], steps.length), item)),
    ...Object.entries({ onRecovery, onEscalation }).flatMap(([section, items]) =>
      items.flatMap((step, index) =>
        checkStep({ ...at([section, index]), earlier: [...steps, ...items.slice(0, index)] }, step),
      ),
    ),
  ];
}

/** Reports the most expensive shell command if checking all of them would take too long. */
function checkExpressionWork(definition: RunbookDefinition): Issue[] {
  const { prerequisites, steps, verification, onRecovery = [], onEscalation = [] } = definition;
  const measure = (path: PropertyKey[], { run = '' }: RunbookCommand = {}) => ({
    path: [...path, 'run'],
    work: run.length * (run.split('${{').length - 1),
  });
  const commands = [
    ...Object.entries({ prerequisites, steps, verification, onRecovery, onEscalation }).flatMap(([section, items]) =>
      items.map((item, index) => measure([section, index], item)),
    ),
    ...steps.map(({ rollback }, index) => measure(['steps', index, 'rollback'], rollback)),
  ];
  if (commands.reduce((sum, { work }) => sum + work, 0) <= maxExpressionWork) return [];
  const { path } = commands.reduce((worst, command) => (command.work > worst.work ? command : worst));
  const message = 'the commands have too many expressions for their length: split long commands, or call a script';
  return [{ severity: 'error', path, message }];
}

const reportIf = (condition: boolean, { path }: Context, field: string, message: string): Issue[] =>
  condition ? [{ severity: 'error', path: [...path, field], message }] : [];

function check(context: Context, field: string, run: () => unknown): Issue[] {
  const result = attempt(run);
  return 'error' in result ? reportIf(true, context, field, result.error) : [];
}

type Scope = keyof typeof scopes;

const checkExpression = (context: Context, field: string, source: string | undefined, scope: Scope): Issue[] =>
  check(context, field, () => source && createSampler(context, scope)(source));

const checkTemplate = (context: Context, field: string, text: unknown, scope: Scope): Issue[] =>
  check(context, field, () => typeof text === 'string' && renderText(text, createSampler(context, scope)));

/** Returns a resolver that only compiles each expression, and yields a value that is valid in any position. */
const createSampler =
  ({ definition, earlier }: Context, scope: Scope): Resolver =>
  (source) => {
    compileExpression(unwrapExpression(source), scopes[scope]);
    for (const [, name = ''] of source.matchAll(/(?<![\w.'"])params\.(\w+)/g))
      if (!Object.hasOwn(definition.parameters, name)) throw createRunbookError(`there is no parameter ${name}`);
    for (const [, id, output] of source.matchAll(/(?<![\w.'"])steps\.(\w+)(?:\.outputs\.(\w+))?/g)) {
      const step = earlier.find((candidate) => candidate.id === id);
      if (step === undefined) throw createRunbookError(`no earlier step has the id ${id}`);
      if (output !== undefined && !Object.hasOwn(step.outputs ?? {}, output))
        throw createRunbookError(`step ${id} has no output ${output}`);
    }
    return 4242;
  };

function checkStep(context: Context, step: RunbookStep): Issue[] {
  const { path, earlier } = context;
  const isDuplicate = step.id !== undefined && earlier.some(({ id }) => id === step.id);
  const issues = [
    ...reportIf(isDuplicate, context, 'id', 'another step has this id'),
    ...Object.keys(step).flatMap((field) =>
      reportIf(!appliesTo(step, field), context, field, 'does not apply to this type of step'),
    ),
    // An action's diff is approved with the plan, so it cannot depend on outputs.
    ...checkExpression(context, 'if', step.if, step.uses === undefined ? 'step' : 'plan'),
    ...checkTemplate(context, 'checkpoint', step.checkpoint, 'step'),
  ];
  if (step.manual !== undefined) return [...issues, ...checkTemplate(context, 'manual', step.manual, 'step')];
  if (step.uses !== undefined) return [...issues, ...checkAction(context, step)];
  const rollback = step.rollback && { connection: step.connection, ...step.rollback };
  return [
    ...issues,
    ...checkCommand(context, step, step.waitSeconds !== undefined),
    ...Object.entries(step.outputs ?? {}).flatMap(([name, source]) =>
      checkExpression({ ...context, path: [...path, 'outputs'] }, name, source, 'result'),
    ),
    ...(rollback
      ? checkCommand({ ...context, path: [...path, 'rollback'], earlier: [...earlier, step] }, rollback, false)
      : []),
  ];
}

/** One command, without a pipe or a fallback, that exits with an error unless its subject is healthy. */
const healthCommand =
  /^(sudo (-n )?)?(systemctl is-active|pg_isready|pgrep|test|nc -z\w*|grep -q\w*|curl -[sSL]*f[sSL]*|kubectl (wait|rollout status))( [^|;&\n]*)?$/;

/** Recovery needs positive evidence. A query or `df` also succeeds while the fault lasts. */
function checkVerification(context: Context, command: RunbookCommand): Issue[] {
  const { expect, successCodes, run, http } = command;
  const hasStatus = successCodes !== undefined && (run ?? http) !== undefined;
  const isConclusive = expect !== undefined || hasStatus || healthCommand.test(run?.trim() ?? '');
  const message =
    'add expect with the result that shows recovery, such as result.rowCount == 0 or result.status == 200';
  return [...checkCommand(context, command, true), ...reportIf(!isConclusive, context, 'name', message)];
}

function appliesTo({ uses, manual }: RunbookStep, field: string): boolean {
  if (commonFields.includes(field)) return true;
  return manual === undefined ? actionFields.includes(field) === (uses !== undefined) : field === 'manual';
}

const checkAction = (
  context: Context,
  { uses = '', with: params = {}, target = { kind: '', name: '' } }: RunbookStep,
): Issue[] => [
  ...reportIf(findAction(uses) === undefined, context, 'uses', 'unknown action: see `mendgate catalog actions`'),
  ...reportIf(hasRawParams(uses), context, 'uses', 'only a diagnosis can supply the values of this action'),
  ...check(context, 'with', () => renderObject(params, createSampler(context, 'plan'))),
  ...Object.values(target).flatMap((text) => checkTemplate(context, 'target', text, 'plan')),
];

function checkCommand(context: Context, command: RunbookCommand, isReadOnly: boolean): Issue[] {
  const { connection, instance, aws, run, timeoutSeconds = 0 } = command;
  const field = commandKeys.find((key) => command[key] !== undefined) ?? 'run';
  const isTooLong = timeoutSeconds > maxCallSeconds && aws === undefined && instance === undefined;
  const issues = [
    ...reportIf(
      !(connection ?? context.definition.connection),
      context,
      field,
      'set connection here or for the whole runbook',
    ),
    ...reportIf(
      isTooLong,
      context,
      'timeoutSeconds',
      `found ${timeoutSeconds}, max ${maxCallSeconds}: start the work, then poll with waitSeconds`,
    ),
    ...reportIf(instance !== undefined && run === undefined, context, 'instance', 'applies only to run'),
    ...reportIf(
      instance !== undefined && context.path[0] === 'verification',
      context,
      'instance',
      'verification cannot use SSM Run Command: use a last step with waitSeconds',
    ),
    ...checkTemplate(context, 'connection', connection, 'plan'),
    ...checkExpression(context, 'expect', command.expect, 'result'),
  ];
  const errors = check(context, field, () => {
    const result = classify(context, command);
    assertPermitted(result, isReadOnly);
    if (run !== undefined) assertFixedPrograms(run, context.guard);
    if (result.verdict === 'review')
      issues.push({ severity: 'review', path: [...context.path, field], message: result.reason });
  });
  return [...issues, ...errors];
}

/** The SQL dialect is unknown until a plan names the connection, so any grammar that understands the statement decides. */
function classify(context: Context, command: RunbookCommand): GuardResult {
  const classifyAs = (type: 'postgres' | 'mysql' | 'odbc') =>
    renderCommand(command, type, createSampler(context, 'step'), context.guard).guard;
  const postgres = classifyAs('postgres');
  if (command.sql === undefined || postgres.verdict !== 'review') return postgres;
  const mysql = classifyAs('mysql');
  if (mysql.verdict !== 'review') return mysql;
  const odbc = classifyAs('odbc');
  return odbc.verdict === 'review' ? ([postgres, mysql].find(({ rule }) => rule !== 'syntax') ?? odbc) : odbc;
}

/** The guard knows which arguments wrappers such as `sudo` run. It refuses `mkfs` only in those positions. */
function assertFixedPrograms(template: string, guard: CommandGuard): void {
  for (const [position, expression] of parseTemplate(template).expressions.entries()) {
    const isRefused = (word: string) =>
      guard({ command: fillTemplate(template, (_, index) => (index === position ? word : '4242')), shell: 'bash' })
        .verdict === 'refuse';
    if (isRefused('mkfs') && !isRefused('x')) throw createRunbookError(`${expression} would select the program to run`);
  }
}
