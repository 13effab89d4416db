import { expect, test } from 'vitest';
import { type AlertSource, sendsResolveEvent } from '../../../../src/contracts/alerts/alert.ts';
import { GenericPayload } from '../../../../src/contracts/alerts/generic.ts';
import { encodeJson, parse, readPayload } from '../../../support/builders/alert-payloads.ts';

const readAlert = (source: AlertSource, name: string) => parse(source, readPayload(source, name)).alerts[0];
const deployment = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const workload = { ...deployment, kind: 'Workload' };
const application = { kind: 'Application', name: 'cart' };
const environment = 'production';

test.each<[AlertSource, object, string]>([
  ['datadog', { resource: deployment, service: 'cart', environment }, 'alert_transition'],
  ['pagerduty', { resource: application }, 'event.data.id'],
  ['newrelic', { resource: application, environment }, 'state'],
  ['grafana', { resource: deployment }, 'alerts[0].labels'],
  ['opsgenie', { resource: application, environment }, 'alert.alertId'],
  ['sentry', { resource: application, severity: 'critical', environment }, 'action'],
  ['azure', { resource: deployment, cluster: 'prod' }, 'data.essentials.monitorCondition'],
  ['gcp', { resource: { ...workload, container: 'app' }, cluster: 'prod' }, 'incident.incident_id'],
  ['dynatrace', { resource: workload, environment }, 'State'],
  ['splunk', { resource: deployment }, 'search_name'],
  ['servicenow', { resource: application, oneShot: true }, 'number'],
  ['robusta', { resource: workload, cluster: 'prod' }, 'title'],
  ['generic', { resource: deployment, labels: { restarts: '6' } }, 'title'],
])('%s fires, resolves the same alert and names an invalid field', (source, expected, field) => {
  const alert = readAlert(source, 'triggered');
  expect(alert).toMatchObject({
    source,
    status: 'firing',
    title: 'Cart is restarting',
    severity: 'high',
    changedAt: '2026-11-20T03:10:00.000Z',
    ...expected,
  });
  expect(readAlert(source, 'resolved')).toMatchObject({
    status: 'resolved',
    senderId: alert?.senderId,
    changedAt: '2026-11-20T03:20:00.000Z',
  });
  expect(() => readAlert(source, 'invalid')).toThrow(`${field}:`);
  for (const payload of [{}, null, 'text']) expect(() => parse(source, encodeJson(payload))).toThrow();
});

test.each<[AlertSource, string, object]>([
  [
    'datadog',
    'default-payload',
    { resource: deployment, severity: 'high', senderId: readAlert('datadog', 'resolved')?.senderId },
  ],
  ['datadog', 'warn', { severity: 'medium' }],
  ['datadog', 'no-data', { condition: 'no-data' }],
  ['datadog', 're-triggered', { title: 'Cart is restarting' }],
  ['pagerduty', 'acknowledged', { condition: 'acknowledged' }],
  ['opsgenie', 'acknowledged', { condition: 'acknowledged' }],
  ['newrelic', 'legacy', { condition: 'acknowledged', senderId: '901', resource: { kind: 'Host' } }],
  ['grafana', 'no-data', { condition: 'no-data' }],
  ['grafana', 'legacy', { resource: application }],
  ['sentry', 'issue', { senderId: '5501', resource: application }],
  ['sentry', 'issue-alert', { senderId: '5501', resource: application, environment }],
  ['azure', 'legacy', { severity: 'medium', resource: { kind: 'microsoft.cache/redis', name: 'cart' } }],
  ['splunk', 'search', { resource: workload, oneShot: true }],
])('%s %s is firing', (source, name, expected) => {
  expect(readAlert(source, name)).toMatchObject({ status: 'firing', ...expected });
});

test.each<AlertSource>(['datadog', 'pagerduty', 'grafana', 'gcp', 'dynatrace'])(
  '%s test notifications are ignored',
  (source) => {
    expect(parse(source, readPayload(source, 'test'))).toMatchObject({ alerts: [], ignored: [{ item: 'test' }] });
  },
);

const parseDatadog = (payload: object) => parse('datadog', encodeJson(payload)).alerts[0];

test('the groups of a Datadog monitor are separate alerts', () => {
  const ids = ['a', 'b'].map(
    (host) => parseDatadog({ alertId: 1, title: `[Triggered on {host:${host}}] Load` })?.senderId,
  );
  expect(new Set(ids).size).toBe(2);
});

test("a Datadog alert's description omits the webhook's handle", () => {
  const alert = parseDatadog({ title: 'Load', body: '@service:cart is slow. @webhook-mendgate' });
  expect(alert?.description).toBe('@service:cart is slow.');
});

test('a Datadog monitor on a database is not about the service that it is tagged with', () => {
  const alert = parseDatadog({ title: '[Warn on {dbinstanceidentifier:cart}] Disk', tags: ['service:cart'] });
  expect(alert?.resource).toEqual({ kind: 'AWS::RDS::DBInstance', name: 'cart' });
});

test('placeholders and ambiguous tags do not become values', () => {
  const alert = parseDatadog({
    title: 'Load',
    hostname: '$HOSTNAME',
    date: '$DATE',
    tags: 'service:a,service:b,kube_deployment:N/A',
  });
  for (const field of ['resource', 'service', 'severity', 'startedAt']) expect(alert).not.toHaveProperty(field);
  expect(alert && sendsResolveEvent(alert)).toBe(false);
});

test.each(['triggered', 'resolved', 'invalid'])('the published schema agrees with the parser on %s', (name) => {
  const payload = JSON.parse(Buffer.from(readPayload('generic', name)).toString());
  expect(GenericPayload.safeParse(payload).success).toBe(name !== 'invalid');
});

test('a Kubernetes cluster tag takes precedence over a plain cluster tag', () => {
  const payload = { title: 'Slow', tags: 'cluster:prod,kube_cluster_name:staging' };
  expect(parse('datadog', encodeJson(payload)).alerts).toMatchObject([{ cluster: 'staging' }]);
});

test.each([
  [{ alert_transition: 'Null' }, { status: 'firing', oneShot: true }],
  [
    { alert_metric: 'system.load.1', alert_scope: 'host:web-1', tags: 'service:cart' },
    { resource: { kind: 'Host', name: 'web-1' } },
  ],
])('Datadog reads %o', (fields, expected) => {
  expect(parse('datadog', encodeJson({ title: 'Slow', ...fields })).alerts).toMatchObject([expected]);
});
