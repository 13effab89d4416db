import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { alertSources } from './sources.ts';

/** The largest webhook body, as in API Gateway. It holds about 10,000 alerts of one Alertmanager group. */
export const maxDeliveryBytes = 10 * 1024 * 1024;

/** Alert and incident severity, from lowest to highest. */
export const Severity = z.enum(['low', 'medium', 'high', 'critical']);
export type Severity = z.infer<typeof Severity>;
nameSchema({ Severity }, 'The severity of an alert or incident.');

/** Whether `a` is more severe than `b`. An unknown severity ranks lowest. */
export const isMoreSevere = (a: Severity | undefined, b: Severity | undefined): boolean =>
  a !== undefined && (b === undefined || Severity.options.indexOf(a) > Severity.options.indexOf(b));

/** The name of a monitoring system. */
export const AlertSource = z.enum(Object.keys(alertSources) as (keyof typeof alertSources)[]);
export type AlertSource = z.infer<typeof AlertSource>;
nameSchema({ AlertSource }, 'A supported alert source.');

/** Who can queue alerts: a monitoring system, or Mendgate's own scheduled probes and cluster reads. */
export const DeliverySource = z.enum([...AlertSource.options, 'probe', 'detection']);
export type DeliverySource = z.infer<typeof DeliverySource>;

/** One of the time series that an alarm evaluates separately. `attributes` are its labels or dimensions. */
export const AlarmContributor = z.strictObject({ id: z.string(), attributes: z.record(z.string(), z.string()) });
export type AlarmContributor = z.infer<typeof AlarmContributor>;

/** What a CloudWatch alarm does when its state changes, and what keeps it from doing so. Unknown facts are omitted. */
export const AlarmActions = z.strictObject({
  areEnabled: z.boolean().optional(),
  /** The ARNs of the actions for all states. */
  targets: z.array(z.string()).optional(),
  /** The mute rule that is active, and the end of its window. */
  mute: z.strictObject({ rule: z.string(), endsAt: Instant.optional() }).optional(),
  /** The `ActionsSuppressedBy` of a composite alarm, its suppressor alarm, and the latest end of a period. */
  suppression: z
    .strictObject({ by: z.string(), suppressor: z.string().optional(), endsAt: Instant.optional() })
    .optional(),
});
export type AlarmActions = z.infer<typeof AlarmActions>;

/** The definition of a CloudWatch alarm, as far as its notification states it. */
export const CloudWatchAlarm = z.strictObject({
  name: z.string(),
  arn: z.string().optional(),
  region: z.string().optional(),
  account: z.string().optional(),
  /** The account of the metrics, which differs for an alarm in a monitoring account. */
  metricAccount: z.string().optional(),
  /** Set if CloudWatch has reached this state by treating missing datapoints as good ones. */
  lacksData: z.literal(true).optional(),
  /** The query of a PromQL alarm. Only the alarm's Region can answer it. */
  query: z.string().optional(),
  /** Set if the alarm evaluates several time series separately. */
  hasContributors: z.literal(true).optional(),
  /** Set if the alert is about one of those series, and not about the alarm as a whole. */
  contributor: AlarmContributor.optional(),
  actions: AlarmActions.optional(),
  /** Several for metric math, none for a composite or PromQL alarm. */
  metrics: z.array(
    z.strictObject({
      namespace: z.string(),
      name: z.string(),
      dimensions: z.record(z.string(), z.string()),
      /** As GetMetricData spells it, such as `Average` or `p99`. */
      statistic: z.string().optional(),
      periodSeconds: z.number().optional(),
    }),
  ),
});
export type CloudWatchAlarm = z.infer<typeof CloudWatchAlarm>;

/** An alert in source-independent form. Fields that the source did not provide are omitted. */
export const Alert = z.strictObject({
  /** `manual` if a user submitted the alert. */
  source: z.enum([...DeliverySource.options, 'manual']),
  /** The source's ID for the alert (fingerprint or ARN). It stays the same when the alert fires again. */
  senderId: z.string().min(1).max(2048),
  status: z.enum(['firing', 'resolved']),
  /** Neither condition means that the problem is over. `no-data` is `firing` only if the source alerts on it. */
  condition: z.enum(['acknowledged', 'no-data']).optional(),
  /** Set if the source reports an occurrence, such as a search result, and does not resolve it on recovery. */
  oneShot: z.literal(true).optional(),
  /** Set if the payload has an unknown format, so that all fields are guesses. `mapping` names one that seems to fit. */
  guess: z.strictObject({ mapping: z.string().optional() }).optional(),
  title: z.string().min(1).max(512),
  description: z.string().max(8192).optional(),
  severity: Severity.optional(),
  environment: z.string().max(256).optional(),
  cluster: z.string().max(256).optional(),
  /** The cluster that the alert names, if its webhook cannot use it. */
  unknownCluster: z.string().max(256).optional(),
  /** Set if the alert is about several clusters. `unknownCluster` then describes them, such as "all except a". */
  spansClusters: z.literal(true).optional(),
  /** Set if `cluster` is a guess: the deployment's default, or a namesake of an ARN whose account cannot be compared. */
  isClusterAssumed: z.literal(true).optional(),
  /** The name in the alert, if `cluster` was chosen in its place. */
  namedCluster: z.string().max(256).optional(),
  namespace: z.string().max(256).optional(),
  workload: z.string().max(256).optional(),
  service: z.string().max(256).optional(),
  /** What the alert is about. A name with `*` stands for the members at fault. */
  resource: Resource.optional(),
  /** The machine that the labels name besides an application. It is tried if there is no such application. */
  host: z.string().max(256).optional(),
  startedAt: Instant.optional(),
  /** When the alert entered this status, by the source's clock. It orders late and replayed deliveries. */
  changedAt: Instant.optional(),
  alarm: CloudWatchAlarm.optional(),
  labels: z.record(z.string(), z.string()),
  link: z.string().max(2048).optional(),
  /** The page that says what to do about the alert. It is never fetched. */
  runbookUrl: z.string().max(2048).optional(),
  dashboardUrl: z.string().max(2048).optional(),
});
export type Alert = z.infer<typeof Alert>;
nameSchema({ Alert }, 'A normalized alert. Fields that the source did not provide are omitted.');

/** Whether the source reports the end of this alert. If not, recovery is decided by evidence alone. */
export const sendsResolveEvent = (alert: Pick<Alert, 'source' | 'oneShot'>): boolean =>
  alert.source !== 'manual' && !alert.oneShot;

/** The alerts in a webhook request. `ignored` lists the parts that were skipped, with reasons. */
export const ParsedDelivery = z.strictObject({
  /** Identifies the delivery, so that retries are deduplicated. */
  deliveryId: z.string().max(512),
  alerts: z.array(Alert),
  ignored: z.array(z.strictObject({ item: z.string(), reason: z.string() })),
});
export type ParsedDelivery = z.infer<typeof ParsedDelivery>;

/**
 * A message on the alerts queue. It includes the base64 request body, so accepting a delivery takes one durable write.
 */
export const Delivery = z.strictObject({
  tenant: z.string(),
  webhook: z.string(),
  source: DeliverySource,
  receivedAt: Instant,
  contentType: z.string(),
  bytes: z.string(),
});
export type Delivery = z.infer<typeof Delivery>;
