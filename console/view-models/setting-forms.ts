import type { ZodNumber } from 'zod';
import type { AutonomySettings } from '../../src/contracts/learning/settings.ts';
import type { Freeze } from '../../src/contracts/remediation/policy.ts';

type Override = AutonomySettings['overrides'][number];

/** The names of the days of a weekly window, by number. */
export const dayNames = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];

/** Adds an override before the first one that matches all of its resources, because the first match applies. */
export function addOverride(overrides: readonly Override[], added: Override): Override[] {
  const covers = (other: Override) =>
    (['cluster', 'namespace', 'name'] as const).every((key) => other[key] === undefined || other[key] === added[key]);
  const index = overrides.findIndex(covers);
  return overrides.toSpliced(index < 0 ? overrides.length : index, 0, added);
}

/** Says which numbers a setting accepts, if the text is not one of them. */
export function validateNumber(text: string, schema: ZodNumber): string | undefined {
  if (schema.safeParse(Number(text)).success) return undefined;
  const { minValue: min, maxValue: max } = schema;
  const isBound = (value: number | null) => value !== null && Math.abs(value) < Number.MAX_SAFE_INTEGER;
  const kind = schema.format?.includes('int') ? 'a whole number' : 'a number';
  const from = isBound(min) ? ` ${schema.safeParse(min).success ? 'from' : 'above'} ${min}` : '';
  return `Enter ${kind}${from}${isBound(max) ? ` up to ${max}` : ''}.`;
}

/** An override matches names exactly, so a pattern or a list would silently match nothing. */
export const validateExactName = (text: string): string | undefined =>
  /[*?,]/.test(text) ? 'Enter one exact name. Patterns and lists are not supported.' : undefined;

/** Formats the resources of an override, for example `namespace shop in cluster prod`. */
export const formatMatcher = ({ cluster, namespace, name }: Override): string =>
  [name, namespace && `namespace ${namespace}`, cluster && `cluster ${cluster}`].filter(Boolean).join(' in ') ||
  'all resources';

/** Formats the period of a freeze, for example `Mon, Tue 20:00 to 07:00 (UTC)`. */
export function formatFreeze({ start, end, weekly, timeZone }: Freeze): string {
  const days = weekly?.days.map((day) => dayNames[day]?.slice(0, 3)).join(', ');
  const parts = [
    weekly && `${days} ${weekly.from} to ${weekly.to}`,
    start && `from ${start.replace('T', ' ')}`,
    end && `until ${end.replace('T', ' ')}`,
  ];
  return `${parts.filter(Boolean).join(' ')} (${timeZone})`;
}
