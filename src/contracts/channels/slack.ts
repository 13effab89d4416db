import * as z from 'zod';
import { isRevoked, type User } from '../auth/user.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';

/** A Slack app, identified by the credential that holds its tokens. Several channels can share one. */
export interface SlackApp {
  tenant: string;
  credential: string;
}

/** `kept` is a rejection that keeps the changes of a running plan. */
const SlackVerdict = z.enum(['approved', 'rejected', 'kept']);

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
      action_id: z.enum([...SlackVerdict.options, 'confirm']),
      action_ts: z.string().max(32),
      value: z.string().max(300),
    }),
  ]),
});
export type SlackClick = z.infer<typeof SlackClick>;

/** A reply that only the Slack user who clicked can see. */
export interface SlackReply {
  text: string;
  confirm?: { label: string; code: string };
}

/** A Slack user who has clicked a button. `id` is `WORKSPACE-MEMBER`. */
export const SlackAccount = z.strictObject({
  id: z.string(),
  link: z.strictObject({ user: z.string(), revocations: z.int().optional(), at: Instant }).optional(),
  recentClicks: z.array(z.string()),
  /** The single-use code that was last shown to this account. It confirms `vote`, or else links the account. */
  challenge: z
    .strictObject({
      sha256: z.string(),
      expiresAt: Instant,
      vote: z.strictObject({ name: z.string(), planHash: z.string(), verdict: SlackVerdict }).optional(),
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

export const SlackAcknowledgement = z.strictObject({});
nameSchema({ SlackAcknowledgement }, 'Confirms that an interaction was received.');

/**
 * Builds the manifest from which Slack creates the app.
 *
 * @param siteUrl - The server's public URL. Without it, the app uses Socket Mode.
 */
export function buildSlackManifest({ tenant, credential }: SlackApp, siteUrl?: string) {
  const endpoint = siteUrl && { request_url: `${siteUrl.replace(/\/$/, '')}/slack/${tenant}/${credential}` };
  return {
    display_information: { name: 'Mendgate', description: 'Review and approve fixes for incidents' },
    features: { bot_user: { display_name: 'Mendgate' } },
    oauth_config: { scopes: { bot: ['chat:write'] } },
    settings: { interactivity: { is_enabled: true, ...endpoint }, socket_mode_enabled: !siteUrl },
  };
}
