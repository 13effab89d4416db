import { expect, test } from 'vitest';
import { isChecksum } from '../../../../../src/core/planning/gitops/proof/effects.ts';

test.for<[string, boolean]>([
  ['checksum/config', true],
  ['configHash', true],
  ['example.com/config-sha256', true],
  ['example.com/shard-size', false],
  ['vault.hashicorp.com/ttl', false],
])('whether the annotation %s is a checksum', ([name, expected]) => {
  expect(isChecksum({ path: ['metadata', 'annotations', name], before: '10000000', after: '99999999' })).toBe(expected);
});
