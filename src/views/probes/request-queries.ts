import type { CounterPreview, SeriesMatch } from '../../contracts/probes/request-queries.ts';
import { formatCount } from '../../text/text.ts';

const maxValues = 6;

/** Says how many series a selector matches. */
export const describeMatch = ({ query, selector, count }: SeriesMatch): string =>
  count === undefined ? `Labels of ${selector}` : `${query}: ${selector} matches ${count || 'no'} series`;

/** Lists each label of the matched series with its values, such as `code: 200, 500`. */
export function listMatchedLabels({ series }: SeriesMatch): string[] {
  const labels = Map.groupBy(series.flatMap(Object.entries), ([name]) => name);
  labels.delete('__name__');
  return [...labels.keys()].sort().map((name) => {
    const values = [...new Set(labels.get(name)?.map(([, value]) => value))].sort();
    return `${name}: ${values.slice(0, maxValues).join(', ')}${values.length > maxValues ? ', …' : ''}`;
  });
}

/** Formats the counts of a preview as two sentences. */
export function describeCounts({ now, lastHour }: CounterPreview): string[] {
  const describe = ({ total, failed }: CounterPreview['lastHour']) => {
    const share = total > 0 ? ` (${Number(((100 * failed) / total).toPrecision(3))} %)` : '';
    return `${Math.round(failed)} of ${formatCount(Math.round(total), 'request')} failed${share}`;
  };
  return [
    now ? `Now: ${describe(now)} in ${now.seconds} seconds.` : 'Now: no samples.',
    `Last hour: ${describe(lastHour)}.`,
  ];
}
