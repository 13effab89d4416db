import type { ChannelType } from '../../../contracts/channels/channel.ts';
import type { ChannelMessage } from '../../../contracts/channels/delivery.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { shortenedNote } from '../content.ts';

/**
 * The bytes that a message can have as JSON. Each limit leaves room for the markup that the channel's driver adds.
 *
 * - Slack does not document its limit for the sum of all blocks, and has refused messages of 11,300 characters.
 * - Teams allows 28 KB, counted in UTF-16. A workflow accepts a larger card and fails later, so no retry can help.
 * - PagerDuty allows 512 KB.
 * - A webhook's receiver has its own limit. That of Express, 100 KB, is the lowest of the common defaults.
 *
 * @see https://github.com/slackapi/bolt-js/issues/2867
 */
const maxBytes: Record<ChannelType, number> = { slack: 9000, teams: 9000, pagerduty: 500_000, webhook: 90_000 };
/** The sizes that are tried after a refusal. The last one leaves only the title and the link. */
const fallbackBytes = [3000, 0];
/** A fact that is shorter than this says too little. */
const minFactLength = 120;

const measure = (message: ChannelMessage): number => Buffer.byteLength(JSON.stringify(message));

/** Yields the versions of a message to try until a channel accepts one. Each is smaller than the one before it. */
export function* listVersions(message: ChannelMessage, type: ChannelType): Generator<ChannelMessage> {
  let previous = Number.POSITIVE_INFINITY;
  for (const limit of [maxBytes[type], ...fallbackBytes]) {
    const version = measure(message) <= limit ? message : shorten(message, limit);
    if (measure(version) < previous) yield version;
    previous = Math.min(previous, measure(version));
  }
}

/**
 * Shortens the longest facts first, and then leaves out the last ones. The change is left out, because a part of it could
 * mislead, and so is every button that would start it.
 */
function shorten({ change: _change, fix: _fix, approval, ...message }: ChannelMessage, limit: number): ChannelMessage {
  const build = (count: number, length: number): ChannelMessage => ({
    ...message,
    links: message.links.slice(0, count === 0 ? 1 : 2),
    facts: [
      ...message.facts.slice(0, count).map((fact) => ({ ...fact, value: shortenLines(fact.value, length) })),
      { label: 'Note', value: shortenedNote, followsChange: true },
    ],
    ...(approval && {
      approval: { ...approval, choices: approval.choices.filter(({ verdict }) => verdict === 'rejected') },
    }),
  });
  let [count, length] = [message.facts.length, limit];
  while (count > 0 && measure(build(count, Math.max(length, minFactLength))) > limit) {
    if (length > minFactLength) length = Math.floor(length * 0.75);
    else count--;
  }
  return build(count, Math.max(length, minFactLength));
}

/** Shortens each line by itself, so that a quoted line keeps its mark and is not displaced by the sentence above it. */
function shortenLines(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  const lines = text.split('\n').slice(0, Math.max(2, maxLength / minFactLength));
  const width = Math.max(minFactLength, Math.floor(maxLength / lines.length));
  return lines
    .map((line) => line.replace(/^(> )?(.*)/, (_, mark = '', rest) => mark + shortenAround(rest, width)))
    .join('\n');
}
