import type { Resource } from '../../../../contracts/common/resource.ts';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import type { RefusedWrite } from '../../../../contracts/diagnosis/refused-write.ts';
import { findAccessProtection } from '../../../../shared/kubernetes/protection.ts';
import type { ClusterState } from '../../types.ts';
import type { AdmissionError } from './rejection-messages.ts';
import { parseAdmissionError } from './rejection-messages.ts';
import { recentSeconds } from './rejections.ts';

/** Returns the webhook that the API server could not call, if that is why it has refused a write. */
export function findFailedWebhook(message: string): string | undefined {
  const error = parseAdmissionError(message);
  return error?.is === 'webhook-unavailable' ? error.name : undefined;
}

/** Lists the recent writes of the incident's plans that were refused because a webhook could not be called. */
export const listBlockedWrites = ({ at, refusedWrites = [] }: ClusterState, webhook: string): RefusedWrite[] =>
  refusedWrites.filter(
    (write) => secondsBetween(write.at, at) <= recentSeconds && findFailedWebhook(write.message) === webhook,
  );

const podAdmissionKinds = ['ServiceAccount', 'ResourceQuota', 'LimitRange', 'PriorityClass', 'Namespace'];

/** Whether the API server itself, without a webhook, reads objects of a kind to decide whether it admits a pod. */
export const isPodAdmissionKind = (kind: string): boolean => podAdmissionKinds.includes(kind);

/** Whether an object can be the reason for an admission error, so that a change to it may remove the error. */
export function mayCause(object: Resource, { is, name, detail }: AdmissionError): boolean {
  // The labels of a namespace select its webhooks, policies and Pod Security level.
  const setsPolicy = object.kind === 'Namespace' || findAccessProtection(object) !== undefined;
  switch (is) {
    case 'webhook-unavailable':
      // Its backend is known only by the name of the Service in the error.
      return setsPolicy || detail.split(/[^\w-]+/).includes(object.name);
    case 'policy-denied':
    case 'security-level':
    case 'security-constraint':
      return setsPolicy;
    case 'quota-exceeded':
      return object.kind === 'ResourceQuota';
    case 'resources-required':
    case 'out-of-range':
      return object.kind === 'LimitRange' || object.kind === 'ResourceQuota';
    case 'account-missing':
      return object.kind === 'ServiceAccount' && object.name === name;
    case 'namespace-terminating':
      return false;
  }
}
