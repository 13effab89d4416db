import * as z from 'zod';
import { isRevoked, type User } from '../auth/user.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ExpectedStart } from '../remediation/timing.ts';

/** A Slack app, identified by the credential that holds its tokens. Several channels can share one. */
export interface SlackApp {
  tenant: string;
  credential: string;
}

/** `kept` is a rejection that keeps the changes of a running plan. */
const SlackVerdict = z.enum(['approved', 'rejected', 'kept', 'skipped']);

const SlackId = z.string().regex(/^[A-Z0-9]{3,30}$/);

/**
 * The part of a `block_actions` payload that Mendgate reads. It omits `response_url`, which a forger could choose.
 *
 * @see https://docs.slack.dev/reference/interaction-payloads/block_actions-payload
 */
export const SlackClick = z.object({
  type: z.literal('block_actions'),
  user: z.object({ id: SlackId, team_id: SlackId.optional() }),
  team: z.object({ id: SlackId }).nullish(),
  channel: z.object({ id: SlackId }),
  container: z.object({ thread_ts: z.string().max(32).optional() }).optional(),
  actions: z.tuple([
    z.object({
      action_id: z.enum([...SlackVerdict.options, 'propose', 'confirm']),
      action_ts: z.string().max(32),
      value: z.string().max(300),
    }),
  ]),
});
export type SlackClick = z.infer<typeof SlackClick>;

const Timestamp = z.string().regex(/^\d{1,12}\.\d{1,9}$/);

/**
 * The part of an `app_mention` event that Mendgate reads. It does not match a message from a bot or an edit.
 *
 * @see https://docs.slack.dev/reference/events/app_mention
 */
export const SlackMention = z.object({
  type: z.literal('event_callback'),
  team_id: SlackId,
  is_ext_shared_channel: z.boolean().optional(),
  event: z.object({
    type: z.literal('app_mention'),
    user: SlackId,
    team: SlackId.optional(),
    user_team: SlackId.optional(),
    channel: SlackId,
    ts: Timestamp,
    thread_ts: Timestamp.optional(),
    text: z.string().max(40_000),
    bot_id: z.null().optional(),
    edited: z.null().optional(),
  }),
});
export type SlackMention = z.infer<typeof SlackMention>;

/** Slack's check of the request URL, which must be answered with its `challenge`. */
export const SlackUrlVerification = z.object({ type: z.literal('url_verification'), challenge: z.string().max(200) });

/** Finds the incident that a Slack thread is about. `channel` is the name in Mendgate. */
export const SlackThread = z.strictObject({ incident: z.string(), channel: z.string(), at: Instant.optional() });

/** A Slack user in a conversation and, if known, in one of its threads. */
export interface SlackRecipient {
  channel: string;
  user: string;
  thread?: string | undefined;
}

/** A reply that only one Slack user can see. */
export interface SlackReply {
  text: string;
  confirm?: { label: string; code: string };
  link?: { label: string; url: string };
}

/** A Slack user who has clicked a button. `id` is `WORKSPACE-MEMBER`. */
export const SlackAccount = z.strictObject({
  id: z.string(),
  link: z.strictObject({ user: z.string(), revocations: z.int(), at: Instant }).optional(),
  /** The timestamps of recent clicks. */
  recentClicks: z.array(z.string()),
  /** The single-use code that was last shown to this account. It confirms `vote` or `question`, or else links the account. */
  challenge: z
    .strictObject({
      sha256: z.string(),
      expiresAt: Instant,
      vote: z
        .strictObject({
          name: z.string(),
          planHash: z.string(),
          verdict: SlackVerdict,
          seenComments: z.int().optional(),
          seenNotes: z.array(z.string()).optional(),
          expectedStart: ExpectedStart.optional(),
        })
        .optional(),
      question: z.strictObject({ incident: z.string(), question: z.string() }).optional(),
    })
    .optional(),
});
export type SlackAccount = z.infer<typeof SlackAccount>;

/**
 * A link ends when the user's tokens are revoked or their access changes. Otherwise an owner could change a user's email
 * address, sign in, link an account and keep it after changing the address back.
 */
export const isLinkedTo = ({ link }: SlackAccount, user: User): boolean =>
  link?.user === user.id && !isRevoked(user, link) && (user.accessChanges ?? []).every(({ at }) => at < link.at);

export const LinkSlackRequest = z.strictObject({ code: z.string().trim().min(1).max(200) });
nameSchema({ LinkSlackRequest }, 'The code that Slack showed to the caller.');

export const SlackLink = z.strictObject({ account: z.string().nullable() });
export type SlackLink = z.infer<typeof SlackLink>;
nameSchema({ SlackLink }, 'The Slack account that is linked to the caller.');

export const SlackAcknowledgement = z.strictObject({ challenge: z.string().optional() });
nameSchema({ SlackAcknowledgement }, 'Confirms that a click or event was received.');
