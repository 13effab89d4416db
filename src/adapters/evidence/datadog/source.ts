import { defineEvidenceSource } from '../source.ts';
import { DatadogConfig } from './config.ts';

/** One Datadog organization. */
export const datadog = defineEvidenceSource({
  title: 'Datadog',
  description: 'Metrics, logs, APM, service dependencies, deployment events and monitors from Datadog.',
  config: DatadogConfig,
  credential: { description: 'API_KEY:APPLICATION_KEY', isRequired: true, addressOptions: ['site', 'url'] },
  capabilities: () => ['read', 'queryMetrics', 'locateRequestMetrics', 'searchLogs', 'findAlertRule', 'sampleAlerts'],
  getPeriodSeconds: () => 60,
  languages: {
    queryMetrics: 'Datadog metric query, such as sum:trace.http.request.errors{service:cart} by {version}.as_rate()',
    searchLogs: 'Datadog log search, such as status:error service:cart @http.status_code:>=500',
  },
  open: async (config, context) => (await import('./reader.ts')).createDatadogReader(config, context),
});
