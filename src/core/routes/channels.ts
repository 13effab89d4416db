import { SlackUrlVerification } from '../../contracts/channels/slack.ts';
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
import { parseChange, withEtag } from './connections.ts';
import { defineHandlers, ok } from './handler.ts';

const payloadLimits = { bytes: 256 * 1024, depth: 32, nodes: 10_000 };

/** Handlers that manage and test channels. */
export const channelHandlers = defineHandlers('channels', {
  'list-channels': async ({ store }, { user }) => {
    const channels = await listChannels(store, user.tenant);
    return ok({ items: await Promise.all(channels.map((channel) => loadChannelStatus(store, channel))) });
  },
  'get-channel': async ({ store }, request) =>
    withEtag((await requireChannel(store, parseChange(request, 'channel', 'NotFound'))).value),
  'put-channel': async (ports, request) => {
    const spec = request.body;
    await assertProjects(ports.store, request.user, spec.projects);
    return withEtag(await putChannel(ports, parseChange(request, 'channel', 'InvalidInput'), spec));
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

/** Receives signed clicks and events from Slack. */
export const slackHandlers = defineHandlers('slack', {
  'receive-slack-interaction': async (ports, { params, headers, readBody }) => {
    const app = { tenant: params.tenant, credential: params.credential };
    const { 'x-slack-request-timestamp': timestamp = '', 'x-slack-signature': signature = '' } = headers;
    if (!isRecentTimestamp(timestamp, [ports.clock.now(), ports.clock.readHostTime?.() ?? ports.clock.now()]))
      throw new MendgateError(
        'Unauthorized',
        'the Slack timestamp is missing or more than five minutes off',
        "Check the server's clock.",
      );
    const bytes = await readBody(undefined);
    if (!(await ports.channels.verifySlackRequest(app, { timestamp, signature, body: bytes })))
      throw new MendgateError(
        'Unauthorized',
        'the Slack signature is not valid',
        "Check the request URL and the credential's signingSecret.",
      );
    if (headers['content-type']?.startsWith('application/json')) {
      const event = parseUntrustedJson(bytes, payloadLimits);
      const verification = SlackUrlVerification.safeParse(event).data;
      if (verification !== undefined) return ok({ challenge: verification.challenge });
      await handleSlackEvent(ports, app, event);
      return ok({});
    }
    const payload = new URLSearchParams(new TextDecoder().decode(bytes)).get('payload') ?? '{}';
    await handleSlackInteraction(ports, app, parseUntrustedJson(new TextEncoder().encode(payload), payloadLimits));
    return ok({});
  },
});
