import { expect, test } from 'vitest';
import { findSimilarName } from '../../../../../../src/core/evidence/cluster/configuration/nearest-name.ts';

test.each([
  ['cart-config', ['cart-confg', 'web'], 'cart-confg'],
  ['cartConfig', ['cart-config', 'cart-confix'], 'cart-config'],
  ['cart-config-v2', ['cart-config', 'cart-secrets'], 'cart-config'],
  ['cart-config', ['cart-config-v1', 'cart-config-v2'], undefined],
  ['db', ['dc', 'da'], undefined],
  ['payments', ['orders', 'web'], undefined],
  ['payments', ['payments'], undefined],
])('%s among %j suggests %s', (input, existing, expected) => {
  expect(findSimilarName(input, existing)).toBe(expected);
});
