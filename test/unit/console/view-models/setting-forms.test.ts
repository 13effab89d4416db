import { expect, test } from 'vitest';
import * as z from 'zod';
import {
  addOverride,
  findLatestItem,
  formatMatcher,
  listOutcomes,
  validateExactName,
  validateNumber,
} from '../../../../console/view-models/setting-forms.ts';
import { defaults } from '../../core/policy/generated-cases.ts';

test('a new override goes before those that would hide it, and after narrower ones', () => {
  const overrides = [
    { cluster: 'prod', namespace: 'shop', name: 'db', mode: 'assistant' },
    { cluster: 'staging', mode: 'autonomous' },
    { cluster: 'prod', mode: 'supervised' },
  ] as const;
  expect(addOverride(overrides, { cluster: 'prod', namespace: 'shop', mode: 'autonomous' }).map(formatMatcher)).toEqual(
    ['db in namespace shop in cluster prod', 'cluster staging', 'namespace shop in cluster prod', 'cluster prod'],
  );
  expect(addOverride(overrides, { namespace: 'shop', mode: 'autonomous' }).at(-1)?.namespace).toBe('shop');
});

test.each([
  ['1.5', z.int().min(1).max(10), 'Enter a whole number from 1 up to 10.'],
  ['-1', z.int().min(0), 'Enter a whole number from 0.'],
  ['0', z.number().positive(), 'Enter a number above 0.'],
  ['0.7', z.number().min(0).max(1), undefined],
])('says which numbers a field accepts: %s', (text, schema, message) => {
  expect(validateNumber(text, schema)).toBe(message);
});

test('an override takes exact names only', () => {
  expect(['prod-*', 'shop,cart', 'shop'].filter(validateExactName)).toEqual(['prod-*', 'shop,cart']);
});

test('a rule has three outcomes, and bands are named only if the policy has its own', () => {
  const { policy } = defaults;
  expect(listOutcomes(policy)).toMatchObject([
    { label: 'Approve automatically', band: 'AUTO' },
    { label: 'Ask, unless waived', band: 'PROPOSE', mayBeWaived: true },
    { label: 'Always ask', band: 'REVIEW' },
  ]);
  const edited = { id: 'mine', band: 'PROPOSE', when: 'true' };
  expect(listOutcomes(policy, edited)).toContainEqual(
    expect.objectContaining({ label: 'Always ask', band: 'PROPOSE' }),
  );
  const { REVIEW, ...bands } = policy.bands;
  expect(listOutcomes({ ...policy, bands }).map(({ label }) => label)).toContain('Always ask (PROPOSE)');
});

test('an edited item is found by its name, and a removed one is not confused with its namesake', () => {
  const toFreeze = (end: string) => ({ name: 'Sale', end });
  const [may, june, july] = [toFreeze('May'), toFreeze('June'), toFreeze('July')];
  const find = (...latest: (typeof may)[]) => findLatestItem(may, { shown: [may, june], latest }, ({ name }) => name);
  expect([find(june, may), find(june, july), find(june)]).toEqual([may, july, undefined]);
});
