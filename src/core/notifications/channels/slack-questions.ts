import type { Principal } from '../../../contracts/auth/principal.ts';
import type { User } from '../../../contracts/auth/user.ts';
import type { Channel } from '../../../contracts/channels/channel.ts';
import { type SlackApp, SlackMention, type SlackReply } from '../../../contracts/channels/slack.ts';
import { type ErrorCode, formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, toInstant } from '../../../contracts/common/time.ts';
import { QuestionRequest } from '../../../contracts/llm/question.ts';
import { canAccessProject } from '../../../contracts/tenancy/project.ts';
import { describeCredential } from '../../../views/auth/principal.ts';
import { canApprove } from '../../approvals/approvers.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { askQuestion } from '../../questions/incident/thread.ts';
import { askPrivately, nameThread } from '../../questions/private/threads.ts';
import { loadQuestion, type QuestionRef } from '../../questions/store.ts';
import { sanitize, sanitizeVerbatim } from '../sanitize.ts';
import { listChannels, listSlackChannels } from './channels.ts';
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
/** A click counts only in a conversation that a channel posts to. */
const linkElsewhere: SlackReply = {
  text: 'Nothing was asked: your Slack account is not linked to a Mendgate user. To link it, mention me in a channel that gets my notifications.',
};
const refusals: readonly ErrorCode[] = ['NotFound', 'Unprocessable', 'Forbidden', 'Conflict', 'Throttled'];

/**
 * Turns a mention of the app into a question, and ignores every other event. Outside an incident's thread, only the sender
 * sees the answer, as with every refusal. Slack repeats an event that is not acknowledged within three seconds; a repeat has no effect.
 */
export async function handleSlackEvent(ports: MentionPorts, app: SlackApp, payload: unknown): Promise<void> {
  const mention = SlackMention.safeParse(payload).data;
  if (mention === undefined) return;
  const { store } = ports;
  const { event } = mention;
  const channels = await listSlackChannels(store, app, event.channel);
  const usesApp = ({ spec }: Channel) => spec.type === 'slack' && spec.credential === app.credential;
  if (channels.length === 0 && !(await listChannels(store, app.tenant)).some(usesApp)) return;
  const id = `${event.user_team ?? event.team ?? mention.team_id}-${event.user}`;
  const { account } = await loadSlackAccount(store, app.tenant, id);
  const user = await findLinkedUser(ports, app.tenant, account);
  const unlinked = channels.length > 0 ? offerToLink : linkElsewhere;
  const credential = { method: 'slack', id } as const;
  const reply = user ? await ask(ports, { ...mention, app, channels, user: { ...user, credential } }) : unlinked;
  if (reply === undefined || !(await recordReply(ports, app.tenant, deriveId('mention', id, event.ts)))) return;
  await ports.channels.replyInSlack(app, { channel: event.channel, user: event.user, thread: event.thread_ts }, reply);
}

/** Records that a mention gets a private reply, and returns whether it is the first one. */
async function recordReply({ store, clock }: MentionPorts, tenant: string, id: string): Promise<boolean> {
  const at = clock.now();
  const record = { id, tenant, request: id, state: 'done', at, until: addSeconds(at, repeatSeconds) } as const;
  return (await store.write([createItem(schemas.idempotency, keys.idempotency(tenant, id), record)])).ok;
}

/** A mention by a linked user. `channels` are those that post to its conversation. */
interface Mention extends SlackMention {
  app: SlackApp;
  channels: Channel[];
  user: Principal;
}

/** Returns what to tell the sender, unless an answer will follow. */
async function ask(ports: MentionPorts, mention: Mention): Promise<SlackReply | undefined> {
  const { event, channels, user } = mention;
  const request = QuestionRequest.safeParse({ text: toPlainText(event.text) });
  if (!request.success) return { text: `Could not ask: ${formatIssues(request.error)}.` };
  const key = keys.slackThread(user.tenant, event.channel, event.thread_ts ?? '');
  const thread = (await loadItem(ports.store, schemas.slackThread, key))?.value;
  const channel = channels.find(({ name }) => name === thread?.channel);
  const attributed = { ...ports, store: { ...ports.store, via: describeCredential({ method: 'slack' }) } };
  try {
    return await (thread && channel
      ? askInThread(attributed, mention, { incident: thread.incident, channel }, request.data.text)
      : askOutsideIncident(attributed, mention, request.data.text));
  } catch (error) {
    // Slack repeats the event after any other error.
    if (!(error instanceof MendgateError && refusals.includes(error.code))) throw error;
    return { text: sanitize(`Could not ask: ${error.message}. ${error.hint}`) };
  }
}

async function askInThread(
  ports: MentionPorts,
  { event, user, is_ext_shared_channel: isShared }: Mention,
  { incident, channel }: { incident: string; channel: Channel },
  text: string,
): Promise<SlackReply | undefined> {
  const ref = { tenant: user.tenant, incident, question: deriveId(event.channel, event.ts) };
  const { project } = (await requireIncident(ports.store, ref)).value;
  if (!canApprove(user) || !canAccessProject(user, project))
    return { text: 'Only approvers with access to this incident can ask about it.' };
  // Everyone in the channel reads the answer, whether or not they are users.
  if (isShared) return { text: 'This channel is shared with another organization. Ask in the console instead.' };
  if (!isInChannelProjects(channel, project))
    return { text: "This channel is not for the incident's project. Ask in the console instead." };
  const { to } = await askQuestion(ports, user, ref, { text, channel: channel.name });
  return to ? { text: sanitize(`Sent to ${to}. The answer will appear on the request for approval.`) } : undefined;
}

/** A user's mentions in one Slack thread are one private thread. */
async function askOutsideIncident(ports: MentionPorts, { event, app, user }: Mention, text: string) {
  if (!canApprove(user)) return { text: 'Only approvers can ask questions.' };
  const { channel, ts, thread_ts: root = ts } = event;
  const thread = nameThread(toInstant(Number(root) * 1000), user.tenant, user.id, channel, root);
  const slack = { credential: app.credential, channel, user: event.user, thread: event.thread_ts };
  await askPrivately(ports, user, { thread, question: deriveId(channel, ts) }, { text, slack });
  return undefined;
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
