import { expect, test } from 'vitest';
import { normalizeTime } from '../../../../src/core/knowledge/ticket-times.ts';

test.for([
  '2026-10-21 18:00:00',
  '2026-10-21T20:00:00.000+0200',
  '21/Oct/26 6:00 PM',
  '21/Okt/26 6:00 nachm.',
  'Wed, 21 Oct 2026 18:00:00 GMT',
  'October 21, 2026 6:00pm',
  '21.10.2026 18:00',
  '10/21/2026 6:00 PM',
  '21-10-2026 18:00:00',
  '2026年10月21日 午後6:00',
  '46316.75',
  '1792605600',
])('reads the time %s', (text) => {
  expect(normalizeTime(text, undefined)).toBe('2026-10-21T18:00:00.000Z');
});

test.for(['03/04/2026', '31/02/2026', 'yesterday'])('does not guess the time %s', (text) => {
  expect(normalizeTime(text, undefined)).toBe(text);
});
