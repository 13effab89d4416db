import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { EmailMessage, EmailSender } from '../../../src/core/platform/ports/notifications.ts';
import { catchErrorCode } from './fixtures.ts';

export interface ReceivedEmail {
  from: string;
  to: string[];
  subject: string;
  text: string;
  html: string;
}
export interface EmailFixture {
  email: EmailSender;
  /** The configured sender address. */
  from: string;
  received(): Promise<ReceivedEmail[]>;
  /** A recipient that the server always rejects. */
  rejectedAddress: string;
  /** The same adapter with an unreachable server. */
  unreachable(): EmailSender;
  unauthenticated(): EmailSender;
  close(): Promise<void>;
}
/** Reasons to skip tests that an emulator cannot support. */
export interface EmailSkipReasons {
  throttling?: string;
}

export const buildEmail = (to: string, overrides: Partial<EmailMessage> = {}): EmailMessage => ({
  to,
  subject: 'medium risk: Deployment cart',
  text: 'Hello Ada,\n\nopen https://mendgate.test/decide#1.abc\n',
  html: '<p>Hello Ada,</p>',
  id: 'email-1',
  ...overrides,
});

export function emailContract(name: string, open: () => Promise<EmailFixture>, skip: EmailSkipReasons = {}): void {
  describe(name, () => {
    let fixture: EmailFixture;
    beforeAll(async () => {
      fixture = await open();
    });
    afterAll(() => fixture?.close());
    const last = async (): Promise<ReceivedEmail | undefined> => (await fixture.received()).at(-1);
    const count = async (): Promise<number> => (await fixture.received()).length;

    test('delivers the text and HTML parts to one recipient', async () => {
      expect(await fixture.email.send(buildEmail('ada@example.com'))).toBe('sent');
      const { from, to, subject, text, html } = (await last()) as ReceivedEmail;
      expect({ from, to, subject }).toEqual({
        from: fixture.from,
        to: ['ada@example.com'],
        subject: 'medium risk: Deployment cart',
      });
      expect(text.trimEnd()).toBe(buildEmail('').text.trimEnd());
      expect(html.trimEnd()).toBe('<p>Hello Ada,</p>');
    });

    test('preserves Unicode and long lines', () =>
      fc.assert(
        fc.property(
          fc.stringMatching(/^[!-~äßéλ文😀]([ -~äßéλ文😀]{0,300}[!-~äßéλ文😀])?$/u),
          fc.stringMatching(/^[!-~äßéλ文😀]([ -~äßéλ文😀\n]{0,3000}[!-~äßéλ文😀])?$/u),
          async (subject, text) => {
            expect(await fixture.email.send(buildEmail('ada@example.com', { subject, text }))).toBe('sent');
            const received = await last();
            expect(received?.text.trimEnd()).toBe(text);
            // Header folding can collapse whitespace.
            const collapseSpaces = (value: string | undefined) => value?.replace(/\s+/g, ' ');
            expect(collapseSpaces(received?.subject)).toBe(collapseSpaces(subject));
          },
        ),
        { numRuns: 25 },
      ));

    test('does not deduplicate emails', async () => {
      const before = await count();
      for (const _ of [1, 2]) expect(await fixture.email.send(buildEmail('ada@example.com'))).toBe('sent');
      expect(await count()).toBe(before + 2);
    });

    test('keeps working after a recipient is rejected', async () => {
      const before = await count();
      expect(await fixture.email.send(buildEmail(fixture.rejectedAddress))).toBe('refused');
      expect(await count()).toBe(before);
      expect(await fixture.email.send(buildEmail('ada@example.com'))).toBe('sent');
    });

    test.each([
      '',
      'ada',
      '@example.com',
      'ada@',
      'ada@example.com,eve@example.org',
      'ada@example.com; eve@example.org',
      'ada@example.com eve@example.org',
      'Ada <ada@example.com>',
      'ada@example.com>\r\nRCPT TO:<eve@example.org',
      'ada@example.com\nBcc: eve@example.org',
      '"ada eve"@example.com',
      'ada@eve@example.com',
      `${'a'.repeat(65)}@example.com`,
      `ada@${'a'.repeat(250)}.com`,
    ])('rejects the invalid address %j', async (to) => {
      const before = await count();
      expect(await fixture.email.send(buildEmail(to))).toBe('refused');
      expect(await count()).toBe(before);
    });

    test('prevents header injection through the subject', async () => {
      const subject = 'a plan\r\nBcc: eve@example.org\r\n\r\nand a body';
      const result = await fixture.email.send(buildEmail('ada@example.com', { subject })).catch((error) => error.code);
      if (result === 'sent') expect((await last())?.to).toEqual(['ada@example.com']);
      else expect(result).toBe('refused');
    });

    test.skipIf(skip.throttling)(`throws Throttled when rate limited${formatSkipReason(skip.throttling)}`, async () => {
      const before = await count();
      expect(await catchErrorCode(fixture.email.send(buildEmail('busy@example.com')))).toBe('Throttled');
      expect(await count()).toBe(before);
    });

    test('throws Unavailable on connection and authentication failures', async () => {
      expect(await catchErrorCode(fixture.unreachable().send(buildEmail('ada@example.com')))).toBe('Unavailable');
      expect(await catchErrorCode(fixture.unauthenticated().send(buildEmail('ada@example.com')))).toBe('Unavailable');
    });
  });
}

const formatSkipReason = (reason: string | undefined): string => (reason === undefined ? '' : ` (skipped: ${reason})`);
