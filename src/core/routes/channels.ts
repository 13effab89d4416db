import { type SlackApp, SlackUrlVerification } from '../../contracts/channels/slack.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isRecentTimestamp } from '../alerts/signatures.ts';
import {
  deleteChannel,
  listChannels,
  loadChannelStatus,
  putChannel,
  requireChannel,
  testChannel,
} from '../notifications/channels/channels.ts';
import { getSlackLink, linkSlackAccount, unlinkSlackAccount } from '../notifications/channels/slack-accounts.ts';
import { handleSlackInteraction } from '../notifications/channels/slack-clicks.ts';
import { handleSlackEvent } from '../notifications/channels/slack-questions.ts';
import { assertProjects } from '../platform/access/tenancy/projects.ts';
import { parseUntrustedJson } from '../platform/common/parse-json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { parseChange } from './connections.ts';
import { type ApiRequest, type BodyReader, defineHandlers, ok, okWithEtag } from './handler.ts';

const payloadLimits = { bytes: 256 * 1024, depth: 32, nodes: 10_000 };

/** Handlers that manage and test channels. */
export const channelHandlers = defineHandlers('channels', {
  'list-channels': async ({ store }, { user }) => {
    const channels = await listChannels(store, user.tenant);
    return ok({ items: await Promise.all(channels.map((channel) => loadChannelStatus(store, channel))) });
  },
  'get-channel': async ({ store }, request) =>
    okWithEtag(await requireChannel(store, parseChange(request, 'channel', 'NotFound'))),
  'put-channel': async (ports, request) => {
    const spec = request.body;
    await assertProjects(ports.store, request.user, spec.projects);
    const change = parseChange(request, 'channel', 'InvalidInput');
    await putChannel(ports, change, spec);
    return okWithEtag(await requireChannel(ports.store, change));
  },
  'delete-channel': async (ports, request) =>
    ok(await deleteChannel(ports, parseChange(request, 'channel', 'NotFound'))),
  'test-channel': async (ports, request) => ok(await testChannel(ports, parseChange(request, 'channel', 'NotFound'))),
});

/** Handlers for the caller's own Slack account. There is no way to link an account to another user. */
export const slackLinkHandlers = defineHandlers('slack-link', {
  'get-slack-link': async ({ store }, { user }) => ok(await getSlackLink(store, user)),
  'link-slack': async (ports, { user, body }) => ok(await linkSlackAccount(ports, user, body.code)),
  'unlink-slack': async (ports, { user }) => ok(await unlinkSlackAccount(ports, user)),
});

/** Receives signed clicks from Slack. */
export const slackHandlers = defineHandlers('slack', {
  'receive-slack-interaction': async (ports, request) => {
    const form = new URLSearchParams(new TextDecoder().decode(await readSignedBody(ports, request)));
    const payload = parseUntrustedJson(new TextEncoder().encode(form.get('payload') ?? '{}'), payloadLimits);
    await handleSlackInteraction(ports, request.params, payload);
    return ok({});
  },
});

/** Receives signed events from Slack. */
export const slackEventHandlers = defineHandlers('slack-events', {
  'receive-slack-event': async (ports, request) => {
    const event = parseUntrustedJson(await readSignedBody(ports, request), payloadLimits);
    const verification = SlackUrlVerification.safeParse(event).data;
    if (verification !== undefined) return ok({ challenge: verification.challenge });
    await handleSlackEvent(ports, request.params, event);
    return ok({});
  },
});

async function readSignedBody(
  { clock, channels }: Pick<Ports, 'clock' | 'channels'>,
  { params, headers, readBody }: { params: SlackApp; headers: ApiRequest['headers']; readBody: BodyReader },
): Promise<Uint8Array> {
  const { 'x-slack-request-timestamp': timestamp = '', 'x-slack-signature': signature = '' } = headers;
  if (!isRecentTimestamp(timestamp, [clock.now(), clock.readHostTime?.() ?? clock.now()]))
    throw new MendgateError(
      'Unauthorized',
      'the Slack timestamp is missing or more than five minutes off',
      "Check the server's clock.",
    );
  const body = await readBody(undefined);
  if (await channels.verifySlackRequest(params, { timestamp, signature, body })) return body;
  throw new MendgateError(
    'Unauthorized',
    'the Slack signature is not valid',
    "Check the request URL and the credential's signingSecret.",
  );
}
