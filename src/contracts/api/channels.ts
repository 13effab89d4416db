import { Channel, ChannelList, ChannelSpec } from '../channels/channel.ts';
import { LinkSlackRequest, SlackAcknowledgement, SlackLink } from '../channels/slack.ts';
import { ConnectionTest } from '../connectors/connection.ts';
import { defineRoutes } from './routes/route.ts';

/** Routes for managing notification channels. */
export const channelRoutes = defineRoutes('channels', ['clock', 'ids', 'store', 'settings', 'channels'], {
  'list-channels': {
    endpoint: 'GET /api/v1/channels',
    summary: 'List channels with their delivery status',
    access: { role: 'owner' },
    response: ChannelList,
  },
  'get-channel': {
    endpoint: 'GET /api/v1/channels/:channel',
    summary: 'Get a channel',
    access: { role: 'owner' },
    etag: true,
    response: Channel,
    errors: ['NotFound'],
  },
  'put-channel': {
    endpoint: 'PUT /api/v1/channels/:channel',
    summary: 'Create or replace a channel',
    access: { role: 'owner' },
    body: ChannelSpec,
    maxBodyBytes: 16 * 1024,
    ifMatch: 'optional',
    etag: true,
    response: Channel,
    errors: ['Unprocessable'],
  },
  'delete-channel': {
    endpoint: 'DELETE /api/v1/channels/:channel',
    summary: 'Delete a channel',
    access: { role: 'owner' },
    ifMatch: 'optional',
    response: Channel,
    errors: ['NotFound', 'Conflict'],
  },
  'test-channel': {
    endpoint: 'POST /api/v1/channels/:channel/test',
    summary: 'Send a test message',
    access: { role: 'owner' },
    maxBodyBytes: 1024,
    idempotency: 'response',
    response: ConnectionTest,
    errors: ['NotFound'],
  },
});

/** Routes for the caller's own Slack account. */
export const slackLinkRoutes = defineRoutes('slack-link', ['clock', 'store'], {
  'get-slack-link': {
    endpoint: 'GET /api/v1/slack-link',
    summary: 'Get your linked Slack account',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: SlackLink,
  },
  'link-slack': {
    endpoint: 'POST /api/v1/slack-link',
    summary: 'Link your Slack account with the code that Slack showed you',
    access: { role: 'approver', projectMembers: true },
    body: LinkSlackRequest,
    maxBodyBytes: 1024,
    idempotency: 'response',
    response: SlackLink,
    errors: ['Unprocessable'],
  },
  'unlink-slack': {
    endpoint: 'DELETE /api/v1/slack-link',
    summary: 'Unlink your Slack account',
    access: { role: 'approver', projectMembers: true },
    response: SlackLink,
  },
});

const slackAuthentication = 'Authenticated only by the `X-Slack-Signature` and `X-Slack-Request-Timestamp` headers.';

/** The route for deciding from Slack. */
export const slackRoutes = defineRoutes('slack', ['clock', 'ids', 'store', 'settings', 'site', 'channels', 'signer'], {
  'receive-slack-interaction': {
    endpoint: 'POST /slack/:tenant/:credential',
    summary: 'Receive a button click from Slack',
    description: slackAuthentication,
    access: 'webhook',
    mediaType: 'application/x-www-form-urlencoded',
    maxBodyBytes: 256 * 1024,
    response: SlackAcknowledgement,
    errors: ['InvalidInput', 'Conflict'],
  },
});

/** The route for asking from Slack. It is a group of its own, so that the function that can sign does not serve it. */
export const slackEventRoutes = defineRoutes('slack-events', ['clock', 'store', 'settings', 'channels'], {
  'receive-slack-event': {
    endpoint: 'POST /slack/:tenant/:credential/events',
    summary: 'Receive a mention from Slack',
    description: slackAuthentication,
    access: 'webhook',
    maxBodyBytes: 256 * 1024,
    response: SlackAcknowledgement,
    errors: ['InvalidInput'],
  },
});
