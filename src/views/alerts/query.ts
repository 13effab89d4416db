import type { AlertQueryResult, Threshold } from '../../contracts/alerts/query.ts';

/** Formats a value with three significant digits. */
export const formatValue = (value: number): string => `${Number(value.toPrecision(3))}`;

/** Adds the unit, if one is known, to a text that ends with a number. */
export const appendUnit = (text: string, unit: string | undefined): string => (unit ? `${text} ${unit}` : text);

/** Formats a threshold, such as `> 0.5`. */
export const formatThreshold = ({ operator, value }: Threshold): string =>
  `${operator} ${Number(value.toPrecision(12))}`;

/** Says when a violation began, in UTC. */
export const describeOnset = ({ from, beganEarlier }: NonNullable<AlertQueryResult['violation']>): string =>
  `The violation began ${beganEarlier ? 'before' : 'by'} ${from.slice(0, 19).replace('T', ' ')} UTC.`;
