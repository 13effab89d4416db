import * as z from 'zod';
import type { CloudWatchAlarm } from '../../../../contracts/alerts/alert.ts';
import { alarmKind } from '../../../../contracts/aws/resources.ts';
import { isApplicationResource, isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import { normalizeLine } from '../../../../text/text.ts';
import { type AlertContext, extractAlertContext, foldName } from '../../labels.ts';
import { alertLimits, normalizeLabels, omitUndefined, StringMap } from '../../normalize.ts';
import { stripPodSuffix } from '../../workload-names.ts';
import { readFixedLabels } from './promql-labels.ts';

/** The metrics in the configuration of a CloudWatch alarm. */
export const AlarmMetrics = z.array(
  z.object({
    accountId: z.string().nullish(),
    expression: z.string().nullish(),
    metricStat: z
      .object({
        stat: z.string().nullish(),
        period: z.union([z.number(), z.string()]).nullish(),
        metric: z.object({
          name: z.string().nullish(),
          namespace: z.string().nullish(),
          dimensions: StringMap.nullish(),
        }),
      })
      .nullish(),
  }),
);
export type AlarmMetrics = z.infer<typeof AlarmMetrics>;

const listQueriedMetrics = (metrics: AlarmMetrics) =>
  metrics.flatMap(({ metricStat, expression }) => metricStat?.metric ?? parseMetricsQuery(expression ?? '') ?? []);

/**
 * Merges the dimensions of an alarm's metrics and drops those with conflicting values, so that metric math over two
 * pods is not attributed to one of them.
 */
export function mergeDimensions(metrics: AlarmMetrics): Record<string, string> {
  const merged = new Map<string, string | undefined>();
  for (const { dimensions } of listQueriedMetrics(metrics))
    for (const [name, value] of Object.entries(dimensions ?? {}))
      merged.set(name, merged.has(name) && merged.get(name) !== value ? undefined : value);
  return Object.fromEntries([...merged].filter((entry): entry is [string, string] => entry[1] !== undefined));
}

/** An alarm can evaluate at most 10 metrics. */
const maxMetrics = 10;
const statistics = ['Average', 'Sum', 'Minimum', 'Maximum', 'SampleCount'];

/** Lists the metrics that an alarm evaluates. */
export function listAlarmMetrics(metrics: AlarmMetrics): CloudWatchAlarm['metrics'] {
  const stats = metrics.flatMap(({ metricStat, expression }): NonNullable<AlarmMetrics[number]['metricStat']>[] => {
    const metric = parseMetricsQuery(expression ?? '');
    return metricStat ? [metricStat] : metric ? [{ metric }] : [];
  });
  return stats.slice(0, maxMetrics).flatMap(({ metric, stat, period }) => {
    if (!metric.name || !metric.namespace) return [];
    // SNS notifications write SAMPLE_COUNT for SampleCount.
    const statistic = statistics.find((name) => name.toUpperCase() === stat?.replace('_', '')) ?? stat;
    return {
      namespace: normalizeLine(metric.namespace, alertLimits.name),
      name: normalizeLine(metric.name, alertLimits.name),
      dimensions: normalizeLabels(metric.dimensions ?? {}).labels,
      ...(statistic && { statistic: normalizeLine(statistic, alertLimits.name) }),
      ...(/^\d{1,6}$/.test(String(period)) && { periodSeconds: Number(period) }),
    };
  });
}

/**
 * Application Signals names the platform in `Environment`, unless the application sets its own: `eks:CLUSTER/NAMESPACE`,
 * `k8s:CLUSTER/NAMESPACE`, or `ec2:`, `ecs:` or `lambda:` and a name. Traces without a cluster give `eks:default`.
 *
 * @see CloudWatch User Guide, "Metrics collected by Application Signals".
 */
const kubernetesEnvironment = /^(?:eks|k8s):(?!default$)([^/]+)(?:\/(.+))?$/;
const otherEnvironment = /^(ec2|ecs|ecs-\w+|lambda|api-gateway|elastic-beanstalk):/;
/** Dimensions, without case and punctuation, that show a custom metric to come from Lambda or ECS. */
const otherPlatformDimension =
  /^(functionname|faasname|taskdefinitionfamily|taskid|ecs(cluster|service|task)\w*|awsecs\w+)$/;
/** The embedded metric format's libraries put the platform, such as `AWS::Lambda::Function`, in `ServiceType`. */
const otherServiceType = /^AWS::(?!EKS::)/;
/** The namespaces of AWS services. Those that are excepted describe workloads. */
const awsNamespace = /^(AWS\/(?!EKS|Prometheus|ApplicationSignals)|ECS\/)/;

/** Reads `cluster=prod namespace=shop workload=cart severity=high`, for alarms that have no such dimensions or tags. */
function readDescription(description: string): Record<string, string> {
  const pairs = description.matchAll(/(?<![\w.-])(cluster|namespace|workload|severity)=["'`]?(\w[\w.:/-]{0,255})/g);
  return Object.fromEntries([...pairs].map(([, name, value = '']) => [name, value.replace(/[.:]+$/, '')]));
}

/** Translates the dimensions that AWS's agents define to labels that other sources use. */
function translateDimensions({ PodName, FullPodName, Environment = '' }: Readonly<Record<string, string>>) {
  const [, cluster, namespace] = kubernetesEnvironment.exec(Environment) ?? [];
  return omitUndefined<Record<string, string>>({
    // Container Insights puts the workload name in PodName and the pod name in FullPodName.
    workload: PodName && stripPodSuffix(PodName),
    pod: FullPodName,
    k8s_cluster: cluster,
    // The agent writes this if it cannot find the namespace.
    k8s_namespace: namespace === 'UnknownNamespace' ? undefined : namespace,
  });
}

/**
 * Extracts the severity, location and resource from an alarm's contributor, dimensions and query, falling back to its tags
 * and description.
 */
export function extractAlarmContext(
  alarm: Pick<CloudWatchAlarm, 'name'> & Partial<CloudWatchAlarm>,
  metrics: AlarmMetrics,
  { tags, description }: { tags: Readonly<Record<string, string>>; description: string },
): AlertContext {
  const { region, metricAccount: account = alarm.account } = alarm;
  const queried = listQueriedMetrics(metrics);
  const dimensions = {
    ...readFixedLabels(alarm.query ?? ''),
    ...mergeDimensions(metrics),
    ...alarm.contributor?.attributes,
  };
  const metricNamespace = queried[0]?.namespace ?? '';
  const dimensionNames = new Set(Object.keys(dimensions).map((name) => name.toLowerCase()));
  const { severity: describedSeverity, ...pairs } = readDescription(description);
  const context = extractAlertContext(
    omitUndefined<Record<string, string>>({
      severity: describedSeverity,
      ...Object.fromEntries(Object.entries(tags).filter(([name]) => !dimensionNames.has(name.toLowerCase()))),
      ...dimensions,
      ...translateDimensions(dimensions),
      metricNamespace,
      metric: queried[0]?.name ?? undefined,
      region,
      account,
    }),
  );
  const { resource, severity, environment, service } = context;
  // The ClusterName of an AWS resource is not a Kubernetes cluster.
  if (resource && isAwsResource(resource) && resource.name !== '*')
    return omitUndefined<AlertContext>({ severity, environment, resource, service: service ?? resource.name });
  const self = omitUndefined<Resource>({ kind: alarmKind, name: alarm.name, region, account });
  const unlocated = omitUndefined<AlertContext>({ severity, environment, service, resource: self });
  // An alarm on another platform must not be matched to a workload by name.
  const isOtherPlatform =
    awsNamespace.test(metricNamespace) ||
    (resource !== undefined && isAwsResource(resource)) ||
    otherEnvironment.test(environment ?? '') ||
    Object.entries(dimensions).some(
      ([name, value]) => foldName(name) === 'servicetype' && otherServiceType.test(value),
    ) ||
    (!context.namespace && Object.keys(dimensions).some((name) => otherPlatformDimension.test(foldName(name))));
  // Other systems have clusters and namespaces too.
  const described = extractAlertContext(/^[a-z0-9-]+$/.test(pairs.namespace ?? '') ? pairs : {});
  if (isOtherPlatform) return described.namespace ? omitUndefined({ severity, environment, ...described }) : unlocated;
  const describedCluster = resource || context.namespace ? pairs.cluster : described.cluster;
  const named = context.cluster ?? describedCluster;
  const several = nameSeveralClusters(metrics) ?? (named === undefined ? nameExcludedCluster(metrics) : undefined);
  const merged = omitUndefined<AlertContext>({
    ...context,
    ...(!(resource && context.namespace) && described),
    namespace: context.namespace ?? described.namespace,
    cluster: several ?? named,
    spansClusters: several === undefined ? undefined : true,
  });
  if (merged.resource && merged.namespace && isApplicationResource(merged.resource))
    return { ...merged, resource: { ...merged.resource, namespace: merged.namespace } };
  // Unless its tags or description say what a composite alarm is about, only its children do.
  return metrics.length === 0 && !merged.resource && !merged.namespace ? unlocated : merged;
}

/** Metric math over several clusters must not fall back to a default one, so it gets a name that no cluster has. */
function nameSeveralClusters(metrics: AlarmMetrics): string | undefined {
  const clusters = new Set(
    listQueriedMetrics(metrics).flatMap(({ dimensions }) => findCluster(dimensions ?? {}) ?? []),
  );
  return clusters.size > 1 ? normalizeLine([...clusters].join(', '), alertLimits.name) : undefined;
}

/** The same holds for a query over all clusters but one. */
function nameExcludedCluster(metrics: AlarmMetrics): string | undefined {
  const [name] = metrics.flatMap(
    ({ expression }) => findCluster(parseMetricsQuery(expression ?? '')?.excluded ?? {}) ?? [],
  );
  return name && normalizeLine(`all except ${name}`, alertLimits.name);
}

const findCluster = (dimensions: Readonly<Record<string, string>>): string | undefined =>
  extractAlertContext({ ...dimensions, ...translateDimensions(dimensions) }).cluster;

/** The metric that a query reads, with the dimensions that it fixes to one value. */
interface QueriedMetric {
  namespace: string;
  name: string;
  dimensions: Record<string, string>;
  /** One value for each dimension that has a `!=` condition. */
  excluded: Record<string, string>;
}

/** PutMetricAlarm accepts no longer expression. */
const maxLength = 2048;
const name = String.raw`(?:"([^"]+)"|([\w./]+))`;
const select = new RegExp(String.raw`^\s*SELECT\s+\w+\s*\((.*?)\)\s*FROM\s+(?:SCHEMA\s*\(\s*)?${name}`, 'is');
const equality = new RegExp(String.raw`(?:\sWHERE|\sAND)\s+${name}\s*=\s*'([^']*)'`, 'gi');
const inequality = new RegExp(String.raw`[\s(]${name}\s*!=\s*'([^']*)'`, 'g');

/**
 * Reads a Metrics Insights query. Returns undefined for any other expression.
 *
 * @see CloudWatch User Guide, "Query components and syntax in CloudWatch Metrics Insights".
 */
function parseMetricsQuery(expression: string): QueriedMetric | undefined {
  const match = expression.length <= maxLength ? select.exec(expression) : null;
  if (match === null) return undefined;
  // An equality holds for all of the result only if the conditions are joined with AND.
  const dimensions = /\sOR\s/i.test(expression) ? {} : readConditions(expression, equality);
  const metric = match[1]?.replaceAll('"', '').trim() ?? '';
  return {
    namespace: match[2] ?? match[3] ?? '',
    name: metric,
    dimensions,
    excluded: readConditions(expression, inequality),
  };
}

const readConditions = (expression: string, pattern: RegExp): Record<string, string> =>
  Object.fromEntries([...expression.matchAll(pattern)].map(([, quoted, plain, value]) => [quoted ?? plain, value]));
