import type { AlertSource } from '../../../contracts/alerts/alert.ts';
import { alertmanager } from './alertmanager.ts';
import { azure } from './azure.ts';
import { cloudwatch } from './cloudwatch/parser.ts';
import { datadog } from './datadog.ts';
import { dynatrace } from './dynatrace.ts';
import { gcp } from './gcp.ts';
import { generic } from './generic.ts';
import { grafana } from './grafana.ts';
import { newrelic } from './newrelic.ts';
import { opsgenie } from './opsgenie.ts';
import { pagerduty } from './pagerduty.ts';
import { robusta } from './robusta.ts';
import { sentry } from './sentry.ts';
import { servicenow } from './servicenow.ts';
import { splunk } from './splunk.ts';
import type { SourceParser } from './types.ts';

/** The parser for each alert source. */
export const sourceParsers: Readonly<Record<AlertSource, SourceParser>> = {
  alertmanager,
  cloudwatch,
  datadog,
  pagerduty,
  newrelic,
  grafana,
  opsgenie,
  sentry,
  azure,
  gcp,
  dynatrace,
  splunk,
  servicenow,
  robusta,
  generic,
};
