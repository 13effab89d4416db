import { setTimeout } from 'node:timers/promises';
import { MendgateError, rethrowPostponed } from '../../../contracts/common/errors.ts';
import { toMillis } from '../../../contracts/common/time.ts';
import {
  isInNamespace,
  type MetricSeries,
  type SignalItem,
  type SignalType,
} from '../../../contracts/diagnosis/signals.ts';
import type { EvidenceReader, SignalQuery } from '../../../core/platform/ports/evidence-sources.ts';
import { listContainerLogGroups } from '../../../shared/aws/container-logs.ts';
import { locateRequestSeries } from '../request-metrics.ts';
import type { SourceContext } from '../source.ts';
import { readServiceCalls, readServiceMetrics } from './application-signals.ts';
import type { CloudWatchConfig } from './config.ts';
import { listContainerMetrics } from './container-insights.ts';
import { queryMetrics } from './metric-query.ts';
import { readOtelMetrics } from './otel-container-insights.ts';
import { openSession, type Session, type SessionAccess } from './session.ts';

type Item = SignalItem<SignalType>;

/**
 * Reads one Region. Signals are about a cluster, so there are none without one.
 *
 * @param sleep - Waits between requests.
 */
export function createCloudWatchReader(
  { region, cluster: configured, applicationSignals, logGroups = [] }: CloudWatchConfig,
  { eksCluster, openAws, fetch, signFetch }: Pick<SourceContext, 'eksCluster' | 'openAws' | 'fetch' | 'signFetch'>,
  sleep: SessionAccess['sleep'] = setTimeout,
): Pick<EvidenceReader, 'read' | 'queryMetrics' | 'locateRequestMetrics' | 'searchLogs'> {
  const cluster = configured ?? eksCluster;
  const getAccess = (): SessionAccess => ({ ...openAws(region), fetch, sleep });
  return {
    async read(signal, query) {
      if (cluster === undefined || !(signal === 'metrics' || (signal === 'calls' && applicationSignals)))
        return undefined;
      const session = openSession(getAccess(), query.budget);
      const end = new Date(Math.floor(toMillis(query.at) / 1000) * 1000);
      const scope = { cluster, namespace: query.namespace, end };
      const parts: Part[] = [];
      if (signal === 'calls') parts.push(readServiceCalls(session, scope));
      if (signal === 'metrics')
        parts.push(
          listContainerMetrics(session, { ...scope, omitNodes: query.omitNodes }),
          readOtelMetrics({ openAws, signFetch }, { cluster, region }, query),
        );
      if (signal === 'metrics' && applicationSignals) parts.push(readServiceMetrics(session, scope));
      const items = await collect(session, parts, query);
      return (signal === 'metrics' ? selectOnePerMetric(items as MetricSeries[]) : items) as SignalItem<
        typeof signal
      >[];
    },
    queryMetrics: async (query) => queryMetrics(openSession(getAccess(), query.budget), query),
    async locateRequestMetrics({ at, budget }) {
      if (cluster === undefined) return [];
      const scope = { cluster, namespace: undefined, end: new Date(toMillis(at)) };
      return locateRequestSeries(await readServiceMetrics(openSession(getAccess(), budget), scope));
    },
    async searchLogs(search) {
      if (logGroups.length === 0 && cluster === undefined)
        throw new MendgateError('Unprocessable', 'there is no log group to search', "Set the source's `logGroups`.", {
          scannedBytes: 0,
        });
      const areOptional = logGroups.length === 0;
      const names = areOptional ? listContainerLogGroups(cluster ?? '') : logGroups;
      return (await import('./logs-insights.ts')).searchLogs(getAccess(), { names, areOptional }, search);
    },
  };
}

/** A series that ends this much earlier than another is no longer reported. It is two periods of the classic metrics. */
const staleSeconds = 600;

/**
 * A cluster can publish both classic and OTel Container Insights, or have just changed from one to the other. Of two
 * series for the same thing, this keeps one that is still reported, and then the one that begins earlier.
 */
function selectOnePerMetric(all: readonly MetricSeries[]): MetricSeries[] {
  const getTime = ({ values = [] }: MetricSeries, index: number) => values.at(index)?.[0] ?? 0;
  const groups = Map.groupBy(all, ({ name, labels }) => JSON.stringify([name, Object.entries(labels).sort()]));
  return [...groups.values()].flatMap((same) => {
    const end = Math.max(...same.map((series) => getTime(series, -1)));
    const current = same.filter((series) => getTime(series, -1) >= end - staleSeconds);
    return current.sort((a, b) => getTime(a, 0) - getTime(b, 0)).slice(0, 1);
  });
}

type Part = AsyncIterable<Item> | Promise<readonly Item[]>;

/** If a part or a later page fails, the items read so far are returned and the error is passed to `onIncomplete`. */
async function collect(session: Session, parts: readonly Part[], { namespace, onIncomplete }: SignalQuery) {
  const errors: Error[] = [];
  const results = await Promise.all(
    parts.map(async (part) => {
      const items: Item[] = [];
      try {
        for await (const item of await part) items.push(item);
      } catch (error) {
        errors.push(error as Error);
      }
      return items;
    }),
  );
  errors.forEach(rethrowPostponed);
  const items = results.flat();
  if (items.length === 0 && errors[0] !== undefined) throw errors[0];
  const reason = errors[0] ?? [...session.warnings].join(' ');
  if (reason) onIncomplete?.(reason);
  return namespace === undefined ? items : items.filter((item) => isInNamespace(item, namespace));
}
