import { expect, test } from 'vitest';
import { addOverride, formatMatcher } from '../../../console/view-models/setting-forms.ts';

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
