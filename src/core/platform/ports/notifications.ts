import type { Channel } from '../../../contracts/channels/channel.ts';
import type { ChannelMessage, SendResult, ThreadRefs } from '../../../contracts/channels/delivery.ts';
import type { SlackApp, SlackRecipient, SlackReply } from '../../../contracts/channels/slack.ts';

/** An email with plain text and HTML parts. */
export interface EmailMessage {
  to: string;
  subject: string;
  text: string;
  html: string;
  /** Shorter parts with the same link, which are sent if the mail server refuses the email for its size. */
  summary?: { text: string; html: string };
  /** Stable across retries. */
  id: string;
  /** The same for all emails that belong in one thread. */
  thread?: string;
}

/**
 * Sends email. The result is `sent` if the mail server accepted it, `refused` for a permanent rejection, and `off` if
 * email is not configured.
 *
 * @throws MendgateError `Throttled` or `Unavailable` if a later attempt may succeed.
 */
export interface EmailSender {
  send(message: EmailMessage): Promise<'sent' | 'refused' | 'off'>;
}

/** Talks to Slack, Teams, PagerDuty and outgoing webhooks. Credentials never leave this port. */
export interface Channels {
  /** Makes one attempt. `refs` are the merged results of earlier messages about the same incident. */
  send(channel: Channel, refs: ThreadRefs, message: ChannelMessage): Promise<SendResult>;
  /** Checks a signature, but not its age. It is false for an unknown app. */
  verifySlackRequest(
    app: SlackApp,
    request: { timestamp: string; signature: string; body: Uint8Array },
  ): Promise<boolean>;
  replyInSlack(app: SlackApp, recipient: SlackRecipient, reply: SlackReply): Promise<void>;
}

/** Sends to and closes WebSocket connections by ID. */
export interface WebSocketGateway {
  /** Returns `gone` if the connection is closed or not yet open. Throws on transient failures. */
  push(connection: string, message: string): Promise<'sent' | 'gone'>;
  /** Closes a connection. Does nothing if it is already closed. */
  close(connection: string): Promise<void>;
}
