import type { Analyzer } from '../../model/types.ts';
import { rolloutAllUnavailable } from './all-unavailable.ts';
import { badRevision } from './bad-revision.ts';
import { blockedByOldPod } from './blocked-by-old-pod.ts';
import { matchesNoNode } from './matches-no-node.ts';
import { misscheduled } from './misscheduled.ts';
import { notReconciled } from './not-reconciled.ts';
import { rolloutPaused } from './paused.ts';
import { rolloutStuck } from './stuck.ts';
import { unknownCause } from './unknown-cause.ts';

/** Analyzers for revisions, rollouts and workload controllers. */
export const rolloutAnalyzers: readonly Analyzer[] = [
  misscheduled,
  matchesNoNode,
  rolloutAllUnavailable,
  rolloutStuck,
  badRevision,
  blockedByOldPod,
  rolloutPaused,
  notReconciled,
  unknownCause,
];
