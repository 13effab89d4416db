import type * as z from 'zod';
import type { AwsLogSource, TimeRange } from '../../../../../contracts/aws/evidence.ts';
import { logGroup } from '../../../../../contracts/aws/resource-types/cloudwatch.ts';
import type { AwsRef } from '../../../../../contracts/aws/resources.ts';
import { toMendgateError } from '../../../../../contracts/common/errors.ts';
import { compareByTime, type Instant } from '../../../../../contracts/common/time.ts';
import { sanitizeText } from '../../../../../text/text.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import { isDescribable } from '../../../../diagnosis/aws/collect.ts';
import { formatEvent } from '../../../../evidence/aws/view.ts';
import { maskText } from '../../../../platform/common/masking.ts';
import { redactText } from '../../../../platform/common/redaction.ts';
import type { AwsReader } from '../../../../platform/ports/aws.ts';
import { logsWithheld } from '../../../without-logs.ts';
import { maxObservationLength } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import { condenseLogs } from '../condense.ts';
import { createLogMatcher, type LogPattern, listAlternatives, logPattern, withOptions } from '../inputs.ts';
import { type ToolContext, toNotice } from '../reader.ts';
import { createRangeInput, describeFailure, getRange } from '../sources/query.ts';
import type { AwsScope } from './account.ts';
import { parseRef, ResourceInput } from './resources.ts';

const LogsInput = ResourceInput.extend({
  filter: logPattern.filter.describe('Keeps events with any of these case-sensitive texts, as in `ERROR|timed out`'),
  exclude: logPattern.exclude,
  ...createRangeInput(24 * 60),
});

const maxSources = 4;
const maxTerms = 10;
const maxEvents = 500;
/** It is the same whether or not the search ended early, because that could reveal matches in masked text. */
const noMatches =
  '0 matches. The search of a large log group can end early, so repeat it with a short range before you rely on that.';
/** Limits the work of masking. An event can hold a whole stack trace. */
const maxEventLength = 4000;
/**
 * The other logs of a database, such as its general and audit logs, consist of the contents of tables. Container Insights
 * and the logs of an EKS control plane mix all namespaces, of a cluster that can belong to another tenant.
 */
const closedGroups =
  /^\/aws\/((otel\/)?containerinsights\/|eks\/[^/]+\/cluster$|(rds|docdb)\/(?!proxy\/|.*\/(error|alert|postgresql|slowquery)$))/;

/** Creates the tool that searches CloudWatch Logs. */
export const createAwsLogsTool = (
  { reader }: AwsScope,
  context: ToolContext,
): AgentTool<z.infer<typeof LogsInput>> => ({
  name: 'aws_logs',
  description: `Searches the CloudWatch logs of a resource, or an ${logGroup.kind}. Reads the newest ${maxEvents} matches, and the first. For a state machine, reads the errors of a few failed executions.`,
  input: LogsInput,
  async run({ filter, exclude, minutes, endMinutesAgo, ...resource }) {
    const ref = parseRef(resource);
    const from = withOptions(`logs of ${formatAwsRef(ref)}`, { filter, exclude });
    if (!context.sendLogs) return toNotice(from, logsWithheld);
    if (listAlternatives(filter).length > maxTerms)
      return toNotice(from, `Refused: set at most ${maxTerms} texts in \`filter\`.`);
    const range = getRange(context, { minutes, endMinutesAgo });
    const sources = await listSources(reader, ref);
    if (sources.length === 0) return toNotice(from, `No log group was found. List ${logGroup.kind} with aws_find.`);
    const searches = sources.slice(0, maxSources).map(async (source) => {
      const failed = (error: unknown) => ({ lines: [], note: describeFailure(error) });
      return { pod: source.group, ...(await search(reader, source, { filter, exclude }, range).catch(failed)) };
    });
    const results = await Promise.all(searches);
    const logs = results.filter(({ lines }) => lines.length > 0);
    const text = [
      `Searched from ${range.from} to ${range.to}.`,
      ...results.map(({ pod, note }) => `${pod}: ${note}`),
      ...sources.slice(maxSources).map(({ group }) => `${group}: Not searched. Name this log group to search it.`),
      condenseLogs(logs, range.to, maxObservationLength),
    ];
    return { type: logs.length > 0 ? 'cluster' : 'notice', from, text: text.join('\n').trimEnd() };
  },
});

async function listSources(reader: AwsReader, ref: AwsRef): Promise<AwsLogSource[]> {
  if (ref.kind === logGroup.kind) return [{ group: ref.name }];
  const description = isDescribable(ref) ? await reader.describe(ref) : undefined;
  const sources = (description?.logSources ?? []).map(({ pattern: _ofRules, ...source }) => source);
  return [...new Map(sources.map((source) => [JSON.stringify(source), source])).values()];
}

async function search(reader: AwsReader, source: AwsLogSource, pattern: LogPattern, range: TimeRange) {
  // A log group can also be named by its ARN, which can be that of another account.
  if (closedGroups.test(source.group) || source.group.includes(':'))
    return { lines: [], note: 'Refused: this log group can hold the contents of tables, or logs outside the scope.' };
  const parts = await readTerms(reader, source, listAlternatives(pattern.filter), range);
  const isWanted = createLogMatcher({ exclude: pattern.exclude });
  const events = mergeEvents(parts).filter(({ message }) => isWanted(message));
  if (events.length === 0) return { lines: [], note: noMatches };
  // Without a visible match, the notice of a gap would reveal matches in masked text.
  const gaps = parts.flatMap((part) => (part.events.length > 0 && part.gap) || []);
  const from = gaps.map((gap) => gap.from).sort()[0];
  const to = gaps.map((gap) => gap.to).sort()[gaps.length - 1];
  const cut =
    gaps.length > 0
      ? ` Incomplete: matches between ${from} and ${to} were not read. Add a filter, or narrow the range.`
      : '';
  // An indented event continues a stack trace, and a key can span several events.
  const text = redactText(
    events.map((event) => (/^\s/.test(event.message) ? event.message : formatEvent(event))).join('\n'),
  );
  return { lines: text.split('\n'), note: `${events.length} matches.${cut}` };
}

interface Matches {
  /** Masked. */
  events: { at: Instant; message: string }[];
  /** Whether one search did not return all matches. */
  isPartial: boolean;
  /** The period whose matches were not read. */
  gap?: TimeRange;
}

/**
 * Searches for all terms at once and, if that ends early, for each alone. Otherwise, the hidden matches of a guessed
 * secret would displace those of another term, which would confirm the guess.
 */
async function readTerms(reader: AwsReader, source: AwsLogSource, terms: string[], range: TimeRange) {
  const read = (texts: string[]) =>
    readMatches(reader, source, texts, range).catch((error: unknown): Matches => {
      if (toMendgateError(error).code === 'TooLarge') return { events: [], isPartial: true };
      throw error;
    });
  const together = await read(terms);
  if (!together.isPartial || terms.length <= 1) return [together];
  const parts: Matches[] = [];
  // AWS allows an account only a few searches in a second.
  for (const term of terms) parts.push(await read([term]));
  return parts;
}

/** Reads the newest matches and, if there are more, also the oldest, which show how a failure began. */
async function readMatches(
  reader: AwsReader,
  source: AwsLogSource,
  terms: string[],
  range: TimeRange,
): Promise<Matches> {
  const newest = await reader.searchLogs(source, terms, range, { newest: maxEvents });
  const since = newest.events.toSorted(compareByTime)[0]?.at;
  const earlier = since && newest.isPartial && { ...range, to: since };
  const oldest = earlier ? await reader.searchLogs(source, terms, earlier).catch(() => undefined) : undefined;
  const first = (oldest?.events ?? []).filter(({ at }) => at !== since);
  const events = [...first, ...newest.events].flatMap(({ at, message: original }) => {
    const message = maskText(sanitizeText(original.slice(0, maxEventLength))).trimEnd();
    // One text must match both before and after masking. Otherwise, an event could confirm a guessed secret.
    const isMatch = terms.length === 0 || terms.some((term) => original.includes(term) && message.includes(term));
    return isMatch ? { at, message } : [];
  });
  const gap = earlier && (oldest?.isPartial ?? true) && { ...earlier, from: first.at(-1)?.at ?? range.from };
  return { events, isPartial: newest.isPartial, ...(gap && { gap }) };
}

/** Sorts the events of several searches by time, without those that an earlier search has found. */
function mergeEvents(parts: readonly Matches[]): Matches['events'] {
  const toKey = ({ at, message }: Matches['events'][number]) => `${at} ${message}`;
  const merged: Matches['events'] = [];
  for (const { events } of parts) {
    const known = new Set(merged.map(toKey));
    merged.push(...events.filter((event) => !known.has(toKey(event))));
  }
  return merged.sort(compareByTime);
}
