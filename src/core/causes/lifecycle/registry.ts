import type { Analyzer } from '../../model/types.ts';
import { killedAtShutdown } from './killed-at-shutdown.ts';
import { namespaceTerminating } from './namespace-terminating.ts';
import { readinessGateUnmet } from './readiness-gate-unmet.ts';
import { stuckTerminating } from './stuck-terminating.ts';

/** Analyzers for shutdown, deletion and readiness gates. */
export const lifecycleAnalyzers: readonly Analyzer[] = [
  killedAtShutdown,
  readinessGateUnmet,
  stuckTerminating,
  namespaceTerminating,
];
