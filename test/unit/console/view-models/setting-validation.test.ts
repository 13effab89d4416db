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
    expect(validateSettingDraft(name, readDefault(name).slice(0, 10))).toMatch(/^Invalid JSON/);
    // A team can have nothing to declare. Every other setting has a required field.
    expect(validateSettingDraft(name, '{}')).toEqual(
      name === 'declarations' ? undefined : expect.stringMatching(/\w+: /),
    );
    expect(validateSettingDraft(name, '[]')).toBeDefined();
  });
});

test('names the invalid field', () => {
  const policy = JSON.parse(readDefault('policy')) as { defaultBand: string };
  expect(validateSettingDraft('policy', JSON.stringify({ ...policy, defaultBand: 'MISSING' }))).toBe(
    'defaultBand: unknown band MISSING',
  );
});

test.for([
  ['{"a": [\n{"b": 1},\n{"b": 2}]}', 'a.1.b: too large', 3],
  ['{"a": 1,\n"c": 2}', '(root): has the unknown field "c"', 2],
  ['{"a": 1,\n"b": ?\n}', 'Invalid JSON: unexpected token', 2],
] as const)('locates the problem in %j', ([text, message, line]) => {
  expect(locateProblem(text, message).line).toBe(line);
});
