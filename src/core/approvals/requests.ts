import { hash } from 'node:crypto';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import type { Store } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { anyRequest, type Stored, schemas } from '../platform/store/schemas.ts';

/** Excludes vowels and similar-looking characters, so codes are easy to read and do not spell words. */
const alphabet = 'bcdfghjkmnpqrstvwxz23456789';

/** Derives a five-character code for referring to an approval request. It is not a credential. */
export function deriveShortCode(id: string): string {
  return [...hash('sha256', id, 'buffer').subarray(0, 5)].map((byte) => alphabet[byte % alphabet.length]).join('');
}

/** Returns the public name of an approval request. It includes the incident id, so a lookup needs no index. */
export const formatApprovalName = (approvalRequest: Pick<AnyRequest, 'incident' | 'id'>): string =>
  `${approvalRequest.incident}.${approvalRequest.id}`;

/**
 * Loads an approval request by its public name.
 *
 * @throws MendgateError `NotFound` if the name is invalid or unknown.
 */
export async function getApprovalRequest(store: Store, tenant: string, name: string): Promise<Stored<AnyRequest>> {
  const [incident, id, extra] = name.split('.');
  if (incident === undefined || id === undefined || extra !== undefined)
    throw new MendgateError(
      'NotFound',
      `pending approval request ${name} not found`,
      'Run `mendgate approvals list` to see pending requests. A decided one needs its full name, INCIDENT.REQUEST.',
    );
  return requireItem(store, anyRequest, keys.approvalRequest(tenant, incident, id), `approval request ${name}`);
}

/** Loads the proposal that an approval request is about. */
export const requireProposal = (
  store: Store,
  { tenant, incident, proposal }: Pick<AnyRequest, 'tenant' | 'incident' | 'proposal'>,
) => requireItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal), `proposal ${proposal}`);

/** Whether a request has no result yet. It may be past its expiry. */
export const isOpen = ({ status }: Pick<AnyRequest, 'status'>): boolean =>
  status === 'pending' || status === 'info_needed';

/** Derives the id of a proposal's only approval request. */
export const deriveApprovalId = (proposal: string): string => deriveId(proposal, 'approvalRequest');
/** Derives the id of the outbox row that sends an approval request's emails. */
export const deriveNotificationId = (approvalId: string): string => deriveId(approvalId, 'notify');
/**
 * Derives the id of the outbox row that resumes an approval request's workflow. The row is rewritten to redeliver it.
 */
export const deriveCallbackId = (approvalId: string): string => deriveId(approvalId, 'callback');
