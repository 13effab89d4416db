import { describe, expect, test } from 'vitest';
import { createEvidenceRedactor } from '../../../../../src/core/platform/common/evidence-redactor.ts';
import { redactText } from '../../../../../src/core/platform/common/redaction.ts';

// Both entry points must leave error messages intact.
const redactors = { text: redactText, evidence: (text: string) => createEvidenceRedactor().text(text) };

describe.for(Object.entries(redactors))('%s', ([, redact]) => {
  test.for([
    'failed to fetch anonymous token: unexpected status from GET request to https://ghcr.io/token: 401 Unauthorized',
    'failed to authorize: failed to fetch oauth token: unexpected status: 403 Forbidden',
    'failed to fetch anonymous token: Get "https://ghcr.io/token": dial tcp: lookup ghcr.io: no such host',
    'failed to refresh cached credentials: operation error STS: AssumeRoleWithWebIdentity',
    'cannot load credentials: permission denied',
    'unable to read secret: connection refused',
    'error validating token: signature is invalid',
    'decode token: illegal base64 data at input byte 4',
    'get credentials: context deadline exceeded',
    'password: authentication failed for user "shop"',
    'token: expired',
  ])('keeps an error message: %s', (text) => expect(redact(text)).toBe(text));

  test.for([
    ['password: hunter2hunter2', 'hunter2hunter2'],
    ['token: unexpectedly-long-word', 'unexpectedly-long-word'],
    ['API_KEY=Error418teapot', 'Error418teapot'],
    ['{"password":"forbidden"}', 'forbidden'],
    ['dial postgres://shop:access@db:5432/shop', ':access@'],
  ] as const)('redacts a secret: %s', ([text, secret]) => expect(redact(text)).not.toContain(secret));
});

test('words from an error message are not redacted elsewhere in a snapshot', () => {
  const { text } = createEvidenceRedactor();
  text('failed to fetch anonymous token: unexpected status');
  expect(text('unexpected end of file in orders.csv')).toBe('unexpected end of file in orders.csv');
});
