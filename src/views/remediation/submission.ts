import type { Submitted } from '../../contracts/remediation/submission.ts';

/** Names a submitter, such as `ada` or `owner with the token named agent`. */
export const describeSubmitter = ({ by, token }: Pick<Submitted, 'by' | 'token'>): string =>
  token === undefined ? by : `${by} with the token named ${token}`;
