import type { ReadFailure } from '../../../src/contracts/diagnosis/evidence.ts';

const causes: Record<string, ReadFailure['cause']> = {
  'not collected': 'not_requested',
  'not in the snapshot': 'uncollected',
  'not simulated': 'uncollected',
  'not served': 'not_served',
  forbidden: 'forbidden',
  unauthorized: 'unauthorized',
  unavailable: 'unavailable',
};

/** Builds the result of a failed read from a short form, such as `forbidden` or `unavailable: timed out`. */
export function failedRead(reason: string): ReadFailure & { is: 'unknown' } {
  const cause = causes[reason.split(':', 1).join()];
  return { is: 'unknown', ...(cause && { cause }), reason };
}
