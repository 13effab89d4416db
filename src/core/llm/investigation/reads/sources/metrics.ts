import * as z from 'zod';
import type { TimeRange } from '../../../../../contracts/aws/evidence.ts';
import { toInstant, toMillis } from '../../../../../contracts/common/time.ts';
import { getSeriesNamespace } from '../../../../../contracts/diagnosis/signals.ts';
import { normalizeLine } from '../../../../../text/text.ts';
import { findSeriesEnd, formatSeriesEnd } from '../../../../evidence/metrics/series-end.ts';
import { maskText } from '../../../../platform/common/masking.ts';
import { redactJson } from '../../../../platform/common/redaction.ts';
import type { MetricsResult } from '../../../../platform/ports/evidence-sources.ts';
import { joinLines } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import type { ToolContext } from '../reader.ts';
import {
  createRangeInput,
  createSourceInput,
  describeLanguages,
  getAllowedNamespaces,
  getBudget,
  getRange,
  readOrExplain,
  selectSources,
  toSourceResult,
} from './query.ts';

type Series = MetricsResult['series'][number];

const maxMinutes = 7 * 24 * 60;
const intervals = 12;
/** No more fit in a result. */
const maxSeries = 60;
/** Explains a result without samples. */
export const noData = 'No data, which is not the same as zero or healthy. The metric or a label may have another name.';

/**
 * Creates the tool that runs a metric query in a source's own language. A project can query a shared source only if the
 * source limits the query to the project's namespaces.
 *
 * @returns Undefined if no source can be queried.
 */
export function createMetricQueryTool(context: ToolContext): AgentTool | undefined {
  const sources = selectSources(context, 'queryMetrics').filter(
    (source) => source.canLimitMetrics || getAllowedNamespaces(context, source) === undefined,
  );
  if (sources.length === 0) return undefined;
  const input = z.strictObject({
    source: createSourceInput(sources),
    query: z.string().min(1).max(2000),
    ...createRangeInput(maxMinutes),
  });
  const { isPermitted } = context.subject.scope;
  // A query without a limit can return other projects' series by accident. Leaving those out is no access control.
  const isVisible = ({ labels }: Series) => {
    const namespace = getSeriesNamespace(labels);
    return namespace === undefined || (isPermitted?.(namespace) ?? true);
  };
  const tool: AgentTool<z.infer<typeof input>> = {
    name: 'metric_query',
    description: `Runs any metric query. Aggregate to a few series. ${describeLanguages(sources, 'queryMetrics')}`,
    input,
    run({ source, query, ...window }) {
      const from = `metrics from ${source.name}: ${query}`;
      const range = getRange(context, window);
      return readOrExplain(from, async () => {
        const allowedNamespaces = getAllowedNamespaces(context, source);
        const result = await source.queryMetrics({ query, range, allowedNamespaces, budget: getBudget(context) });
        const visible = result.series.filter(isVisible);
        const text = renderSeries(visible, range);
        return toSourceResult({ type: text === undefined ? 'notice' : 'cluster', from }, result, [
          visible.length < result.series.length && "Series of namespaces outside the incident's project are not shown.",
          allowedNamespaces !== undefined &&
            "Only series whose `namespace` label is in the incident's project were read.",
          text ?? noData,
        ]);
      });
    },
  };
  return tool;
}

/** Formats one line per series, those that changed most first. Returns undefined if none has a sample. */
export function renderSeries(series: readonly Series[], range: TimeRange): string | undefined {
  const ranked = series
    .flatMap((item) => summarize(item) ?? [])
    .sort((a, b) => b.variation - a.variation || b.max.value - a.max.value);
  const [first, second] = ranked;
  if (first === undefined) return undefined;
  const shared = Object.entries(second === undefined ? {} : first.labels).filter(([name, value]) =>
    ranked.every(({ labels }) => labels[name] === value),
  );
  const lines = ranked.slice(0, maxSeries).map((item) => {
    const own = Object.entries(item.labels).filter(([name]) => !shared.some(([other]) => other === name));
    const { min, max, last, unit = '' } = item;
    const stats = `min ${round(min.value)}, max ${round(max.value)} at ${formatTime(max.at)}, last ${round(last.value)} at ${formatTime(last.at)}`;
    const end = findSeriesEnd(
      item.samples.map(({ at }) => [at]),
      range.to,
    );
    return `${formatLabels(own)} ${normalizeLine(`${unit} ${stats}`, 140)}: ${sample(item, range)}${formatSeriesEnd(end)}`;
  });
  return [
    `${ranked.length} series from ${range.from} to ${range.to}${ranked.length > maxSeries ? `, of which the ${maxSeries} that changed most follow` : ''}.`,
    `Each has the most extreme value of ${intervals} equal intervals, oldest first. "-" is no data.`,
    ...(shared.length > 0 ? [`All have ${formatLabels(shared)}`] : []),
    joinLines(lines),
  ].join('\n');
}

function summarize({ values, ...series }: Series) {
  const samples = values.flatMap(([at, value]) => (Number.isFinite(value) ? { at, value } : []));
  const sorted = samples.toSorted((a, b) => a.value - b.value);
  const [min, median, max, last] = [sorted[0], sorted[sorted.length >> 1], sorted.at(-1), samples.at(-1)];
  if (!min || !median || !max || !last) return undefined;
  // Dividing by the root favors large series, so that noise around zero does not come first.
  const variation = (max.value - min.value) / Math.sqrt(Math.max(Math.abs(max.value), Math.abs(min.value)) || 1);
  return { ...series, samples, min, median, max, last, variation };
}

/** Keeps the value farthest from the median in each interval, so that neither a spike nor a drop is lost. */
function sample({ samples, median }: NonNullable<ReturnType<typeof summarize>>, range: TimeRange): string {
  const [from, to] = [toMillis(range.from) / 1000, toMillis(range.to) / 1000];
  const extremes = new Array<number | undefined>(intervals).fill(undefined);
  for (const { at, value } of samples) {
    const index = Math.max(0, Math.min(intervals - 1, Math.floor(((at - from) / (to - from)) * intervals)));
    const kept = extremes[index];
    if (kept === undefined || Math.abs(value - median.value) > Math.abs(kept - median.value)) extremes[index] = value;
  }
  return extremes.map((value) => (value === undefined ? '-' : round(value))).join(' ');
}

const round = (value: number): number => Number(value.toPrecision(4));
/** Formats epoch seconds as `MM-DDThh:mm`, in UTC. */
const formatTime = (seconds: number): string => toInstant(seconds * 1000).slice(5, 16);

const formatLabels = (labels: readonly [string, string][]): string =>
  normalizeLine(maskText(JSON.stringify(redactJson(Object.fromEntries(labels))).slice(0, 5000)), 300);
