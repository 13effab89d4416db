import type { EmailSender } from '../../core/platform/ports/notifications.ts';

/**
 * Returns the headers added to every email. They suppress automatic replies (RFC 3834 and Exchange) and identify
 * duplicates even if a relay rewrites the Message-ID.
 */
export const buildEmailHeaders = (id: string): Readonly<Record<string, string>> => ({
  'Auto-Submitted': 'auto-generated',
  'X-Auto-Response-Suppress': 'All',
  'X-Mendgate-Email-Id': id,
});

/** Whether the text is a single email address without a display name or control characters. */
export const isEmailAddress = (text: string): boolean =>
  text.length <= 254 && /^[^\s@<>()[\]\\,;:"\p{Cc}]{1,64}@[^\s@<>()[\]\\,;:"\p{Cc}]{1,190}$/u.test(text);

/** Used when email is not configured. Sends nothing. */
export const disabledMailer: EmailSender = { send: async () => 'off' };
