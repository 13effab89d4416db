import { Logger } from '@aws-lambda-powertools/logger';
import { Metrics, MetricUnit } from '@aws-lambda-powertools/metrics';
import { type MetricName, metricCatalog, serviceName } from '../../shared/deployment/metrics.ts';
import { createLog } from '../telemetry/logger.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';

/** The Powertools logger. Write through `telemetry.log`, which redacts. */
export const logger = new Logger({ serviceName });

let metrics: Metrics | undefined;

/** Prints a sample in embedded metric format at once, so that a function timeout cannot lose it. */
function record(name: MetricName, labels: Readonly<Record<string, string>>, value = 1): void {
  const { hasAlarm } = metricCatalog[name];
  // The stack sets the namespace. Without one, metrics are off.
  const namespace = process.env[hasAlarm ? 'ALARM_METRICS_NAMESPACE' : 'POWERTOOLS_METRICS_NAMESPACE'];
  // CloudWatch bills a metric only in hours with data.
  if (!namespace || !(hasAlarm ? value > 0 : value >= 0)) return;
  metrics ??= new Metrics({ serviceName, namespace });
  for (const [label, text] of Object.entries(labels)) {
    const allowed = metricCatalog[name].dimensions?.[label];
    if (allowed === undefined) metrics.addMetadata(label, text);
    else metrics.addDimension(label, allowed.includes(text) ? text : 'other');
  }
  metrics.addMetric(name, name.endsWith('_seconds') ? MetricUnit.Seconds : MetricUnit.Count, value);
  metrics.publishStoredMetrics();
}

/** Sends metrics and logs to the function's log group. It needs no IAM permission for CloudWatch metrics. */
export const telemetry: Telemetry = {
  record,
  log: createLog({
    isEnabled: (level) => level !== 'debug' || logger.getLevelName() === 'DEBUG',
    write: (level, message, fields) => logger[level](message, fields),
  }),
};
