import { toDecisionFields } from '../../../contracts/api/approvals.ts';
import type { User } from '../../../contracts/auth/user.ts';
import { type SlackAccount, type SlackApp, SlackClick, type SlackReply } from '../../../contracts/channels/slack.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { canAccessProject } from '../../../contracts/tenancy/project.ts';
import { getExpectedStart, getReviewedFields } from '../../../shared/remediation/request.ts';
import { describeCredential } from '../../../views/auth/principal.ts';
import { formatPlanLocation } from '../../../views/decision/change.ts';
import { listRemarks } from '../../../views/decision/remarks.ts';
import { describeStart } from '../../../views/decision/request.ts';
import { formatEntry } from '../../../views/decision/section.ts';
import { describeNotes } from '../../../views/notes/notes.ts';
import { rateDecision, safetyLevelLabels } from '../../../views/remediation/safety.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { assertDecidable } from '../../approvals/decisions.ts';
import { getApprovalRequest, requireProposal } from '../../approvals/requests.ts';
import { noSecrets, submitDecision } from '../../approvals/submit.ts';
import { loadApprovalDetails } from '../../incidents/approval-details.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { confirmQuestion } from '../../questions/incident/ask.ts';
import { loadQuestion } from '../../questions/store.ts';
import { sanitize, sanitizeVerbatim } from '../sanitize.ts';
import { listSlackChannels } from './channels.ts';
import { listChoices } from './message.ts';
import {
  type Confirmable,
  explainLinking,
  findLinkedUser,
  isValidCode,
  loadSlackAccount,
  recordSlackClick,
} from './slack-accounts.ts';
import { askToConfirmQuestion } from './slack-questions.ts';

type ClickPorts = Pick<Ports, 'clock' | 'ids' | 'store' | 'site' | 'channels' | 'settings' | 'signer'>;
type Vote = NonNullable<Confirmable['vote']>;
type Action = SlackClick['actions'][0];

/**
 * Handles an authenticated Slack interaction, and tells the user who clicked what happened.
 *
 * Whoever set up the app knows its signing secret and can forge a click by anyone. A click therefore never decides: it
 * only shows that Slack user a private button with a single-use code, and the code decides.
 *
 * @throws MendgateError `Conflict` for a replayed click, or `Forbidden` if no channel uses the app and conversation.
 */
export async function handleSlackInteraction(ports: ClickPorts, app: SlackApp, payload: unknown): Promise<void> {
  const click = SlackClick.safeParse(payload).data;
  // Slack also reports clicks on links.
  if (click === undefined) return;
  const { store } = ports;
  const { tenant } = app;
  if ((await listSlackChannels(store, app, click.channel.id)).length === 0)
    throw new MendgateError('Forbidden', `no channel posts to ${click.channel.id}`, 'Decide in the console instead.');

  // The prefix keeps the CLI from reading a code as an option.
  const code = `mg${ports.ids.secret()}`;
  const [action] = click.actions;
  const id = `${click.user.team_id ?? click.team?.id ?? 'ORG'}-${click.user.id}`;
  const user = await findLinkedUser(ports, tenant, (await loadSlackAccount(store, tenant, id)).account);
  const { vote, question }: Confirmable = user ? await readAction(ports, tenant, action) : {};
  const account = await recordSlackClick(ports, tenant, id, action.action_ts, { code, vote, question });
  if (account === undefined)
    throw new MendgateError('Conflict', 'this click was already received', 'Click the button again.');
  let reply: SlackReply;
  try {
    if (user === undefined) reply = explainLinking(ports, account, code);
    else if (vote !== undefined) reply = await askToConfirm(ports, user, vote, code);
    else if (question !== undefined) reply = await askToConfirmQuestion(store, user, { tenant, ...question }, code);
    else reply = await confirm(ports, user, account, action.value);
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    reply = { text: sanitize(`Could not record your decision: ${error.message}. ${error.hint}`) };
  }
  const recipient = { channel: click.channel.id, user: click.user.id, thread: click.container?.thread_ts };
  await ports.channels.replyInSlack(app, recipient, reply);
}

async function readAction(
  ports: ClickPorts,
  tenant: string,
  { action_id: action, value }: Action,
): Promise<Confirmable> {
  const [first = '', second = ''] = value.split(' ');
  if (action === 'confirm') return {};
  if (action === 'propose') return { question: { incident: first, question: second } };
  // The reply is built later, so it shows at least these comments. It also reports a request that cannot be read.
  const reviewed = await getApprovalRequest(ports.store, tenant, first)
    .then(({ value }) => loadApprovalDetails(ports, value, { readers: 'channel' }))
    .then(getReviewedFields, () => undefined);
  return { vote: { ...reviewed, name: first, planHash: second, verdict: action } };
}

async function askToConfirm(ports: ClickPorts, user: User, vote: Vote, code: string): Promise<SlackReply> {
  const { store, clock } = ports;
  await requireApprover(store, user);
  const { value: approvalRequest } = await getApprovalRequest(store, user.tenant, vote.name);
  if (!canAccessProject(user, approvalRequest.project))
    throw new MendgateError('Forbidden', 'the request is outside your projects', 'Ask an owner for access.');
  const { value: proposal } = await requireProposal(store, approvalRequest);
  assertDecidable({ approvalRequest, proposal, planHash: vote.planHash, now: clock.now() });
  const details = await loadApprovalDetails(ports, approvalRequest, { readers: 'channel' });
  const { plan, singleApprover } = details;
  const choice = listChoices(details).find(({ verdict }) => verdict === vote.verdict);
  if (choice === undefined)
    throw new MendgateError('Unprocessable', 'this plan cannot be approved from Slack', 'Review it in the console.');
  const level = rateDecision(details);
  const target = [formatPlanLocation(details), plan.target.namespace, plan.target.name].filter(Boolean).join('/');
  // The message may be older than the settings, and than what teammates said.
  const said = [...describeNotes(details.notes, 'channel'), ...listRemarks(details, 'channel')];
  const remarks = [...said, ...describeStart(details)].flatMap(formatEntry);
  const startsAtOnce = vote.verdict === 'approved' && !details.confirmation && getExpectedStart(details) === 'now';
  if (startsAtOnce) remarks.push('It starts as soon as it has its approvals.');
  const mode = singleApprover ? ' in single-approver mode' : '';
  const question = sanitize(
    `Confirm as ${user.name}${mode} (${target}, rated ${safetyLevelLabels[level]}): ${plan.title}`,
  );
  return {
    text: [question, ...remarks.map(sanitizeVerbatim)].join('\n'),
    confirm: { label: choice.label, code },
  };
}

async function confirm(ports: ClickPorts, user: User, account: SlackAccount, code: string): Promise<SlackReply> {
  const { vote, question }: Confirmable = (isValidCode(account, code, ports.clock.now()) && account.challenge) || {};
  if (
    question !== undefined &&
    (await loadQuestion(ports.store, { tenant: user.tenant, ...question })).origin?.value.by === user.id
  ) {
    await confirmQuestion(ports, { tenant: user.tenant, ...question });
    return { text: 'The fix is being checked. Its request for approval will follow.' };
  }
  if (vote === undefined)
    throw new MendgateError(
      'Forbidden',
      'this confirmation is used or expired',
      'Click the button on the request again.',
    );
  const { name, verdict, ...reviewed } = vote;
  const request = { ...reviewed, ...toDecisionFields(verdict) };
  const principal = { ...user, credential: { method: 'slack' as const, id: account.id } };
  const store = { ...ports.store, via: describeCredential(principal.credential) };
  const { status } = await submitDecision(
    { ...ports, store, secrets: noSecrets },
    { user: principal, name, request, key: undefined },
  );
  return {
    text: `Your decision was recorded. The request ${status === request.verdict ? `is ${status}` : 'needs more approvals'}.`,
  };
}
