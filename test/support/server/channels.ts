import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, vi } from 'vitest';
import type { HttpTestServer } from './http.ts';

const signingSecret = 'the-signing-secret-of-the-app';

interface Received {
  path: string;
  headers: Record<string, string>;
  raw: string;
  /** The status of the reply. */
  status: number;
  body: Record<string, string>;
}
export interface SlackButton {
  action_id: string;
  value: string;
}

/** Starts a stand-in for Slack, Teams, PagerDuty and webhook receivers. Set `reply` to make it fail. */
export async function startReceiver() {
  const received: Received[] = [];
  const reply = { status: 200, headers: {}, body: {}, maxLength: Number.POSITIVE_INFINITY };
  const http = createServer(async (request, response) => {
    const raw = await text(request);
    const body = raw.startsWith('{') ? JSON.parse(raw) : Object.fromEntries(new URLSearchParams(raw));
    const isSlack = request.url?.startsWith('/chat.');
    if ((isSlack ? body.blocks : raw)?.length > reply.maxLength)
      return void response.writeHead(isSlack ? 200 : 413).end('{"ok":false,"error":"msg_blocks_too_long"}');
    received.push({
      path: request.url ?? '',
      headers: request.headers as Received['headers'],
      raw,
      body,
      status: reply.status,
    });
    response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers });
    response.end(
      JSON.stringify({ ok: true, ts: `${received.length}.0`, url: `ws://${request.headers.host}`, ...reply.body }),
    );
  });
  await once(http.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => http.close().closeAllConnections());
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const bodies = (path: string) => received.filter((item) => item.path === path).map(({ body }) => body);
  return { http, url, received, reply, bodies };
}
export type Receiver = Awaited<ReturnType<typeof startReceiver>>;

/** Adds a channel and its credential. */
export async function addChannel(server: HttpTestServer, name: string, value: string, spec: Record<string, unknown>) {
  const credential = `channel-${name}`;
  const type = spec.type === 'slack' ? 'slack' : 'token';
  await server.send('PUT', `/api/v1/credentials/${credential}`, { as: 'owner', body: { type, value } });
  const { body } = await server.send('PUT', `/api/v1/channels/${name}`, { as: 'owner', body: { credential, ...spec } });
  expect(body).toMatchObject({ name });
}

/** Adds the Slack channel `ops`, served by a stand-in. */
export async function setUpSlack(server: HttpTestServer, routing: object = {}): Promise<Receiver> {
  const slack = await startReceiver();
  vi.stubEnv('MENDGATE_SLACK_API_URL', slack.url);
  onTestFinished(() => void vi.unstubAllEnvs());
  const value = JSON.stringify({ botToken: 'xoxb-test', appToken: 'xapp-test', signingSecret });
  await addChannel(server, 'ops', value, { type: 'slack', conversation: 'C100', ...routing });
  return slack;
}

let clicks = 0;
export const buildClick = (member: string, button: SlackButton | undefined) => ({
  type: 'block_actions',
  user: { id: member, team_id: 'T100' },
  channel: { id: 'C100' },
  actions: [{ ...button, action_ts: `${++clicks}.0` }],
});

/** Builds the event for a mention in the first thread of the channel `ops`. */
export const buildMention = (member: string, text: string, event: object = {}) => ({
  type: 'event_callback',
  team_id: 'T100',
  event: {
    type: 'app_mention',
    user: member,
    channel: 'C100',
    thread_ts: '1.0',
    ts: `${++clicks}.5`,
    text: `<@UBOT> ${text}`,
    ...event,
  },
});

export const signClick = (payload: object, at: string, secret = signingSecret) =>
  sign(
    new URLSearchParams({ payload: JSON.stringify(payload) }).toString(),
    'application/x-www-form-urlencoded',
    at,
    secret,
  );

export const signEvent = (payload: object, at: string, secret = signingSecret) =>
  sign(JSON.stringify(payload), 'application/json', at, secret);

function sign(body: string, type: string, at: string, secret: string) {
  const timestamp = String(Math.floor(Date.parse(at) / 1000));
  const signature = createHmac('sha256', secret).update(`v0:${timestamp}:${body}`).digest('hex');
  const headers = {
    'content-type': type,
    'x-slack-request-timestamp': timestamp,
    'x-slack-signature': `v0=${signature}`,
  };
  return { body, headers };
}

export const findLinkCode = (slack: Receiver) => slack.bodies('/chat.postEphemeral').at(-1)?.text?.split('\n').at(-1);

/** Lists the buttons of a Slack message that are not links. */
export function listButtons(message: Received['body'] | undefined): SlackButton[] {
  const blocks: { elements: SlackButton[] }[] = JSON.parse(message?.blocks ?? '[]');
  return blocks.flatMap(({ elements }) => elements).filter(({ value }) => value !== undefined);
}
