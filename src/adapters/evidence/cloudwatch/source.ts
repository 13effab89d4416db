import { defineEvidenceSource } from '../source.ts';
import { CloudWatchConfig } from './config.ts';

// A PromQL query needs both (CloudWatch User Guide, "IAM permissions for PromQL").
const signalActions = ['cloudwatch:GetMetricData', 'cloudwatch:ListMetrics'];
const logActions = ['logs:StartQuery', 'logs:GetQueryResults', 'logs:StopQuery'];

/** What AWS records in one Region, and about an EKS cluster. */
export const cloudwatch = defineEvidenceSource({
  title: 'CloudWatch',
  description:
    'Any metric, also by PromQL, Container Insights (classic and OTel), Application Signals and Logs Insights. The default for an EKS cluster.',
  config: CloudWatchConfig,
  awsActions: [...signalActions, ...logActions],
  selectAwsActions: ({ logs }) => (logs ? [...signalActions, ...logActions] : signalActions),
  capabilities: ({ applicationSignals, logs }) => [
    'read',
    'queryMetrics',
    ...(applicationSignals ? (['locateRequestMetrics'] as const) : []),
    ...(logs ? (['searchLogs'] as const) : []),
  ],
  getPeriodSeconds: ({ applicationSignals }) => (applicationSignals ? 60 : 300),
  languages: {
    queryMetrics: `CloudWatch: a Metrics Insights query (the last 3 hours), such as SELECT MAX(CPUUtilization) FROM "AWS/RDS" GROUP BY DBInstanceIdentifier; or metric math, such as SEARCH('{AWS/SQS,QueueName} MetricName="NumberOfMessagesSent"', 'Sum'); or a JSON array of MetricDataQuery`,
    searchLogs: 'the expression of one Logs Insights filter command, such as @message like /(?i)timeout/',
  },
  promql: {
    capabilities: () => ['queryMetrics', 'findAlertRule'],
    languages: {
      queryMetrics: `PromQL 3 on CloudWatch's OpenTelemetry metrics, for at most 48 hours. Each selector must name its metric, as in {"http.server.active_requests", "@resource.k8s.cluster.name"="prod"}. OTel Container Insights has those of cAdvisor, kube-state-metrics and the node exporter`,
    },
    canLimitMetrics: true,
    open: async (config, context) => (await import('./promql.ts')).createPromqlReader(config, context),
  },
  // The price of Logs Insights in US East (N. Virginia): https://aws.amazon.com/cloudwatch/pricing/
  usdPerScannedGigabyte: 0.005,
  testQuery: 'TIME_SERIES(1)',
  open: async (config, context) => (await import('./reader.ts')).createCloudWatchReader(config, context),
});
