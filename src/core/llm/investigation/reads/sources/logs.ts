import * as z from 'zod';
import type { Instant } from '../../../../../contracts/common/time.ts';
import { normalizeLine, sanitizeText } from '../../../../../text/text.ts';
import { compareStrings } from '../../../../evidence/state/cluster-state.ts';
import { maskText } from '../../../../platform/common/masking.ts';
import { redactText } from '../../../../platform/common/redaction.ts';
import type { LogSearchResult } from '../../../../platform/ports/evidence-sources.ts';
import { maxObservationLength } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import { condenseLogs } from '../condense.ts';
import { createLogMatcher, listAlternatives, logPattern, Name, namespace, withOptions } from '../inputs.ts';
import { describeMatches, describeUnread } from '../log-coverage.ts';
import { type ToolContext, toNotice } from '../reader.ts';
import { isInReadScope, mayRequest } from '../scope.ts';
import {
  createRangeInput,
  createSourceInput,
  describeLanguages,
  getBudget,
  getRange,
  readOrExplain,
  selectSources,
  toSourceResult,
} from './query.ts';

type Line = LogSearchResult['lines'][number];

/** Vendors charge for what a search scans. */
const maxMinutes = 24 * 60;
/** Each text of a filter is one search, which returns its newest lines. */
const maxSearches = 4;
const limit = 500;
/** Limits the work of redaction. A stored entry can hold a whole stack trace. */
const maxEntryLength = 4000;
const noLines = 'That does not show that nothing failed: these logs may not be stored here.';

/** Creates the tool that searches stored logs. Undefined if no source has any, or if logs are not sent to a model. */
export function createStoredLogsTool(context: ToolContext): AgentTool | undefined {
  const sources = selectSources(context, 'searchLogs');
  if (sources.length === 0 || !context.sendLogs) return undefined;
  const { scope } = context.subject;
  const input = z.strictObject({
    source: createSourceInput(sources),
    namespace,
    workload: Name.optional(),
    pod: Name.optional(),
    container: Name.optional(),
    ...logPattern,
    query: z.string().max(1000).optional(),
    ...createRangeInput(maxMinutes),
  });
  const tool: AgentTool<z.infer<typeof input>> = {
    name: 'stored_logs',
    description:
      `Searches stored logs, also of deleted pods. Reads the newest ${limit} matches of up to ${maxSearches} texts. ` +
      `\`query\` is a further filter. ${describeLanguages(sources, 'searchLogs')}`,
    input,
    async run({ source, minutes, endMinutesAgo, filter, exclude, namespace = scope.namespace, ...fields }) {
      const from = withOptions(`stored logs from ${source.name}`, { namespace, ...fields, filter, exclude });
      if (!mayRequest(scope, namespace))
        return toNotice(from, `Refused: this investigation cannot read namespace ${namespace}.`);
      const texts = listAlternatives(filter);
      if (texts.length > maxSearches) return toNotice(from, `Refused: set at most ${maxSearches} texts in \`filter\`.`);
      const range = getRange(context, { minutes, endMinutesAgo });

      // A match is checked against its own text. Otherwise, a second text could reveal that the store found a guessed secret.
      async function search(contains: string | undefined) {
        const budget = getBudget(context);
        const result = await source.searchLogs({ namespace, ...fields, contains, range, limit, budget });
        const matches = createLogMatcher({ filter: contains, exclude });
        const newest = result.lines.slice(-limit);
        const visible = newest.filter((line) => !line.namespace || isInReadScope(scope, line.namespace));
        const masked = visible.map((line) => ({
          ...line,
          text: maskText(sanitizeText(line.text.slice(0, maxEntryLength))),
        }));
        const lines = masked.filter(({ text }) => matches(text));
        // Without a visible match, the notice of a cut would reveal matches in masked text.
        const cutAt =
          newest.length === limit && masked.some(({ text }) => createLogMatcher({ filter: contains })(text))
            ? newest[0]?.at
            : undefined;
        return { ...result, lines, cutAt, hasHidden: visible.length < newest.length };
      }

      return readOrExplain(from, async () => {
        const results = await Promise.all(texts.length > 0 ? texts.map(search) : [search(undefined)]);
        const lines = results
          .flatMap(({ lines }, index) =>
            lines.filter((line) => !results.slice(0, index).some((other) => other.lines.some(isSameLine(line)))),
          )
          .sort((a, b) => compareStrings(a.at, b.at));
        const cutAt = results
          .flatMap(({ cutAt }) => cutAt ?? [])
          .sort()
          .at(-1);
        const reported = results.find(({ truncated }) => truncated) ?? results[0] ?? {};
        const now = context.now ?? context.subject.clusterState.at;
        return toSourceResult({ type: lines.length > 0 ? 'cluster' : 'notice', from }, reported, [
          results.some(({ hasHidden }) => hasHidden) && 'Lines of namespaces outside the scope are not shown.',
          describeMatches(
            range,
            lines.map(({ at }) => at),
            { filter },
          ),
          cutAt !== undefined &&
            `${describeUnread({ ...range, to: cutAt }, now)} Search that part, or narrow the filter.`,
          lines.length > 0 ? renderLines(lines, range.to) : noLines,
        ]);
      });
    },
  };
  return tool;
}

const isSameLine = (a: Line) => (b: Line) => a.at === b.at && a.pod === b.pod && a.text === b.text;

function renderLines(lines: readonly Line[], at: Instant): string {
  const logs = [...Map.groupBy(lines, ({ pod }) => normalizeLine(pod ?? 'no pod', 253))].map(([pod, own]) => ({
    pod,
    // A key can span several entries.
    lines: redactText(own.map(addTime).join('\n')).split('\n'),
  }));
  const names = logs.slice(0, 5).map(({ pod }) => pod);
  const pods = `Pods: ${names.join(', ')}${logs.length > names.length ? ` and ${logs.length - names.length} more` : ''}\n`;
  return `${lines.some(({ pod }) => pod) ? pods : ''}${condenseLogs(logs, at, maxObservationLength)}`;
}

/** An indented line continues a stack trace, and is recognized by its start. */
const addTime = ({ at, text }: Line): string => (/^\s|\d\d:\d\d:\d\d/.test(text.slice(0, 80)) ? text : `${at} ${text}`);
