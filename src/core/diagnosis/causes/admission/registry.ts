import type { Cause } from '../cause.ts';
import { apiBackendScaledToZero } from './api-backend-scaled-to-zero.ts';
import { apiMissing } from './api-missing.ts';
import { podSecurityViolation, podsRejected } from './pods-rejected.ts';
import { quotaExceeded } from './quota-exceeded.ts';
import { quotaObjectCount, storageQuotaExhausted } from './quota-object-count.ts';
import { quotaTooSmall } from './quota-too-small.ts';
import { rbacDenied } from './rbac-denied.ts';
import { outsideLimitRange, resourcesRequired } from './resource-requirements.ts';
import { serviceAccountMissing, tokenNotMounted } from './service-account.ts';
import { webhookCallFailed, webhookUnreachable } from './webhooks.ts';

/** Causes for requests that the API server rejects: quotas, policies, webhooks, RBAC and missing APIs. */
export const admissionCauses: readonly Cause[] = [
  tokenNotMounted,
  apiBackendScaledToZero,
  apiMissing,
  quotaObjectCount,
  storageQuotaExhausted,
  rbacDenied,
  quotaExceeded,
  quotaTooSmall,
  resourcesRequired,
  outsideLimitRange,
  serviceAccountMissing,
  podSecurityViolation,
  webhookUnreachable,
  webhookCallFailed,
  podsRejected,
];
