import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import pRetry from 'p-retry';
import * as z from 'zod';
import { cacheHome } from '../../conda.ts';
import type { Application } from './applications/application.ts';
import { Change, hashJson } from './change.ts';
import type { Screener } from './generator.ts';
import { Installation } from './installation.ts';
import { readJsonFolder, writeJson } from './json-folder.ts';
import { Screening, screenFault } from './screening.ts';
import type { Testbed } from './testbed.ts';

const Entry = z.strictObject({ application: z.string(), fault: Change, screening: Screening });

/** Results depend on the applications and on how they are screened, but not on the seed or on Mendgate. */
function getCacheFolder(): string {
  const files = globSync(['applications/**/*.*', 'screening.ts', 'health.ts'], { cwd: import.meta.dirname }).sort();
  const contents = files.map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'));
  return join(cacheHome, 'mendgate-faults', `screening-${hashJson(contents)}`);
}

/**
 * Screening tries a change alone, for about a minute. A slow leak would pass it, and a new password is harmless only if
 * both sides restart together. Pausing, dropping revisions and renaming affect what is done afterwards.
 */
const isHarmlessInCombination = ({ build, object, path }: Change): boolean =>
  build === undefined &&
  !object.startsWith('Secret/') &&
  !['paused', 'revisionHistoryLimit', 'name'].includes(path.at(-1) ?? '');

/** Returns a screener that keeps its results in the user's cache. */
export function createScreener(testbed: Testbed, log: (message: string) => void): Screener {
  const folder = getCacheFolder();
  const entries = readJsonFolder(folder, Entry);

  async function screenOnce(application: Application, fault: Change): Promise<Screening> {
    const start = Date.now();
    await using installation = new Installation(testbed, application);
    const screening = await screenFault(installation, fault);
    if (screening.outcome !== 'harmless' && testbed.wasOverloadedSince(start))
      throw new Error('The machine was overloaded.');
    return screening;
  }

  return {
    async screen(application, fault) {
      const key = hashJson([application.name, fault]);
      const cached = entries.get(key);
      if (cached) return cached.screening;
      const name = `${application.name} ${fault.object}, ${fault.summary}`;
      const screening = await pRetry(() => screenOnce(application, fault), {
        retries: 2,
        onFailedAttempt: ({ error }) => log(`Could not screen ${name}: ${error.message}`),
      });
      const entry = { application: application.name, fault, screening };
      entries.set(key, entry);
      writeJson(folder, key, entry);
      log(`Screened ${name}: ${screening.outcome}`);
      return screening;
    },
    listHarmless: ({ name }) =>
      [...entries.values()]
        .filter(({ application, screening }) => application === name && screening.outcome === 'harmless')
        .map(({ fault }) => fault)
        .filter(isHarmlessInCombination),
  };
}
