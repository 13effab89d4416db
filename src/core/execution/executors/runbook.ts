import { NotSentError } from '../../../contracts/common/errors.ts';
import { listAllSteps, type Plan } from '../../../contracts/remediation/plan.ts';
import { type Confirmation, stopChoices } from '../../../contracts/remediation/remediation.ts';
import type { PlanStep, RunbookPlanStep } from '../../../contracts/remediation/step.ts';
import { normalizeLine } from '../../../text/text.ts';
import { renderDiff } from '../../planning/diff.ts';
import { type BoundCommand, prepareCommand } from '../../planning/runbooks/commands/prepare.ts';
import { assessResponse, createLiveLog } from '../../planning/runbooks/commands/response.ts';
import { createResolver, isTrue, renderText, type Variables } from '../../planning/runbooks/template.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { findSkippers } from '../acceptance.ts';
import { loadVariables } from '../operation-records.ts';
import { KillSwitchError } from '../write-guard.ts';
import type { ExecutionContext, Executor, StepResult } from './executor.ts';

/** Identifies the checkpoint of a plan's step among its confirmations. */
export const getCheckpointTopic = (index: number): string => `checkpoint of step ${index}`;

/**
 * Whether a confirmation is the checkpoint of a step that the plan can do without. It cannot if something later reads the
 * step's outputs without testing for them. The checkpoint of a catalog action is only a pause before the action's steps.
 */
export function isSkippable(plan: Plan, { topic }: Confirmation): boolean {
  const steps = listAllSteps(plan);
  const index = steps.findIndex((_, at) => getCheckpointTopic(at) === topic);
  const step = steps[index];
  if (step?.type !== 'runbook.step' || step.definition.uses !== undefined) return false;
  const { id } = step.definition;
  if (id === undefined) return true;
  const reference = new RegExp(`\\bsteps\\W{1,6}${RegExp.escape(id)}\\b`);
  const guard = new RegExp(
    `^(\\$\\{\\{)?\\s*has\\(steps\\.${RegExp.escape(id)}\\)(?!.*(\\|\\||\\?|[=!]= *(true|false)))`,
    's',
  );
  const later = steps.slice(index + 1).flatMap((next) => (next.type === 'runbook.step' ? next.definition : []));
  return !reference.test(JSON.stringify([later.filter((next) => !guard.test(next.if ?? '')), plan.verification]));
}

/** Runs the commands of a runbook over their connections, and pauses at its checkpoints. */
export const runbookExecutor: Executor<RunbookPlanStep> = {
  // The guard and the connection were checked when the plan was compiled, and are again before each command.
  dryRun: async ({ title, connection }) => ({
    forward: { ok: true, message: `"${title}" ${connection ? 'passed the command guard' : 'waits for a user'}` },
    rollback: { ok: true, message: `The rollback of "${title}" passed the command guard.` },
    limitations: connection ? ['whether the runbook commands and their rollbacks work'] : [],
  }),

  getInstruction: async (step, { ports, proposal }) => describeStep(step, await loadVariables(ports.store, proposal)),

  async getCheckpoint(step, { ports, proposal, index }) {
    if (!step.definition.checkpoint) return undefined;
    const variables = await loadVariables(ports.store, proposal);
    const question = describeStep(step, variables);
    if (question === undefined) return undefined;
    const command = bind(step);
    const text = command
      ? (await prepareCommand(ports, proposal, command, variables)).text
      : describePause(step, proposal.plan.steps.slice(index + 1));
    const location = command ? ` on ${command.connection.name} (${command.connection.address})` : '';
    return {
      topic: getCheckpointTopic(index),
      message: `Checkpoint${location}: ${question}`,
      command: text,
      approved: { label: 'Run this step', next: 'execute' },
      ...stopChoices,
    };
  },

  async execute(step, context) {
    const skippers = await findSkippers(context.ports.store, context.proposal, getCheckpointTopic(context.index));
    if (skippers !== undefined) return { outcome: 'not_needed', message: `skipped by ${skippers.join(', ')}` };
    const variables = await loadVariables(context.ports.store, context.proposal);
    if (isSkipped(step, variables)) return { outcome: 'not_needed', message: 'its condition is false' };
    const command = bind(step);
    if (command === undefined) return { outcome: 'done', message: 'confirmed' };
    const result = await runCommand(command, variables, context);
    const isWaiting = step.definition.waitSeconds !== undefined && result.outcome !== 'done';
    return isWaiting ? { ...result, outcome: 'pending' } : result;
  },

  async rollBack({ definition: { rollback, idempotent }, rollbackConnection: connection }, context) {
    if (rollback === undefined || connection === undefined)
      return { outcome: 'refused', message: 'the step has no rollback' };
    if (context.attempt === 'retry' && context.output.mayBeSent === true && !idempotent)
      return {
        outcome: 'failed',
        message: 'the rollback command got no response, and is not safe to repeat: check the target',
      };
    const variables = await loadVariables(context.ports.store, context.proposal);
    return runCommand({ definition: rollback, connection, isReadOnly: false }, variables, context, 'rollback');
  },
};

/** The checkpoint of a catalog action shows all that runs before the next command or pause. */
function describePause({ definition, preview }: RunbookPlanStep, later: readonly PlanStep[]): string {
  const end = later.findIndex(({ type }) => type === 'runbook.step');
  return definition.uses === undefined ? preview : renderDiff(end === -1 ? later : later.slice(0, end));
}

const bind = ({ definition, connection, effect }: RunbookPlanStep): BoundCommand | undefined =>
  connection && { definition, connection, isReadOnly: effect === 'read_only' };

const isSkipped = ({ definition }: RunbookPlanStep, variables: Variables): boolean =>
  definition.if !== undefined && !isTrue(definition.if, createResolver(variables));

/** Returns a step's name with its instruction or the note of its checkpoint, or undefined if its condition is false. */
function describeStep(step: RunbookPlanStep, variables: Variables): string | undefined {
  if (isSkipped(step, variables)) return undefined;
  const { checkpoint, manual, name } = step.definition;
  const note = manual ?? (typeof checkpoint === 'string' ? checkpoint : '');
  const detail = normalizeLine(redactText(renderText(note, createResolver(variables))), 4000);
  return detail.startsWith(name) ? detail : `${name}. ${detail}`.trim();
}

async function runCommand(
  command: BoundCommand,
  variables: Variables,
  context: ExecutionContext,
  direction: 'forward' | 'rollback' = 'forward',
): Promise<StepResult> {
  const { ports, proposal, attempt, output, reportProgress } = context;
  const { text, send } = await prepareCommand(ports, proposal, command, variables);
  // A rollback is tried again after any error, so it records whether its command may have reached the target.
  const isRollback = direction === 'rollback';
  if (attempt !== 'poll')
    await reportProgress({ command: text, log: '', outputs: {}, ...(isRollback && { mayBeSent: true }) });
  const handle = attempt === 'poll' && typeof output.handle === 'string' ? output.handle : undefined;
  const live = createLiveLog((log) => reportProgress({ log }));
  const result = await send('step', { handle, onOutput: live.append })
    .finally(live.close)
    .catch(async (error: unknown) => {
      if (isRollback && (error instanceof NotSentError || error instanceof KillSwitchError))
        await reportProgress({ mayBeSent: false });
      throw error;
    });
  const partialLog = await live.close();
  if (result.is === 'pending')
    return { outcome: 'pending', message: result.message, output: { handle: result.handle } };
  if (result.is !== 'completed') {
    const outcome = result.is === 'rejected' && attempt === 'first' ? 'refused' : 'failed';
    return { outcome, message: redactText(result.message), output: { log: partialLog, handle: null } };
  }
  const { is, message, log, outputs } = assessResponse(command.definition, result.response, variables);
  return { outcome: is === 'passed' ? 'done' : 'failed', message, output: { log, outputs, handle: null } };
}
