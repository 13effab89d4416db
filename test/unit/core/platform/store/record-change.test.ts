import { expect, test } from 'vitest';
import { redactText } from '../../../../../src/core/platform/common/redaction.ts';
import { describeChanges } from '../../../../../src/core/platform/store/audit/record-change.ts';

const long = 'a'.repeat(5000);

test.each([
  ['a new value', { note: 'short' }, { note: long }, 'note: "short" -> (5002 characters)'],
  ['a removed object', { rules: [{ long }] }, { rules: [] }, 'rules.0: (5011 characters) -> (unset)'],
  ['a name', {}, { [`${long}_password`]: 'plum7tree4ever' }, 'a field with a name of 5009 characters'],
])('shows only the length of %s that is too long to redact', (_, before, after, expected) => {
  expect(describeChanges(before, after, redactText)).toEqual([expected]);
});
