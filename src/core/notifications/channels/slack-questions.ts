import type { User } from '../../../contracts/auth/user.ts';
import type { Channel } from '../../../contracts/channels/channel.ts';
import { type SlackApp, SlackMention, type SlackReply } from '../../../contracts/channels/slack.ts';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import { QuestionRequest } from '../../../contracts/llm/question.ts';
import { canAccessProject } from '../../../contracts/tenancy/project.ts';
import { describeCredential } from '../../../views/auth/principal.ts';
import { canApprove } from '../../approvals/approvers.ts';
import { loadQuestion, type QuestionRef } from '../../questions/store.ts';
import { askQuestion } from '../../questions/incident/thread.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { sanitize, sanitizeVerbatim } from '../sanitize.ts';
import { listSlackChannels } from './channels.ts';
import { isInChannelProjects } from './message.ts';
import { findLinkedUser, loadSlackAccount } from './slack-accounts.ts';

type MentionPorts = Pick<Ports, 'clock' | 'store' | 'settings' | 'channels'>;

/** Slack repeats an event for about five minutes. */
const repeatSeconds = 3600;
/** Only a click may change an account, and any click by an account that is not linked shows it a code. */
const offerToLink: SlackReply = {
  text: 'Nothing was asked: your Slack account is not linked to a Mendgate user. Link it, and then ask again.',
  confirm: { label: 'Link account', code: 'link' },
};

/**
 * Turns a mention of the app in an incident's thread into a question, and ignores every other event. A refusal is shown
 * only to the sender. Slack repeats an event that is not acknowledged within three seconds; a repeat has no effect.
 */
export async function handleSlackEvent(ports: MentionPorts, app: SlackApp, payload: unknown): Promise<void> {
  const mention = SlackMention.safeParse(payload).data;
  if (mention === undefined) return;
  const { store } = ports;
  const { event } = mention;
  const channels = await listSlackChannels(store, app, event.channel);
  if (channels.length === 0) return;
  const id = `${event.user_team ?? event.team ?? mention.team_id}-${event.user}`;
  const { account } = await loadSlackAccount(store, app.tenant, id);
  const user = await findLinkedUser(ports, app.tenant, account);
  const reply = user ? await ask(ports, { mention, channels, user, account: id }) : offerToLink;
  if (reply === undefined || !(await recordReply(ports, app.tenant, deriveId('mention', id, event.ts)))) return;
  await ports.channels.replyInSlack(app, { channel: event.channel, user: event.user, thread: event.thread_ts }, reply);
}

/** Records that a mention gets a private reply, and returns whether it is the first one. */
async function recordReply({ store, clock }: MentionPorts, tenant: string, id: string): Promise<boolean> {
  const at = clock.now();
  const record = { id, tenant, request: id, state: 'done', at, until: addSeconds(at, repeatSeconds) } as const;
  return (await store.write([createItem(schemas.idempotency, keys.idempotency(tenant, id), record)])).ok;
}

/** Returns what to tell the sender, unless the LLM will answer in the thread. */
async function ask(
  ports: MentionPorts,
  { mention, channels, user, account }: { mention: SlackMention; channels: Channel[]; user: User; account: string },
): Promise<SlackReply | undefined> {
  const { tenant } = user;
  const { channel: conversation, thread_ts: root = '', ts, text } = mention.event;
  const thread = (await loadItem(ports.store, schemas.slackThread, keys.slackThread(tenant, conversation, root)))
    ?.value;
  const channel = channels.find(({ name }) => name === thread?.channel);
  if (thread === undefined || channel === undefined)
    return { text: 'Mention me in the thread of an incident to ask about it.' };
  try {
    const ref = { tenant, incident: thread.incident, question: deriveId(conversation, ts) };
    const { project } = (await requireIncident(ports.store, ref)).value;
    if (!canApprove(user) || !canAccessProject(user, project))
      return { text: 'Only approvers with access to this incident can ask about it.' };
    // Everyone in the channel reads the answer, whether or not they are users.
    if (mention.is_ext_shared_channel)
      return { text: 'This channel is shared with another organization. Ask in the console instead.' };
    if (!isInChannelProjects(channel, project))
      return { text: "This channel is not for the incident's project. Ask in the console instead." };
    const request = QuestionRequest.safeParse({ text: toPlainText(text) });
    if (!request.success) return { text: `Could not ask: ${formatIssues(request.error)}.` };
    const credential = { method: 'slack', id: account } as const;
    const store = { ...ports.store, via: describeCredential(credential) };
    const question = { ...request.data, channel: channel.name };
    const { to } = await askQuestion({ ...ports, store }, { ...user, credential }, ref, question);
    return to ? { text: sanitize(`Sent to ${to}. The answer will appear on the request for approval.`) } : undefined;
  } catch (error) {
    // Slack repeats the event after any other error.
    if (
      !(error instanceof MendgateError) ||
      !['NotFound', 'Unprocessable', 'Forbidden', 'Conflict'].includes(error.code)
    )
      throw error;
    return { text: sanitize(`Could not ask: ${error.message}. ${error.hint}`) };
  }
}

/**
 * Removes mentions, and undoes the links and escapes that Slack adds.
 *
 * @see https://docs.slack.dev/messaging/formatting-message-text
 */
const toPlainText = (text: string): string =>
  text
    .replace(/<([^<>|]*)(?:\|([^<>]*))?>/g, (_, target: string, label?: string) =>
      /^[@!]/.test(target) ? '' : (label ?? target),
    )
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&');

/**
 * Asks the user to confirm that they wrote a question, before its fix is planned in their name.
 *
 * @throws MendgateError `Forbidden` if it is someone else's, or `Conflict` if there is nothing to confirm.
 */
export async function askToConfirmQuestion(
  store: Store,
  user: User,
  ref: QuestionRef,
  code: string,
): Promise<SlackReply> {
  const { record, origin } = await loadQuestion(store, ref);
  if (origin?.value.by !== user.id)
    throw new MendgateError('Forbidden', 'only the user who asked can request approval', 'Ask for the fix yourself.');
  if (!origin.value.isUnconfirmed || !record?.value.hasFix)
    throw new MendgateError('Conflict', 'approval was already requested', 'See the incident in the console.');
  const lines = [
    `Confirm as ${sanitize(user.name)} only if you asked this, and every question before it that has your name in this thread:`,
    sanitizeVerbatim(origin.value.text),
    'The fix replaces any plan that is waiting for approval. Another user must approve it, except in single-approver mode.',
  ];
  return { text: lines.join('\n'), confirm: { label: 'Request approval', code } };
}
