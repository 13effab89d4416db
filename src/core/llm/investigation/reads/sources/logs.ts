import * as z from 'zod';
import { normalizeLine, sanitizeText } from '../../../../../contracts/common/text.ts';
import type { Instant } from '../../../../../contracts/common/time.ts';
import { maskText } from '../../../../platform/common/masking.ts';
import { redactText } from '../../../../platform/common/redaction.ts';
import type { LogSearchResult } from '../../../../platform/ports/evidence-sources.ts';
import { maxObservationLength } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import { condenseLogs } from '../condense.ts';
import { createMatcher, filter, Name, namespace, withOptions } from '../inputs.ts';
import { logLines, type ToolContext, toNotice } from '../reader.ts';
import { isInReadScope } from '../scope.ts';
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
    filter,
    query: z.string().max(1000).optional(),
    ...createRangeInput(maxMinutes),
  });
  const tool: AgentTool<z.infer<typeof input>> = {
    name: 'stored_logs',
    description:
      `Searches stored logs, also of deleted pods. Reads the newest ${logLines} matches. ` +
      `\`query\` is a further filter. ${describeLanguages(sources, 'searchLogs')}`,
    input,
    async run({ source, minutes, endMinutesAgo, filter, namespace = scope.namespace, ...fields }) {
      const from = withOptions(`stored logs from ${source.name}`, { namespace, ...fields, filter });
      if (namespace !== undefined && !isInReadScope(scope, namespace))
        return toNotice(from, `Refused: this investigation cannot read namespace ${namespace}.`);
      const range = getRange(context, { minutes, endMinutesAgo });
      return readOrExplain(from, async () => {
        const search = { namespace, ...fields, contains: filter, range, limit: logLines, budget: getBudget(context) };
        const result = await source.searchLogs(search);
        const matches = createMatcher(filter);
        const visible = result.lines.filter((line) => !line.namespace || isInReadScope(scope, line.namespace));
        const lines = visible
          .slice(-logLines)
          .map((line) => ({ ...line, text: maskText(sanitizeText(line.text.slice(0, maxEntryLength))) }))
          .filter(({ text }) => matches(text));
        const [first] = lines;
        return toSourceResult({ type: first ? 'cluster' : 'notice', from }, result, [
          visible.length < result.lines.length && 'Lines of namespaces outside the scope are not shown.',
          `${lines.length} matches from ${range.from} to ${range.to}${first ? `, the first at ${first.at}` : ''}.`,
          first ? renderLines(lines, range.to) : noLines,
        ]);
      });
    },
  };
  return tool;
}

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
