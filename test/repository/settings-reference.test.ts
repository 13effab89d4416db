import { expect, test } from 'vitest';
import { SettingName } from '../../src/contracts/config/settings.ts';
import { describedElsewhere, listSettingFields } from '../../tools/settings-reference.ts';

test.for(SettingName.options.filter((name) => !describedElsewhere.includes(name)))(
  'every field of the %s setting has a doc comment',
  (name) => {
    const fields = listSettingFields(name);
    expect(fields).not.toEqual([]);
    expect(fields.filter(({ description }) => !description).map(({ path }) => path)).toEqual([]);
  },
);
