import { statfs } from 'node:fs/promises';
import prometheus, { type Registry } from 'prom-client';
import type { Database } from '../../../adapters/store/sqlite/database.ts';
import { addToMetricTotal, readMetricTotals, readQueueStatistics } from '../../../adapters/store/sqlite/metrics.ts';
import { createSqliteStore } from '../../../adapters/store/sqlite/store.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import {
  listSeries,
  type MetricName,
  metricCatalog,
  metricNames,
  metricPrefix,
} from '../../../shared/deployment/metrics.ts';
import { type Log, logFailure } from '../../telemetry/logger.ts';
import { getAgeSeconds, recordStoredState } from '../../telemetry/store.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';

/** The telemetry of a local server. */
export interface ServerTelemetry extends Telemetry {
  /** Returns all metrics in the Prometheus text format. Rejects if the database is unreadable. */
  scrape(): Promise<string>;
}

interface TelemetryOptions {
  database: Database;
  dataPath: string;
  tenant: string;
  clock: Clock;
  log: Log;
}

type Labels = Readonly<Record<string, string>>;
type Recorder = (labels: Labels, value: number) => void;

/** More than there are routes. Users can define any number of policy bands. */
const maxLabelValues = 300;

/** Registers the metric catalog with prom-client and restores the durable totals. */
export function createServerTelemetry(options: TelemetryOptions): ServerTelemetry {
  const registry = new prometheus.Registry();
  const recorders = new Map<MetricName, Recorder>();
  for (const name of metricNames) {
    const record = registerMetric(registry, name);
    recorders.set(
      name,
      withLabelLimit(metricCatalog[name].isDurable ? withStoredTotals(options, name, record) : record),
    );
  }
  const telemetry: Telemetry = {
    log: options.log,
    record(name: MetricName, labels: Labels, value = 1) {
      try {
        recorders.get(name)?.(labels, value);
      } catch (error) {
        logFailure(options.log, 'warn', error, { source: 'metrics', metric: name });
      }
    },
  };
  return {
    ...telemetry,
    async scrape() {
      registerProcessMetrics(registry);
      await recordGauges(telemetry, options);
      return registry.metrics();
    },
  };
}

function registerMetric(registry: Registry, name: MetricName): Recorder {
  const { type, help, dimensions = {}, labels = [], buckets = [] } = metricCatalog[name];
  const labelNames = [...Object.keys(dimensions), ...labels];
  const config = { name: metricPrefix + name, help, labelNames, registers: [registry] };
  const knownSeries = labels.length === 0 ? listSeries(name) : [];
  if (type === 'gauge') {
    const gauge = new prometheus.Gauge(config);
    return (series, value) => gauge.set(series, value);
  }
  if (type === 'counter') {
    const counter = new prometheus.Counter(config);
    for (const series of knownSeries) counter.inc(series, 0);
    return (series, value) => counter.inc(series, value);
  }
  const histogram = new prometheus.Histogram({ ...config, buckets: [...buckets] });
  for (const series of knownSeries) histogram.zero(series);
  return (series, value) => histogram.observe(series, value);
}

/** Replaces new label values with `other` once a metric has too many. */
function withLabelLimit(record: Recorder): Recorder {
  const seen = new Set<string>();
  return (labels, value) => {
    const bounded: Record<string, string> = {};
    for (const [label, text] of Object.entries(labels)) {
      if (seen.size < maxLabelValues) seen.add(text);
      bounded[label] = seen.has(text) ? text : 'other';
    }
    record(bounded, value);
  };
}

function withStoredTotals({ database }: TelemetryOptions, name: MetricName, record: Recorder): Recorder {
  // A histogram cannot be set. Replaying the mean of each bucket restores the same counts and sum.
  for (const { labels, count, sum } of readMetricTotals(database, name)) {
    const series = parseTrustedJson(labels) as Labels;
    for (let replayed = 0; replayed < count; replayed++) record(series, sum / count);
  }
  return (labels, value) => {
    const bucket = metricCatalog[name].buckets?.findIndex((bound) => value <= bound) ?? 0;
    // Store first: Prometheus would read a lower total after a restart as a reset.
    addToMetricTotal(database, { name, labels: JSON.stringify(labels), bucket }, value);
    record(labels, value);
  };
}

/** Waits for the first scrape, because sampling the event loop keeps an idle server busy. */
function registerProcessMetrics(registry: Registry): void {
  if (registry.getSingleMetric('process_start_time_seconds') !== undefined) return;
  prometheus.collectDefaultMetrics({ register: registry });
  // These gauges are named like counters, which `promtool check metrics` rejects.
  for (const kind of ['handles', 'requests', 'resources']) registry.removeSingleMetric(`nodejs_active_${kind}_total`);
}

async function recordGauges(
  telemetry: Telemetry,
  { database, dataPath, tenant, clock }: TelemetryOptions,
): Promise<void> {
  const now = clock.now();
  await recordStoredState(telemetry, createSqliteStore(database), tenant, now);
  for (const queue of metricCatalog.queue_messages.dimensions?.queue ?? []) {
    const { messages, dueAt, deadLetters } = readQueueStatistics(database, queue);
    telemetry.record('queue_messages', { queue }, messages);
    telemetry.record('queue_delay_seconds', { queue }, getAgeSeconds(dueAt, now));
    telemetry.record('queue_dead_letters', { queue }, deadLetters);
  }
  const { bavail, bsize } = await statfs(dataPath);
  telemetry.record('disk_available_bytes', {}, bavail * bsize);
}
