import type { ZodNumber } from 'zod';
import type { AutonomySettings, ResourceMatcher } from '../../src/contracts/learning/settings.ts';
import type { Policy, PolicyCondition } from '../../src/contracts/remediation/policy.ts';
import { hasOwnBands, isAutomatic } from '../../src/contracts/remediation/policy.ts';

type Override = AutonomySettings['overrides'][number];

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
export const formatMatcher = ({ cluster, namespace, name }: ResourceMatcher): string =>
  [name, namespace && `namespace ${namespace}`, cluster && `cluster ${cluster}`].filter(Boolean).join(' in ') ||
  'all resources';

/** Says what keeps a rule from approving plans automatically, if a setting does. */
export function describeOverruling(policy: Policy, { mode, overrides }: AutonomySettings): string | undefined {
  if (mode === 'assistant')
    return 'The operating mode is Assistant, which overrules these rules: every plan is suggested for a user to run, unless an exception sets another mode.';
  if (policy.resolution_requires_approval)
    return 'Approval is required for every plan, which overrules these rules. Change that under Bands.';
  const places = overrides.filter((item) => item.mode === 'assistant').map(formatMatcher);
  return places.length > 0 ? `Assistant mode overrules these rules for ${places.join(', ')}.` : undefined;
}

/** What a rule can do with the plans that it matches. */
export type RuleOutcome = Pick<PolicyCondition, 'band' | 'mayBeWaived'> & { label: string; description: string };

const waivable = 'An earlier rule, Autonomous mode or earned autonomy can approve the plan instead.';

function toOutcome(policy: Policy, band: string, mayBeWaived: boolean): RuleOutcome {
  const suffix = hasOwnBands(policy) ? ` (${band})` : '';
  const flags = policy.bands[band];
  if (isAutomatic(flags)) {
    const description = flags?.notification_required ? 'Approvers are notified.' : 'Nobody is notified.';
    return { band, label: `Approve automatically${suffix}`, description };
  }
  if (mayBeWaived) return { band, mayBeWaived, label: `Ask, unless waived${suffix}`, description: waivable };
  return { band, label: `Always ask${suffix}`, description: 'It overrules all other rules.' };
}

/** Says what a rule does. The band is named only if the policy has bands of its own. */
export const describeOutcome = (policy: Policy, { band, mayBeWaived = false }: PolicyCondition): string =>
  toOutcome(policy, band, mayBeWaived).label;

/** Lists the outcomes that differ for a user. A rule that is being edited keeps its band, unless its outcome changes. */
export function listOutcomes(policy: Policy, rule?: PolicyCondition): RuleOutcome[] {
  const all = Object.keys(policy.bands).flatMap((band) => [true, false].map((flag) => toOutcome(policy, band, flag)));
  return [...Map.groupBy(all, ({ label }) => label).values()].flatMap(
    (alike) => alike.find(({ band }) => band === rule?.band) ?? alike.at(alike[0]?.mayBeWaived ? 0 : -1) ?? [],
  );
}

/**
 * Finds an item of a list in the list's latest version. If it has changed, its name identifies it. Two items can have
 * the same name, so one that the user saw beside it is never taken for it.
 */
export function findLatestItem<T>(
  item: T,
  { shown, latest }: { shown: readonly T[]; latest: readonly T[] },
  getName: (item: T) => string,
): T | undefined {
  const isEqual = (a: T, b: T) => JSON.stringify(a) === JSON.stringify(b);
  return (
    latest.find((other) => isEqual(other, item)) ??
    latest.find((other) => getName(other) === getName(item) && !shown.some((seen) => isEqual(seen, other)))
  );
}
