// @module-tag slow
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { loadApprovalDetails } from '../../../../src/core/incidents/approval-details.ts';
import { listChoices } from '../../../../src/core/notifications/channels/message.ts';
import {
  buildClick,
  findLinkCode,
  listButtons,
  type SlackButton,
  setUpSlack,
  signClick,
} from '../../../support/server/channels.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, type TestUserName } from '../../../support/server/test-server.ts';

const path = '/slack/default/channel-ops';

async function setUp() {
  const server = await startTestServer({
    usersWithEmail: [],
    config: (config) => ({
      ...config,
      workflow: { ...config.workflow, approvals: { low: 2, medium: 2, high: 2, critical: 2 } },
    }),
  });
  const slack = await setUpSlack(server);
  const request = await server.openApprovalRequest();
  const [approve, reject] = listButtons(slack.bodies('/chat.postMessage')[0]);
  const click = async (member: string, button: SlackButton | undefined) => {
    expect((await server.send('POST', path, signClick(buildClick(member, button), server.now()))).body).toEqual({});
    const reply = slack.bodies('/chat.postEphemeral').at(-1);
    expect(reply?.user).toBe(member);
    return { text: reply?.text, confirm: listButtons(reply)[0] };
  };
  const link = (as: TestUserName) =>
    server.send('POST', '/api/v1/slack-link', { as, body: { code: findLinkCode(slack) } });
  expect((await click('UADA', approve)).text).toContain('not linked');
  expect((await link('ada')).body).toEqual({ account: 'T100-UADA' });
  return { server, slack, request, approve, reject, click, link };
}

test('a linked user approves, the message follows a decision made elsewhere, and the outcome joins the thread', async () => {
  const { server, slack, request, approve, click } = await setUp();
  const shown = slack.bodies('/chat.postMessage')[0]?.blocks;
  for (const part of ['Why', 'Routine', '2 of ada, bob, owner', '"type":"date"', '\\n+']) expect(shown).toContain(part);

  const { confirm } = await click('UADA', approve);
  expect((await click('UADA', confirm)).text).toContain('needs more approvals');
  expect((await click('UADA', confirm)).text).toContain('used or expired');
  await server.drain();
  expect(slack.bodies('/chat.update').at(-1)?.blocks).toContain('1 of bob, owner');

  await server.decide(request, { as: 'bob', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the end', () => findEndedIncident(server));
  const updated = slack.bodies('/chat.update').at(-1);
  expect(updated).toMatchObject({ ts: '1.0', text: expect.stringMatching(/^Approved/) });
  expect(listButtons(updated)).toEqual([]);
  expect(slack.bodies('/chat.postMessage')).toMatchObject([
    {},
    { thread_ts: '1.0', text: expect.stringMatching(/^Recovered/) },
  ]);
  expect((await click('UADA', approve)).text).toContain('already decided');
  expect(server.published.find(({ event }) => event === 'decision_made')?.actor).toEqual({
    kind: 'user',
    id: 'ada',
    via: 'Slack',
  });
  expect(server.errors).toEqual([]);
});

test('a comment that is newer than the message or its confirmation is shown before a click approves', async () => {
  const { server, slack, request, approve, click } = await setUp();
  const early = await click('UADA', approve);
  const body = { command: 'comment', text: 'Do not approve <!channel> https://evil.example' };
  await server.send('POST', `/api/v1/incidents/${request.incident}/commands`, { as: 'bob', body });
  expect((await click('UADA', early.confirm)).text).toContain('a teammate has commented');
  await server.drain();
  expect(slack.bodies('/chat.update').at(-1)?.blocks).toMatch(
    /Why.*preformatted.*bob commented.*Do not approve.*Still needed.*"actions"/,
  );

  const { text, confirm } = await click('UADA', approve);
  expect(text).toContain('Do not approve &lt;!channel&gt; https[:]//evil.example');
  expect((await click('UADA', confirm)).text).toContain('needs more approvals');
});

test('offers no approval of a plan whose warnings do not fit in the message', async () => {
  const { server, request } = await setUp();
  const details = await loadApprovalDetails(server.ports, { ...request, kind: 'plan_approval' });
  const offer = (length: number) =>
    listChoices({ ...details, dryRun: details.dryRun && { ...details.dryRun, warnings: ['risk '.repeat(length)] } });
  expect(offer(200)).toMatchObject([{ verdict: 'approved' }, { verdict: 'rejected' }]);
  expect(offer(600)).toMatchObject([{ verdict: 'rejected' }]);
});

test('forged, replayed, outdated and borrowed clicks decide nothing', async () => {
  const { server, slack, request, approve, reject, click, link } = await setUp();
  expectProblem(await link('bob'), 422, 'Unprocessable');
  const payload = buildClick('UADA', approve);
  const signed = signClick(payload, server.now());
  for (const forged of [
    signClick(payload, server.now(), 'another secret'),
    signClick(payload, addSeconds(server.now(), -301)),
    { ...signed, body: signed.body.replace('UADA', 'UBOB') },
  ])
    expectProblem(await server.send('POST', path, forged), 401, 'Unauthorized');
  expectProblem(await server.send('POST', '/slack/other/channel-ops', signed), 401, 'Unauthorized');
  expect((await server.send('POST', path, signed)).status).toBe(200);
  expectProblem(await server.send('POST', path, signed), 409, 'Conflict');
  const outdated = { action_id: 'approved', value: approve?.value.replace(request.planHash, '0'.repeat(64)) ?? '' };
  expect((await click('UADA', outdated)).text).toContain('plan has changed');

  // An owner can sign any click, but sees only their own confirmation code.
  await click('UOWNER', approve);
  await link('owner');
  const own = await click('UOWNER', approve);
  await click('UADA', approve);
  expect((await click('UADA', own.confirm)).text).toContain('used or expired');

  // Nor can they link an account through a sign-in link that they issued.
  await click('USPARE', approve);
  const { body: issued } = await server.send('POST', '/api/v1/users/bob/sign-in-link', { as: 'owner' });
  const browser = { origin: server.address, 'x-mendgate': 'console' };
  const code = /#([\w-]+)/.exec(JSON.stringify(issued))?.[1];
  const session = await server.send('POST', '/api/v1/session', { headers: browser, body: { code } });
  const headers = { ...browser, cookie: session.headers['set-cookie']?.[0]?.split(';')[0] ?? '' };
  const borrowed = await server.send('POST', '/api/v1/slack-link', { headers, body: { code: findLinkCode(slack) } });
  expect(expectProblem(borrowed, 403, 'Forbidden').detail).toContain('another user issued');

  const late = await click('UADA', reject);
  server.advance(601);
  expect((await click('UADA', late.confirm)).text).toContain('used or expired');
  const { confirm } = await click('UADA', approve);
  await server.send('DELETE', '/api/v1/slack-link', { as: 'ada' });
  expect((await click('UADA', confirm)).text).toContain('not linked');
  expect((await link('ada')).status).toBe(200);
  const { etag = '' } = (await server.send('GET', '/api/v1/users/ada', { as: 'owner' })).headers;
  const body = { roles: ['approver'], email: 'other@example.com' };
  await server.send('PUT', '/api/v1/users/ada', { as: 'owner', headers: { 'if-match': etag }, body });
  expect((await click('UADA', approve)).text).toContain('not linked');
  expect(await server.approvalRequest()).toMatchObject({ status: 'pending', approvals: [] });
});

test('Socket Mode reports a bad token, then connects, takes a decision and closes when it is flooded', async () => {
  const { server, slack, reject, click } = await setUp();
  onTestFinished(() => server.slackSockets.stop());
  const readStatus = async () => JSON.stringify((await server.send('GET', '/api/v1/channels', { as: 'owner' })).body);
  slack.reply.body = { ok: false, error: 'invalid_auth' };
  await server.slackSockets.start();
  expect(await readStatus()).toContain('invalid_auth');

  slack.reply.body = {};
  const sockets = new WebSocketServer({ server: slack.http }).on('connection', (peer) => peer.send('{"type":"hello"}'));
  const [[socket]] = await Promise.all([once(sockets, 'connection'), server.slackSockets.start()]);
  expect(await readStatus()).not.toContain('invalid_auth');
  const { confirm } = await click('UADA', reject);
  socket.send(JSON.stringify({ type: 'interactive', envelope_id: 'e1', payload: buildClick('UADA', confirm) }));
  expect(JSON.parse((await once(socket, 'message'))[0])).toMatchObject({ envelope_id: 'e1' });
  await expect.poll(() => slack.received.at(-1)?.body.text, { timeout: 20_000 }).toContain('is rejected');
  for (let count = 0; count < 1000; count++) socket.send('{"type":"events_api","payload":{"event":{"type":"a"}}}');
  await once(socket, 'close');
});

test('an approval from Slack stops counting when the account is unlinked', async () => {
  const { server, request, approve, click } = await setUp();
  await click('UADA', (await click('UADA', approve)).confirm);
  await server.send('DELETE', '/api/v1/slack-link', { as: 'ada' });
  const second = await server.decide(request, { as: 'bob', body: { verdict: 'approved', planHash: request.planHash } });
  expect(second.body).toMatchObject({ status: 'pending', approvals: 1 });
});

test("the channel's status says what to do if Slack does not answer", async () => {
  const server = await startTestServer({ usersWithEmail: [] });
  const slack = await setUpSlack(server);
  slack.http.on('connection', (socket) => socket.destroy()).closeAllConnections();
  await server.openApprovalRequest();
  const { body } = await server.send('GET', '/api/v1/channels', { as: 'owner' });
  expect(JSON.stringify(body)).toContain('Allow outbound HTTPS to slack.com');
});
