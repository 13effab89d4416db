// The tags by which an alert limits its resources. A resource is examined only if it is shown to have them.

import type { Alert } from '../../../../contracts/alerts/alert.ts';
import { type AwsRef, awsKinds } from '../../../../contracts/aws/resources.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { extractAlertContext, findAwsLocation, foldName } from '../../../alerts/labels.ts';
import { sanitize } from '../reads.ts';
import { formatNames, type Match, matchesRef, matchesTag, type Search } from './search.ts';

/** A tag of which a resource must have one of the values or, if it is negated, none. */
export interface ScopeTag {
  key: string;
  values: string[];
  isNegated?: boolean;
}

const maxQueryLength = 4000;
const workloadKinds: readonly string[] = [awsKinds.service, awsKinds.function];

/** Returns one spelling for the keys that mean the same. */
function toKey(key: string): string {
  const folded = foldName(key);
  if (['taskfamily', 'taskname', 'taskdefinitionfamily'].includes(folded)) return 'taskfamily';
  return extractAlertContext({ [key]: 'value' }).environment ? 'env' : folded;
}

/** Whether a tag names the family of an ECS task definition. */
export const isFamily = ({ key, isNegated }: ScopeTag): boolean => toKey(key) === 'taskfamily' && !isNegated;
const isEnvironment = ({ key }: ScopeTag): boolean => toKey(key) === 'env';

/** Lists the dimensions of a metric, or the labels of an alert, as tags. */
export const listDimensionTags = (dimensions: Readonly<Record<string, string>>): ScopeTag[] =>
  Object.entries(dimensions).map(([key, value]) => ({ key, values: [value] }));

/**
 * Lists the filters of a monitor's query and the tags of the group that fired. Its other tags only describe the monitor.
 * Without a query, the two cannot be told apart, so only an environment and a task family count.
 */
export function listScopeTags({ labels }: Alert): ScopeTag[] {
  if (labels.query === undefined) return listDimensionTags(labels).filter((tag) => isEnvironment(tag) || isFamily(tag));
  const tags = [...labels.query.slice(0, maxQueryLength).matchAll(/(\bby ?)?\{([^{}]*)\}/g)].flatMap(
    ([, by, text = '']) =>
      by ? listDimensionTags(labels).filter(({ key }) => text.split(/[\s,]+/).includes(key)) : parseFilter(text),
  );
  const merged = Map.groupBy(tags, ({ key, isNegated }) => `${isNegated ? '!' : ''}${key}`);
  return [...merged.values()].flatMap((same): ScopeTag[] => {
    // The group that fired is last, and is narrower than the filter.
    const tag = same.at(-1);
    const values = tag?.isNegated === undefined ? (tag?.values ?? []) : same.flatMap((item) => item.values);
    const isLocation = Object.values(findAwsLocation({ [tag?.key ?? '']: values[0] ?? '' })).some(Boolean);
    const isAny = values.some((value) => /^(\*|n\/a)$/i.test(value));
    return tag === undefined || isLocation || isAny ? [] : [{ ...tag, values: [...new Set(values)] }];
  });
}

/** Reads `a:x`, `!a:x`, `NOT a:x`, `NOT (a:x OR a:y)` and `a IN (x, y)`. Values of the same key are alternatives. */
function parseFilter(filter: string): ScopeTag[] {
  const terms = filter
    .replace(/\b([\w./-]{1,200}) (NOT )?IN ?\(([^()]*)\)/gi, (_, key, not, list: string) =>
      list.replace(/[^\s,]+/g, (value) => `${not ? '!' : ''}${key}:${value}`),
    )
    .replace(/\bNOT ?\(([^()]*)\)/gi, (_, list: string) => list.replace(/[^\s,]+/g, (term) => `!${term}`))
    .replace(/\bNOT +/gi, '!')
    .split(/[\s,()]+/);
  return terms.flatMap((term) => {
    const [, not, key, value] = /^(!?)([\w./-]+):(.+)$/.exec(term) ?? [];
    return key && value ? { key, values: [value], isNegated: not === '!' } : [];
  });
}

/** Formats tags as Datadog writes them. */
export const formatTags = (tags: readonly ScopeTag[]): string =>
  formatNames(tags.map(({ key, values, isNegated }) => `${isNegated ? '!' : ''}${key}:${values.join('|')}`));

/** Separates the words of a name with hyphens. `pre-prod` and `non-prod` are one word, so that neither has `prod`. */
const toWords = (text: string): string =>
  `-${text.toLowerCase().replace(/[^a-z\d]+/g, '-')}-`
    .replace(/-(pre|non)-/g, '-$1')
    .replaceAll('production-', 'prod-');

/** Whether a resource has a tag, or undefined if that is not known. Without the tag, a name that has its value counts. */
function hasTag({ ref }: Match, known: readonly (readonly [string, string])[], tag: ScopeTag): boolean | undefined {
  const key = toKey(tag.key);
  const own = known.filter(([name]) => toKey(name) === key).map(([, value]) => value);
  const isEqual = (value: string, other: string) => matchesTag(value, other) || toWords(value) === toWords(other);
  if (own.length > 0) return tag.values.some((value) => own.some((other) => isEqual(value, other)));
  const families = known.filter(([name]) => name === 'task_family').map(([, value]) => value);
  const names = key === 'taskfamily' ? [] : [ref.name, ref.namespace ?? '', ...families];
  const isIn = (value: string, name: string) => matchesTag(value, name) || toWords(name).includes(toWords(value));
  return tag.values.some((value) => names.some((name) => isIn(value, name))) || undefined;
}

/**
 * Selects the resources that are shown to have an alert's tags.
 *
 * @param foundBy - If they were found by their name or task family, only that and the environment must be shown.
 * @throws MendgateError `Unprocessable` if there are none, and some could not be checked.
 */
export async function selectInScope<T extends Match>(
  { account, evidence }: Search,
  matches: readonly T[],
  all: readonly ScopeTag[],
  foundBy: 'name' | 'group',
): Promise<T[]> {
  const tags = all.filter((tag) => foundBy === 'group' || isEnvironment(tag) || isFamily(tag));
  if (tags.length === 0) return [...matches];
  const kinds = workloadKinds.filter((kind) => matches.some(({ ref }) => ref.kind === kind));
  const near = all.flatMap(({ values }) => values).join(' ');
  const lists = await Promise.all(kinds.map((kind) => account.listWorkloads(kind, near)));
  const tagsByLabel = new Map(
    lists.flatMap(({ workloads }) => workloads.map(({ ref, tags }) => [formatAwsRef(ref), tags])),
  );
  const checked = matches.flatMap((match) => {
    const known = [
      ...Object.entries(match.metric?.dimensions ?? {}),
      ...(tagsByLabel.get(formatAwsRef(match.ref)) ?? []),
    ];
    const results = tags.map((tag) => ({ tag, has: hasTag(match, known, tag) }));
    if (results.some(({ tag, has }) => has === Boolean(tag.isNegated))) return [];
    return {
      match,
      unknown: results.filter(({ tag, has }) => has === undefined && !tag.isNegated).map(({ tag }) => tag),
    };
  });
  const { shown = [], unchecked = [] } = Object.groupBy(checked, ({ unknown }) =>
    unknown.length > 0 ? 'unchecked' : 'shown',
  );
  if (unchecked.length === 0) return shown.map(({ match }) => match);
  const names = formatNames([...new Set(unchecked.map(({ match }) => formatAwsRef(match.ref)))]);
  const message = `the alert is limited to ${formatTags([...new Set(unchecked.flatMap(({ unknown }) => unknown))])}, which could not be checked for ${names}`;
  const hint = 'Group the alert by the name of the resource and, for an ECS service, by its cluster.';
  if (shown.length === 0) throw new MendgateError('Unprocessable', message, hint);
  evidence.gaps.push({ source: 'scope of the alert', reason: sanitize(`${message}. ${hint}`) });
  return shown.map(({ match }) => match);
}

/** Finds the ECS services that run a task family. */
export async function findByFamily(search: Search, named: AwsRef, tags: readonly ScopeTag[]): Promise<Match[]> {
  const { refs } = await search.account.list(awsKinds.service);
  const assumption = `The alert is assumed to be about the services that run ${formatTags(tags.filter(isFamily))}.`;
  const services = refs.filter((ref) => matchesRef(named, ref)).map((ref) => ({ ref, assumption }));
  return selectInScope(search, services, tags, 'name');
}
