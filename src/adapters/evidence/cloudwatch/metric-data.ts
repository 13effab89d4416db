import {
  CloudWatchClient,
  GetMetricDataCommand,
  type GetMetricDataInput,
  type MetricDataQuery,
} from '@aws-sdk/client-cloudwatch';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type MetricData, type Points, readMetricPages } from '../../aws/metric-data.ts';
import type { Session } from './session.ts';

/**
 * Reads all pages of a request. If a later page fails, or CloudWatch leaves data out, the session gets a warning.
 *
 * @throws MendgateError if there is no data and something failed.
 */
export async function readMetricData(session: Session, input: GetMetricDataInput): Promise<MetricData[]> {
  const client = new CloudWatchClient(session.config);
  const { series, messages, failures } = await readMetricPages(
    (page) =>
      session.call('cloudwatch:GetMetricData', (options) => client.send(new GetMetricDataCommand(page), options)),
    input,
  );
  const reason = [...messages, ...failures].slice(0, 3).join('; ');
  if (reason && series.length === 0)
    throw new MendgateError('Unprocessable', `CloudWatch returned no data (${reason})`, 'Check or narrow the query.');
  if (reason) session.warnings.add(`CloudWatch left out some data (${reason}). Narrow the query.`);
  return series;
}

/** A `SEARCH` expression. */
export interface MetricSearch {
  /** Namespace and dimension names. A metric must have exactly these dimensions to match. */
  schema: string;
  metric: string;
  statistic: 'Maximum' | 'p90' | 'SampleCount' | 'Sum';
  /** The dimensions that must have exactly these values. */
  filter: Readonly<Record<string, string>>;
  /** Maps each label to its dimension. */
  labels: Readonly<Record<string, string>>;
}

/** CloudWatch limit on `SEARCH` expressions per request. */
const maxSearchesPerRequest = 5;
/** Separates dimension values in a label. Kubernetes names cannot contain it. */
const labelSeparator = '|';

/** Yields the series of each search, for the `seconds` before `end`. A series that lacks one of its labels is left out. */
export async function* searchMetrics<S extends MetricSearch>(
  session: Session,
  searches: readonly S[],
  { end, seconds, periodSeconds }: { end: Date; seconds: number; periodSeconds: number },
): AsyncGenerator<{ search: S; labels: Record<string, string>; values: Points }> {
  for (let offset = 0; offset < searches.length; offset += maxSearchesPerRequest) {
    const batch = searches.slice(offset, offset + maxSearchesPerRequest);
    const data = await readMetricData(session, {
      MetricDataQueries: batch.map((search, index) => buildQuery(`s${index}`, search, periodSeconds)),
      StartTime: new Date(end.getTime() - seconds * 1000),
      EndTime: end,
    });
    for (const { id, label, values } of data) {
      const search = batch[Number(id.slice(1))];
      const parts = label.split(labelSeparator);
      const labels = Object.keys(search?.labels ?? {}).map((name, index) => [name, parts[index] ?? ''] as const);
      if (search !== undefined && labels.length === parts.length && !parts.includes(''))
        yield { search, labels: Object.fromEntries(labels), values };
    }
  }
}

function buildQuery(id: string, search: MetricSearch, periodSeconds: number): MetricDataQuery {
  const terms = Object.entries({ ...search.filter, MetricName: search.metric }).map(
    ([name, value]) => `${name}="${value.replace(/["'\\()]/g, '\\$&')}"`,
  );
  return {
    Id: id,
    Expression: `SEARCH('{${search.schema}} ${terms.join(' ')}', '${search.statistic}', ${periodSeconds})`,
    Label: Object.values(search.labels)
      .map((dimension) => `\${PROP('Dim.${dimension}')}`)
      .join(labelSeparator),
  };
}
