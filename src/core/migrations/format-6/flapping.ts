// The window of the flapping setting now says for how long a resolved alert still belongs to its incident.

import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  name: string;
  document: { flapping?: { threshold: number; windowSeconds: number } };
}

/** The earlier defaults would give an alert that flaps slowly a new incident each time. A team's own values stay. */
function replaceDefaults(setting: Setting): object {
  const { flapping } = setting.document;
  if (setting.name !== 'suppression' || flapping === undefined) return setting;
  const threshold = flapping.threshold === 3 ? 2 : flapping.threshold;
  const windowSeconds = flapping.windowSeconds === 3600 ? 604_800 : flapping.windowSeconds;
  return { ...setting, document: { ...setting.document, flapping: { ...flapping, threshold, windowSeconds } } };
}

export const migrateFlapping: Migration = {
  SETTING: convertBody(replaceDefaults),
  // The times now count reports of the flapping, and each one doubles the pause before the next.
  INC: convertBody(({ refiredAt: _, ...incident }: { refiredAt?: string[] }) => incident),
};
