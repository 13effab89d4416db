// The window of the flapping setting now says for how long a resolved alert still belongs to its incident.

import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  name: string;
  document: { flapping?: { threshold: number } };
}

const earlierThreshold = 3;

/** A window of at most a day would give an alert that flaps slowly a new incident each time. */
function widenWindow(setting: Setting): object {
  const { flapping } = setting.document;
  if (setting.name !== 'suppression' || flapping === undefined) return setting;
  const threshold = flapping.threshold === earlierThreshold ? 2 : flapping.threshold;
  return {
    ...setting,
    document: { ...setting.document, flapping: { ...flapping, threshold, windowSeconds: 604_800 } },
  };
}

export const migrateFlapping: Migration = {
  SETTING: convertBody(widenWindow),
  // The times now count reports of the flapping, and each one doubles the pause before the next.
  INC: convertBody(({ refiredAt: _, ...incident }: { refiredAt?: string[] }) => incident),
};
