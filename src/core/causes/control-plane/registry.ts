import type { Cause } from '../cause.ts';
import { apiServerSlow } from './api-server-slow.ts';
import { apiUnavailable } from './api-unavailable.ts';
import { componentErrorCauses } from './component-errors.ts';
import { componentStoppedCauses } from './component-stopped.ts';
import { etcdSlow } from './etcd-slow.ts';
import { leaseLost } from './lease-lost.ts';

/** Causes for the API server, aggregated APIs, etcd, the scheduler and the controller manager. */
export const controlPlaneCauses: readonly Cause[] = [
  apiUnavailable,
  ...componentStoppedCauses,
  ...componentErrorCauses,
  etcdSlow,
  leaseLost,
  apiServerSlow,
];
