// @module-tag slow
import { expect, test } from 'vitest';
import { checkCoverage } from '../../../../src/core/incidents/coverage.ts';
import { startAlarmServer } from '../../../support/server/alarms.ts';
import { tenant } from '../../../support/server/test-server.ts';

const cart = { cluster: 'demo', namespace: 'shop', resource: { kind: 'Deployment', name: 'cart' } };
const orders = { resource: { kind: 'AWS::DynamoDB::Table', name: 'orders' } };
const alarmName = 'prod-server-errors';
const inShop = (deployment: string) => ({
  '@resource.k8s.cluster.name': 'demo',
  '@resource.k8s.namespace.name': 'shop',
  '@resource.k8s.deployment.name': deployment,
});

test.each([
  [['promql', 'promql-contributor'], cart],
  [['promql-contributor', 'promql'], cart],
  [['promql-contributor', 'promql', 'promql-contributor'], cart],
  [['metrics-insights', 'metrics-insights-contributor'], orders],
  [['lambda-contributor'], orders],
])('the events %j open one incident at the contributor', async (files, location) => {
  const server = await startAlarmServer({ canRead: false });
  for (const [index, file] of files.entries()) await server.receive({ ...server.readEvent(file), id: `e${index}` });
  await server.pass(120);
  expect(await server.incidents()).toMatchObject([{ ...location, alerts: 1 }]);
  expect(await server.listSuppressed()).toEqual([]);
});

test('an alarm whose contributors never come opens an incident of its own', async () => {
  const server = await startAlarmServer({ canRead: false });
  await server.receive(server.readEvent('promql'));
  await server.pass(120);
  expect(await server.incidents()).toMatchObject([{ resource: { kind: 'AWS::CloudWatch::Alarm', name: alarmName } }]);
});

test('contributors and the query are looked up if no event states them, and end with the alarm', async () => {
  const server = await startAlarmServer();
  const Query = 'up{"@resource.k8s.namespace.name"="shop", "@resource.k8s.cluster.name"="demo"} == 0';
  server.cloudWatch.alarms[alarmName] = { EvaluationCriteria: { PromQLCriteria: { Query } } };
  server.cloudWatch.contributors = [{ id: 'a1', '@resource.k8s.deployment.name': 'cart' }];
  await server.receive(server.buildEvent('promql', { configuration: {} }));
  const { id } = await server.incident();
  expect(await server.get(`incidents/${id}`)).toMatchObject({
    incident: cart,
    alerts: [{ alert: { alarm: { query: Query } } }],
  });
  server.advance(5);
  await server.receive(server.buildEvent('promql', { configuration: {} }, { value: 'OK', timestamp: server.now() }));
  expect(await server.incidents()).toMatchObject([{ alerts: 1, resolvedAlerts: 1 }]);
});

test.each([{}, { configuration: {} }])(
  'a contributor that arrives after its alarm (%j) has resolved opens nothing, unless it fires again',
  async (detail) => {
    const server = await startAlarmServer({ canRead: false });
    server.advance(60);
    await server.receive(server.buildEvent('promql', detail, { value: 'OK', timestamp: server.now() }));
    await server.receive(server.readEvent('promql-contributor'), server.readEvent('promql'));
    await server.pass(120);
    expect(await server.incidents()).toEqual([]);
    await server.receive(server.buildEvent('promql-contributor', {}, { timestamp: server.now() }));
    expect(await server.incidents()).toMatchObject([cart]);
  },
);

test.each(['promql', 'promql-contributor'])(
  'a resolution (%s) that is dated in the future does not hide a contributor',
  async (file) => {
    const server = await startAlarmServer({ canRead: false });
    await server.receive(server.buildEvent(file, {}, { value: 'OK', timestamp: '2099-01-01T00:00:00.000+0000' }));
    server.advance(60);
    await server.receive(server.buildEvent('promql-contributor', {}, { timestamp: server.now() }));
    expect(await server.incidents()).toMatchObject([cart]);
  },
);

test('the contributor of an earlier firing whose end is missing does not hide the alarm', async () => {
  const server = await startAlarmServer({ canRead: false });
  await server.receive(server.readEvent('promql-contributor'));
  await server.pass(3600);
  await server.receive(server.buildEvent('promql', {}, { timestamp: server.now() }));
  await server.pass(120);
  expect((await server.incidents()).map(({ resource }) => resource?.name).sort()).toEqual(['cart', alarmName]);
});

test('a contributor that is looked up counts even if it began before the alarm last stopped firing', async () => {
  const server = await startAlarmServer();
  server.cloudWatch.alarms[alarmName] = {};
  server.cloudWatch.contributors = [{ id: 'a1', since: server.now(), ...inShop('cart') }];
  for (const value of ['INSUFFICIENT_DATA', 'ALARM']) {
    server.advance(60);
    await server.receive(server.buildEvent('promql', {}, { value, timestamp: server.now() }));
  }
  expect(await server.incidents()).toMatchObject([cart]);
});

test('contributors whose long IDs begin alike stay apart', async () => {
  const server = await startAlarmServer({ canRead: false });
  for (const name of ['cart', 'web']) {
    const alarmContributor = { id: 'x'.repeat(80) + name, attributes: inShop(name) };
    await server.receive(server.buildEvent('promql-contributor', { alarmContributor }));
  }
  expect(await server.incidents()).toHaveLength(2);
});

test('each contributor resolves by itself', async () => {
  const server = await startAlarmServer({ canRead: false });
  // In the namespace of cart, the two incidents would be merged.
  const attributes = { ...inShop('web'), '@resource.k8s.namespace.name': 'payments' };
  const web = { alarmContributor: { id: 'b2', attributes } };
  await server.receive(server.readEvent('promql-contributor'), server.buildEvent('promql-contributor', web));
  server.advance(5);
  await server.receive(server.buildEvent('promql-contributor', web, { value: 'OK', timestamp: server.now() }));
  const resolved = (await server.incidents()).map(({ workload, resolvedAlerts = 0 }) => [workload, resolvedAlerts]);
  expect(Object.fromEntries(resolved)).toEqual({ cart: 0, web: 1 });
});

test('the contributor of a muted alarm is investigated at its location when the window ends', async () => {
  const server = await startAlarmServer({ canRead: false });
  const { muteDetail } = server.readEvent('muted').detail;
  await server.receive(...['promql', 'promql-contributor'].map((file) => server.buildEvent(file, { muteDetail })));
  await server.pass(3600);
  expect(await server.incidents()).toEqual([]);
  await server.pass(3600);
  expect(await server.incidents()).toMatchObject([cart]);
});

test('the contributor of a muted alarm is suppressed even if its event does not name the rule', async () => {
  const server = await startAlarmServer();
  server.cloudWatch.alarms[alarmName] = {};
  server.cloudWatch.mutes[alarmName] = 'patching';
  await server.receive(server.readEvent('promql-contributor'));
  expect(await server.incidents()).toEqual([]);
  expect(await server.listSuppressed()).toMatchObject([{ reason: 'The alarm is muted by the rule patching' }]);
});

test('the check of alarms does not ask to change one that its contributors will locate', async () => {
  const server = await startAlarmServer();
  const [{ expression }] = server.readEvent('metrics-insights').detail.configuration.metrics;
  server.cloudWatch.alarms = {
    down: { EvaluationCriteria: { PromQLCriteria: { Query: 'up == 0' } } },
    throttled: { Metrics: [{ Id: 'q1', Expression: expression }] },
  };
  const located = { resource: 'the resources of its contributors, when they fire', missing: [] };
  expect((await checkCoverage(server.ports, tenant)).items).toMatchObject([located, located]);
});

test('300 contributors open eleven incidents, and their events share one lookup', async () => {
  const server = await startAlarmServer();
  server.cloudWatch.alarms[alarmName] = { AlarmActions: ['arn:aws:sns:eu-west-1:111122223333:on-call'] };
  const contributors = Array.from({ length: 300 }, (_, index) => ({ id: `c${index}`, ...inShop(`app-${index % 30}`) }));
  server.cloudWatch.contributors = contributors;
  const events = contributors
    .slice(0, 40)
    .map(({ id, ...attributes }) => server.buildEvent('promql-contributor', { alarmContributor: { id, attributes } }));
  // The investigations would read the alarm too.
  await server.ingest(server.readEvent('promql'), ...events);
  const sizes = (await server.incidents()).map(({ alerts }) => alerts).sort((a, b) => a - b);
  expect(sizes).toEqual([...Array(10).fill(10), 200]);
  const lookups = server.calls.map(({ operation }) => operation).filter((name) => name.startsWith('DescribeAlarm'));
  expect(lookups).toEqual(['DescribeAlarms', 'DescribeAlarmContributors']);
});
