// Decides which alerts a silence or a standing rule selects.
import type { AlertSelector, Matcher, Selection, SuppressedAlert } from '../../contracts/alerts/suppression.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { formatSelector, isNegated, isRegex } from '../../shared/alerts/matcher-syntax.ts';
import { compilePattern, estimatePatternCost } from '../platform/common/patterns.ts';

/** An alert, with how it arrived. */
export type ReceivedAlert = Pick<SuppressedAlert, 'alert' | 'cluster'> & { webhook?: string | undefined };

/** Adds to an alert the webhook through which it came, and the cluster that it names. */
export const toReceived = (alert: ReceivedAlert['alert'], webhook: string): ReceivedAlert => ({
  alert,
  webhook,
  cluster: alert.cluster ?? alert.unknownCluster,
});

/** Whether an alert matches, and is not among the exceptions. */
export const isSelected = ({ match, except = [] }: Selection, candidate: ReceivedAlert): boolean =>
  matchesSelector(match, candidate) && !except.some((selector) => matchesSelector(selector, candidate));

/** Whether an alert satisfies every entry of a selector. */
export function matchesSelector(selector: AlertSelector, candidate: ReceivedAlert): boolean {
  if (Array.isArray(selector)) return selector.every((item) => isSatisfied(item, listValues(candidate, item.name)));
  return Object.entries(selector).every(([name, pattern]) =>
    listValues(candidate, name).some((value) => matchesWildcard(pattern, value)),
  );
}

/** A name can be both a field and a label, such as `severity`. Either value counts. */
function listValues({ alert, webhook, cluster }: ReceivedAlert, name: string): string[] {
  const { title, source, severity, environment, namespace, workload, service } = alert;
  const resource = alert.resource?.name;
  const fields = { title, source, severity, environment, namespace, workload, service, webhook, cluster, resource };
  const sources: Record<string, unknown>[] = [fields, alert.labels];
  return sources.map((values) => values[name]).filter((value) => typeof value === 'string');
}

/** As in Alertmanager, a missing label is empty, and a regular expression must match the whole value. */
function isSatisfied(matcher: Matcher, values: readonly string[]): boolean {
  const hasValue = (value: string) =>
    isRegex(matcher) ? compilePattern(matcher.value).matches(value) : value === matcher.value;
  return (values.length === 0 ? hasValue('') : values.some(hasValue)) !== isNegated(matcher);
}

/** Matches text where `*` is any text. Does not backtrack, so no pattern can stall ingestion. */
export function matchesWildcard(pattern: string, text: string): boolean {
  const [first = '', ...parts] = pattern.split('*');
  const last = parts.pop();
  if (last === undefined) return text === pattern;
  if (!text.startsWith(first)) return false;
  let position = first.length;
  for (const part of parts) {
    const index = text.indexOf(part, position);
    if (index < 0) return false;
    position = index + part.length;
  }
  return text.slice(position).endsWith(last);
}

/** Every alert is tested against every silence, so the patterns of all of them together must fit the cache. */
const maxPatternCost = 2500;

/**
 * Checks what the schema of a selection cannot.
 *
 * @throws MendgateError `InvalidInput` if a regular expression is invalid or too complex, or if it selects every alert.
 */
export function checkSelection({ match, except = [] }: Selection): void {
  const regexes = [match, ...except].flatMap((selector) => (Array.isArray(selector) ? selector.filter(isRegex) : []));
  if (!(regexes.reduce((cost, { value }) => cost + estimatePatternCost(value), 0) <= maxPatternCost))
    throw new MendgateError('InvalidInput', 'the regular expressions are too complex', 'Use fewer or simpler ones.');
  for (const matcher of regexes)
    try {
      compilePattern(matcher.value);
    } catch (error) {
      throw new MendgateError(
        'InvalidInput',
        `${formatSelector([matcher])} is not a valid regular expression: ${(error as Error).message}`,
        'Use the syntax of RE2, in which .* is any text.',
      );
    }
  if (Array.isArray(match) && match.every((matcher) => !isNegated(matcher) && isSatisfied(matcher, [])))
    throw new MendgateError(
      'InvalidInput',
      `${formatSelector(match)} also matches every alert without those labels`,
      'Add a matcher that needs a value.',
    );
}
