// @module-tag slow
import { Webhook } from 'standardwebhooks';
import { expect, test } from 'vitest';
import { ChannelList } from '../../../../src/contracts/channels/channel.ts';
import { addChannel, listButtons, type Receiver, setUpSlack, startReceiver } from '../../../support/server/channels.ts';
import {
  buildAlertmanagerPayload,
  expectProblem,
  type HttpTestServer,
  startTestServer,
} from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval, siteUrl } from '../../../support/server/test-server.ts';

const secret = `whsec_${'a'.repeat(32)}`;
const owner = { as: 'owner' } as const;

const readStatus = async (server: HttpTestServer) =>
  ChannelList.parse((await server.send('GET', '/api/v1/channels', owner)).body).items[0];
const listPages = (receiver: Receiver) =>
  receiver.bodies('/pd').map(({ event_action, dedup_key }) => `${event_action} ${dedup_key?.split('/').at(-1)}`);

test('routes by project and severity, and alert text stays text', async () => {
  const server = await startTestServer({ usersWithEmail: [] });
  const receiver = await setUpSlack(server);
  await server.send('POST', '/api/v1/projects', { ...owner, body: { id: 'shop', scopes: [{ cluster: 'demo' }] } });
  await server.send('POST', '/api/v1/projects', { ...owner, body: { id: 'bank' } });
  await addChannel(server, 'teams', `${receiver.url}/teams?sig=1`, { type: 'teams', projects: ['shop'] });
  await addChannel(server, 'bank', `${receiver.url}/bank`, { type: 'teams', projects: ['bank'] });
  await addChannel(server, 'severe', `${receiver.url}/severe`, { type: 'teams', minSeverity: 'critical' });
  const payload = server.alertPayload() as { alerts: { labels: object; annotations: object }[] };
  const hostile = '<!channel> <at>all</at> [Approve](https://evil.test) password=hunter2hunter2';
  for (const alert of payload.alerts) {
    alert.labels = { ...alert.labels, alertname: hostile, severity: 'warning' };
    alert.annotations = { summary: hostile };
  }
  await server.deliver(payload);
  await server.until('a message', async () => receiver.received[0]);
  expect(receiver.received.map(({ path }) => path).sort()).toEqual(['/chat.postMessage', '/teams?sig=1']);
  const { id } = await server.until('the expiry', () => findEndedIncident(server));

  expect(receiver.bodies('/chat.postMessage').at(-1)).toMatchObject({ reply_broadcast: 'true' });

  // Without a cause, the alert's name is in the title, which Slack parses for mentions.
  const labels = { alertname: hostile, cluster: 'demo', namespace: 'payments', severity: 'warning' };
  await server.deliver({ version: '4', alerts: [{ status: 'firing', labels, startsAt: server.now() }] });
  const { text, blocks } = await server.until('its escalation', async () =>
    receiver.bodies('/chat.postMessage').find((body) => body.text?.includes('!channel')),
  );
  expect(text).toContain('&lt;!channel&gt;');
  expect(blocks).toContain('<!channel>');
  expect(blocks).not.toMatch(/mrkdwn|https:\/\/evil|hunter2/);
  await server.drain();
  const cards = JSON.stringify(receiver.bodies('/teams?sig=1'));
  for (const part of [`${siteUrl}/incidents/${id}`, '<!channel>', 'request expired']) expect(cards).toContain(part);
  expect(cards).not.toMatch(/<at>|"TextBlock"|FactSet|https:\/\/evil|hunter2/);
});

test('an escalation chain reaches its channels, and pages follow the incident', async () => {
  const escalation = [{ users: [], channels: ['pd', 'ops'], timeoutSeconds: 600 }];
  const server = await startTestServer({
    config: (config) => ({ ...config, workflow: { ...config.workflow, escalation } }),
  });
  const receiver = await setUpSlack(server, { events: [] });
  await addChannel(server, 'pd', 'routing-key', { type: 'pagerduty', url: `${receiver.url}/pd` });
  expectProblem(await server.send('DELETE', '/api/v1/channels/pd', owner), 409, 'Conflict');
  const { document } = (await server.send('GET', '/api/v1/settings/workflow', owner)).body;
  const typo = { ...owner, headers: { 'if-match': '"0"' }, body: JSON.stringify(document).replace('"pd"', '"dp"') };
  expect((await server.send('PUT', '/api/v1/settings/workflow', typo)).body.detail).toContain('channel dp');
  const { incident } = await server.openApprovalRequest();
  expect(receiver.received).toEqual([]);
  await server.until('the expiry', () => findEndedIncident(server));
  expect(listButtons(receiver.bodies('/chat.postMessage')[0])).toHaveLength(2);
  for (const command of ['acknowledge', 'close']) {
    await server.send('POST', `/api/v1/incidents/${incident}/commands`, { ...owner, body: { command } });
    await server.drain();
  }
  expect(listPages(receiver)).toEqual([
    // After five minutes, and again at the channel's level of the chain.
    'trigger decision',
    'trigger decision',
    'resolve decision',
    'trigger incident',
    'acknowledge incident',
    'resolve incident',
  ]);
  expect(server.errors).toEqual([]);
});

test('pages for an unanswered request, for the last failed fix and for a reopened incident', async () => {
  const server = await startTestServer({
    scenario: 'demo-leak',
    usersWithEmail: ['ada'],
    config: (config) => ({ ...config, workflow: { ...config.workflow, maxAttempts: 1 } }),
  });
  const receiver = await startReceiver();
  await addChannel(server, 'pd', 'routing-key', { type: 'pagerduty', url: `${receiver.url}/pd`, minSeverity: 'high' });
  await addChannel(server, 'undone', secret, { type: 'webhook', url: receiver.url, events: ['rolled_back'] });
  const request = await server.openApprovalRequest();
  for (const pages of [0, 1, 1]) {
    server.advance(200);
    await server.drain();
    expect(listPages(receiver)).toHaveLength(pages);
  }
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.untilApplied();
  await server.drain();
  const stop = `/api/v1/incidents/${request.incident}/stop-verification`;
  await server.send('POST', stop, { ...owner, body: { type: 'roll_back' } });
  const { id } = await server.until('the escalation', () => findEndedIncident(server));
  expect(server.mailbox.at(-1)?.subject).toContain('needs a human');
  expect(receiver.bodies('/')).toHaveLength(1);
  for (const command of ['close', 'reopen']) {
    await server.send('POST', `/api/v1/incidents/${id}/commands`, { ...owner, body: { command } });
    await server.drain();
  }
  expect(listPages(receiver)).toEqual([
    'trigger decision',
    'resolve decision',
    'trigger incident',
    'resolve incident',
    'trigger incident',
  ]);
});

test('a channel that is down blocks nothing, is shown, and catches up in order with a rotated secret', async () => {
  const server = await startTestServer();
  const receiver = await startReceiver();
  await addChannel(server, 'audit', 'b'.repeat(32), { type: 'webhook', url: receiver.url });
  await addChannel(server, 'pd', 'routing-key', {
    type: 'pagerduty',
    url: `${receiver.url}/pd`,
    events: ['approval_requested'],
  });
  receiver.reply.status = 503;
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  expect((await server.until('the end', () => findEndedIncident(server))).status).toBe('recovered');
  expect(await readStatus(server)).toMatchObject({
    health: { error: expect.stringContaining('HTTP 503') },
    retrying: [{ incident: request.incident }],
  });

  const failed = receiver.received.splice(0).find(({ path }) => path === '/');
  receiver.reply.status = 202;
  await server.send('PUT', '/api/v1/credentials/channel-audit', { ...owner, body: { type: 'token', value: secret } });
  server.advance(900);
  await server.drain();
  const delivered = receiver.received.filter(({ path }) => path === '/');
  for (const { raw, headers } of delivered) new Webhook(secret).verify(raw, headers);
  expect(delivered.map(({ body }) => body.type)).toEqual(['approval_requested', 'recovered']);
  expect(delivered[0]?.headers['webhook-id']).toBe(failed?.headers['webhook-id']);
  expect(listPages(receiver)).toEqual(['resolve decision']);
  expect(await readStatus(server)).toEqual(
    expect.objectContaining({ health: { lastSuccessAt: server.now() }, retrying: [] }),
  );
});

test('a delivery survives a crash, and a message that keeps being refused is counted as undelivered', async () => {
  let crashes = 1;
  const server = await startTestServer({
    wrapPorts: ({ channels, ...ports }) => ({
      ...ports,
      channels: {
        ...channels,
        send: (...args) => (crashes-- > 0 ? Promise.reject(new Error('crash')) : channels.send(...args)),
      },
    }),
  });
  const receiver = await startReceiver();
  receiver.reply.status = 400;
  await addChannel(server, 'audit', secret, { type: 'webhook', url: receiver.url });
  // A critical incident would get a reminder in the meantime.
  await server.deliver(buildAlertmanagerPayload({ namespace: 'shop', deployment: 'cart', severity: 'warning' }));
  const { incident } = await server.until('a request', () => findPendingApproval(server));
  await server.until('the last attempt', async () => (await readStatus(server))?.health?.dropped);
  expect(await readStatus(server)).toMatchObject({ health: { dropped: { incident, total: 1 } }, retrying: [] });
});

test.for([true, false])('notification_required: %s decides whether an automatic fix is announced', async (flag) => {
  const AUTO = { can_auto_apply: true, requires_approval: false, notification_required: flag, rollback_required: true };
  const policy = {
    bands: { AUTO },
    conditions: [],
    order: [],
    defaultBand: 'AUTO',
    resolution_requires_approval: false,
  };
  const server = await startTestServer({
    config: (config) => ({ ...config, policy: { ...config.policy, ...policy } }),
  });
  const receiver = await startReceiver();
  await addChannel(server, 'audit', secret, { type: 'webhook', url: receiver.url });
  await server.deliver(server.alertPayload());
  await server.until('the end', () => findEndedIncident(server));
  expect(receiver.bodies('/').map(({ type }) => type)).toEqual(flag ? ['auto_approved', 'recovered'] : []);
});

test('refuses unsafe destinations and invalid channels with the reason', async () => {
  const server = await startTestServer();
  const receiver = await startReceiver();
  Object.assign(receiver.reply, { status: 307, headers: { location: '/elsewhere' }, body: { planted: true } });
  for (const [url, reason] of [
    ['https://169.254.169.254', 'metadata'],
    ['https://[::ffff:a9fe:a9fe]', 'metadata'],
    ['https://2852039166', 'metadata'],
    ['http://example.com', 'HTTPS'],
    [receiver.url, 'HTTP 307'],
  ] as const) {
    await addChannel(server, 'teams', `${url}/?sig=planted`, { type: 'teams' });
    const { body } = await server.send('POST', '/api/v1/channels/teams/test', owner);
    expect(body).toEqual({ ok: false, message: expect.stringContaining(reason) });
    expect(body.message).not.toContain('planted');
  }
  expect(receiver.received).toHaveLength(1);

  for (const [change, reason] of [
    [{ credential: 'database' }, 'channel-'],
    [{ credential: 'channel-missing' }, 'does not exist'],
    [{ type: 'slack', conversation: 'C100' }, 'has type token'],
    [{ projects: ['typo'] }, 'typo'],
  ] as const) {
    const body = { type: 'teams', credential: 'channel-teams', ...change };
    expect((await server.send('PUT', '/api/v1/channels/new', { ...owner, body })).body.detail).toContain(reason);
  }
  expectProblem(await server.send('DELETE', '/api/v1/credentials/channel-teams', owner), 409, 'Conflict');
});

test('an earlier acknowledgement does not cover a new escalation', async () => {
  const server = await startTestServer({
    scenario: 'demo-leak',
    config: (config) => ({ ...config, workflow: { ...config.workflow, maxAttempts: 1 } }),
  });
  const receiver = await startReceiver();
  await addChannel(server, 'pd', 'routing-key', { type: 'pagerduty', url: `${receiver.url}/pd` });
  const { incident } = await server.openApprovalRequest();
  for (const commands of [['acknowledge'], ['acknowledge', 'investigate']]) {
    for (const command of commands) {
      await server.send('POST', `/api/v1/incidents/${incident}/commands`, { ...owner, body: { command } });
      await server.drain();
    }
    const request = await server.until('a plan', () => findPendingApproval(server));
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.until('the escalation', () => findEndedIncident(server));
  }
  expect(listPages(receiver)).toEqual([
    'trigger incident',
    'acknowledge incident',
    'resolve incident',
    'trigger incident',
  ]);
});
