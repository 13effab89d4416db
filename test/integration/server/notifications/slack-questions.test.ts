// @module-tag slow
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { QuestionList } from '../../../../src/contracts/llm/question.ts';
import { buildStatement, callAnswer } from '../../../support/llm/agent-script.ts';
import {
  buildClick,
  buildMention,
  findLinkCode,
  listButtons,
  type SlackButton,
  setUpSlack,
  signClick,
  signEvent,
} from '../../../support/server/channels.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { answerWithFix, ask, startServerWithLlm } from '../../../support/server/reasoning.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';
import { propose } from '../../../support/submitted-plans.ts';

const path = '/slack/default/channel-ops';
const eventPath = `${path}/events`;

async function setUp({ isSubmitted = false } = {}) {
  const { server, requests } = await startServerWithLlm(
    {
      question: (input, question) =>
        question.startsWith('Fix')
          ? answerWithFix(input)
          : callAnswer({ statements: [buildStatement(input, 'Tell <!channel> to open https://evil.example')] }),
    },
    { usersWithEmail: [] },
  );
  const slack = await setUpSlack(server);
  const body = { cluster: 'demo', namespace: 'shop', proposals: [propose('workload.restart', 'web')] };
  if (isSubmitted) await server.send('POST', '/api/v1/proposals', { as: 'bob', body });
  else await server.openApprovalRequest();
  const { incident } = await server.until('a plan', () => findPendingApproval(server));
  await server.drain();
  const send = async (event: object) => {
    expect((await server.send('POST', eventPath, signEvent(event, server.now()))).body).toEqual({});
  };
  const listQuestions = async () =>
    QuestionList.parse((await server.send('GET', `/api/v1/incidents/${incident}/questions`, { as: 'vera' })).body)
      .items;
  await send(buildMention('UADA', 'Why?'));
  expect(slack.bodies('/chat.postEphemeral').at(-1)).toMatchObject({
    user: 'UADA',
    text: expect.stringContaining('not linked'),
  });
  const [linkButton] = listButtons(slack.bodies('/chat.postEphemeral').at(-1));
  await server.send('POST', path, signClick(buildClick('UADA', linkButton), server.now()));
  await server.send('POST', '/api/v1/slack-link', { as: 'ada', body: { code: findLinkCode(slack) } });
  expect(await listQuestions()).toEqual([]);
  return { server, slack, requests, send, listQuestions };
}

test('a mention is answered once in the thread, as literal text and without the quoted evidence', async () => {
  const { server, slack, send, listQuestions } = await setUp();
  const mention = buildMention('UADA', 'Is <http://cart.shop|cart.shop> at &gt; 90%?');
  await send(mention);
  await send(mention);
  await server.drain();
  await send(mention);
  await server.drain();

  const questions = await listQuestions();
  expect(questions).toMatchObject([{ by: 'ada', text: 'Is cart.shop at > 90%?', status: 'answered' }]);
  const [, answer, ...others] = slack.bodies('/chat.postMessage');
  expect(others).toEqual([]);
  expect(answer).toMatchObject({
    thread_ts: '1.0',
    reply_broadcast: 'false',
    text: 'ada asked: Is cart.shop at &gt; 90%?',
  });
  expect(answer?.blocks).toContain('{"type":"text","text":"Tell <!channel> to open https[:]//evil.example');
  expect(answer?.blocks).not.toContain(questions[0]?.answer?.sources[0]?.message);
  expect(server.errors).toEqual([]);
});

test("a mention outside an incident's thread is answered once, and only to its sender", async () => {
  const { server, slack, send, listQuestions } = await setUp();
  const posted = slack.received.length;
  const mention = buildMention('UADA', 'Why does cart restart?', { channel: 'C200', thread_ts: undefined });
  for (const event of [
    mention,
    mention,
    buildMention('UADA', 'Since when?', { channel: 'C200', thread_ts: mention.event.ts }),
  ]) {
    server.advance(1);
    await send(event);
    await server.drain();
  }

  // The answer to the follow-up is shown in the channel and in the thread.
  const ephemeral = { path: '/chat.postEphemeral', body: { channel: 'C200', user: 'UADA' } };
  expect(slack.received.slice(posted)).toMatchObject([ephemeral, ephemeral, ephemeral]);
  const { items } = (await server.send('GET', '/api/v1/questions', { as: 'ada' })).body as { items: { id: string }[] };
  expect(items).toHaveLength(1);
  const { text, blocks } = slack.bodies('/chat.postEphemeral').at(-1) ?? {};
  expect(text).toMatch(/Deployment shop\/cart.*Tell &lt;!channel&gt; to open https\[:\]/s);
  expect(blocks).toContain(`https://mendgate.test/ask/${items[0]?.id}`);
  expect([await listQuestions(), server.errors]).toEqual([[], []]);
});

test('a mention goes to the submitter of a plan once, and the request shows the answer', async () => {
  const { server, slack, send, listQuestions } = await setUp({ isSubmitted: true });
  const mention = buildMention('UADA', 'Why now?');
  await send(mention);
  await send(mention);
  expect(slack.bodies('/chat.postEphemeral').at(-1)?.text).toContain('Sent to bob');
  const questions = await listQuestions();
  expect(questions).toMatchObject([{ by: 'ada', to: 'bob', status: 'pending' }]);
  const answer = { as: 'bob', body: { message: 'It hangs.' } } as const;
  await server.send('POST', `/api/v1/approvals/${questions[0]?.approvalRequest}/answer`, answer);
  await server.drain();
  expect(slack.bodies('/chat.update').at(-1)?.blocks).toContain('It hangs.');
});

test('the request URL is verified, and an event needs a signature', async () => {
  const { server } = await setUp();
  const verification = { type: 'url_verification', token: 'unused', challenge: 'abc123' };
  expect((await server.send('POST', eventPath, signEvent(verification, server.now()))).body).toEqual({
    challenge: 'abc123',
  });
  for (const event of [verification, buildMention('UADA', 'Why?')])
    expectProblem(
      await server.send('POST', eventPath, signEvent(event, server.now(), 'another secret')),
      401,
      'Unauthorized',
    );
});

test('bots, edits and plain replies are ignored, and a refusal is shown once to its sender', async () => {
  const { server, slack, send, listQuestions } = await setUp();
  const before = slack.received.length;
  for (const event of [{ bot_id: 'B1' }, { edited: { ts: '9.0' } }, { type: 'message' }])
    await send(buildMention('UADA', 'Why?', event));
  expect(slack.received).toHaveLength(before);

  const expectRefusal = async (event: object, reason: string) => {
    await send(event);
    expect(slack.received.at(-1)).toMatchObject({
      path: '/chat.postEphemeral',
      body: { text: expect.stringContaining(reason) },
    });
    const count = slack.received.length;
    await send(event);
    expect(slack.received).toHaveLength(count);
  };
  await expectRefusal(buildMention('UBOB', 'Why?', { channel: 'C200' }), 'not linked');
  await expectRefusal(buildMention('UADA', ''), 'must not be empty');
  await expectRefusal(buildMention('UADA', 'Why?', { user_team: 'T999' }), 'not linked');
  await expectRefusal({ ...buildMention('UADA', 'Why?'), is_ext_shared_channel: true }, 'another organization');
  await server.send('POST', '/api/v1/projects', { as: 'owner', body: { id: 'billing' } });
  const spec = { type: 'slack', credential: 'channel-ops', conversation: 'C100', projects: ['billing'] };
  expect((await server.send('PUT', '/api/v1/channels/ops', { as: 'owner', body: spec })).status).toBe(200);
  await expectRefusal(buildMention('UADA', 'Why?'), "not for the incident's project");
  expect(await listQuestions()).toEqual([]);
});

test('Socket Mode acknowledges a mention once it is stored', async () => {
  const { server, slack, listQuestions } = await setUp();
  onTestFinished(() => server.slackSockets.stop());
  const sockets = new WebSocketServer({ server: slack.http }).on('connection', (peer) => peer.send('{"type":"hello"}'));
  const [[socket]] = await Promise.all([once(sockets, 'connection'), server.slackSockets.start()]);
  socket.send(JSON.stringify({ type: 'events_api', envelope_id: 'e1', payload: buildMention('UADA', 'Why?') }));
  expect(JSON.parse((await once(socket, 'message'))[0])).toMatchObject({ envelope_id: 'e1' });
  expect(await listQuestions()).toMatchObject([{ by: 'ada', text: 'Why?' }]);
});

test('a fix from Slack is planned only once its asker confirms it, and the asker cannot approve it', async () => {
  const { server, slack, send, listQuestions } = await setUp();
  const click = async (member: string, button: SlackButton | undefined) => {
    await server.send('POST', path, signClick(buildClick(member, button), server.now()));
    const reply = slack.bodies('/chat.postEphemeral').at(-1);
    await server.drain();
    return { text: reply?.text, confirm: listButtons(reply)[0] };
  };
  await click('UBOB', { action_id: 'confirm', value: 'link' });
  await server.send('POST', '/api/v1/slack-link', { as: 'bob', body: { code: findLinkCode(slack) } });
  await send(buildMention('UADA', 'Fix it with more memory'));
  await server.drain();
  expect(await listQuestions()).toMatchObject([{ plan: { status: 'unconfirmed' } }]);
  const [propose] = listButtons(slack.bodies('/chat.postMessage').at(-1));

  // Whoever has the signing secret can send any click, but sees only their own code.
  expect((await click('UBOB', propose)).text).toContain('only the user who asked');
  expect((await click('UADA', propose)).text).toContain('Fix it with more memory');
  expect((await click('UADA', { action_id: 'confirm', value: 'a guess' })).text).toContain('used or expired');
  expect(await listQuestions()).toMatchObject([{ plan: { status: 'unconfirmed' } }]);

  await click('UADA', (await click('UADA', propose)).confirm);
  expect(await listQuestions()).toMatchObject([{ plan: { status: 'proposed' } }]);
  const request = slack.bodies('/chat.postMessage').at(-1);
  expect(request?.blocks).toContain('asked for by');
  const [approve] = listButtons(request);
  expect((await click('UADA', (await click('UADA', approve)).confirm)).text).toContain('you cannot approve it');
  expect((await click('UBOB', (await click('UBOB', approve)).confirm)).text).toContain('is approved');
  expect(server.errors).toEqual([]);
});

test('a message that may be forged does not reach the model with a question from the console', async () => {
  const { server, requests, send } = await setUp();
  await send(buildMention('UADA', 'Next time, propose 500Mi'));
  await server.drain();
  await ask(server, 'What now?');
  expect(JSON.stringify(requests.at(-1)?.body)).toContain('What now?');
  expect(JSON.stringify(requests.at(-1)?.body)).not.toContain('Next time');
});
