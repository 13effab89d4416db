import type { MetricDataQuery } from '@aws-sdk/client-cloudwatch';
import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { tryParseJson } from '../../../contracts/common/json.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { MetricsQuery, MetricsResult } from '../../../core/platform/ports/evidence-sources.ts';
import { linkToMetrics } from './links.ts';
import { readMetricData } from './metric-data.ts';
import type { Session } from './session.ts';

const text = z.string().min(1);
const period = z.int().positive().exactOptional();
/** `AccountId` is not accepted, because a source reads one account. */
const Queries = z
  .array(
    z.strictObject({
      Id: text,
      Expression: text.exactOptional(),
      MetricStat: z
        .strictObject({
          Metric: z.strictObject({
            Namespace: text,
            MetricName: text,
            Dimensions: z.array(z.strictObject({ Name: text, Value: text })).exactOptional(),
          }),
          Stat: text,
          Period: period,
        })
        .exactOptional(),
      Label: z.string().exactOptional(),
      Period: period,
      ReturnData: z.boolean().exactOptional(),
    }),
  )
  .min(1)
  .max(20);
const maxPoints = 240;

/** Runs a Metrics Insights query, a metric math expression, or a JSON array of `MetricDataQuery` objects. */
export async function queryMetrics(session: Session, { query, range }: MetricsQuery): Promise<MetricsResult> {
  const minutes = Math.ceil(secondsBetween(range.from, range.to) / 60 / maxPoints);
  const Period = 60 * (minutes <= 1 ? 1 : 5 * Math.ceil(minutes / 5));
  const queries = parseQueries(query).map(
    ({ MetricStat, ...item }): MetricDataQuery =>
      MetricStat === undefined ? { Period, ...item } : { ...item, MetricStat: { Period, ...MetricStat } },
  );
  const data = await readMetricData(session, {
    MetricDataQueries: queries,
    StartTime: new Date(range.from),
    EndTime: new Date(range.to),
  });
  return {
    series: data.map(({ id, label, values }) => ({ labels: { ...(queries.length > 1 && { id }), label }, values })),
    truncated: [...session.warnings].join(' ') || undefined,
    link: linkToMetrics(session.region, queries, range),
  };
}

function parseQueries(query: string): z.infer<typeof Queries> {
  // Metric math has arrays too, but no objects.
  if (!/^\s*\[\s*\{/.test(query)) return [{ Id: 'query', Expression: query }];
  const parsed = Queries.safeParse(tryParseJson(query));
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new MendgateError(
    'InvalidInput',
    `the query is not a JSON array of MetricDataQuery (${issue?.path.join('.')}: ${issue?.message})`,
    'Give each element an Id, and an Expression or a MetricStat.',
  );
}
