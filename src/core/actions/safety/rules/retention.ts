// Derived values that keep less data. Any other change of a setting is already confirmed as an unknown effect.

import parseDuration from 'parse-duration';
import { isDerived } from '../../../../contracts/remediation/value-source.ts';
import { listChangedSettings } from '../effect.ts';
import { splitName } from '../effects/tokens.ts';
import { confirm, type SafetyRule } from '../rule.ts';
import type { SettingChange } from '../settings.ts';

/** The words with which settings name how long or how much data is kept, or that it is stored at all. */
const keepingSetting =
  /\b(?:retention|retain|keep(?! ?alive)|expir\w+|purge|prune|max age|history|backups?|persist\w*|appendonly|save|fsync)\b/;
/** Timeouts are shorter. A period of this length is about stored data, whatever its name is. */
const minRetentionMillis = 86_400_000;

const readPeriod = (text = ''): number | undefined =>
  /^\d{1,9}(?:\.\d{1,9})? ?(?:s|m|h|d|w|y|min|(?:second|minute|hour|day|week|month|year)s?)$/.test(text)
    ? (parseDuration(text) ?? undefined)
    : undefined;

function keepsLess({ name, before, after }: SettingChange): boolean {
  const isNamed = keepingSetting.test(splitName(name));
  const [old, period] = [readPeriod(before), readPeriod(after)];
  if (old !== undefined && period !== undefined)
    // `512m` is as often a size as a period.
    return period < old && (isNamed || (old >= minRetentionMillis && !before?.endsWith('m')));
  // Without the setting, a default applies that Mendgate does not know.
  return isNamed && !(Number(after) > Number(before) && Number(before) > 0);
}

/** Asks for a confirmation of a revert or a rule's fix after which less data may be kept. */
export const retention: SafetyRule = {
  id: 'retention',
  check(effect) {
    const isConfirmed = ({ name }: SettingChange) =>
      effect.effects.some(({ field, source }) => !isDerived(source) && field?.settings.includes(name));
    return listChangedSettings(effect)
      .filter((change) => keepsLess(change) && !isConfirmed(change))
      .flatMap(({ name, resource }) =>
        confirm(`the new value of ${name} may keep less data, and what is then deleted is lost for good`, resource),
      );
  },
};
