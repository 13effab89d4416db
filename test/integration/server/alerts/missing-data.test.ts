// @module-tag slow
import { expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { parseDelivery } from '../../../../src/core/alerts/parse-delivery.ts';
import { ingestAlerts } from '../../../../src/core/incidents/ingest.ts';
import { startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { findEndedIncident, tenant, webhookSecret } from '../../../support/server/test-server.ts';

const noData = 'INSUFFICIENT_DATA';
const transitions: Record<string, string> = { ALARM: 'Triggered', [noData]: 'No Data' };

async function start(namespace: string, source = 'cloudwatch') {
  const server = await startLifecycleServer({
    config: (config) => ({
      ...config,
      recovery: { ...config.recovery, alertResolveSeconds: 60, checkIntervalSeconds: 60 },
    }),
  });
  const dimensions = { ClusterName: 'demo', Namespace: namespace, PodName: 'cart' };
  const metric = { namespace: 'ContainerInsights', name: 'pod_number_of_container_restarts', dimensions };
  /** Sends `STATE SECOND` or `STATE SECOND PREVIOUS`. The second is by the sender's clock. */
  async function send(event: string) {
    const [value = '', second, previous] = event.split(' ');
    const timestamp = `2026-03-01T08:00:0${second}Z`;
    server.advance(1);
    const alarm = {
      id: server.now(),
      source: 'aws.cloudwatch',
      'detail-type': 'CloudWatch Alarm State Change',
      detail: {
        alarmName: 'restarts',
        state: { value, timestamp },
        previousState: { value: previous },
        configuration: { description: 'Restarts. severity=critical', metrics: [{ metricStat: { metric } }] },
      },
    };
    const monitor = { alert_id: '1', title: 'restarts', alert_transition: transitions[value], date: timestamp };
    const { status } = await server.send('POST', `/webhooks/${source}/${source}`, {
      headers: { 'x-mendgate-key': webhookSecret, authorization: `Bearer ${webhookSecret}` },
      body: source === 'datadog' ? monitor : alarm,
    });
    expect(status).toBe(202);
    await server.drain();
  }
  return { server, send, finish: () => server.until('the end', () => findEndedIncident(server)) };
}

test('an alarm without data neither withdraws a plan nor holds up its recovery', async () => {
  const { server, send, finish } = await start('shop');
  await send('ALARM 1');
  await server.reach('waiting');
  await send(`${noData} 2`);
  const request = await server.approvalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  expect(await finish()).toMatchObject({ status: 'recovered', triage: { severity: 'critical' } });
});

test.for([
  { name: 'missing data', events: [`${noData} 3`] },
  { name: 'a second outage', events: [`${noData} 3`, 'ALARM 4'], emails: 2 },
  { name: 'a second outage in Datadog', source: 'datadog', events: [`${noData} 3`, 'ALARM 4'], emails: 2 },
  { name: 'a second outage whose first end is late', events: ['ALARM 4', `${noData} 3`, 'ALARM 4'], emails: 2 },
  { name: 'a second outage within the group wait', events: [`${noData} 3`, 'ALARM 4'], gapSeconds: 0 },
  { name: 'repeated and older events', events: ['ALARM 2', `${noData} 3`, 'ALARM 2', 'OK 1'] },
  { name: 'a composite alarm that stays in ALARM', events: ['ALARM 3 ALARM'] },
  { name: 'data that returns', events: [`${noData} 3`, 'OK 4'], status: 'closed' },
  { name: 'a late OK and a late ALARM', events: [`${noData} 5`, 'OK 3', 'ALARM 4'], status: 'closed' },
  { name: 'a late OK', events: [`${noData} 4`, 'OK 3'], status: 'closed' },
])(
  'an escalated incident after $name',
  async ({ source, events, gapSeconds = 20, emails = 1, status = 'escalated' }) => {
    const { server, send, finish } = await start('payments', source);
    for (const event of ['ALARM 2', ...events]) {
      await send(event);
      await finish();
      await server.pass(gapSeconds);
    }
    expect((await server.incident()).status).toBe(status);
    expect(server.announced().filter((subject) => subject?.startsWith('Escalated'))).toHaveLength(emails);
  },
);

test.for([
  { name: 'its end', events: ['OK 3', 'ALARM 2'], incidents: 0 },
  { name: 'an earlier end', events: ['OK 1', 'ALARM 2'], incidents: 1 },
  { name: 'its loss of data', events: [`${noData} 3`, 'ALARM 2'], incidents: 1 },
])('the first firing of an alarm that is delivered after $name', async ({ events, incidents }) => {
  const { server, send } = await start('payments');
  for (const event of events) await send(event);
  expect(await server.incidents()).toHaveLength(incidents);
});

test('an alarm fires although the retry of its earlier end was received later and processed first', async () => {
  const { server } = await start('payments');
  async function ingest(value: string, changedAgo: number, receivedAgo: number) {
    const now = server.now();
    const detail = { alarmName: 'restarts', state: { value, timestamp: addSeconds(now, -changedAgo) } };
    const event = { id: value, source: 'aws.cloudwatch', 'detail-type': 'CloudWatch Alarm State Change', detail };
    const bytes = new TextEncoder().encode(JSON.stringify(event));
    const delivery = {
      id: `01HZZZZZZZZZZZZZZZZZZZZZZ${receivedAgo}`,
      tenant,
      webhook: 'cloudwatch',
      source: 'cloudwatch',
      receivedAt: addSeconds(now, -receivedAgo),
      contentType: 'application/json',
      bytes,
    } as const;
    await ingestAlerts(server.ports, { ...parseDelivery(delivery), delivery, redactBody: async () => bytes, now });
  }
  await ingest('OK', 60, 1);
  await ingest('ALARM', 5, 3);
  expect(await server.incidents()).toHaveLength(1);
});
