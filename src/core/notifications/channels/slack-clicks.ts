import { toDecisionFields } from '../../../contracts/api/approvals.ts';
import { describeCredential } from '../../../contracts/auth/principal.ts';
import type { User } from '../../../contracts/auth/user.ts';
import { type SlackAccount, type SlackApp, SlackClick, type SlackReply } from '../../../contracts/channels/slack.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import { canAccessProject } from '../../../contracts/tenancy/project.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { assertDecidable } from '../../approvals/decisions.ts';
import { getApprovalRequest, requireProposal } from '../../approvals/requests.ts';
import { submitDecision } from '../../approvals/submit.ts';
import type { Ports } from '../../ports.ts';
import { hashJson } from '../../store/hash.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas, upsertItem } from '../../store/schemas.ts';
import { sanitize } from '../email.ts';
import { listChannels } from './channels.ts';
import { listChoices } from './message.ts';
import { findLinkedUser, isValidCode } from './slack-accounts.ts';

type ClickPorts = Pick<Ports, 'clock' | 'ids' | 'store' | 'site' | 'channels'>;
type Vote = NonNullable<NonNullable<SlackAccount['challenge']>['vote']>;
type Action = SlackClick['actions'][0];

/** Secrets are needed only to check the link in an email. */
const noSecrets = { read: async () => [] };
const codeMinutes = 10;
const maxRecentClicks = 100;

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
  const isConfigured = (await listChannels(ports.store, app.tenant)).some(
    ({ spec }) => spec.type === 'slack' && spec.credential === app.credential && spec.conversation === click.channel.id,
  );
  if (!isConfigured)
    throw new MendgateError('Forbidden', `no channel posts to ${click.channel.id}`, 'Decide in the console instead.');

  // The prefix keeps the CLI from reading a code as an option.
  const code = `mg${ports.ids.secret()}`;
  const { account, user, vote } = await recordClick(ports, app.tenant, click, code);
  let reply: SlackReply;
  try {
    if (user === undefined) reply = explainLinking(ports, code);
    else if (vote !== undefined) reply = await askToConfirm(ports, user, vote, code);
    else reply = await confirmVote(ports, user, account, click.actions[0].value);
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    reply = { text: sanitize(`Could not record your decision: ${error.message}. ${error.hint}`) };
  }
  await ports.channels.replyInSlack(app, click, reply);
}

function parseVote({ action_id: verdict, value }: Action): Vote | undefined {
  const [name = '', planHash = ''] = value.split(' ');
  return verdict === 'confirm' ? undefined : { name, planHash, verdict };
}

/** Stores the click and replaces the account's code. Returns the account as it was before. */
async function recordClick({ store, clock }: ClickPorts, tenant: string, click: SlackClick, code: string) {
  const [action] = click.actions;
  const id = `${click.user.team_id ?? click.team?.id ?? 'ORG'}-${click.user.id}`;
  const key = keys.slackAccount(tenant, id);
  const stored = await loadItem(store, schemas.slackAccount, key);
  const account: SlackAccount = stored?.value ?? { id, recentClicks: [] };
  const user = await findLinkedUser(store, tenant, account);
  const vote = user && parseVote(action);
  const next = {
    ...account,
    recentClicks: [...account.recentClicks, action.action_ts].slice(-maxRecentClicks),
    challenge: { sha256: hashJson(code), expiresAt: addSeconds(clock.now(), codeMinutes * 60), vote },
  };
  const isReplay = account.recentClicks.includes(action.action_ts);
  if (isReplay || !(await store.write([upsertItem(schemas.slackAccount, key, stored, next)])).ok)
    throw new MendgateError('Conflict', 'this click was already received', 'Click the button again.');
  return { account, user, vote };
}

/** The code is not part of the URL: a link that someone forwards must not be able to link their account to yours. */
function explainLinking({ site }: ClickPorts, code: string): SlackReply {
  const page = `${site.getConfig().url?.replace(/\/$/, '') ?? ''}/channels`;
  const lines = [
    'Nothing was decided: your Slack account is not linked to a Mendgate user.',
    `Open ${page}, choose "Link Slack account" and enter this code within ${codeMinutes} minutes. Then click the button again.`,
    code,
  ];
  return { text: lines.join('\n') };
}

async function askToConfirm({ store, clock }: ClickPorts, user: User, vote: Vote, code: string): Promise<SlackReply> {
  await requireApprover(store, user);
  const { value: approvalRequest } = await getApprovalRequest(store, user.tenant, vote.name);
  if (!canAccessProject(user, approvalRequest.project))
    throw new MendgateError('Forbidden', 'the request is outside your projects', 'Ask an owner for access.');
  const { value: proposal } = await requireProposal(store, approvalRequest);
  assertDecidable({ approvalRequest, proposal, planHash: vote.planHash, now: clock.now() });
  const { plan, cluster } = proposal;
  const choice = listChoices(approvalRequest, plan).find(({ verdict }) => verdict === vote.verdict);
  if (choice === undefined)
    throw new MendgateError('Unprocessable', 'this plan cannot be approved from Slack', 'Review it in the console.');
  const target = [cluster, plan.target.namespace, plan.target.name].filter(Boolean).join('/');
  return {
    text: sanitize(`Confirm as ${user.name} (${target}, ${plan.action.risk} risk): ${plan.title}`),
    confirm: { label: choice.label, code },
  };
}

async function confirmVote(ports: ClickPorts, user: User, account: SlackAccount, code: string): Promise<SlackReply> {
  const vote = account.challenge?.vote;
  if (vote === undefined || !isValidCode(account, code, ports.clock.now()))
    throw new MendgateError(
      'Forbidden',
      'this confirmation is used or expired',
      'Click the button on the request again.',
    );
  const { name, planHash, verdict } = vote;
  const request = { planHash, ...toDecisionFields(verdict) };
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
