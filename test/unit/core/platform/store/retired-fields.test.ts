import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { assertConfigDirectory, readLayerConfig } from '../../../../../src/adapters/filesystem/default-config.ts';
import type { SettingName } from '../../../../../src/contracts/config/settings.ts';
import type { Item } from '../../../../../src/core/platform/ports/storage.ts';
import { parseStoredSetting } from '../../../../../src/core/platform/store/settings.ts';
import earlierDefaults from '../../../../fixtures/earlier-default-config.json' with { type: 'json' };
import { createTempDir } from '../../../../support/process/run-cli.ts';
import { root } from '../../../../support/source-files.ts';

const folder = join(root, 'layers', 'default-config');
const load = (name: string, document: object) =>
  parseStoredSetting(name as SettingName, { sk: 'V#3', body: { sha256: '', document } } as Partial<Item> as Item);

test.for(Object.entries(earlierDefaults))('a saved copy of an earlier %s setting loads', ([name, document]) => {
  const stored = load(name, document);
  expect(stored.problem).toBeUndefined();
  expect(stored.document).toEqual(document);
});

const { learning, knowledge } = earlierDefaults;
const programs = [{ names: 'a' }, { names: 'b', wraps: ['exec'] }];

test.for([
  ['learning', { ...learning, recurrenceHours: 0 }, 'recurrenceHours: this field is now always 24, so remove it'],
  ['knowledge', { ...knowledge, diversity: '0.9' }, 'diversity: this field is now always 0.9'],
  ['guard', { denylist: [], readOnlySqlFunctions: [], programs }, 'programs.1.wraps: this field no longer exists'],
] as const)('a changed field of %s is refused with the remedy', ([name, document, message]) => {
  expect(load(name, document).problem).toMatchObject({
    message: expect.stringContaining(message),
    hint: expect.stringContaining(`mendgate config set ${name} FILE`),
  });
});

test('a directory with the files of an earlier version loads', () => {
  const copy = createTempDir();
  cpSync(folder, copy, { recursive: true });
  for (const [name, document] of Object.entries({ ...earlierDefaults, emails: { language: 'en' } }))
    writeFileSync(join(copy, `${name}.json`), JSON.stringify(document));
  assertConfigDirectory(copy);
  expect(readLayerConfig(copy).learning).not.toHaveProperty('recurrenceHours');
});
