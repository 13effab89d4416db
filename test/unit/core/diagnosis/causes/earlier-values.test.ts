import { expect, test } from 'vitest';
import type { FieldDiff } from '../../../../../src/contracts/changes/change.ts';
import type { SourcedCall } from '../../../../../src/contracts/remediation/plan.ts';
import { suggestEarlierValues } from '../../../../../src/core/diagnosis/causes/earlier-values.ts';
import { createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import { target } from '../../../../support/builders/actions.ts';

function suggest(name: string, params: SourcedCall['params'], field: FieldDiff, changed = target) {
  const analysis = createEmptyAnalysis(target, { id: 'cause', title: 'Cause' });
  const call: SourcedCall = { id: 'action', params, risk: 'low', source: 'state', inputs: [{ name, description: '' }] };
  const suspects = [{ object: changed, fields: [field], confidence: 0.4 }];
  return suggestEarlierValues(call, { ...analysis, suspects }).inputs?.[0]?.suggestions;
}

const variable = ['env', { key: 'name', value: 'REGION' }];

test.each<[string, SourcedCall['params'], FieldDiff, string | undefined]>([
  ['value', { key: 'REGION' }, { path: ['data', 'REGION'], before: 'eu' }, 'eu'],
  ['value', { name: 'REGION' }, { path: variable, before: { name: 'REGION', value: 'eu' } }, 'eu'],
  ['value', { name: 'REGION' }, { path: [...variable, 'value'], before: 'eu', after: '' }, 'eu'],
  ['maxReplicas', {}, { path: ['spec', 'maxReplicas'], before: 8, after: 2 }, '8'],
  ['value', { key: 'ZONE' }, { path: ['data', 'REGION'], before: 'eu' }, undefined],
  ['value', { key: 'REGION' }, { path: ['data', 'REGION'], after: 'eu' }, undefined],
  ['value', { key: 'DB_PASSWORD' }, { path: ['data', 'DB_PASSWORD'], before: 'hunter2' }, undefined],
  ['value', { key: 'URL' }, { path: ['data', 'URL'], before: 'postgres://app:secret:3fa91c07@db' }, undefined],
])('for %s of %j, the change %j suggests %s', (name, params, field, expected) => {
  expect(suggest(name, params, field)).toEqual(expected && [expected]);
});

test("another object's value is not suggested", () => {
  const field = { path: ['data', 'REGION'], before: 'eu' };
  expect(suggest('value', { key: 'REGION' }, field, { ...target, name: 'other' })).toBeUndefined();
});
