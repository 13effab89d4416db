import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { actions } from '../../../../src/core/actions/registry.ts';
import { findUnknownValue } from '../../../../src/core/approvals/policy-review/validate.ts';
import { getCatalog } from '../../../../src/runtime/local/catalog.ts';

test('every registered action appears in the catalog, policy and reference', () => {
  const reference = readFileSync(new URL('../../../../docs/reference/catalog.md', import.meta.url), 'utf8');
  expect(getCatalog('actions')).toMatchObject(actions.map(({ id, risk }) => ({ id, risk })));
  for (const { id } of actions) {
    expect(findUnknownValue('plan.action', id)).toBeUndefined();
    expect(reference).toContain(id);
  }
});
