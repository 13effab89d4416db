/**
 * Returns the upper median, or undefined for no values. The median of simple-statistics averages the two middle values,
 * which can give a level that was never measured, such as a clock offset that no node has.
 */
export const getUpperMedian = (values: readonly number[]): number | undefined =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
