import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Change } from '../../../../../src/contracts/changes/change.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { extractChanges } from '../../../../../src/core/diagnosis/collect/changes.ts';
import { ago, collectedAt } from '../../../../support/builders/objects.ts';

const edited = {
  'f:spec': { 'f:template': { 'f:spec': { 'f:containers': { 'k:{"name":"app"}': { '.': {}, 'f:image': {} } } } } },
};
const deployment = (managedFields: unknown, kind = 'Deployment'): KubeObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'cart', namespace: 'shop', creationTimestamp: ago(90000), managedFields },
});
const entry = {
  manager: 'kubectl-edit',
  operation: 'Update',
  time: ago(600),
  fieldsType: 'FieldsV1',
  fieldsV1: edited,
};

describe('extractChanges', () => {
  test('reports the manager, time and changed fields', () => {
    expect(extractChanges(deployment([entry]), collectedAt)).toEqual([
      {
        at: '2026-03-03T09:50:00.000Z',
        by: 'kubectl-edit',
        object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
        message: 'changed',
        fields: ['spec.template.spec.containers[app].image'],
      },
    ]);
  });

  test('reports creation, and omits fields if the manager owns too many', () => {
    const recent = {
      ...deployment([entry]),
      metadata: { ...deployment([entry]).metadata, creationTimestamp: ago(600) },
    };
    expect(extractChanges(recent, collectedAt)).toMatchObject([{ message: 'created' }]);
    const many = { 'f:data': Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`f:key-${index}`, {}])) };
    expect(extractChanges(deployment([{ ...entry, fieldsV1: many }], 'ConfigMap'), collectedAt)[0]).not.toHaveProperty(
      'fields',
    );
  });

  test.each([
    ['a status update', deployment([{ ...entry, subresource: 'status' }])],
    ['an annotation', deployment([{ ...entry, fieldsV1: { 'f:metadata': { 'f:annotations': { 'f:x': {} } } } }])],
    ['a week-old change', deployment([{ ...entry, time: ago(700000) }])],
    ['a controller-managed kind', deployment([entry], 'ReplicaSet')],
    ['an object without managed fields', deployment(undefined)],
  ])('ignores %s', (_, object) => expect(extractChanges(object, collectedAt)).toEqual([]));

  test('returns valid changes for arbitrary managed fields', async () => {
    const arbitraryEntries = fc.array(
      fc.record({ time: fc.constant(ago(5)), manager: fc.jsonValue(), fieldsV1: fc.jsonValue() }),
    );
    await fc.assert(
      fc.property(arbitraryEntries, (fields) => {
        const found = extractChanges(deployment(fields), collectedAt);
        expect(Change.array().parse(found)).toEqual(found);
      }),
    );
  });
});
