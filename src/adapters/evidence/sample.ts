import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { SignalType } from '../../contracts/diagnosis/signals.ts';
import type { EvidenceClient } from '../../core/platform/ports/evidence-sources.ts';

const rangeSeconds = 300;

/** Implements `EvidenceClient.test`. A read that fails in part fails the test, because it would be an evidence gap. */
export async function readSample(
  { read, searchLogs, queryMetrics, readDatabase, readCatalog, listTools, toolNames = [] }: EvidenceClient,
  testQuery: string | undefined,
  { namespace, at, budget }: Parameters<NonNullable<EvidenceClient['test']>>[0],
): Promise<string[]> {
  const range = { from: addSeconds(at, -rangeSeconds), to: at };
  const errors: Error[] = [];
  const onIncomplete = (reason: Error | string) => void (reason instanceof Error && errors.push(reason));
  const results = await Promise.all([
    ...SignalType.options.map((signal) =>
      read?.(signal, { namespace, at, budget, onIncomplete }).then(
        (items) => items && describeCount(signal, items.length, namespace),
      ),
    ),
    searchLogs?.({ range, limit: 1, budget }).then(
      ({ lines }) => `logs: ${lines.length > 0 ? 'found' : 'none'} in the last 5 minutes`,
    ),
    testQuery && queryMetrics?.({ query: testQuery, range, budget }).then(() => 'queries: answered'),
    readDatabase?.({ budget }).then(async (activity) => {
      if (activity.is === 'full')
        throw new MendgateError('Unavailable', activity.message, 'The server has no free connection. Test it later.');
      const catalog = await readCatalog?.({ databases: [], names: [], budget });
      const unread = catalog?.unread ?? catalog?.sections.find((section) => section.unread)?.unread;
      const count = `sessions: ${activity.sessions.length + activity.omittedSessions}`;
      return [count, unread && `The catalog could not be read: ${unread}`, activity.note].filter(Boolean).join('. ');
    }),
    listTools?.({ budget }).then((tools) => {
      const missing = toolNames.filter((name) => !tools.some((tool) => tool.name === name));
      if (missing.length === 0) return `tools: ${tools.length}`;
      throw new MendgateError('Unprocessable', `it has no tool ${missing.join(', ')}`, 'Correct the option `tools`.');
    }),
  ]);
  if (errors[0] !== undefined) throw errors[0];
  const counts = results.flatMap((result) => result || []);
  if (counts.length > 0) return counts;
  throw new MendgateError(
    'Unprocessable',
    'it has nothing to read with these options',
    'Set the options that name the metrics or logs to read.',
  );
}

/** A namespace may have no pods, so a lack of metrics does not fail the test. */
const describeCount = (signal: SignalType, count: number, namespace: string): string =>
  signal === 'metrics' && count === 0 ? `metrics: none for namespace ${namespace}` : `${signal}: ${count}`;
