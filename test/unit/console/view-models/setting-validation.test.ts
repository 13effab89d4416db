import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { locateProblem, validateSettingDraft } from '../../../../console/view-models/setting-validation.ts';
import { readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { SettingName } from '../../../../src/contracts/config/settings.ts';

const defaults = readLayerConfig(join(import.meta.dirname, '../../../../layers/default-config'));
const readDefault = (name: SettingName): string => JSON.stringify(defaults[name]);

describe.each(SettingName.options)('%s', (name) => {
  test('accepts the default document', () => {
    expect(validateSettingDraft(name, readDefault(name))).toBeUndefined();
  });

  test('rejects incomplete documents', () => {
    expect(validateSettingDraft(name, readDefault(name).slice(0, 10))?.message).toMatch(/^Invalid JSON/);
    // A team can have nothing to declare. Every other setting has a required field.
    expect(validateSettingDraft(name, '{}')?.message).toEqual(
      name === 'declarations' ? undefined : expect.stringMatching(/\w+: /),
    );
    expect(validateSettingDraft(name, '[]')).toBeDefined();
  });
});

test('names the invalid field', () => {
  const policy = JSON.parse(readDefault('policy')) as { defaultBand: string };
  expect(validateSettingDraft('policy', JSON.stringify({ ...policy, defaultBand: 'MISSING' }))?.message).toBe(
    'defaultBand: unknown band MISSING',
  );
});

const fields = JSON.stringify({ ...defaults.policy, freezes: undefined }).slice(1, -1);

test.for([
  ['a field of an item', `{${fields},\n"freezes": [\n{"name": 1}]}`, 3],
  ['an unknown field, whatever its name has', `{${fields}, "freezes": [],\n"a.b: c": 2}`, 2],
  ['a syntax error', '{"a": 1,\n"b": ?\n}', 2],
] as const)('locates %s', ([, text, line]) => {
  expect(locateProblem(text, validateSettingDraft('policy', text) ?? expect.unreachable()).line).toBe(line);
});
