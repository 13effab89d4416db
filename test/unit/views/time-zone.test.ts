import { expect, test } from 'vitest';
import { localizeTimes } from '../../../src/views/common/time-zone.ts';

const reference = '2026-07-01T08:00:00.000Z';

test.for([
  ['It changed at 08:01 UTC.', 'It changed at 04:01 EDT.'],
  ['It expires 2026-01-10 02:30 UTC', 'It expires 2026-01-09 21:30 EST'],
  ['between 2026-01-10 12:00:05 and 12:03:10 UTC', 'between 2026-01-10 07:00:05 and 07:03:10 EST'],
  ['from 2026-06-30 08:01 to 2026-07-01 08:01 UTC', 'from 2026-06-30 04:01 to 2026-07-01 04:01 EDT'],
] as const)('"%s" is shown in the time zone of its reader', ([text, expected]) => {
  expect(localizeTimes(text, 'America/New_York', reference)).toBe(expected);
  expect(localizeTimes(text, 'UTC', reference)).toBe(text);
});

test.for(['Sat,Sun 22:00-04:00 UTC', 'It logged "stopped at 08:01 UTC".', 'Run `at 08:01 UTC`.', 'at 99:99 UTC'])(
  '%s is left as it is',
  (text) => {
    expect(localizeTimes(text, 'America/New_York', reference)).toBe(text);
  },
);
