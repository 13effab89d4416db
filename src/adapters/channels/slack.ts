import {
  type Button,
  type KnownBlock,
  type Logger,
  LogLevel,
  type RichTextElement,
  WebAPIHTTPError,
  WebAPIPlatformError,
  WebAPIRateLimitedError,
  WebAPIRequestError,
  WebClient,
} from '@slack/web-api';
import type { ChannelMessage } from '../../contracts/channels/delivery.ts';
import type { SlackRecipient, SlackReply } from '../../contracts/channels/slack.ts';
import { type Instant, secondsBetween, toMillis } from '../../contracts/common/time.ts';
import { truncateText } from '../../text/text.ts';
import { formatWrittenTime, splitTimes, type WrittenTime } from '../../views/common/time-zone.ts';
import { createCallBudget } from '../shared/call-budget.ts';
import { fetchWithSizeLimit } from '../shared/http.ts';
import {
  DeliveryError,
  type Driver,
  formatSubtitle,
  formatSummary,
  isForChat,
  splitFacts,
  timeoutMs,
} from './driver.ts';

const ignore = () => {};
/** Failures are reported as the channel's status instead. */
const logger: Logger = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  setLevel: ignore,
  setName: ignore,
  getLevel: () => LogLevel.ERROR,
};

/** Only the operator can set the API's address: whoever runs it sees the confirmation codes. */
const getClientOptions = () => ({
  slackApiUrl: process.env.MENDGATE_SLACK_API_URL ?? 'https://slack.com/api/',
  timeout: timeoutMs,
  fetch: fetchWithSizeLimit,
  retryConfig: { retries: 0 },
  rejectRateLimitedCalls: true,
});
const createClient = (token: string) => new WebClient(token, { ...getClientOptions(), logger });

const hints: Readonly<Record<string, string>> = {
  not_in_channel: 'Invite the app with /invite @Mendgate',
  channel_not_found: 'Check the channel ID, and invite the app with /invite @Mendgate',
  invalid_auth: "Check the credential's tokens",
  missing_scope: 'Add the scope chat:write and reinstall the app',
};
const messageErrors = /^(invalid_blocks|msg_|message_not_found|cant_update_message|edit_window_closed|cannot_reply)/;

function rethrow(error: unknown): never {
  if (error instanceof WebAPIRateLimitedError)
    throw new DeliveryError('Slack is limiting the rate of messages', { retryAfterSeconds: error.retryAfter });
  if (error instanceof WebAPIRequestError)
    throw new Error(`no response from Slack: ${error.original.message}. Allow outbound HTTPS to slack.com`);
  if (error instanceof WebAPIHTTPError && error.statusCode === 413)
    throw new DeliveryError('Slack returned HTTP 413', { isRejected: true });
  if (!(error instanceof WebAPIPlatformError)) throw error;
  const code = error.data.error;
  const text = [`Slack returned ${code}`, hints[code]].filter(Boolean).join('. ');
  throw new DeliveryError(text, { isRejected: messageErrors.test(code) });
}

/** Slack parses a message's fallback text for mentions and links. */
const escapeText = (text: string) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** A rich text element, which Slack shows literally. */
const literal = (text: string, bold = false) => ({ type: 'text' as const, text, ...(bold && { style: { bold } }) });

const paragraph = (elements: RichTextElement[]): KnownBlock => ({
  type: 'rich_text',
  elements: [{ type: 'rich_text_section', elements }],
});

/** Slack shows a date element in the time zone of each reader. A quoted log line stays as it is. */
const withLocalTimes = (text: string, reference: Instant): RichTextElement[] =>
  text
    .split(/^(> .*)$/m)
    .flatMap((part) => (part.startsWith('> ') ? [part] : splitTimes(part, reference)))
    .map((part) => (typeof part === 'string' ? literal(part) : toDateElement(part)));

const toDateElement = (time: WrittenTime): RichTextElement => ({
  type: 'date',
  timestamp: toMillis(time.instant) / 1000,
  format: `${time.hasDate ? '{date_short_pretty} ' : ''}${time.hasSeconds ? '{time_secs}' : '{time}'}`,
  fallback: formatWrittenTime(time, 'UTC'),
});

const button = (id: string, label: string, options: Partial<Button>): Button => ({
  type: 'button',
  action_id: id,
  text: { type: 'plain_text', text: truncateText(label, 75) },
  ...options,
});

const renderFacts = (facts: ChannelMessage['facts'], at: Instant): KnownBlock =>
  paragraph(
    facts.flatMap(({ label, value }, index) => [
      literal(`${index > 0 ? '\n' : ''}${label}${value === '' ? '' : ': '}`, true),
      ...withLocalTimes(value, at),
    ]),
  );

function renderBlocks(message: ChannelMessage): KnownBlock[] {
  const { at, title, facts, change, links, approval, fix } = message;
  const { before, after } = splitFacts(facts);
  const subtitle = formatSubtitle(message);
  const blocks = [paragraph([literal(title, true), ...(subtitle === '' ? [] : [literal(`\n${subtitle}`)])])];
  if (before.length > 0) blocks.push(renderFacts(before, at));
  if (change)
    blocks.push({ type: 'rich_text', elements: [{ type: 'rich_text_preformatted', elements: [literal(change)] }] });
  if (after.length > 0) blocks.push(renderFacts(after, at));
  const decisions = approval?.choices.map(({ verdict, label }) =>
    button(verdict, label, {
      value: `${approval.name} ${approval.planHash}`,
      ...(verdict !== 'skipped' && { style: verdict === 'approved' ? 'primary' : 'danger' }),
    }),
  );
  const elements = [
    ...(decisions ?? []),
    ...(fix ? [button('propose', 'Request approval', { value: `${fix.incident} ${fix.question}` })] : []),
    ...links.map(({ label, url }, index) => button(`link-${index}`, label, { url })),
  ];
  return elements.length > 0 ? [...blocks, { type: 'actions', elements }] : blocks;
}

/** An edit notifies nobody, so a result that takes longer than this is posted as a reply. */
const maxReplacementSeconds = 300;

const renderContent = (channel: string, message: ChannelMessage) => ({
  channel,
  text: escapeText(formatSummary(message)),
  blocks: renderBlocks(message),
  parse: 'none' as const,
});

/** Returns false if Slack refuses the edit, as it does for a message that was deleted. */
const tryEdit = ({ chat }: WebClient, channel: string, ts: string, message: ChannelMessage): Promise<boolean> =>
  chat.update({ ...renderContent(channel, message), ts }).then(
    () => true,
    (error) => (error instanceof WebAPIPlatformError && messageErrors.test(error.data.error) ? false : rethrow(error)),
  );

/**
 * Posts to the incident's thread, which its first message starts. A request's message is edited in place. So is a first
 * message with the rules' finding, which the result of the investigation replaces.
 */
export const sendToSlack: Driver<'slack'> = async ({ spec, token, message, refs }) => {
  const { event, at, approval } = message;
  const client = createClient(token);
  const channel = spec.conversation;
  const root = refs[channel];
  const [findingKey, escalationKey] = [`${channel}/finding-at`, `${channel}/escalation`];
  const requestKey = approval && `${channel}/${approval.name}`;
  const remember = (ts: string) => ({
    [channel]: root ?? ts,
    ...(event !== 'answer' && { [findingKey]: event === 'investigating' ? at : '' }),
    ...(event === 'escalated' && { [escalationKey]: ts }),
    ...(requestKey && { [requestKey]: ts }),
  });
  if (event === 'investigating' && root) return undefined;

  const findingAt = refs[findingKey];
  if (root && findingAt && event !== 'answer') {
    const isLate = event !== 'incident_updated' && secondsBetween(findingAt, at) > maxReplacementSeconds;
    const { approval: _, change: __, ...headline } = message;
    const isEdited = await tryEdit(client, channel, root, isLate ? { ...headline, facts: [] } : message);
    if (event === 'incident_updated') return {};
    if (isEdited && !isLate) return remember(root);
  }
  if (!isForChat(message)) return undefined;
  const escalation = message.isUpdate && refs[escalationKey];
  if (escalation && (await tryEdit(client, channel, escalation, message))) return {};

  const content = renderContent(channel, message);
  const existing = requestKey && refs[requestKey];
  if (existing) {
    await client.chat.update({ ...content, ts: existing }).catch(rethrow);
    return {};
  }
  const post = { ...content, mrkdwn: false, unfurl_links: false, unfurl_media: false };
  // A reply notifies only those who follow the thread, so what needs attention also goes to the channel.
  const isBroadcast = event !== 'answer' && (!message.isFollowUp || message.incident?.needsDecision === true);
  const { ts = '' } = await client.chat
    .postMessage(root ? { ...post, thread_ts: root, reply_broadcast: isBroadcast } : post)
    .catch(rethrow);
  return remember(ts);
};

/** Posts an ephemeral message. No API can read it back, so only its recipient learns the code in it. */
export async function postReply(
  token: string,
  { channel, user, thread: root }: SlackRecipient,
  { text, confirm, link }: SlackReply,
): Promise<void> {
  const blocks = [paragraph([literal(text)])];
  if (confirm) blocks.push({ type: 'actions', elements: [button('confirm', confirm.label, { value: confirm.code })] });
  if (link) blocks.push({ type: 'actions', elements: [button('link-0', link.label, { url: link.url })] });
  const post = { channel, user, text: escapeText(text), blocks };
  const { chat } = createClient(token);
  // A message with a thread is visible in both places, and Slack does not say in which one it was clicked.
  await Promise.all([chat.postEphemeral(post), root && chat.postEphemeral({ ...post, thread_ts: root })]).catch(
    rethrow,
  );
}

/** For each window. Slack sends an app at most 30,000 events in an hour, which is 83 in a window. */
const socketLimits = { requests: 0, messages: 300, bytes: 3_000_000 };
const socketWindowMs = 10_000;

/**
 * Creates a Socket Mode client, not yet connected. It disconnects if it receives too much. The caller must reconnect:
 * when the SDK's own reconnection meets a network error, it raises an unhandled rejection.
 */
export async function createSlackSocket(appToken: string) {
  const { SocketModeClient } = await import('@slack/socket-mode');
  const client = new SocketModeClient({
    appToken,
    logger,
    autoReconnectEnabled: false,
    clientOptions: getClientOptions(),
  });
  // The SDK parses and dispatches each frame in its listeners of this event.
  const handlers = client.listeners('ws_message');
  let [budget, renewedAt] = [createCallBudget(socketLimits), performance.now()];
  client.removeAllListeners('ws_message').on('ws_message', (data: string | ArrayBuffer, ...rest: unknown[]) => {
    if (performance.now() - renewedAt > socketWindowMs)
      [budget, renewedAt] = [createCallBudget(socketLimits), performance.now()];
    if (budget.exceeded.aborted) return;
    try {
      budget.spend('messages');
      budget.spend('bytes', Buffer.byteLength(data));
    } catch {
      return void client.disconnect();
    }
    for (const handle of handlers) handle(data, ...rest);
  });
  return client;
}
