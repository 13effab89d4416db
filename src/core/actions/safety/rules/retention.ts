// Settings that evidently keep less data. A name only raises the level: any other setting still needs a review.

import parseDuration from 'parse-duration';
import type { SettingChange } from '../../../evidence/settings/settings.ts';
import { listChangedSettings } from '../effect.ts';
import { splitName } from '../effects/assignments.ts';
import { confirm, confirmDanger, type SafetyRule } from '../rule.ts';

// The words in the name of a setting that show what it does.
const keptAmount = /\b(?:retention|retain|keep(?! ?alive)|purge|prune|history|backups)\b/;
const storageSwitch = /\b(?:retain|backups?|persist\w*|appendonly|save|fsync)\b/;
/** Timeouts are shorter. A period of this length may be about stored data, whatever its name is. */
const minRetentionMillis = 86_400_000;

const readPeriod = (text = ''): number | undefined =>
  /^\d{1,9}(?:\.\d{1,9})? ?(?:s|m|h|d|w|y|min|(?:second|minute|hour|day|week|month|year)s?)$/.test(text)
    ? (parseDuration(text) ?? undefined)
    : undefined;

const isOff = (value = ''): boolean => /^(?:false|no|off|disabled?|none)$/i.test(value);

function keepsLess({ name, before, after }: SettingChange): boolean {
  const words = splitName(name);
  if (storageSwitch.test(words) && isOff(after)) return !isOff(before);
  const [old, period] = [readPeriod(before), readPeriod(after)];
  if (old !== undefined && period !== undefined) return period < old && keptAmount.test(words);
  if (!keptAmount.test(words) || !before || !after) return false;
  // A limit that is not above zero usually means that everything is kept.
  return Number(before) <= 0 ? Number(after) > 0 : Number(after) >= 0 && Number(after) < Number(before);
}

function shortensLongPeriod({ before, after }: SettingChange): boolean {
  const [old = 0, period = Infinity] = [readPeriod(before), readPeriod(after)];
  // `512m` is as often a size as a period.
  return period < old && old >= minRetentionMillis && !before?.endsWith('m');
}

/** Calls a setting dangerous if its name and both values show that less data is kept, whoever chose the value. */
export const retention: SafetyRule = {
  id: 'retention',
  check: (effect) =>
    listChangedSettings(effect).flatMap((change) => {
      const subject = `the new value of ${change.name}`;
      if (keepsLess(change))
        return confirmDanger(`${subject} may keep less data, and what is not kept is lost for good`, change.resource);
      return shortensLongPeriod(change)
        ? confirm(`${subject} shortens a period of a day or more, and what ends after that period is not known`)
        : [];
    }),
};
