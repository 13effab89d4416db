import { Option } from 'commander';
import {
  type ApprovalDetails,
  type DecisionRequest,
  type DecisionResponse,
  isDecidableInBulk,
  listUnconfirmed,
} from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { countComments } from '../../contracts/incidents/comments.ts';
import { getAnswer } from '../../contracts/remediation/remediation.ts';
import { isIrreversible } from '../../contracts/remediation/step.ts';
import { getReviewedFields } from '../../shared/remediation/request.ts';
import { formatCount, sanitizeLine } from '../../text/text.ts';
import { formatAge } from '../../views/common/time.ts';
import { formatPlanLocation } from '../../views/decision/change.ts';
import { getUserTask, userStepHeadings } from '../../views/decision/request.ts';
import { shortenIncidentId } from '../../views/incidents/overview.ts';
import { rateDecision } from '../../views/remediation/safety.ts';
import { formatSchedule } from '../../views/remediation/timing.ts';
import type { ApiClient } from '../client/api-client.ts';
import { fetchMatches, findApprovalRequest, isRequestNamed, type ListOptions } from '../client/lookup.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { explainConfirmation, toConfirmQuestion } from '../output/answers.ts';
import { formatPlan, formatRating, formatRequest } from '../output/plan.ts';
import { colorize, printLine, printStderr, printTable } from '../output/terminal.ts';
import { formatMinute, localize } from '../output/time.ts';
import { parseRunTime } from '../run-time.ts';
import type { Session } from '../session.ts';
import { reviewCommands } from './approval-reviews.ts';
import { userStepCommands } from './user-steps.ts';

type Verdict = Exclude<DecisionRequest['verdict'], 'need_more_info'>;

interface DecisionOptions {
  all?: boolean;
  reason?: string;
  at?: string;
  before?: string;
  keepChanges?: boolean;
  skipStep?: boolean;
  askBeforeRollback?: boolean;
  confirm?: boolean;
  seenComments?: string;
}

const decisionOptions = [
  new Option(
    '--all',
    'Select all pending plans, except those that need a value, a confirmation or an answer, have comments, have started, or are run by a user',
  ),
  new Option('--reason <text>', 'Reason to record in the audit log'),
];

/** The `approvals` commands. */
export const approvalsCommand = defineCommand({
  usage: 'approvals',
  examples: ['approvals', 'approvals show k7m2q'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List pending approval requests, most urgent first',
      isDefault: true,
      options: [
        new Option('--project <name>', 'Only the requests of this project'),
        new Option('--sort <order>', 'Which come first').choices(['urgent', 'risk']),
        new Option('--limit <number>', 'Maximum number of requests').default('200'),
        new Option('--cursor <cursor>', 'Continue after an earlier page'),
      ],
      examples: ['approvals list', 'approvals list --project FINANCE --format json'],
      run: ({ client }, options: ListOptions<'list-approvals'>) => fetchMatches(client, 'list-approvals', options),
      print(page, { commandPrefix }) {
        if (page.items.length === 0) return printLine('No pending approval requests.');
        const now = Date.now();
        printTable(
          ['CODE', 'RATING', 'SEVERITY', 'WHERE', 'AGE', 'EXPIRES', 'INCIDENT', 'PLAN'],
          page.items.map((request) => [
            request.code,
            formatRating(rateDecision(request)),
            request.severity ?? '-',
            [formatPlanLocation(request), request.plan.target.namespace].filter(Boolean).join('/') || '-',
            formatAge(request.openedAt, now),
            formatMinute(request.expiresAt),
            shortenIncidentId(request.incident),
            summarizeRequest(request),
          ]),
        );
        if (page.items.some(needsConfirmation)) printLine(`\n${explainConfirmation(commandPrefix)}`);
        if (page.items.some(({ singleApprover }) => singleApprover)) printLine('\nSingle-approver mode is on.');
        for (const { code, blocker } of page.items) if (blocker) printLine(`\n${code}: ${sanitizeLine(blocker)}`);
        if (page.cursor !== null) printLine(`\nFor more requests, add --cursor ${page.cursor}`);
      },
    }),
    defineCommand({
      usage: 'show <id>',
      description: 'Show an approval request and its plan',
      options: [new Option('--verbose', 'Show the whole diff, all evidence and the details of the plan')],
      examples: ['approvals show k7m2q', 'approvals show k7m2q --verbose'],
      run: ({ client, args: { id } }) => findApprovalRequest(client, id),
      print: (request, { commandPrefix }, { verbose }: { verbose?: boolean }) =>
        printLine(formatRequest(request, commandPrefix, verbose)),
    }),
    ...userStepCommands,
    ...reviewCommands,
    defineCommand({
      usage: 'answer <id> <text>',
      description: 'Answer a question about a pending plan',
      examples: ['approvals answer k7m2q "The node has 4Gi free"'],
      async run({ client, args: { id, text } }) {
        const request = await findApprovalRequest(client, id);
        const body = await client.call('answer-question', {
          params: { approvalRequest: request.name },
          body: { message: text },
        });
        return { request, body };
      },
      print: ({ request, body }, { commandPrefix }) =>
        printLine(
          `Answered by ${body.by}. The request is still pending. To approve it: ${commandPrefix} approve ${request.code}`,
        ),
      toJson: ({ body }) => body,
    }),
  ],
});

/** The `approve` command. */
export const approveCommand = defineCommand({
  usage: 'approve [ids...]',
  options: [
    ...decisionOptions,
    new Option('--at <time>', 'Start later: HH:MM in local time, a delay such as 90m, or an RFC 3339 timestamp'),
    new Option('--before <time>', 'Do not start after this time, counted from --at (default: 1h)'),
    new Option('--confirm', 'Confirm the effects that are not known to be safe without being asked').conflicts('all'),
    new Option(
      '--seen-comments <count>',
      'How many comments, questions and answers you have read, which --yes needs if there are any',
    ).conflicts('all'),
    new Option('--ask-before-rollback', 'Ask before a rollback, even if the plan makes things worse or a step fails'),
    new Option('--skip-step', 'At a checkpoint, continue without running the step').conflicts(['all', 'at']),
  ],
  examples: [
    'approve k7m2q --reason "Matches the load test"',
    'approve k7m2q --at 02:00 --before 04:00',
    'approve k7m2q --skip-step',
    'approve --all --yes',
  ],
  run: ({ args, ...session }, options: DecisionOptions) => decide(session, 'approved', args.ids, options),
});

/** The `reject` command. */
export const rejectCommand = defineCommand({
  usage: 'reject [ids...]',
  options: [...decisionOptions, new Option('--keep-changes', 'Stop a running plan without rolling it back')],
  examples: ['reject k7m2q --reason "Will be fixed in the Helm chart"', 'reject k7m2q --keep-changes'],
  run: ({ args, ...session }, options: DecisionOptions) => decide(session, 'rejected', args.ids, options),
});

function summarizeRequest(request: ApprovalDetails): string {
  const { kind, plan } = request;
  const task = getUserTask(request);
  if (task !== undefined) return `[${userStepHeadings[task].toLowerCase()}] ${plan.title}`;
  if (kind === 'confirmation') return `[started, needs a decision] ${plan.title}`;
  if (plan.inputs !== undefined) return `[needs a value] ${plan.title}`;
  const title = plan.steps.some(isIrreversible) ? `[irreversible] ${plan.title}` : plan.title;
  return needsConfirmation({ kind, plan }) ? `[needs a confirmation] ${title}` : title;
}

const needsConfirmation = (request: Pick<ApprovalDetails, 'kind' | 'plan'>): boolean =>
  listUnconfirmed(request).length > 0;

/** Shows each plan and its decision as it goes, so the result is returned only for `--format json`. */
async function decide(
  session: Session,
  verdict: Verdict,
  ids: string[],
  { all = false, reason, at, before, keepChanges, skipStep, askBeforeRollback, confirm, seenComments }: DecisionOptions,
) {
  const { client, format, commandPrefix } = session;
  const runAt = at === undefined ? undefined : parseRunTime(at, new Date());
  const runBefore = before === undefined ? undefined : parseRunTime(before, runAt ?? new Date());
  const items: (DecisionResponse & Pick<ApprovalDetails, 'plan'>)[] = [];
  const requests = await selectRequests(client, verdict, ids, all);
  if (session.yes) for (const [index, request] of requests.entries()) assertConfirmationIsNamed(request, ids[index]);
  if (session.yes && verdict === 'approved')
    for (const request of requests) assertCommentsAreRead(request, seenComments, commandPrefix);
  if (verdict === 'approved' && !skipStep) for (const request of requests) assertApprovable(request, commandPrefix);
  for (const request of requests) {
    if (format === 'table') printLine(formatPlan(request));
    const { confirmation } = request;
    const answer = confirmation
      ? getAnswer(confirmation, { status: verdict, keepsChanges: keepChanges, skipsStep: skipStep }).label
      : undefined;
    const toConfirm = verdict === 'approved' ? listUnconfirmed(request) : [];
    // With --yes alone, the server refuses the approval and names the option.
    const isAsked = toConfirm.length > 0 && !confirm && !session.yes;
    const questions = [...(isAsked ? toConfirm.map(toConfirmQuestion) : []), answer];
    if (!(await confirmAll(session, verdict, questions))) {
      printLine('Canceled.');
      continue;
    }
    const decision = await client.call('submit-decision', {
      params: { approvalRequest: request.name },
      // The server refuses the decision if what was displayed has changed.
      body: {
        verdict,
        ...getReviewedFields(request),
        reason,
        keepChanges,
        skipStep,
        askBeforeRollback,
        confirm: confirm || isAsked || undefined,
        runAt: runAt?.toISOString(),
        runBefore: runBefore?.toISOString(),
      },
    });
    items.push({ ...decision, plan: request.plan });
    if (format === 'table') printLine(formatDecision(decision, request, commandPrefix, answer));
  }
  return format === 'json' ? { items, cursor: null } : undefined;
}

async function selectRequests(
  client: ApiClient,
  verdict: Verdict,
  ids: readonly string[],
  all: boolean,
): Promise<ApprovalDetails[]> {
  if (all && ids.length > 0)
    throw new MendgateError('InvalidInput', '--all cannot be combined with IDs', 'Specify either IDs or --all.');
  if (ids.length > 0) return Promise.all(ids.map((id) => findApprovalRequest(client, id)));
  const items = await client.listAll('list-approvals');
  if (all) {
    const skipped = items.filter((request) => !isDecidableInBulk(request)).map(({ code }) => code);
    if (skipped.length > 0) printStderr(`--all leaves out ${skipped.join(', ')}. Decide on each by its code.`);
    if (verdict === 'approved')
      for (const { code } of items.filter(needsConfirmation))
        printStderr(explainConfirmation(client.commandPrefix, code));
    // A list has no headers.
    const selected = items.filter(isDecidableInBulk).map(({ name }) => findApprovalRequest(client, name));
    return (await Promise.all(selected)).filter(isDecidableInBulk);
  }
  const [only] = items;
  if (items.length === 1 && only !== undefined) return [await findApprovalRequest(client, only.name)];
  if (items.length === 0)
    throw new MendgateError(
      'NotFound',
      'no pending approval requests',
      `To list incidents: ${client.commandPrefix} incidents list`,
    );
  throw new MendgateError(
    'InvalidInput',
    `${items.length} approval requests are pending (${items.map((request) => request.code).join(', ')})`,
    `Specify an ID from \`${client.commandPrefix} approvals list\`, or use --all.`,
  );
}

/** @throws MendgateError `Conflict` if a user runs the steps, before anybody is asked to confirm an approval. */
function assertApprovable({ userSteps, code }: ApprovalDetails, commandPrefix: string): void {
  if (userSteps === undefined) return;
  throw new MendgateError(
    'Conflict',
    `a user runs the steps of request ${code}, so there is nothing to approve`,
    `To see what to run: ${commandPrefix} approvals show ${code}`,
  );
}

/**
 * A plan's checkpoints share its incident and proposal, so a repeated command would answer the next one unseen.
 *
 * @throws MendgateError `InvalidInput` unless `given` is the confirmation's own code, ID or name.
 */
function assertConfirmationIsNamed(request: ApprovalDetails, given: string | undefined): void {
  const { kind, code, plan } = request;
  if (kind !== 'confirmation' || isRequestNamed(request, given)) return;
  throw new MendgateError(
    'InvalidInput',
    `"${sanitizeLine(plan.title)}" has already started and is waiting for another decision`,
    `Nothing was decided. Review that request, then repeat the command with its code, ${code}.`,
  );
}

/**
 * `--yes` is typed before the comments are printed. Unlike a flag, a count does not cover a later comment.
 *
 * @throws MendgateError `PreconditionFailed` if the request has comments, and `seen` is not their count.
 */
function assertCommentsAreRead(request: ApprovalDetails, seen: string | undefined, commandPrefix: string): void {
  const { code, status } = request;
  const count = countComments(request);
  // The server explains why a closed request cannot be approved.
  const isOpen = status === 'pending' || status === 'info_needed';
  if (!isOpen || count === 0 || Number(seen) === count) return;
  throw new MendgateError(
    'PreconditionFailed',
    `request ${code} has ${formatCount(count, 'comment')}, which --yes does not skip`,
    `Nothing was decided. Read \`${commandPrefix} approvals show ${code}\`, then approve it with --seen-comments ${count}.`,
    { reason: 'new_comment' },
  );
}

const confirmationPrompts: Record<Verdict, string> = {
  approved: 'Approve this plan?',
  rejected: 'Reject this plan?',
};

async function confirmAll(session: Session, verdict: Verdict, questions: readonly (string | undefined)[]) {
  for (const question of questions) if (!(await confirmDecision(session, verdict, question))) return false;
  return true;
}

/**
 * Prompts for confirmation, unless `--yes` is set.
 *
 * @throws MendgateError `InvalidInput` if a decision needs confirmation and no prompt can be shown.
 */
async function confirmDecision(session: Session, verdict: Verdict, choice: string | undefined): Promise<boolean> {
  const hint = 'Nothing was decided. Review the plan, then repeat the command with --yes.';
  return askToConfirm(session, choice ? `${choice}?` : confirmationPrompts[verdict], hint);
}

function formatDecision(
  decision: DecisionResponse,
  request: ApprovalDetails,
  commandPrefix: string,
  answer?: string,
): string {
  const watchHint = `To follow progress: ${commandPrefix} incidents watch ${shortenIncidentId(request.incident)}`;
  if (answer !== undefined && (decision.status === 'approved' || decision.status === 'rejected'))
    return `${decision.by} chose "${answer}". ${watchHint}`;
  if (decision.status === 'approved' && decision.schedule)
    return `${colorize('green', 'Approved')} to start ${localize(formatSchedule(decision.schedule), request.openedAt)}. To cancel: ${commandPrefix} approvals cancel ${request.incident}`;
  if (decision.status === 'approved') return `${colorize('green', 'Approved')} by ${decision.by}. ${watchHint}`;
  if (decision.status === 'rejected') return `${colorize('red', 'Rejected')} by ${decision.by}. The plan will not run.`;
  return `Recorded ${decision.approvals} of ${decision.requiredApprovals} approvals. Waiting for another approver.`;
}
