import { Option } from 'commander';
import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import { shortenIncidentId } from '../../contracts/incidents/overview.ts';
import { findApprovalRequest, isRequestNamed } from '../client/lookup.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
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
    description: 'Say that you ran the steps of a request. Mendgate then checks the result',
    options: [new Option('--output <file>', 'What the commands printed, or - to read it from stdin. It is masked')],
    examples: ['approvals ran k7m2q', 'approvals ran k7m2q --output psql.log'],
    async run({ client, args: { id } }, options: { output?: string }) {
      const output = options.output === undefined ? undefined : readInputText(options.output);
      const request = await findApprovalRequest(client, id);
      assertRequestIsNamed(request, id);
      const body = await client.call('report-steps', {
        params: { approvalRequest: request.name },
        body: { planHash: request.planHash, output },
      });
      return { request, body };
    },
    print({ request: { plan, incident } }, { commandPrefix }) {
      printLine(`Mendgate is checking the result of "${sanitizeLine(plan.title)}".`);
      printLine(`To follow progress: ${commandPrefix} incidents watch ${shortenIncidentId(incident)}`);
    },
    toJson: ({ body }) => body,
  }),
];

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
