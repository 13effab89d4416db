import * as z from 'zod';
import { normalizeLine } from '../../../../contracts/common/text.ts';
import { type AlertContext, extractAlertContext } from '../../labels.ts';
import { alertLimits } from '../../normalize.ts';
import { inferWorkloadName, stripPodSuffix } from '../../workload-names.ts';

/** The metrics in the configuration of a CloudWatch alarm. */
export const AlarmMetrics = z.array(
  z.object({
    metricStat: z
      .object({
        metric: z.object({
          name: z.string().nullish(),
          namespace: z.string().nullish(),
          dimensions: z.record(z.string(), z.string()).nullish(),
        }),
      })
      .nullish(),
  }),
);
export type AlarmMetrics = z.infer<typeof AlarmMetrics>;

/**
 * Merges the dimensions of an alarm's metrics and drops those with conflicting values, so that metric math over two
 * pods is not attributed to one of them.
 */
export function mergeDimensions(metrics: AlarmMetrics): Record<string, string> {
  const merged = new Map<string, string | undefined>();
  for (const metric of metrics)
    for (const [name, value] of Object.entries(metric.metricStat?.metric.dimensions ?? {}))
      merged.set(name, merged.has(name) && merged.get(name) !== value ? undefined : value);
  return Object.fromEntries([...merged].filter((entry): entry is [string, string] => entry[1] !== undefined));
}

/**
 * Dimensions that identify a service, in order of preference: Container Insights and Application Signals, ECS, managed
 * services.
 */
const serviceDimensions = [
  'Service',
  'ServiceName',
  'DBInstanceIdentifier',
  'DBClusterIdentifier',
  'CacheClusterId',
  'FunctionName',
  'QueueName',
  'TableName',
] as const;

/**
 * Extracts the severity and location from Container Insights dimensions, falling back to Prometheus-style names and
 * tags.
 */
export function extractAlarmContext(
  dimensions: Readonly<Record<string, string>>,
  tags: Readonly<Record<string, string>>,
): AlertContext {
  const getDimension = (name: string): string | undefined => {
    const value = Object.hasOwn(dimensions, name) ? normalizeLine(dimensions[name] ?? '', alertLimits.name) : '';
    return value === '' ? undefined : value;
  };
  const lowerTags = Object.fromEntries(Object.entries(tags).map(([name, value]) => [name.toLowerCase(), value]));
  const context = extractAlertContext({ ...lowerTags, ...dimensions });
  const set = (name: 'cluster' | 'namespace' | 'workload' | 'service' | 'environment', value: string | undefined) => {
    if (value !== undefined) context[name] = value;
  };
  const fullPodName = getDimension('FullPodName');
  const pod = getDimension('PodName');
  set('cluster', getDimension('ClusterName'));
  set('namespace', getDimension('Namespace'));
  set('environment', getDimension('Environment'));
  set(
    'service',
    serviceDimensions.map(getDimension).find((name) => name !== undefined),
  );
  // Container Insights puts the workload name in PodName and the pod name in FullPodName.
  set(
    'workload',
    pod === undefined ? fullPodName && inferWorkloadName(fullPodName, getDimension('NodeName')) : stripPodSuffix(pod),
  );
  return context;
}
