// Format: https://slack.com/help/articles/220556107-How-to-read-Slack-data-exports
import * as z from 'zod';
import { getFileName, invalidFile, type ParsedDocument, type ParseResult } from './document.ts';

const Text = z.string().optional().catch(undefined);
const Timestamp = z.coerce.string().regex(/^\d{1,11}(\.\d{1,9})?$/);
const Profile = z.object({ real_name: Text, display_name: Text, name: Text });
const User = z.object({ ...Profile.shape, id: z.string(), profile: Profile.nullish() });
const Message = z.object({
  ts: Timestamp,
  thread_ts: Timestamp.nullish(),
  subtype: Text,
  text: Text,
  user: Text,
  username: Text,
  user_profile: Profile.nullish(),
  bot_profile: Profile.nullish(),
  // Only the text is kept, because a channel's messages are held in memory.
  blocks: z
    .unknown()
    .transform((value) => extractText(value))
    .optional(),
  attachments: z
    .unknown()
    .transform((value) => extractText(value))
    .optional(),
  files: z
    .unknown()
    .transform((value) => extractText(value))
    .optional(),
});
type Message = z.infer<typeof Message>;
/** A day file, or a response of `conversations.history`. */
const Items = z.union([
  z.array(z.unknown()),
  z.object({ messages: z.array(z.unknown()) }).transform(({ messages }) => messages),
]);

const ignoredSubtypes = /^(channel_|group_|bot_(add|remove)|(un)?pinned_item|tombstone|message_(deleted|changed))/;
/** Messages outside of threads form one conversation until a pause of this length. */
const conversationGapSeconds = 600;
const maxChannelLength = 100_000_000;
const dayFile = /(^|\/)\d{4}-\d\d-\d\d\.json$/;

/** Whether a path names one day of a channel, as in `ops/2026-03-14.json`. */
export const isSlackDayFile = (path: string): boolean => dayFile.test(path);

/** Whether a path names a file of an export that has no messages. */
export const isSlackIndexFile = (path: string): boolean =>
  /^((org_)?users|channels|groups|dms|mpims|integration_logs|canvases|lists|file_conversations|huddle_transcripts|content_flags)\.json$/.test(
    getFileName(path),
  );

function extractText(value: unknown, depth = 0): string[] {
  if (typeof value !== 'object' || value === null || depth > 10) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    typeof child === 'string' && /^(pretext|title|text|value|preview|fallback)$/.test(key)
      ? [child]
      : extractText(child, depth + 1),
  );
}

function parseItems(json: string): unknown[] {
  try {
    return Items.parse(JSON.parse(json));
  } catch {
    throw invalidFile(
      'The file is not a valid JSON list of Slack messages',
      'Export it again, or add it with the format "text".',
    );
  }
}

const getName = (profile: z.infer<typeof Profile> | null | undefined): string | undefined =>
  profile?.real_name || profile?.display_name || profile?.name;

/** Reads `users.json` into a map from user ID to name. */
export function parseSlackUsers(json: string): Map<string, string> {
  const users = parseItems(json).flatMap((item) => User.safeParse(item).data ?? []);
  return new Map(users.map((user) => [user.id, getName(user.profile) || getName(user) || user.id]));
}

function formatText(message: Message, users: ReadonlyMap<string, string>): string {
  const { text = '', blocks = [], attachments = [], files = [] } = message;
  // The blocks of a person's message repeat its text.
  const details = new Set([...blocks, ...attachments, ...files]);
  const plain = decodeMarkup(text, users);
  return [
    plain,
    ...[...details]
      .slice(0, 500)
      .map((part) => decodeMarkup(part, users))
      .filter((part) => !plain.includes(part)),
  ]
    .join('\n')
    .trim();
}

function decodeMarkup(text: string, users: ReadonlyMap<string, string>): string {
  return text
    .replace(
      /<([@#!]|(?=https?:|mailto:))([^<>|]+)(?:\|([^<>]*))?>/g,
      (_, sigil: string, target: string, label?: string) => {
        if (target.startsWith('mailto:')) return label || target;
        if (sigil === '') return label && label !== target ? `${label} (${target})` : target;
        return `${sigil === '#' ? '#' : '@'}${users.get(target) || label?.replace(/^@/, '') || target}`;
      },
    )
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&');
}

function groupThreads(messages: Iterable<Message>): Map<string, Message[]> {
  const sorted = [...messages].sort((a, b) => Number(a.ts) - Number(b.ts));
  const parents = new Set(sorted.map((message) => message.thread_ts));
  let conversation = '';
  let previous = Number.NEGATIVE_INFINITY;
  return Map.groupBy(sorted, ({ ts, thread_ts }) => {
    if (thread_ts || parents.has(ts)) return thread_ts ?? ts;
    if (Number(ts) - previous > conversationGapSeconds) conversation = ts;
    previous = Number(ts);
    return conversation;
  });
}

/** Collects the day files of one channel, so that a thread can span days. */
export class SlackChannel {
  readonly #messages = new Map<string, Message>();
  readonly #users: Map<string, string>;
  #length = 0;

  /** @param users - Names by user ID. Names found in messages are added. */
  constructor(users = new Map<string, string>()) {
    this.#users = users;
  }

  /** Adds the messages of a file, and yields an error if some of them are invalid. */
  *add(path: string, json: string): Generator<ParseResult> {
    let invalid = 0;
    for (const item of parseItems(json)) {
      const message = Message.safeParse(item).data;
      if (message === undefined) invalid++;
      else if (!ignoredSubtypes.test(message.subtype ?? '')) {
        this.#length += JSON.stringify(message).length;
        if (this.#length > maxChannelLength) throw invalidFile('The channel is too large', 'Export a shorter period.');
        this.#messages.set(message.ts, message);
        const name = getName(message.user_profile);
        if (message.user && name && !this.#users.has(message.user)) this.#users.set(message.user, name);
      }
    }
    if (invalid > 0)
      yield {
        kind: 'error',
        path,
        message: `Skipped items that are not Slack messages: ${invalid}. Each needs a valid "ts".`,
      };
  }

  /** Yields one document per thread. `path` is the channel's folder, or its only file. */
  *listThreads(path: string): Generator<ParsedDocument> {
    const channel = getFileName(path.replace(dayFile, '')).replace(/\.json$/, '');
    for (const [ts, messages] of groupThreads(this.#messages.values())) {
      const posts = messages
        .map((message) => ({ author: this.#getAuthor(message), text: formatText(message, this.#users) }))
        .filter(({ text }) => text !== '');
      if (posts[0] === undefined) continue;
      yield {
        kind: 'document',
        path: `${path}#${ts}`,
        title: `${channel && `#${channel}: `}${posts[0].text.split('\n', 1)[0]}`,
        type: 'chat',
        source: 'slack',
        metadata: { channel, date: new Date(Number(ts) * 1000).toISOString().slice(0, 10) },
        sections: [{ title: '', text: posts.map(({ author, text }) => `${author}: ${text}`).join('\n') }],
      };
    }
  }

  #getAuthor({ user = '', username, bot_profile }: Message): string {
    return this.#users.get(user) || username || getName(bot_profile) || user || 'unknown';
  }
}
