import { Option } from 'commander';
import type { ApprovalDetails, ReportRequest } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { StepView } from '../../contracts/decision/steps.ts';
import { findFailedStep, type StepReport } from '../../contracts/user-steps/report.ts';
import { sanitizeLine } from '../../text/text.ts';
import { needsExitStatus } from '../../views/decision/steps.ts';
import { shortenIncidentId } from '../../views/incidents/overview.ts';
import { listStepReports } from '../../views/user-steps/status-line.ts';
import { findApprovalRequest, isRequestNamed } from '../client/lookup.ts';
import { askToConfirm, askYesOrNo, canPrompt } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { formatRequest } from '../output/plan.ts';
import { printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** The `approvals` subcommands `take` and `ran`, for the steps that a user runs. */
export const userStepCommands = [
  defineCommand({
    usage: 'take <id>',
    summary: 'Say that you will run a suggested plan, and show its commands',
    description:
      'Say that you will run a suggested plan, so that your teammates see it, and show its commands. ' +
      'If the policy objects to the plan, you are asked to acknowledge that, and the other approvers are told.',
    examples: ['approvals take k7m2q'],
    async run({ args: { id }, ...session }) {
      const { client } = session;
      const request = await findApprovalRequest(client, id);
      const { name, planHash, objections } = request;
      if (!(await acknowledgeObjections(session, request))) return undefined;
      const params = { approvalRequest: name };
      await client.call('take-steps', { params, body: { planHash, acknowledged: objections } });
      return client.call('get-approval', { params });
    },
    print: (request, { commandPrefix }) => printLine(request ? formatRequest(request, commandPrefix) : 'Canceled.'),
  }),
  defineCommand({
    usage: 'ran <id>',
    summary: 'Say that you ran the steps of a request, and how each command ended',
    description:
      'Say that you ran the steps of a request. Mendgate then checks the result, unless a command has failed. ' +
      'Each command prints its exit status, so its output is enough.',
    options: [
      new Option(
        '--output <[step=]file>',
        'What the commands printed, or - to read it from stdin. It is masked. Repeat it to give each step its own',
      ).argParser(collectValues),
      new Option(
        '--exit-status <[step=]status>',
        'The exit status of a command, if the output does not have it. Repeat it for each step',
      ).argParser(collectValues),
    ],
    examples: [
      'approvals ran k7m2q --output terminal.log',
      'approvals ran k7m2q --exit-status 1=0 --exit-status 2=1 --output 2=psql.log',
    ],
    async run({ args: { id }, ...session }, options: ReportOptions) {
      const { client } = session;
      const request = await findApprovalRequest(client, id);
      assertRequestIsNamed(request, id);
      const numbers = request.userSteps?.positions.map((position) => position + 1) ?? [];
      const results = readResults(options, numbers);
      const steps = listStepReports(results, numbers);
      if (!(await confirmSuccess(session, request, steps))) return undefined;
      const body = await client.call('report-steps', {
        params: { approvalRequest: request.name },
        body: { planHash: request.planHash, ...results },
      });
      return { request, body, failed: findFailedStep({ steps }) };
    },
    print(result, { commandPrefix }) {
      if (result === undefined)
        return printLine('Nothing was recorded. Repeat the command with --exit-status and --output.');
      const { request, failed } = result;
      const title = sanitizeLine(request.plan.title);
      printLine(
        failed
          ? `Recorded that step ${failed.number} of "${title}" exited with status ${failed.exitStatus}.`
          : `Mendgate is checking the result of "${title}".`,
      );
      printLine(`To follow progress: ${commandPrefix} incidents watch ${shortenIncidentId(request.incident)}`);
    },
    toJson: (result) => result?.body,
  }),
];

interface ReportOptions {
  output?: string[];
  exitStatus?: string[];
}

/**
 * Reads the options of `approvals ran`.
 *
 * @param numbers - The steps that the request asks for.
 * @throws MendgateError `InvalidInput` if an exit status is not one, or its step is unclear.
 */
function readResults(options: ReportOptions, numbers: readonly number[]): Pick<ReportRequest, 'output' | 'steps'> {
  const steps = new Map<number, StepReport>();
  const shared: string[] = [];
  for (const { number, value } of (options.output ?? []).map(parseStepValue)) {
    const output = readInputText(value);
    if (number === undefined) shared.push(output);
    else steps.set(number, { number, output });
  }
  const only = numbers.length === 1 ? numbers[0] : undefined;
  for (const { number = only, value } of (options.exitStatus ?? []).map(parseStepValue)) {
    if (!/^\d+$/.test(value) || Number(value) > 255)
      throw new MendgateError('InvalidInput', `${value} is not an exit status`, 'Give a number from 0 to 255.');
    if (number === undefined)
      throw new MendgateError(
        'InvalidInput',
        `the exit status ${value} does not name its step`,
        `Write it as --exit-status STEP=${value}. The request asks for these steps: ${numbers.join(', ') || 'none'}.`,
      );
    steps.set(number, { ...steps.get(number), number, exitStatus: Number(value) });
  }
  return { output: shared.join('\n') || undefined, steps: steps.size > 0 ? [...steps.values()] : undefined };
}

function parseStepValue(text: string): { number: number | undefined; value: string } {
  const [, step, value = text] = /^(\d+)=(.+)$/.exec(text) ?? [];
  return { number: step === undefined ? undefined : Number(step), value };
}

/** Asks a user at a terminal about the commands without an exit status, because those count as having succeeded. */
async function confirmSuccess(session: Session, request: ApprovalDetails, steps: StepReport[]): Promise<boolean> {
  const isKnown = (step: StepView) => steps.some((own) => own.number === step.number && own.exitStatus !== undefined);
  const unknown = request.steps.filter((step) => needsExitStatus(request.plan, step) && !isKnown(step));
  if (findFailedStep({ steps }) || unknown.length === 0 || session.yes || !canPrompt(session)) return true;
  return (await askYesOrNo(unknown.map(({ number }) => `Did the command of step ${number} succeed?`))) === true;
}

/** Prints the objections also if `--yes` acknowledges them. */
async function acknowledgeObjections(session: Session, { unacknowledged }: ApprovalDetails): Promise<boolean> {
  if (unacknowledged.length === 0) return true;
  for (const objection of unacknowledged) printStderr(`The policy objects: ${sanitizeLine(objection)}`);
  const hint = 'Nothing was taken. To acknowledge the objections, repeat the command with --yes.';
  return askToConfirm(session, 'Take the plan anyway, and tell the other approvers?', hint);
}

/**
 * The ID of an incident stands for whichever request it has now, which may have replaced the one that the user ran.
 *
 * @throws MendgateError `InvalidInput` unless `given` is the request's own code, ID or name.
 */
function assertRequestIsNamed(request: ApprovalDetails, given: string): void {
  if (isRequestNamed(request, given)) return;
  throw new MendgateError(
    'InvalidInput',
    `${given} does not name the request whose steps you ran`,
    `Nothing was recorded. If it was "${sanitizeLine(request.plan.title)}", repeat the command with its code, ${request.code}.`,
  );
}
