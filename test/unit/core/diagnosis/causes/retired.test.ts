import { expect, test } from 'vitest';
import { findUnknownValue } from '../../../../../src/core/approvals/policy-review/validate.ts';
import { revalidatePrecondition } from '../../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { app, cluster } from '../../../../support/builders/network.ts';

test.each(['workload.not-answering', 'workload.pods-stuck'])('a stored policy and plan can still name %s', (cause) => {
  expect(findUnknownValue('plan.cause', cause)).toBeUndefined();
  const object = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
  const precondition = { analyzer: cause, version: 1, object, cause, facts: { dependency: 'cart' } };
  expect(revalidatePrecondition(precondition, createClusterState(cluster(app('cart')))).is).toBe('valid');
});
