import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createDirectoryForRun } from '../run-directory.ts';

const defaultConfigDir = fileURLToPath(new URL('../../../layers/default-config', import.meta.url));

/** Copies the default configuration to a temporary directory and shortens its delays. */
export function writeFastConfig(
  overrides: { [document: string]: { [field: string]: unknown } } = {},
  defaults = defaultConfigDir,
): string {
  const folder = createDirectoryForRun('config');
  cpSync(defaults, folder, { recursive: true });
  const shortDelays: typeof overrides = {
    workflow: { groupWaitSeconds: 1, ...overrides.workflow },
    // A test that breaks a workload sends its own alert, which must be the one that opens the incident.
    history: { releases: { enabled: false }, ...overrides.history },
    recovery: {
      stabilityWindowSeconds: 2,
      // Most tests never resolve their alert.
      alertResolveSeconds: 0,
      watchSeconds: 0,
      minRequests: 1,
      checkIntervalSeconds: 1,
      deadlineSeconds: 600,
      ...overrides.recovery,
    },
  };
  for (const [name, fields] of Object.entries({ ...overrides, ...shortDelays })) {
    const file = join(folder, `${name}.json`);
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...fields }));
  }
  return folder;
}
