import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  deployment,
  pod,
  replicaSetName,
  template,
} from '../../../../../support/builders/objects.ts';

const listFindings = (objects: KubeObject[]) =>
  diagnose(clusterRecord(objects, { allNamespaces: true }), {}).findings.map((finding) => [
    finding.object.name,
    finding.cause.id,
    finding.facts,
  ]);

describe('a deleted pod', () => {
  const cart = deployment('cart', [{ number: 1, template: template('cart') }], { spec: { replicas: 1 } });
  const replacement = pod('cart-b', { set: replicaSetName('cart', 1), ready: true });
  const terminating = (since: number, overrides: Record<string, unknown> = {}) =>
    pod('cart-a', { set: replicaSetName('cart', 1), metadata: { deletionTimestamp: ago(since), ...overrides } });
  const cases: [string, KubeObject[], unknown][] = [
    [
      'detects: blocked by a finalizer',
      [...cart, replacement, terminating(900, { finalizers: ['example.com/x'] })],
      [['cart', 'pod.stuck-terminating', { finalizers: ['example.com/x'] }]],
    ],
    [
      'detects: overdue without finalizers',
      [...cart, replacement, terminating(900)],
      [['cart', 'pod.stuck-terminating', { finalizers: [] }]],
    ],
    ['ignores: within the grace period', [...cart, replacement, terminating(-20)], []],
    ['edge case: a minute late', [...cart, replacement, terminating(60)], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});

describe('a deleted namespace', () => {
  const namespace = (since: number, conditions: Record<string, unknown>[] = []): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'old', deletionTimestamp: ago(since) },
    status: { phase: 'Terminating', conditions },
  });
  const contentRemaining = {
    type: 'NamespaceContentRemaining',
    status: 'True',
    message: 'Some resources are remaining: queues.example.com has 1 resource instances',
  };
  const cases: [string, KubeObject[], unknown][] = [
    [
      'detects: remaining content',
      [namespace(900, [contentRemaining])],
      [['old', 'namespace.stuck-terminating', { conditions: ['NamespaceContentRemaining'] }]],
    ],
    ['ignores: cleanup in progress', [namespace(400, [contentRemaining])], []],
    [
      'detects: a cleanup failure',
      [namespace(400, [{ ...contentRemaining, type: 'NamespaceDeletionContentFailure' }])],
      [['old', 'namespace.stuck-terminating', { conditions: ['NamespaceDeletionContentFailure'] }]],
    ],
    ['ignores: deleted a minute ago', [namespace(60, [contentRemaining])], []],
    ['ignores: an active namespace', [{ ...namespace(0), metadata: { name: 'old' }, status: { phase: 'Active' } }], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});
