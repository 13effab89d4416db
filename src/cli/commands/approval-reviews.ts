import { setTimeout as wait } from 'node:timers/promises';
import { Option } from 'commander';
import { type ApprovalDetails, listUnconfirmed } from '../../contracts/api/approvals.ts';
import { type IncidentDetails, listWaitingPlans } from '../../contracts/api/incidents.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { isSettled } from '../../contracts/incidents/lifecycle.ts';
import { getReviewedFields } from '../../shared/remediation/request.ts';
import { sanitizeLine } from '../../text/text.ts';
import type { ApiClient } from '../client/api-client.ts';
import { findApprovalRequest, findIncident } from '../client/lookup.ts';
import { askYesOrNo } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { listAnswerBlocks, toConfirmQuestion } from '../output/answers.ts';
import { formatPlan } from '../output/plan.ts';
import { getFormatOptions, joinBlocks } from '../output/screen.ts';
import { printJson, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

const pollIntervalMs = 1000;

/** The `approvals` subcommands `edit`, `cancel` and `wait`. */
export const reviewCommands = [
  defineCommand({
    usage: 'edit <id> [values...]',
    summary: 'Change or supply the values of a plan, or select an alternative',
    description:
      'Set values with NAME=VALUE or NAME:=JSON, or remove one with NAME:=null. The new plan gets its own dry run and approval request.',
    options: [
      new Option('--alternative <action>', 'Replace the plan with a listed alternative'),
      new Option('--notes <text>', 'Why you changed its values').conflicts('alternative'),
    ],
    examples: [
      'approvals edit k7m2q memoryLimit=768Mi --notes "Peak is 600Mi"',
      'approvals edit k7m2q image=registry.example/shop/cart:1.4.3',
      'approvals edit k7m2q --alternative workload.set-resources',
    ],
    async run({ client, args: { id, values } }, { alternative, notes }: { alternative?: string; notes?: string }) {
      if ((alternative === undefined) === (values.length === 0))
        throw new MendgateError(
          'InvalidInput',
          'give either values or --alternative',
          'Write each value as NAME=VALUE.',
        );
      const request = await findApprovalRequest(client, id);
      const { name, plan, planHash } = request;
      const params = { approvalRequest: name };
      if (alternative === undefined && plan.inputs === undefined) {
        const changes = Object.fromEntries(values.map((value) => parseChange(value, plan.action.params)));
        return {
          request,
          body: await client.call('edit-plan', { params, body: { planHash, params: changes, notes } }),
        };
      }
      // The values that a plan asks for are always text.
      const inputs = Object.fromEntries(
        values.map((value) => parseChange(value, {})).map(([key, value]) => [key, String(value)]),
      );
      const choice = alternative ? { action: alternative } : { action: plan.action.id, inputs };
      return { request, body: await client.call('select-alternative', { params, body: { ...choice, planHash } }) };
    },
    print: ({ request }, { commandPrefix }) =>
      printLine(`Checking the new plan. To review it: ${commandPrefix} approvals wait ${request.incident}`),
    toJson: ({ body }) => body,
  }),
  defineCommand({
    usage: 'cancel <id>',
    description: 'Cancel an approved plan that has not started, by incident ID or INCIDENT.REQUEST',
    options: [new Option('--reason <text>', 'Reason to record in the audit log')],
    examples: ['approvals cancel 01KJM6Q8Z3T4 --reason "The release moved"'],
    async run({ client, args: { id } }, options: { reason?: string }) {
      const name = id.includes('.') ? id : await findWaitingPlan(client, id);
      return client.call('cancel-execution', { params: { approvalRequest: name }, body: options });
    },
    print: () => printLine('Canceled. The plan will not run.'),
  }),
  defineCommand({
    usage: 'wait <incident>',
    summary: "Wait for an incident's plans and decide on each at a prompt",
    description:
      "Wait for an incident's plans, and answer yes or no to each. Decisions made elsewhere count too. " +
      'Exits with 0 if every plan was approved or run by a user, and with 1 otherwise.',
    options: [new Option('--no-prompt', 'Only wait for decisions made elsewhere')],
    examples: ['approvals wait 01KJM6Q8Z3T4', 'approvals wait 01KJM6Q8Z3T4 --no-prompt'],
    async run({ args: { incident: prefix }, ...session }, { prompt }: { prompt: boolean }) {
      if (session.yes)
        throw new MendgateError(
          'InvalidInput',
          '--yes would approve plans that nobody has seen',
          'Answer at the prompt, or use --no-prompt.',
        );
      const { id } = await findIncident(session.client, prefix);
      printStderr(`Waiting for incident ${id}. It continues if you press Ctrl+C.`);
      const shown = new Set<string>();
      for (;;) {
        const details = await session.client.call('get-incident', { params: { incident: id } });
        const { items } = await session.client.call('list-pending-actions', { params: { incident: id } });
        const requests = items.flatMap((action) => ('approvalRequest' in action ? action.approvalRequest : []));
        if (requests.length === 0 && isDecided(details)) return reportOutcome(session, details);
        if (details.incident.review && !shown.has(id)) {
          shown.add(id);
          printStderr(`The triage needs a review first: ${session.commandPrefix} incidents triage ${id}`);
        }
        const next = requests.find(({ name }) => !shown.has(name));
        if (next !== undefined) shown.add(next.name);
        await (next ? presentRequest(session, next, prompt) : wait(pollIntervalMs));
      }
    },
  }),
];

/** `NAME=VALUE` keeps the type of the current value. A new parameter is a string. */
function parseChange(change: string, current: Record<string, Json>): [string, Json] {
  const [, name, operator, text = ''] = /^([^:=]+)(:?=)(.*)$/s.exec(change) ?? [];
  if (name === undefined)
    throw new MendgateError('InvalidInput', `${change} has no name`, 'Write each change as NAME=VALUE.');
  if (operator === '=' && typeof (current[name] ?? '') === 'string') return [name, text];
  try {
    return [name, JSON.parse(text)];
  } catch {
    throw new MendgateError(
      'InvalidInput',
      `the value of ${name} is not valid JSON`,
      `It is now ${JSON.stringify(current[name]) ?? 'not set'}.`,
    );
  }
}

async function findWaitingPlan(client: ApiClient, prefix: string): Promise<string> {
  const { id } = await findIncident(client, prefix);
  const details = await client.call('get-incident', { params: { incident: id } });
  const names = listWaitingPlans(details).map((request) => `${id}.${request.id}`);
  if (names.length === 1 && names[0] !== undefined) return names[0];
  throw new MendgateError(
    'Conflict',
    `incident ${id} has ${names.length} approved plans that are waiting to start`,
    names.length > 1
      ? `Name one of them: ${names.join(', ')}.`
      : `To see its status: ${client.commandPrefix} incidents show ${id}`,
  );
}

/** Lists the latest plan of each remediation of the current investigation. */
function listPlans({ incident, remediations, proposals, approvalRequests }: IncidentDetails) {
  return remediations
    .filter(({ id }) => incident.remediations.includes(id))
    .map(({ proposal: id, status: stage }) => {
      const proposal = proposals.find((item) => item.id === id);
      const request = approvalRequests.find((item) => item.proposal === id && item.kind !== 'confirmation');
      const status = request?.status ?? (proposal?.policy?.verdict === 'allow' ? 'approved' : 'not approved');
      return { proposal: id, title: proposal?.plan.title ?? id, status, stage };
    });
}

/** A user who has run a suggested plan has agreed to it. */
const isAccepted = (status: string): boolean => status === 'approved' || status === 'done';

function isDecided(details: IncidentDetails): boolean {
  if (isSettled(details.incident.status)) return true;
  const plans = listPlans(details);
  return (
    plans.length > 0 &&
    plans.every(({ status, stage }) => stage === 'ended' || isAccepted(status) || status === 'rejected')
  );
}

function reportOutcome({ format }: Session, details: IncidentDetails): void {
  const items = listPlans(details);
  if (items.length === 0 || items.some(({ status }) => !isAccepted(status))) process.exitCode = 1;
  if (format === 'json') printJson({ items, cursor: null });
  else if (items.length === 0) printLine(sanitizeLine(`No plan: ${details.incident.reason}`));
  else for (const { title, status } of items) printLine(sanitizeLine(`${title}: ${status}`));
}

async function presentRequest(session: Session, request: ApprovalDetails, shouldPrompt: boolean): Promise<void> {
  const { plan, incident } = request;
  const client = session.client;
  printStderr(formatPlan(request));
  printStderr(joinBlocks(listAnswerBlocks(request, session.commandPrefix, getFormatOptions())));
  // The user needs another terminal to run the steps, and Mendgate usually sees the change by itself.
  if (request.userSteps !== undefined) return printStderr('Waiting for a user to run it.');
  printStderr(`You can also decide at ${client.address}/incidents/${incident}.`);
  const verdict = shouldPrompt && plan.inputs === undefined ? await askVerdict(client, request) : undefined;
  if (verdict === undefined) return;
  try {
    const body = await client.call('submit-decision', {
      params: { approvalRequest: request.name },
      body: {
        verdict,
        ...getReviewedFields(request),
        confirm: listUnconfirmed(request).length > 0 || undefined,
      },
    });
    if (body.status === 'pending')
      printStderr(`${body.approvals} of ${body.requiredApprovals} approvals. Waiting for the rest.`);
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    const hasNewComment = error.extra.reason === 'new_comment';
    if (error.code !== 'Conflict' && !hasNewComment) throw error;
    printStderr(`Your answer was not recorded: ${error.message}. ${error.hint}`);
    if (!hasNewComment) return;
    const current = await client.call('get-approval', { params: { approvalRequest: request.name } });
    await presentRequest(session, current, shouldPrompt);
  }
}

/** Returns undefined if the request is decided elsewhere or the input ends. Only an explicit answer is a decision. */
async function askVerdict(client: ApiClient, request: ApprovalDetails): Promise<'approved' | 'rejected' | undefined> {
  const questions = [
    ...listUnconfirmed(request).map(toConfirmQuestion),
    request.confirmation?.approved.label ?? 'Approve this plan',
  ].map((question) => `${question}?`);
  const decidedElsewhere = new AbortController();
  const timer = setInterval(async () => {
    const { status } = await client
      .call('get-approval', { params: { approvalRequest: request.name } })
      .catch(() => request);
    if (status !== 'pending' && status !== 'info_needed') decidedElsewhere.abort();
  }, pollIntervalMs);
  const answer = await askYesOrNo(questions, decidedElsewhere.signal).finally(() => clearInterval(timer));
  if (answer === undefined) return undefined;
  return answer ? 'approved' : 'rejected';
}
