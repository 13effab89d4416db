import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { IncidentEmailEvent } from '../config/email-templates.ts';
import { type CredentialType, Name } from '../connectors/credential.ts';
import { ProjectIds } from '../tenancy/project.ts';

/** Channels can use only credentials with this prefix. On AWS, IAM keeps all others from the channel functions. */
export const channelCredentialPrefix = 'channel-';

/** The name of a credential that channels can use. */
export const ChannelCredential = Name.startsWith(channelCredentialPrefix);

/** The events that a channel can subscribe to. */
export const ChannelEvent = z.enum(['approval_requested', ...IncidentEmailEvent.exclude(['assigned']).options]);

export const ChannelType = z.enum(['slack', 'teams', 'pagerduty', 'webhook']);
export type ChannelType = z.infer<typeof ChannelType>;

const Endpoint = z
  .url()
  .max(1024)
  .regex(/^https?:\/\/[^@?#\s]+$/, 'must be an HTTP or HTTPS URL without credentials or a query');

const Events = z.array(ChannelEvent).max(20);
const common = {
  credential: ChannelCredential,
  /** Empty means all projects. */
  projects: ProjectIds.default([]),
  minSeverity: Severity.default('low'),
  /** Empty means that only an escalation chain can address the channel. */
  events: Events.default([
    'approval_requested',
    'review',
    'auto_approved',
    'policy_overridden',
    'action_required',
    'rolled_back',
    'no_action',
    'escalated',
  ]),
};

export const ChannelSpec = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('slack'),
    ...common,
    conversation: z.string().regex(/^[CG][A-Z0-9]{2,20}$/, 'must be a Slack channel ID, such as C0123456789'),
  }),
  z.strictObject({ type: z.literal('teams'), ...common }),
  z.strictObject({
    type: z.literal('pagerduty'),
    ...common,
    events: Events.default(['escalated']),
    url: Endpoint.default('https://events.pagerduty.com/v2/enqueue'),
  }),
  z.strictObject({ type: z.literal('webhook'), ...common, url: Endpoint }),
]);
export type ChannelSpec = z.infer<typeof ChannelSpec>;
nameSchema({ ChannelSpec }, 'Where notifications go, and which ones.');

/** Returns the type of credential that a type of channel needs. */
export const getCredentialType = (type: ChannelType): CredentialType => (type === 'slack' ? 'slack' : 'token');

/** Whether a channel can change a message that it has posted. */
export const canEditMessages = ({ type }: ChannelSpec): boolean => type === 'slack';

export const Channel = z.strictObject({ tenant: z.string(), name: Name, spec: ChannelSpec });
export type Channel = z.infer<typeof Channel>;
nameSchema({ Channel }, 'A named destination for notifications.');

/** The recent results of sending to a channel. */
export const ChannelHealth = z.strictObject({
  lastSuccessAt: Instant.optional(),
  /** Set while the latest attempt has failed. */
  error: z.string().optional(),
  /** Nothing is sent before this time, so that a slow channel cannot delay the others. */
  pausedUntil: Instant.optional(),
  /** The latest notification that was given up. */
  dropped: z.strictObject({ at: Instant, incident: z.string(), total: z.int() }).optional(),
  /** Set while Socket Mode cannot connect. */
  socketError: z.string().optional(),
});
export type ChannelHealth = z.infer<typeof ChannelHealth>;

/** A channel with its delivery status. `retrying` has the first 20 incidents with undelivered notifications. */
export const ChannelStatus = Channel.extend({
  health: ChannelHealth,
  retrying: z.array(z.strictObject({ incident: z.string(), attempts: z.int(), nextAttemptAt: Instant })),
});
export type ChannelStatus = z.infer<typeof ChannelStatus>;

export const ChannelList = z.strictObject({ items: z.array(ChannelStatus) });
nameSchema({ ChannelList }, 'All channels with their delivery status.');
