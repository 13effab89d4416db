import type { Cause } from '../cause.ts';
import { killedAtShutdown } from './killed-at-shutdown.ts';
import { namespaceTerminating } from './namespace-terminating.ts';
import { readinessGateUnmet } from './readiness-gate-unmet.ts';
import { stuckTerminating } from './stuck-terminating.ts';

/** Analyzers for shutdown, deletion and readiness gates. */
export const lifecycleCauses: readonly Cause[] = [
  killedAtShutdown,
  readinessGateUnmet,
  stuckTerminating,
  namespaceTerminating,
];
