import type { Cause } from '../cause.ts';
import { apiUnavailable } from './api-unavailable.ts';
import { componentStoppedCauses } from './component-stopped.ts';

/** Causes for aggregated APIs, the scheduler and the controller manager. */
export const controlPlaneCauses: readonly Cause[] = [apiUnavailable, ...componentStoppedCauses];
