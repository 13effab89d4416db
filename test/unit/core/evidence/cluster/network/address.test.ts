import { expect, test } from 'vitest';
import { mentionsHost } from '../../../../../../src/core/evidence/cluster/network/address.ts';

test.each([
  ['server: shop.example.com, request', 'shop.example.com', true],
  ['server: shop.example.com, request', 'example.com', false],
  ['host: "shop.example.com"', '*.example.com', true],
  ['host: "example.com"', '*.example.com', false],
  ['for shop.example.com.', 'shop.example.com', true],
  ['for shop.example.com.au', 'shop.example.com', false],
  ['my-shop.example.com and shop.example.com', 'shop.example.com', true],
  ['nothing', '', false],
])('%s: %s', (line, host, expected) => {
  expect(mentionsHost(line, host)).toBe(expected);
});
