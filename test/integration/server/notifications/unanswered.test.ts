// @module-tag slow
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addChannel, startReceiver } from '../../../support/server/channels.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

const hour = 3600;

test('an escalation is sent when the mail server and a channel return after 30 hours', async () => {
  let isDown = true;
  const server = await startLifecycleServer({
    async email() {
      if (isDown) throw new MendgateError('Unavailable', 'the mail server is down', 'Try again.');
      return 'sent';
    },
  });
  const receiver = await startReceiver();
  receiver.reply.status = 503;
  await addChannel(server, 'pager', 'routing-key', { type: 'pagerduty', url: receiver.url });
  await server.fire(unexplained);
  await server.reach('escalated');
  for (let seconds = 0; seconds < 30 * hour; seconds += 900) await server.pass(900);
  server.errors.length = 0;
  isDown = false;
  receiver.received.length = 0;
  receiver.reply.status = 202;
  await server.pass(900);
  expect(server.announced()).toEqual(['Escalated, needs a human']);
  expect(receiver.bodies('/')).toMatchObject([{ event_action: 'trigger' }]);
});

test.each(['an edit', 'another investigation'])(
  'a critical incident pages five minutes after its first request, although %s has replaced that',
  async (cause) => {
    const server = await startReviewServer();
    const first = await server.openApprovalRequest();
    const countPages = async () =>
      (await server.log(first.incident)).filter(({ event }) => event === 'approval_reminded').length;
    async function replace(memoryLimit: string) {
      if (cause === 'an edit') await server.edit(await server.approvalRequest(), { memoryLimit });
      else expect((await server.command(first.incident, 'investigate')).status).toBeLessThan(300);
      await server.nextRequest();
    }
    await server.pass(200);
    await replace('600Mi');
    expect(await countPages()).toBe(0);
    await server.pass(130);
    expect(await countPages()).toBe(1);
    // The next request must not page the user who has just responded.
    await replace('700Mi');
    await server.pass(130);
    expect(await countPages()).toBe(1);
  },
);

describe('a plan that nobody answers', () => {
  async function start() {
    const server = await startLifecycleServer();
    /** Sends an alert, lets any request for it expire, and returns whether there was one. */
    async function isAsked(severity = 'high') {
      const alert = { id: 'cart', title: cart.alertname, status: 'firing', severity, labels: cart };
      await server.deliver({ ...alert, changedAt: server.now() }, { path: '/webhooks/generic/generic' });
      for (let step = 0; step < 3; step++) await server.pass(60);
      const request = await findPendingApproval(server);
      await server.pass(4 * hour + 60);
      return request !== undefined;
    }
    return { ...server, isAsked };
  }

  test('is requested less and less often while its alert repeats', async () => {
    const server = await start();
    const asked: number[] = [];
    for (let hours = 0; hours <= 36; hours += 4) if (await server.isAsked()) asked.push(hours);
    expect(asked).toEqual([0, 12, 32]);
  });

  test('is requested again at once if its alert becomes more severe', async () => {
    const server = await start();
    expect([await server.isAsked(), await server.isAsked('critical')]).toEqual([true, true]);
    expect(await server.incidents()).toHaveLength(1);
  });
});
