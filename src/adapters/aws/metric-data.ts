import type { GetMetricDataInput, GetMetricDataOutput } from '@aws-sdk/client-cloudwatch';
import { MendgateError } from '../../contracts/common/errors.ts';
import { normalizeLine } from '../../text/text.ts';

/** `[epoch seconds, number]` pairs, oldest first. */
export type Points = [number, number][];

/** One series of the query with the ID `id`. */
export interface MetricData {
  id: string;
  label: string;
  values: Points;
}

/** The result of a `GetMetricData` request. */
interface MetricPages {
  /** The series that have a value. */
  series: MetricData[];
  /** CloudWatch's remarks, such as a division by zero or too many matching metrics. */
  messages: string[];
  /** Why a query or page was not read completely. */
  failures: string[];
}

/**
 * Reads the pages of a `GetMetricData` request. A series can continue on the next page, so the pages are joined.
 *
 * @param getPage - Sends one request. A `MendgateError` after some data was read is returned as a failure.
 */
export async function readMetricPages(
  getPage: (input: GetMetricDataInput) => Promise<GetMetricDataOutput>,
  input: GetMetricDataInput,
  maxPages = Number.POSITIVE_INFINITY,
): Promise<MetricPages> {
  const series = new Map<string, MetricData>();
  const messages = new Set<string>();
  const failures = new Set<string>();
  let NextToken: string | undefined;
  let pages = 0;
  try {
    do {
      const page = await getPage({ ...input, NextToken });
      NextToken = ++pages < maxPages ? page.NextToken : undefined;
      const { MetricDataResults: results = [], Messages = [] } = page;
      for (const { Code, Value } of [...Messages, ...results.flatMap((result) => result.Messages ?? [])])
        messages.add(normalizeLine(Value ?? Code ?? '', 200));
      const seen = new Map<string, number>();
      for (const { Id: id = '', Label: label = '', StatusCode = 'Complete', Timestamps = [], Values = [] } of results) {
        if (StatusCode !== 'Complete' && !(StatusCode === 'PartialData' && NextToken))
          failures.add(`${id}: ${StatusCode}`);
        // Different series of one page can have the same label.
        const position = (seen.get(`${id} ${label}`) ?? 0) + 1;
        seen.set(`${id} ${label}`, position);
        const key = `${position} ${id} ${label}`;
        const known = series.get(key)?.values ?? [];
        const added = Timestamps.flatMap((at, index): Points => {
          const value = Values[index];
          return value === undefined || !Number.isFinite(value) ? [] : [[at.getTime() / 1000, value]];
        });
        if (added.length > 0) series.set(key, { id, label, values: [...known, ...added].sort(([a], [b]) => a - b) });
      }
    } while (NextToken);
  } catch (error) {
    if (series.size === 0 || !(error instanceof MendgateError)) throw error;
    failures.add(error.message);
  }
  return { series: [...series.values()], messages: [...messages], failures: [...failures] };
}
