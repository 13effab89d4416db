import { expect, test } from 'vitest';
import { parseDelivery } from '../../../../src/core/alerts/parse-delivery.ts';
import { encodeJson, receivedAt } from '../../../support/builders/alert-payloads.ts';

const read = (mapping: string, payload: object) =>
  parseDelivery({ source: 'generic', mapping, bytes: encodeJson(payload), contentType: 'application/json', receivedAt })
    .alerts;
const resource = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const changedAt = '2026-11-20T03:10:00.000Z';
const seconds = Date.parse(changedAt) / 1000;

const heartbeat = { status: 0, time: '2026-11-20 03:10:00.000', msg: 'timeout' };
const tags = [
  { name: 'namespace', value: 'shop' },
  { name: 'deployment', value: 'cart' },
];
const kuma = { heartbeat, monitor: { id: 7, name: 'Cart', url: 'https://', hostname: null, tags }, msg: 'Down' };
const nagios = { notification_type: 'PROBLEM', host_name: 'db-1', service_name: 'Disk', state: 'CRITICAL' };
const robot = { monitorID: '7', monitorFriendlyName: 'Cart', alertType: '1', alertDateTime: `${seconds}` };
const event = { message: 'count()=31', key: null, priority: 3, group_by_fields: { host: 'a' }, fields: {} };
const graylog = { event_definition_id: 'd1', event_definition_title: 'Errors', event };

test.each<[string, object, object, object, object]>([
  [
    'uptime-kuma',
    kuma,
    { title: 'Cart', senderId: '7', description: 'timeout', resource, changedAt },
    { heartbeat: { ...heartbeat, status: 1 } },
    { monitor: { id: 8, name: 'Cart' } },
  ],
  [
    'elastic',
    {
      rule: { id: 'r1', name: 'Latency', tags: 'namespace:shop,deployment:cart', url: '' },
      alert: { id: 'eu', actionGroup: 'threshold met' },
      context: { reason: '', message: 'Above 2 s' },
      date: changedAt,
    },
    { title: 'Latency', description: 'Above 2 s', resource, changedAt },
    { alert: { id: 'eu', actionGroup: 'recovered' } },
    { alert: { id: 'us', actionGroup: 'threshold met' } },
  ],
  [
    'zabbix',
    {
      event_id: '91',
      event_name: 'Load is high',
      event_value: '1',
      event_nseverity: '4',
      event_tags: tags.map(({ name, value }) => ({ tag: name, value })),
    },
    { title: 'Load is high', severity: 'high', resource },
    { event_value: 0 },
    { event_id: '92' },
  ],
  [
    'nagios',
    nagios,
    { title: 'Disk on db-1', severity: 'critical', resource: { kind: 'Host', name: 'db-1' } },
    { notification_type: 'RECOVERY', state: 'OK' },
    { service_name: 'Load' },
  ],
  [
    'icinga',
    { notification_type: 'PROBLEM', host_name: 'db-1', state: 'DOWN', timestamp: `${seconds}` },
    { title: 'Host db-1 is down', changedAt },
    { notification_type: 'FLAPPINGEND', state: 'UP' },
    { host_name: 'db-2' },
  ],
  [
    'pingdom',
    {
      check_id: 7,
      check_name: 'Cart',
      current_state: 'DOWN',
      importance_level: 'HIGH',
      state_changed_timestamp: seconds,
    },
    { title: 'Cart', severity: 'high', changedAt },
    { current_state: 'UP' },
    { check_id: 8 },
  ],
  ['uptimerobot', robot, { title: 'Cart', changedAt }, { alertType: 2 }, { alertType: '3' }],
])('%s fires, resolves the same alert and keeps another apart', (name, payload, expected, recovery, other) => {
  const [alert] = read(name, payload);
  expect(alert).toMatchObject({ status: 'firing', ...expected });
  expect(read(name, { ...payload, ...recovery })).toMatchObject([{ status: 'resolved', senderId: alert?.senderId }]);
  const [another] = read(name, { ...payload, ...other });
  expect(another?.status).toBe('firing');
  expect(another?.senderId).not.toBe(alert?.senderId);
  expect(() => read(name, { unrelated: true })).toThrow('CEL expression');
});

test('graylog reports an occurrence for each group', () => {
  const [alert] = read('graylog', graylog);
  expect(alert).toMatchObject({ title: 'Errors', severity: 'high', oneShot: true, resource: { name: 'a' } });
  const [other] = read('graylog', { ...graylog, event: { ...event, group_by_fields: { host: 'b' } } });
  expect(other?.senderId).not.toBe(alert?.senderId);
});

test.each<[string, object, object[]]>([
  ['uptime-kuma', { heartbeat: null, monitor: null, msg: 'Mendgate Testing' }, []],
  ['uptime-kuma', { heartbeat: null, monitor: null, msg: 'The certificate expires in 7 days' }, [{ oneShot: true }]],
  ['uptime-kuma', { ...kuma, heartbeat: { ...heartbeat, status: 3 } }, []],
  ['nagios', { ...nagios, notification_type: 'DOWNTIMESTART' }, []],
  ['nagios', { ...nagios, notification_type: 'ACKNOWLEDGEMENT' }, [{ condition: 'acknowledged' }]],
  ['graylog', { ...graylog, event_definition_id: 'this-is-a-test-notification' }, []],
])('%s reads a message that is neither a failure nor a recovery: %#', (name, payload, expected) => {
  expect(read(name, payload)).toMatchObject(expected);
});
