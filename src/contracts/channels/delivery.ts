import * as z from 'zod';
import type { Severity } from '../alerts/alert.ts';
import { Instant } from '../common/time.ts';
import type { IncidentStatus } from '../incidents/lifecycle.ts';
import type { ApprovalStatus } from '../remediation/remediation.ts';
import { ChannelEvent } from './channel.ts';
import { News } from './news.ts';

/** Something that happened to an incident. Its message is built from the stored state when it is sent. */
export const Notification = z.strictObject({
  id: z.string(),
  event: z.enum([...ChannelEvent.options, 'investigating', 'approval_updated', 'incident_updated', 'answer']),
  at: Instant,
  news: News.optional(),
  /** Why a fix from an `answer` was refused, or the update that an earlier version has queued. */
  text: z.string().optional(),
  approvalRequest: z.string().optional(),
  pullRequest: z.string().optional(),
  /** The follow-up question that an `answer` is about. */
  question: z.string().optional(),
  /** Set if the channel gets it only because it already knows of the incident. It then pages nobody. */
  isFollowUp: z.boolean().optional(),
  /** Set if it restates an escalation that the channel has received. Chat then gets no further message. */
  isUpdate: z.literal(true).optional(),
});
export type Notification = z.infer<typeof Notification>;

/** Routes a notification, if there is one, and sends whatever is due for an incident. */
export const ChannelJob = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  notification: Notification.optional(),
  /** The subscribers of this event receive the notification too. */
  alsoFor: ChannelEvent.optional(),
  /** Channels that receive the notification regardless of their routing. */
  channels: z.array(z.string()).optional(),
});
export type ChannelJob = z.infer<typeof ChannelJob>;

/** What a channel's adapter remembers about an incident, such as the IDs of its messages. */
export type ThreadRefs = Record<string, string>;

/** What one channel has received about one incident, and what it has yet to receive, in order. */
export const ChannelThread = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  channel: z.string(),
  pending: z.array(Notification),
  /** The IDs of recent notifications, for deduplication. */
  seen: z.array(z.string()),
  /** Digests of the state that the channel last received: of the incident, and of each request by ID. */
  incidentDigest: z.string().optional(),
  requestDigests: z.record(z.string(), z.string()),
  refs: z.record(z.string(), z.string()),
  /** Failed attempts to send the first pending notification. */
  attempts: z.int(),
  /** The time of the next attempt, which is also the lease of a running one. Absent if nothing is left to send. */
  dueAt: Instant.optional(),
});
export type ChannelThread = z.infer<typeof ChannelThread>;

/** A redacted message of limited size. Its text is untrusted, so a channel must not interpret it as markup. */
export interface ChannelMessage {
  /** Stable across retries. */
  id: string;
  event: Notification['event'] | 'test';
  at: Instant;
  isFollowUp: boolean;
  isUpdate?: true;
  /** What the message is about, such as "Approval needed". Absent in an answer and in a test message. */
  heading?: string;
  title: string;
  /** The severity and the location, as in `critical, prod/shop`. */
  context?: string;
  /** In the order in which they are shown. Those with `followsChange` come after `change`. A value can be empty. */
  facts: { label: string; value: string; followsChange?: true }[];
  /** The plan's steps and diff. */
  change?: string;
  links: { label: string; url: string }[];
  /** The present state. Absent in a test message. */
  incident?: {
    id: string;
    project: string | null;
    location: string;
    severity: Severity;
    status: IncidentStatus;
    isMitigated?: true;
    needsNoAction?: true;
    isAcknowledged: boolean;
    needsDecision: boolean;
    mergedInto?: string;
  };
  /** Set if an answer proposes a fix that its asker has yet to confirm. */
  fix?: { incident: string; question: string };
  approval?: {
    name: string;
    planHash: string;
    status: ApprovalStatus;
    /** Set if it asks a user to run steps. */
    hasUserSteps?: true;
    /** The decisions that can be made from this message alone. */
    choices: { verdict: 'approved' | 'rejected' | 'kept' | 'skipped'; label: string }[];
  };
}

/** The result of one attempt. `isRejected` means that the channel works, but refuses this message. */
export type SendResult =
  | { is: 'sent'; refs: ThreadRefs }
  | { is: 'skipped' }
  | { is: 'failed'; reason: string; isRejected?: boolean; retryAfterSeconds?: number }
  /** Nothing was sent, because too many messages to the channel are in progress. */
  | { is: 'busy' };
