// The one description of a plan's steps, whoever runs them. It decides when a command is shown.
import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { nameSchema } from '../../contracts/common/schema-names.ts';
import type { ConnectionInfo } from '../../contracts/connectors/request.ts';
import { StepView } from '../../contracts/decision/steps.ts';
import { listAllSteps, type Plan } from '../../contracts/remediation/plan.ts';
import type { OperationRecord } from '../../contracts/remediation/remediation.ts';
import { hasRollback, type PlanStep } from '../../contracts/remediation/step.ts';
import type { ValueSource } from '../../contracts/remediation/value-source.ts';
import { isReportedAsDone } from '../../contracts/user-steps/report.ts';
import { getCommandLocation, type LocatedPlan } from '../commands/location.ts';
import { getPatchToCommit, renderCommand } from '../commands/render.ts';
import { appendStatusLine } from '../user-steps/status-line.ts';

nameSchema({ StepView }, 'A step of a plan: who runs it, its command and its undo.');

/** A plan with the request that is about it, if there is one. */
export type StepContext = LocatedPlan &
  Pick<ApprovalRequestView, 'userSteps' | 'objections' | 'seen' | 'report'> & {
    plan: Plan;
    kind?: ApprovalRequestView['kind'] | undefined;
    status?: string | undefined;
    acknowledged?: boolean | undefined;
    /** The `objections` that the reader has not acknowledged. By default, that is all of them. */
    unacknowledged?: string[] | undefined;
    /** The operations of this plan. */
    operations?: readonly OperationRecord[] | undefined;
    /** Set if no server is involved, so that the reader runs every step. */
    isOffline?: boolean | undefined;
  };

/** Whether a context has a request that can still be answered. */
export const isAsking = ({ kind, status = 'pending' }: Pick<StepContext, 'kind' | 'status'>): boolean =>
  kind !== undefined && (status === 'pending' || status === 'info_needed');

/** Whether a request is open, and about a plan that has not started. */
export const awaitsDecision = (request: Pick<StepContext, 'kind' | 'status'>): boolean =>
  isAsking(request) && request.kind !== 'confirmation';

/** Whether a plan no longer fits its target, or another plan has taken its place. */
export const isStale = ({ status }: Pick<StepContext, 'status'>): boolean =>
  status === 'withdrawn' || status === 'superseded' || status === 'invalidated';

/**
 * Describes the steps of a plan for a signed-in user, in the order in which they run, and then the checks of a runbook.
 * For a request to undo steps, it lists only those, in the order in which they are undone.
 */
export function describeSteps(context: StepContext): StepView[] {
  const steps = listAllSteps(context.plan).map((step, position) => describeStep(step, position, context));
  const { userSteps } = context;
  if (userSteps?.direction === 'rollback') return userSteps.positions.flatMap((position) => steps[position] ?? []);
  return [...steps, ...describeChecks(context, steps.length)];
}

/** The checks of a runbook are commands too, and approving its plan lets them run. */
function describeChecks(context: StepContext, stepCount: number): StepView[] {
  const { verification } = context.plan;
  return (verification.type === 'runbook' ? verification.checks : []).map(
    ({ definition, connection, preview }, index) => ({
      number: stepCount + index + 1,
      title: `Verify: ${definition.name}`,
      runBy: 'mendgate',
      author: 'runbook',
      effect: 'read_only',
      isRepeatable: true,
      hasRun: false,
      isReference: false,
      template: isStale(context) ? undefined : formatRequest(connection, preview),
      hasUndo: false,
    }),
  );
}

/** Whether somebody wrote a step as a command, so that no diff shows what it does. */
export const hasOwnCommand = ({ type }: PlanStep): boolean => type === 'command' || type === 'runbook.step';

/** Whether a user is asked to run a command whose change Mendgate cannot see, so that only they can say if it failed. */
export function needsExitStatus({ steps }: Plan, { number, asked, command, undo }: StepView): boolean {
  const step = steps[number - 1];
  const text = asked && (asked === 'forward' ? command : undo);
  return text !== undefined && step !== undefined && hasOwnCommand(step);
}

const authors: Partial<Record<ValueSource, StepView['author']>> = {
  llm: 'model',
  runbook: 'runbook',
  'llm-target': 'runbook',
  submitter: 'submitter',
  human: 'user',
};

/** Returns who wrote a step's command, or chose its values. */
export const getAuthor = (step: PlanStep): StepView['author'] =>
  step.type === 'runbook.step' ? 'runbook' : (authors[step.source] ?? 'mendgate');

function describeStep(step: PlanStep, position: number, context: StepContext): StepView {
  const { userSteps, isOffline } = context;
  const location = getCommandLocation(context);
  const isByUser = isOffline === true || step.byUser !== undefined;
  const isOpen = isAsking(context) || awaitsChange(step, position, context);
  const isAsked = isOpen && userSteps?.positions.includes(position) && !context.seen?.includes(position);
  const asked = isAsked ? userSteps?.direction : undefined;
  const hasRun = isInEffect(step, position, context);
  const render = (direction: OperationRecord['direction']) => {
    const text = renderCommand(step, direction, location);
    return text && asked === direction ? appendStatusLine(text, position + 1) : text;
  };
  const command = render('forward');
  const patch = getPatchToCommit(step);
  // The pause at a manual step already has its instruction, with the outputs of the earlier steps.
  const isInQuestion =
    asked === 'forward' && context.kind === 'confirmation' && step.type === 'runbook.step' && !step.connection;
  const template = command === undefined && !isInQuestion ? formatTemplate(step) : undefined;
  const undo = render('rollback');
  const withheld = findReasonToWithhold(context, isByUser, isOpen);
  // A command that a user has run must not be run again, but its undo can be needed at any time.
  const showsCommand = withheld === undefined && !(isByUser && hasRun);
  const showsUndo = withheld === undefined || (hasRun && !isStale(context));
  // The API leaves out the arguments of a command that the policy objects to.
  const hasText =
    (command ?? patch ?? template) !== undefined || (step.type === 'command' && withheld === 'objections');
  return {
    number: position + 1,
    title: step.title,
    runBy: isByUser ? 'user' : 'mendgate',
    reason: step.byUser?.reason,
    author: getAuthor(step),
    effect: step.effect,
    isRepeatable: step.idempotent,
    asked,
    hasRun,
    isReference: !isByUser && !hasOwnCommand(step),
    command: showsCommand ? command : undefined,
    patch: showsCommand ? patch : undefined,
    template: showsCommand ? template : undefined,
    hasUndo: undo !== undefined || (step.type !== 'command' && hasRollback(step)),
    undo: showsUndo ? undo : undefined,
    withheld: hasText && !showsCommand && !showsUndo ? withheld : undefined,
  };
}

function formatTemplate(step: PlanStep): string | undefined {
  if (step.type !== 'runbook.step') return undefined;
  const { connection, definition, preview } = step;
  if (definition.manual !== undefined) return preview;
  return connection && formatRequest(connection, preview, definition.if);
}

const formatRequest = ({ name, address }: ConnectionInfo, text: string, condition?: string): string =>
  `On ${name} (${address})${condition === undefined ? '' : `, if ${condition.trim()}`}:\n${text}`;

function findReasonToWithhold(context: StepContext, isByUser: boolean, isOpen: boolean): StepView['withheld'] {
  if (isStale(context)) return 'not_asked';
  if (!isByUser || context.isOffline) return undefined;
  if (!isOpen) return 'not_asked';
  return (context.unacknowledged ?? context.objections ?? []).length > 0 ? 'objections' : undefined;
}

/** A report can be mistaken, so a typed step counts as run only when Mendgate has looked for its change. */
const awaitsChange = (step: PlanStep, position: number, context: StepContext): boolean =>
  context.acknowledged === false && isClaimed(position, context) && !hasOwnCommand(step);

/** Whether a request has ended with a step as run. Without a report, Mendgate has seen all of its steps. */
const isClaimed = (position: number, { userSteps, status, report }: StepContext): boolean =>
  status === 'done' &&
  userSteps?.positions.includes(position) === true &&
  (report === undefined || isReportedAsDone(userSteps, report, position));

/** A request tells that a user has run a step before the workflow has recorded the operation. */
function isInEffect(step: PlanStep, position: number, context: StepContext): boolean {
  const { userSteps, seen, operations = [] } = context;
  const hasRun = seen?.includes(position) || (isClaimed(position, context) && !awaitsChange(step, position, context));
  const isDone = (direction: OperationRecord['direction']) =>
    (userSteps?.direction === direction && hasRun) ||
    operations.some(
      (item) =>
        item.step === position && item.direction === direction && ['done', 'already_done'].includes(item.outcome),
    );
  const isToBeUndone = userSteps?.direction === 'rollback' && userSteps.positions.includes(position);
  return (isToBeUndone || isDone('forward')) && !isDone('rollback');
}

/** Removes the command and the undo of a step, for a reader who is not signed in. */
export function withholdCommands({ command, patch, template, undo, ...step }: StepView): StepView {
  const hasCommand = (command ?? patch ?? template ?? undo) !== undefined || step.withheld === 'objections';
  return hasCommand ? { ...step, withheld: 'not_signed_in' } : step;
}

/** Says in a few words what a step's effect means for undoing it. */
function describeEffect({ effect, hasUndo }: StepView): string {
  if (effect === 'read_only') return 'read-only';
  if (effect === 'restart') return 'nothing to undo';
  if (effect === 'lossy') return 'MAY LOSE DATA';
  return hasUndo ? 'can be undone' : 'CANNOT BE UNDONE';
}

/**
 * Formats a step as one line, without its commands.
 *
 * @param all - The steps that are shown with it. Who runs a step is said only if that differs between them.
 */
export function formatStep(step: StepView, all: readonly StepView[]): string {
  if (step.asked === 'rollback') return `Undo step ${step.number}: ${step.title}`;
  const isMixed = all.some(({ runBy }) => runBy !== step.runBy);
  const runner = step.runBy === 'user' ? `you run it${step.asked ? ' now' : ''}` : 'Mendgate runs it';
  const notes = [
    step.hasRun ? 'done' : isMixed && runner,
    // Why has already marked the part of a model.
    !step.isReference && step.author === 'submitter' && 'from its submitter',
    describeEffect(step),
    !step.isRepeatable && step.effect !== 'read_only' && (step.runBy === 'user' ? 'run it only once' : 'never retried'),
  ];
  return `${step.number}. ${step.title} (${notes.filter(Boolean).join(', ')})`;
}
