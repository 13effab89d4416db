interface SourceInfo {
  /** The product name. */
  title: string;
  /** How its webhooks authenticate by default. */
  auth: { kind: 'bearer' } | { kind: 'query' } | { kind: 'signature' } | { kind: 'header'; header: string };
  canSign?: true;
}

const sources = {
  alertmanager: { title: 'Prometheus Alertmanager', auth: { kind: 'bearer' } },
  // EventBridge API destinations send the API key in a configurable header.
  cloudwatch: { title: 'Amazon CloudWatch', auth: { kind: 'header', header: 'x-mendgate-key' } },
  datadog: { title: 'Datadog', auth: { kind: 'bearer' } },
  pagerduty: { title: 'PagerDuty', auth: { kind: 'signature' }, canSign: true },
  newrelic: { title: 'New Relic', auth: { kind: 'bearer' } },
  grafana: { title: 'Grafana Alerting', auth: { kind: 'bearer' }, canSign: true },
  opsgenie: { title: 'Opsgenie', auth: { kind: 'bearer' } },
  sentry: { title: 'Sentry', auth: { kind: 'signature' }, canSign: true },
  azure: { title: 'Azure Monitor', auth: { kind: 'query' } },
  gcp: { title: 'Google Cloud Monitoring', auth: { kind: 'query' } },
  dynatrace: { title: 'Dynatrace', auth: { kind: 'bearer' } },
  splunk: { title: 'Splunk', auth: { kind: 'query' } },
  servicenow: { title: 'ServiceNow', auth: { kind: 'bearer' } },
  robusta: { title: 'Robusta', auth: { kind: 'bearer' } },
  generic: { title: 'Any JSON, with an optional mapping', auth: { kind: 'bearer' }, canSign: true },
} satisfies Record<string, SourceInfo>;

/** The supported monitoring systems, by the name that they have in URLs and stored alerts. */
export const alertSources: Readonly<Record<keyof typeof sources, SourceInfo>> = sources;
