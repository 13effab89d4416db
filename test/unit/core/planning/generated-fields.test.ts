import { expect, test } from 'vitest';
import { isChecksum } from '../../../../src/core/planning/generated-fields.ts';
import { isRandomChange } from '../../../../src/core/planning/gitops/proof/random.ts';

test.for<[string, boolean]>([
  ['checksum/config', true],
  ['configHash', true],
  ['example.com/config-sha256', true],
  ['example.com/shard-size', false],
  ['vault.hashicorp.com/ttl', false],
])('whether the annotation %s is a checksum', ([name, expected]) => {
  expect(isChecksum({ path: ['metadata', 'annotations', name], before: '10000000', after: '99999999' })).toBe(expected);
});

const key = (body: string) => `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`;

test.for<[string, unknown, unknown, unknown, boolean]>([
  ['a time that changes once', 'at 10:00:01', 'at 10:00:02', 'at 10:00:02', true],
  ['a certificate with a repeated line', key('MIIa\nbb'), key('MIIc\ndd\ne=='), key('MIIa\nff'), true],
  ['a shuffled list', ['a', 'b', 'c'], ['c', 'b', 'a'], ['b', 'a', 'c'], true],
  ['a new value in a shuffled list', ['a', 'b'], ['a', 'c'], ['b', 'a'], false],
  ['an added element', ['x1'], ['x2', '--drop'], ['x3'], false],
  ['a removed field', 'x1', undefined, 'x3', false],
])('whether %s is random', ([, before, after, again, expected]) => {
  expect(isRandomChange(before, after, again)).toBe(expected);
});
