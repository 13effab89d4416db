import { ChannelSpec } from '../../contracts/channels/channel.ts';
import { LinkSlackRequest } from '../../contracts/channels/slack.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { toMillis } from '../../contracts/common/time.ts';
import { assertProjects } from '../access/tenancy/projects.ts';
import { parseUntrustedJson } from '../common/parse-json.ts';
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
import { parseChange, withEtag } from './connections.ts';
import { defineHandlers, getCaller, getPathParam, ok, parseBody } from './handler.ts';

/** From Slack's "Verifying requests from Slack". */
const maxRequestAgeSeconds = 300;
const payloadLimits = { bytes: 256 * 1024, depth: 32, nodes: 10_000 };

/** Handlers that manage and test channels. */
export const channelHandlers = defineHandlers('channels', {
  'list-channels': async ({ store }, request) => {
    const channels = await listChannels(store, getCaller(request).tenant);
    return ok({ items: await Promise.all(channels.map((channel) => loadChannelStatus(store, channel))) });
  },
  'get-channel': async ({ store }, request) =>
    withEtag((await requireChannel(store, parseChange(request, 'channel', 'NotFound'))).value),
  'put-channel': async (ports, request) => {
    const spec = parseBody(request, ChannelSpec);
    await assertProjects(ports.store, getCaller(request), spec.projects);
    return withEtag(await putChannel(ports, parseChange(request, 'channel', 'InvalidInput'), spec));
  },
  'delete-channel': async (ports, request) =>
    ok(await deleteChannel(ports, parseChange(request, 'channel', 'NotFound'))),
  'test-channel': async (ports, request) => ok(await testChannel(ports, parseChange(request, 'channel', 'NotFound'))),
});

/** Handlers for the caller's own Slack account. There is no way to link an account to another user. */
export const slackLinkHandlers = defineHandlers('slack-link', {
  'get-slack-link': async ({ store }, request) => ok(await getSlackLink(store, getCaller(request))),
  'link-slack': async (ports, request) =>
    ok(await linkSlackAccount(ports, getCaller(request), parseBody(request, LinkSlackRequest).code)),
  'unlink-slack': async (ports, request) => ok(await unlinkSlackAccount(ports, getCaller(request))),
});

/** Receives signed interactions from Slack. */
export const slackHandlers = defineHandlers('slack', {
  'receive-slack-interaction': async (ports, request) => {
    if (request.tooLarge) throw request.tooLarge;
    const app = { tenant: getPathParam(request, 'tenant'), credential: getPathParam(request, 'credential') };
    const { 'x-slack-request-timestamp': timestamp = '', 'x-slack-signature': signature = '' } = request.headers;
    const isRecent = Math.abs(toMillis(ports.clock.now()) / 1000 - Number(timestamp)) <= maxRequestAgeSeconds;
    if (!isRecent)
      throw new MendgateError(
        'Unauthorized',
        'the Slack timestamp is missing or more than five minutes off',
        "Check the server's clock.",
      );
    if (!(await ports.channels.verifySlackRequest(app, { timestamp, signature, body: request.body })))
      throw new MendgateError(
        'Unauthorized',
        'the Slack signature is not valid',
        "Check the request URL and the credential's signingSecret.",
      );
    const payload = new URLSearchParams(new TextDecoder().decode(request.body)).get('payload') ?? '{}';
    await handleSlackInteraction(ports, app, parseUntrustedJson(new TextEncoder().encode(payload), payloadLimits));
    return ok({});
  },
});
