import * as z from 'zod';
import type { TimeRange } from '../../../contracts/aws/evidence.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Instant, parseInstant } from '../../../contracts/common/time.ts';
import { normalizeLine } from '../../../text/text.ts';
import type { DatadogApi } from './api.ts';
import { parseTags, type Tags } from './tags.ts';

const endpoints = {
  logs: { path: '/api/v2/logs/events/search', scope: 'logs_read_data' },
  events: { path: '/api/v2/events/search', scope: 'events_read' },
};
const maxPageSize = 1000;

const Item = z.object({
  timestamp: z.string().nullish(),
  message: z.string().nullish(),
  tags: z.array(z.string()).nullish(),
  attributes: z.record(z.string(), z.unknown()).nullish(),
});
const Page = z.object({
  data: z.array(z.object({ attributes: Item })),
  meta: z
    .object({
      status: z.string().nullish(),
      page: z.object({ after: z.string().nullish() }).nullish(),
      warnings: z.array(z.object({ title: z.string().nullish(), detail: z.string().nullish() })).nullish(),
    })
    .nullish(),
});

/** A log or an event. */
export interface SearchItem {
  at: Instant;
  message: string;
  tags: Tags;
  attributes: Record<string, unknown>;
}

/**
 * Returns the newest `limit` logs or events that match, newest first. `truncated` says what is missing.
 *
 * @throws MendgateError if the search failed or was incomplete, and found nothing before that.
 */
export async function search(
  api: DatadogApi,
  kind: keyof typeof endpoints,
  { query, range, limit }: { query: string; range: TimeRange; limit: number },
): Promise<{ items: SearchItem[]; truncated?: string }> {
  const items: SearchItem[] = [];
  let cursor: string | undefined;
  try {
    do {
      // A full page has a cursor even if it is the last, so one more item tells whether any are left out.
      const page = { limit: Math.min(maxPageSize, limit + 1 - items.length), ...(cursor && { cursor }) };
      const body = { filter: { query, ...range }, sort: '-timestamp', page };
      const { data, meta } = await api({ ...endpoints[kind], body, response: Page });
      items.push(...data.flatMap(({ attributes }) => toItem(attributes)));
      const [warning] = meta?.warnings ?? [];
      if (meta?.status === 'timeout' || warning !== undefined)
        throw new MendgateError(
          'Unavailable',
          `the search was incomplete: ${normalizeLine(warning?.detail ?? warning?.title ?? 'it timed out', 300)}`,
          'Narrow the search or its period.',
        );
      cursor = meta?.page?.after ?? undefined;
    } while (cursor && items.length <= limit);
  } catch (error) {
    if (items.length === 0 || !(error instanceof MendgateError)) throw error;
    return { items: items.slice(0, limit), truncated: `Some ${kind} are missing (${error.message}). ${error.hint}` };
  }
  if (items.length <= limit) return { items };
  return { items: items.slice(0, limit), truncated: `Only the newest ${limit} ${kind} were read.` };
}

function toItem({ timestamp, message, tags, attributes }: z.infer<typeof Item>): SearchItem[] {
  const at = parseInstant(timestamp);
  return at === undefined ? [] : [{ at, message: message ?? '', tags: parseTags(tags), attributes: attributes ?? {} }];
}
