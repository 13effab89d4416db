import * as z from 'zod';
import type { Instant } from '../../../../contracts/common/time.ts';
import {
  type ClusterStateRecord,
  formatQuery,
  type QueryResult,
} from '../../../../contracts/diagnosis/cluster-state.ts';
import type { ExternalCheck, MetricSeries, TraceEdge } from '../../../../contracts/diagnosis/signals.ts';
import { detectMetricChange, formatMetricChange } from '../../../evidence/metrics/changes.ts';
import { summarizeSeries } from '../../../evidence/metrics/metric.ts';
import { maskPersonalData } from '../../../platform/common/masking.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { joinLines, renderMetric } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { createMatcher, filter, namespace, withOptions } from './inputs.ts';
import { type ScopedReader, toFailure } from './reader.ts';

/** The signals that the `metrics` tool reads. */
export const MetricType = z.enum(['metrics', 'calls', 'checks']);
const MetricsInput = z.strictObject({ type: MetricType, namespace, filter });
/** Occasional errors are normal. */
const minErrorPercent = 1;

/** Creates the tool that reads metrics, traces and external checks. */
export const createMetricsTool = (reader: ScopedReader): AgentTool<z.infer<typeof MetricsInput>> => ({
  name: 'metrics',
  description: 'Reads time series, `calls` between services or external `checks`.',
  input: MetricsInput,
  async run({ type, namespace = reader.context.subject.scope.namespace, filter }) {
    const query = { verb: 'signals', of: type, namespace } as const;
    const from = withOptions(formatQuery(query), { filter });
    const result = await reader.read(query);
    if (!('items' in result)) return toFailure(from, result);
    const { abnormal, others } = renderSignals(result, reader.context.subject.clusterState.at);
    const lines = [...abnormal, ...others].filter(createMatcher(filter));
    return { type: 'cluster', from, text: joinLines(lines) };
  },
});

/** Lists the results of a type that the rules have read, if they have any items. */
export const listSignals = ({ reads }: ClusterStateRecord, type: z.infer<typeof MetricType>): QueryResult[] =>
  reads.flatMap(({ result }) => (result.is === type && result.items.length > 0 ? result : []));

/** Formats one line per signal. The abnormal ones are sorted, worst first. */
export function renderSignals(result: QueryResult, now: Instant): { abnormal: string[]; others: string[] } {
  switch (result.is) {
    case 'metrics':
      return {
        abnormal: renderMetricChanges(result.items, now).map(mask),
        others: result.items.map((series) => mask(renderMetric(series, now))),
      };
    case 'calls': {
      const calls = result.items.toSorted((a, b) => (b.errorPercent ?? 0) - (a.errorPercent ?? 0));
      return split(calls, ({ errorPercent = 0 }) => errorPercent >= minErrorPercent);
    }
    case 'checks':
      return split(result.items, ({ ok }) => !ok);
    default:
      return { abnormal: [], others: [] };
  }
}

/** Collection does not redact metric labels. */
const mask = (line: string): string => maskPersonalData(redactText(line));

const split = <Item extends TraceEdge | ExternalCheck>(
  items: readonly Item[],
  isAbnormal: (item: Item) => boolean,
) => ({
  abnormal: items.filter(isAbnormal).map((item) => JSON.stringify(item)),
  others: items.filter((item) => !isAbnormal(item)).map((item) => JSON.stringify(item)),
});

const renderMetricChanges = (series: readonly MetricSeries[], now: Instant): string[] =>
  summarizeSeries(series, now)
    .flatMap((metric) => detectMetricChange(metric) ?? [])
    // A value below a default limit is normal.
    .filter(({ metric, direction }) => metric.baselineSource !== 'default' || isWorse(metric.name, direction))
    .sort((a, b) => b.factor - a.factor)
    .map((change) => `${change.metric.name}${JSON.stringify(change.metric.labels)}: ${formatMetricChange(change)}`);

const isWorse = (name: string, direction: 'up' | 'down'): boolean =>
  direction === (name === 'request_success_percent' ? 'down' : 'up');
