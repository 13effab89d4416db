import type { Remediation } from '../../contracts/remediation/remediation.ts';

/** What a remediation can wait for that its own record does not say. */
export interface Waiting {
  /** Its open request. */
  request?: { kind: string; confirmation?: { message: string } | undefined } | undefined;
  /** What keeps its approved plan from starting. It completes "because". */
  delay?: string | undefined;
}

/** Returns a remediation as the API shows it. While it waits, its reason says for what. */
export const toRemediationView = (remediation: Remediation, waiting: Waiting): Remediation => ({
  ...remediation,
  reason: (remediation.status !== 'ended' && describeWait(remediation, waiting)) || remediation.reason,
});

function describeWait({ keyMissingSince, quietSince }: Remediation, { request, delay }: Waiting): string | undefined {
  if (request?.confirmation) return `waiting for a decision: ${request.confirmation.message}`;
  if (request) return request.kind === 'suggestion' ? 'waiting for a user to run it' : 'waiting for approval';
  if (keyMissingSince) return 'waiting, because the signing key is not available';
  if (delay) return `waiting, because ${delay}`;
  return quietSince && 'waiting, because an alert is still firing, but the problem does not show at the moment';
}
