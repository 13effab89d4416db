import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isSafeReturnPath } from '../../../../console/sign-in/return-path.ts';

test.each(['/', '/incidents/01K/timeline', '/decide#a.signed_link', '/incidents?status=active'])(
  'accepts %s',
  (path) => {
    expect(isSafeReturnPath(path)).toBe(true);
  },
);

test.each([
  'https://evil.example/',
  '//evil.example/',
  '/\\evil.example',
  '/incidents/\\evil',
  'javascript:alert(1)',
  '/sign-in#code',
  '/sign-in?code=1',
  '/api/v1/kill-switch',
  '/nowhere',
  '',
])('rejects %s', (path) => {
  expect(isSafeReturnPath(path)).toBe(false);
});

test('never accepts a path that resolves to another origin', async () => {
  const origin = 'https://mendgate.example.com';
  const piece = fc.constantFrom(
    '/',
    '//',
    '\\',
    '..',
    'incidents',
    'decide',
    '@',
    ':',
    'evil.example',
    '#',
    '?',
    '%2f',
    '\t',
  );
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        fc.array(piece).map((pieces) => pieces.join('')),
      ),
      (path) => {
        expect(!isSafeReturnPath(path) || new URL(path, origin).origin === origin).toBe(true);
      },
    ),
  );
});
