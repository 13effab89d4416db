import { expect, test } from 'vitest';
import { MendgateError, toProblem } from '../../../../src/contracts/common/errors.ts';

const problem = {
  type: 'urn:mendgate:error:unavailable',
  title: 'Unavailable',
  status: 503,
  detail: 'the cluster is unreachable',
  hint: 'Retry later.',
};

test('adds extra fields to the problem document as extension members', () => {
  const error = new MendgateError('Unavailable', problem.detail, problem.hint, { cluster: 'prod' });
  expect(toProblem(error)).toEqual({ ...problem, cluster: 'prod' });
});

test('extra fields cannot overwrite the standard members', () => {
  // The Kubernetes adapter stores the API server's HTTP status in `extra.status`.
  const extra = { status: 401, type: 'other', title: 'other', detail: 'other', hint: 'other' };
  expect(toProblem(new MendgateError('Unavailable', problem.detail, problem.hint, extra))).toEqual(problem);
});
