import { SeriesMatch } from '../../contracts/probes/request-queries.ts';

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
