// The text form of weekly times, which silences, freezes and maintenance windows share.
import type * as z from 'zod';
import { WeeklyWindow } from './time.ts';

const dayNames = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

/** Formats weekly times, as in `Sat,Sun 22:00-04:00 UTC`. */
export const formatWeekly = ({ days, from, to }: z.infer<typeof WeeklyWindow>, timeZone = 'UTC'): string =>
  `${days.map((day) => dayNames[day]).join()} ${from}-${to} ${timeZone}`;

/** Parses the output of {@link formatWeekly}, with or without `UTC`. Returns undefined for any other text. */
export function parseWeekly(text: string): z.infer<typeof WeeklyWindow> | undefined {
  const [, names = '', from, to] = /^([a-z, ]+) (\d\d:\d\d)-(\d\d:\d\d)(?: UTC)?$/i.exec(text.trim()) ?? [];
  const findDay = (name: string) => dayNames.findIndex((day) => day.toLowerCase() === name.trim().toLowerCase());
  return WeeklyWindow.safeParse({ days: names.split(',').map(findDay), from, to }).data;
}
