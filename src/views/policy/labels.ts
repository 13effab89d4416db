import type { PolicyOutcome } from '../../contracts/api/policy.ts';

/** The name of each verdict in the console and the CLI. */
export const verdictLabels: Readonly<Record<PolicyOutcome['verdict'], string>> = {
  allow: 'Auto-approved',
  needs_approval: 'Needs approval',
  suggest: 'Suggested',
  frozen: 'Frozen',
  refuse: 'Refused',
};
