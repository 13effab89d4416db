// @module-tag slow
import { expect, test } from 'vitest';
import { addChannel, listButtons, setUpSlack, startReceiver } from '../../../support/server/channels.ts';
import { sendLastLine } from '../../../support/server/crash-messages.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval, siteUrl } from '../../../support/server/test-server.ts';

test("a crashing pod's last line reaches email and Slack without its data", async () => {
  const sent = await sendLastLine('FATAL invalid value "captrue" for PAYMENT_MODE in {db 5432 orders marmalade}');
  for (const text of Object.values(sent)) expect(text).not.toContain('marmalade');
  for (const text of [sent.email, sent.slack]) expect(text).toContain('invalid value "captrue" for PAYMENT_MODE');
});

test('a request that is too long for Slack is shortened, and can only be rejected there', async () => {
  const server = await startTestServer({ usersWithEmail: [] });
  const slack = await setUpSlack(server);
  const { incident } = await server.openApprovalRequest();
  const body = { command: 'comment', text: '接続を確認してください。'.repeat(40) };
  for (let count = 0; count < 9; count++)
    await server.send('POST', `/api/v1/incidents/${incident}/commands`, { as: 'bob', body });
  await server.drain();
  const message = slack.bodies('/chat.update').at(-1);
  expect(Buffer.byteLength(message?.blocks ?? '')).toBeLessThan(11_000);
  expect(message?.blocks).toMatch(new RegExp(`Why.*Fix.*is shortened.*${siteUrl}/incidents/${incident}`));
  expect(listButtons(message).map(({ action_id }) => action_id)).toEqual(['rejected']);
});

test('a channel that refuses a message for its size gets a shorter one with the link', async () => {
  const server = await startTestServer({ usersWithEmail: [] });
  const receiver = await setUpSlack(server);
  const events = ['approval_requested'];
  await addChannel(server, 'teams', `${receiver.url}/teams`, { type: 'teams' });
  await addChannel(server, 'hook', `whsec_${'a'.repeat(32)}`, { type: 'webhook', url: `${receiver.url}/hook`, events });
  receiver.reply.maxLength = 1000;
  const { incident } = await server.openApprovalRequest();
  await server.drain();
  for (const path of ['/chat.postMessage', '/teams', '/hook']) {
    const sent = JSON.stringify(receiver.bodies(path));
    for (const part of ['is shortened', `${siteUrl}/incidents/${incident}`]) expect(sent, path).toContain(part);
    expect(sent, path).not.toContain('approved');
  }
});

test('PagerDuty gets one page with the link if it refuses the whole alert', async () => {
  const server = await startTestServer({ usersWithEmail: [] });
  const pager = await startReceiver();
  await addChannel(server, 'pd', 'key', { type: 'pagerduty', url: `${pager.url}/pd`, events: ['approval_requested'] });
  pager.reply.maxLength = 650;
  const { incident } = await server.openApprovalRequest();
  await server.drain();
  expect(pager.bodies('/pd')).toMatchObject([
    {
      event_action: 'trigger',
      links: [{ href: `${siteUrl}/incidents/${incident}` }],
      payload: { custom_details: { Note: expect.stringContaining('is shortened') } },
    },
  ]);
});

test.for([
  { isDecided: false, reminders: [expect.stringContaining('1 of 2 approvals')] },
  { isDecided: true, reminders: [] },
])('a late reminder says what is true when it is sent (decided: $isDecided)', async ({ isDecided, reminders }) => {
  const approvals = { low: 2, medium: 2, high: 2, critical: 2 };
  const server = await startTestServer({
    config: (config) => ({ ...config, workflow: { ...config.workflow, approvals, reminderSeconds: [60] } }),
  });
  const slack = await setUpSlack(server);
  await server.deliver(buildAlertmanagerPayload({ namespace: 'shop', deployment: 'cart', severity: 'warning' }));
  const request = await server.until('a request', () => findPendingApproval(server));
  slack.reply.status = 503;
  await server.until('the reminder', async () => slack.received.find(({ status }) => status === 503));
  server.advance(1);
  const body = { verdict: 'approved', planHash: request.planHash };
  for (const as of isDecided ? (['ada', 'bob'] as const) : (['ada'] as const))
    await server.decide(request, { as, body });
  slack.reply.status = 200;
  slack.received.length = 0;
  await server.until('the update', async () => slack.bodies('/chat.update')[0]);
  const posts = slack.bodies('/chat.postMessage').filter(({ text }) => text?.startsWith('Still waiting'));
  expect(posts.map(({ blocks }) => blocks)).toEqual(reminders);
});
