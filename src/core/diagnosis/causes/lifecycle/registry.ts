import type { Cause } from '../cause.ts';
import { namespaceTerminating } from './namespace-terminating.ts';
import { readinessGateUnmet } from './readiness-gate-unmet.ts';
import { stuckTerminating } from './stuck-terminating.ts';

/** Causes for shutdown, deletion and readiness gates. */
export const lifecycleCauses: readonly Cause[] = [readinessGateUnmet, stuckTerminating, namespaceTerminating];
