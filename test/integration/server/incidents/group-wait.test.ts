// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { addChannel, listButtons, setUpSlack } from '../../../support/server/channels.ts';
import { buildAlertmanagerPayload } from '../../../support/server/http.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { startServerWithLlm } from '../../../support/server/reasoning.ts';
import { findPendingApproval, type TestServer } from '../../../support/server/test-server.ts';
import { inAssistantMode } from '../../../support/server/user-steps.ts';

const autoApprove = (config: DefaultConfig): DefaultConfig => ({
  ...config,
  policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' },
  autonomy: { ...config.autonomy, minConfidence: 0.5 },
});

function runFor(server: TestServer, seconds: number) {
  const end = addSeconds(server.now(), seconds);
  return server.until(`${seconds} seconds`, async () => server.now() >= end || undefined);
}

test('a request follows its alert without any wait, also in a storm', async () => {
  const server = await startLifecycleServer();
  for (const deployment of ['a', 'b', 'c']) await server.fire({ ...unexplained, deployment });
  await server.fire(cart);
  expect(await findPendingApproval(server)).toMatchObject({ openedAt: server.now() });
  expect(server.mailbox.at(-1)?.text).toContain('/decide#');
});

test('from the third incident of a storm on, one without a fix is diagnosed again before anybody is told', async () => {
  const server = await startLifecycleServer();
  const listStatuses = async () =>
    Object.fromEntries((await server.incidents()).map(({ workload, status }) => [workload, status]));
  for (const deployment of ['a', 'b', 'c']) await server.fire({ ...unexplained, deployment });
  expect(await listStatuses()).toEqual({ a: 'escalated', b: 'escalated', c: 'open' });
  await server.pass(19);
  expect(server.mailbox).toHaveLength(2);
  await server.pass(1);
  expect(server.mailbox).toHaveLength(3);

  await server.fire({ ...unexplained, deployment: 'd' });
  expect(await listStatuses(), 'the storm is over').toMatchObject({ c: 'escalated', d: 'escalated' });
});

/** Lets every namespace such as `shop-a` have what the demo cluster has in `shop`. */
function withCopiesOfShop(ports: Ports): Ports {
  const rename = <T>(value: T, from: string, to: string): T =>
    value && JSON.parse(JSON.stringify(value).replaceAll(`"${from}"`, `"${to}"`));
  const copy =
    <Args extends unknown[], Result>(read: (...args: Args) => Promise<Result>) =>
    async (...args: Args) => {
      const [namespace] = /(?<=")shop-\w(?=")/.exec(JSON.stringify(args)) ?? [];
      if (namespace === undefined) return read(...args);
      return rename(await read(...(args.map((arg) => rename(arg, namespace, 'shop')) as Args)), 'shop', namespace);
    };
  const open: Ports['clusters']['open'] = async (...args) => {
    const client = await ports.clusters.open(...args);
    return { ...client, list: copy(client.list), get: copy(client.get), logs: copy(client.logs) };
  };
  return { ...ports, clusters: withRedactionKey({ open }, ports.secrets) };
}

test('incidents with faults of their own in unrelated namespaces are no storm, and ask the model at once', async () => {
  const { server, requests } = await startServerWithLlm({}, { wrapPorts: withCopiesOfShop });
  const namespaces = ['shop-a', 'shop-b', 'shop-c', 'shop-d'];
  for (const namespace of namespaces) {
    await server.deliver(buildAlertmanagerPayload({ ...cart, namespace }));
    await server.drain();
    expect(requests.at(-1)?.messages[0]?.text).toContain(`Its namespace is ${namespace}.`);
  }
  expect(await server.incidents()).toMatchObject(namespaces.map(() => ({ openedAt: server.now() })));
});

test('ignored alerts open one incident, and one that joins them is investigated', async () => {
  const server = await startLifecycleServer();
  for (const route of ['/a', '/b', '/c']) await server.fire({ ...cart, alertname: 'TestAlert', route });
  await server.fire(cart);
  const { openedAt, alerts } = await server.reach('waiting');
  expect([alerts, secondsBetween(openedAt, server.now())]).toEqual([4, 20]);
});

test('an unattended run waits for the end of the group wait', async () => {
  const server = await startLifecycleServer({ config: autoApprove });
  await server.fire(cart);
  const firedAt = server.now();
  await server.untilApplied();
  expect(secondsBetween(firedAt, server.now())).toBe(20);
});

test.for([
  ['an approval', undefined, 1],
  ['a user to run it', inAssistantMode, 1],
  ['an unattended run', autoApprove, 0],
] as const)(
  'an alert that resolves in ten seconds withdraws a plan that waits for %s',
  async ([, config, requests]) => {
    const server = await startLifecycleServer({ ...(config && { config }) });
    await server.fire(cart);
    await server.pass(9);
    // The cluster still shows the fault, which would keep an older incident open.
    await server.resolve(cart);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
    expect(await findPendingApproval(server)).toBeUndefined();
    await runFor(server, 120);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
    expect(server.published.filter(({ event }) => event === 'approval_requested')).toHaveLength(requests);
    expect(server.appliedCount()).toBe(0);
  },
);

test('an alert that joins an escalation is investigated after the group wait, and only edits its message', async () => {
  const server = await startLifecycleServer();
  const slack = await setUpSlack(server);
  await server.fire(unexplained);
  await server.fire({ ...unexplained, alertname: 'Down', severity: 'critical' });
  await server.reach('escalated');
  expect((await server.incident()).triage?.summary).toContain('2 alerts firing');
  expect(slack.bodies('/chat.postMessage')).toHaveLength(1);
  expect(slack.bodies('/chat.update')).toMatchObject([{ ts: '1.0', blocks: expect.stringContaining('critical') }]);
  expect(server.mailbox).toHaveLength(1);
});

describe('while an investigation continues after the finding of the rules', () => {
  const alert = { ...cart, severity: 'warning' };

  /** Holds the investigation up at the search for knowledge, which comes between the rules and the model. */
  async function start(routing = {}) {
    const [reached, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const wrapPorts = (ports: Ports): Ports => {
      const write: Ports['store']['write'] = async (writes) => {
        if (writes.some((item) => 'put' in item && item.put.sk === 'REASONING')) {
          reached.resolve();
          await held.promise;
        }
        return ports.store.write(writes);
      };
      return { ...ports, store: { ...ports.store, write } };
    };
    const server = await startLifecycleServer({ wrapPorts });
    const receiver = await setUpSlack(server, routing);
    await addChannel(server, 'teams', `${receiver.url}/teams`, { type: 'teams' });
    const investigation = server.fire(alert);
    const finish = () => {
      held.resolve();
      return investigation;
    };
    onTestFinished(finish);
    await reached.promise;
    await server.drain();
    await server.pass(2);
    return { server, receiver, finish };
  }

  test('Slack alone shows it, and the request then takes its place', async () => {
    const { server, receiver, finish } = await start();
    expect(receiver.received.map(({ path }) => path)).toEqual(['/chat.postMessage']);
    expect(receiver.bodies('/chat.postMessage')[0]?.text).toMatch(/^Still being investigated: .*memory/i);
    expect(server.mailbox).toEqual([]);

    await finish();
    expect(receiver.bodies('/chat.postMessage')).toHaveLength(1);
    const edit = receiver.bodies('/chat.update').at(-1);
    expect(edit).toMatchObject({ ts: '1.0', text: expect.stringMatching(/^Approval/) });
    expect(listButtons(edit)).toHaveLength(2);
    expect([server.mailbox.length, receiver.bodies('/teams').length]).toEqual([1, 1]);
  });

  test('the request is posted if somebody has deleted that message', async () => {
    const { receiver, finish } = await start();
    receiver.http.prependListener('request', ({ url }) => {
      receiver.reply.body = url === '/chat.update' ? { ok: false, error: 'message_not_found' } : {};
    });
    await finish();
    expect(listButtons(receiver.bodies('/chat.postMessage')[1])).toHaveLength(2);
  });

  test('the message says so if the alert resolves', async () => {
    const { server, receiver } = await start();
    await server.resolve(alert);
    expect(receiver.bodies('/chat.postMessage')).toHaveLength(1);
    expect(receiver.bodies('/chat.update').at(-1)?.text).toMatch(/^Closed/);
  });

  test.for([{ minSeverity: 'critical' }, { events: ['escalated'] }])(
    'a channel for %j gets nothing',
    async (routing) => {
      const { receiver, finish } = await start(routing);
      await finish();
      expect(receiver.received.map(({ path }) => path)).toEqual(['/teams']);
    },
  );
});
