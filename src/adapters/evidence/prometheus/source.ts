import { defineEvidenceSource } from '../source.ts';
import { PrometheusConfig } from './config.ts';

const awsActions = ['aps:QueryMetrics', 'aps:ListRules'];

/** Prometheus, or a server with the same query API. */
export const prometheus = defineEvidenceSource({
  title: 'Prometheus',
  description:
    'Metrics, service calls and alerting rules from Prometheus, Mimir, Thanos or the managed service on AWS.',
  config: PrometheusConfig,
  credential: { description: 'A bearer token, or USER:PASSWORD for basic authentication', addressOptions: ['url'] },
  awsActions,
  selectAwsActions: ({ sigv4Region }) => (sigv4Region === undefined ? [] : awsActions),
  languages: { queryMetrics: 'PromQL' },
  canLimitMetrics: true,
  capabilities: () => ['read', 'queryMetrics', 'countRequests', 'locateRequestMetrics', 'findAlertRule'],
  open: async (options, context) => (await import('./reader.ts')).openPrometheus(options, context),
});
