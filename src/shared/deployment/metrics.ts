import { ChannelType } from '../../contracts/channels/channel.ts';
import { RemediationOutcome } from '../../contracts/remediation/remediation.ts';

/** Describes one metric for Prometheus, CloudWatch and the reference documentation. */
export interface MetricDefinition {
  type: 'counter' | 'gauge' | 'histogram';
  help: string;
  /**
   * Labels with a fixed set of values. Their series start at zero, so that `increase()` sees the first event. They are
   * the CloudWatch dimensions.
   */
  dimensions?: Readonly<Record<string, readonly string[]>>;
  /** Labels whose values are not listed. CloudWatch bills for each series, so it gets them only as log fields. */
  labels?: readonly string[];
  /** Upper bounds in seconds. */
  buckets?: readonly number[];
  /** AWS services publish their own equivalent. */
  isLocalOnly?: true;
  /** A CloudWatch alarm watches it. It is published only while above zero, and even if metrics are off. */
  hasAlarm?: true;
  /** The local server keeps the totals across restarts. Only for rare events, because each one is a disk write. */
  isDurable?: true;
}

const llmFailures = ['rate_limited', 'timeout', 'error'] as const;
const approvalResults = ['approved', 'rejected', 'timeout', 'superseded', 'withdrawn'] as const;
const queue = ['alerts', 'channels', 'ingestion', 'embedding', 'llm', 'probes'] as const;

const catalog = {
  http_requests_total: { type: 'counter', help: 'HTTP requests.', labels: ['method', 'route', 'status'] },
  http_request_duration_seconds: {
    type: 'histogram',
    help: 'Time to answer an HTTP request.',
    labels: ['method', 'route'],
    buckets: [0.005, 0.025, 0.1, 0.25, 1, 2.5, 10, 30],
  },
  webhook_requests_total: {
    type: 'counter',
    help: 'Requests to alert webhooks.',
    dimensions: { result: ['accepted', 'unauthorized', 'rejected', 'error'] },
  },
  dead_letters_total: { type: 'counter', help: 'Alert deliveries that could not be processed.' },
  incidents_total: {
    type: 'counter',
    help: 'Incidents that were opened, escalated or closed.',
    dimensions: { event: ['opened', 'escalated', 'closed'] },
  },
  incidents_active: { type: 'gauge', help: 'Incidents with a running workflow.' },
  triage_requests_total: { type: 'counter', help: 'Completed triages.' },
  retrieval_requests_total: { type: 'counter', help: 'Knowledge retrievals for incidents.' },
  resolution_requests_total: { type: 'counter', help: 'Plans created.' },
  policy_decisions_total: {
    type: 'counter',
    help: 'Policy decisions on plans.',
    dimensions: { verdict: ['allow', 'needs_approval', 'suggest', 'refuse'] },
    labels: ['band'],
  },
  remediations_total: {
    type: 'counter',
    help: 'Remediations that ended.',
    dimensions: { outcome: [...RemediationOutcome.exclude(['pending']).options, 'mitigated'] },
  },
  hitl_actions_pending: { type: 'gauge', help: 'Open approval requests.' },
  hitl_actions_total: {
    type: 'counter',
    help: 'Results of approval requests. Each escalation also counts as a timeout.',
    dimensions: { status: approvalResults },
    isDurable: true,
  },
  hitl_action_duration_seconds: {
    type: 'histogram',
    help: 'Time from an approval request to its result.',
    dimensions: { status: approvalResults },
    buckets: [15, 60, 300, 900, 1800, 3600, 14_400, 86_400],
    isDurable: true,
  },
  authorizations_refused_total: {
    type: 'counter',
    help: 'Decisions that were ignored because their signature was missing or wrong.',
    hasAlarm: true,
    isDurable: true,
  },
  kill_switches_on: { type: 'gauge', help: 'Tenants whose kill switch is on.' },
  notifications_total: {
    type: 'counter',
    help: 'Attempts to send a notification.',
    dimensions: { type: ['email', ...ChannelType.options], result: ['success', 'error'] },
  },
  llm_requests_total: {
    type: 'counter',
    help: 'Requests to the LLM provider, including retries.',
    dimensions: { status: ['success', ...llmFailures] },
  },
  llm_retries_total: { type: 'counter', help: 'LLM requests that were retried.', dimensions: { reason: llmFailures } },
  llm_call_duration_seconds: {
    type: 'histogram',
    help: 'Duration of an LLM call with all its retries.',
    buckets: [0.5, 1, 2.5, 5, 10, 30, 60, 120, 300],
  },
  llm_tokens_total: {
    type: 'counter',
    help: 'Tokens that the LLM provider reported.',
    dimensions: { direction: ['input', 'output'] },
  },
  step_duration_seconds: {
    type: 'histogram',
    help: 'Duration of one attempt of a workflow step.',
    labels: ['step'],
    buckets: [0.01, 0.1, 0.5, 2.5, 10, 30, 120, 600],
  },
  errors_total: {
    type: 'counter',
    help: 'Failed steps, database calls and handlers. One failure can count for several sources.',
    dimensions: { source: ['step', 'store', 'server'] },
  },
  audit_heads_refused_total: {
    type: 'counter',
    help: 'Heads of audit logs that were not signed, because they did not extend the signed head.',
    hasAlarm: true,
    isDurable: true,
  },
  outbox_delay_seconds: { type: 'gauge', help: 'Age of the oldest undelivered workflow start, callback or email.' },
  circuits_open: { type: 'gauge', help: 'Targets that get no requests because they did not respond.' },
  targets_unreadable: {
    type: 'gauge',
    help: 'Clusters and AWS Regions that the change recorder cannot read.',
    hasAlarm: true,
  },
  investigations_delayed: { type: 'gauge', help: 'Investigations that have made no progress for two minutes.' },
  queue_messages: { type: 'gauge', help: 'Queued messages.', dimensions: { queue }, isLocalOnly: true },
  queue_delay_seconds: {
    type: 'gauge',
    help: 'How long the next message of a queue has been due.',
    dimensions: { queue },
    isLocalOnly: true,
  },
  queue_dead_letters: {
    type: 'gauge',
    help: 'Messages that were given up after repeated failures.',
    dimensions: { queue },
    isLocalOnly: true,
  },
  disk_available_bytes: { type: 'gauge', help: 'Free space for the data directory.', isLocalOnly: true },
} as const satisfies Record<string, MetricDefinition>;

type Catalog = typeof catalog;
export type MetricName = keyof Catalog;

/** The labels that a sample of this metric needs. */
export type MetricLabels<N extends MetricName> = Record<
  | (Catalog[N] extends { dimensions: infer Dimensions } ? keyof Dimensions : never)
  | (Catalog[N] extends { labels: readonly (infer Label extends string)[] } ? Label : never),
  string
>;

/** Every metric of Mendgate. No label identifies a tenant, user, incident or resource. */
export const metricCatalog: Readonly<Record<MetricName, MetricDefinition>> = catalog;
/** The names in catalog order. */
export const metricNames = Object.keys(catalog) as MetricName[];
/** Precedes the names in Prometheus. CloudWatch has a namespace instead. */
export const metricPrefix = 'mendgate_';
/** The value of `service` in logs and CloudWatch metrics. */
export const serviceName = 'mendgate';

/** Lists every combination of a metric's dimension values. A metric without dimensions has one, which is empty. */
export function listSeries(name: MetricName): Record<string, string>[] {
  let series: Record<string, string>[] = [{}];
  for (const [label, values] of Object.entries(metricCatalog[name].dimensions ?? {}))
    series = series.flatMap((labels) => values.map((value) => ({ ...labels, [label]: value })));
  return series;
}
