import { formatWeekly, parseWeekly } from '../../src/contracts/common/time.ts';
import type { Field } from './form-dialog.tsx';

/** Returns the field for the weekly times of a silence, a freeze or a maintenance window. Read it with `parseWeekly`. */
export const weeklyField = (initial?: ReturnType<typeof parseWeekly>, timeZone = 'UTC'): Field => ({
  name: 'weekly',
  label: 'Repeat weekly',
  description: `The days on which it starts, and its times in ${timeZone}, such as Sat,Sun 22:00-04:00.`,
  initial: initial && formatWeekly(initial, '').trim(),
  validate: (text) => (parseWeekly(text) ? undefined : 'Write days and times, such as Sat,Sun 22:00-04:00.'),
});
