import type { PlanSource } from '../../../../contracts/remediation/remediation.ts';
import { type FindingPorts, rebuildFromFinding } from './finding.ts';
import type { RebuildOptions, RebuildResult } from './rebuild.ts';
import { rebuildFromRunbook } from './runbook.ts';
import { rebuildFromSubmission } from './submission.ts';
import { draftUndoProposal } from './undo.ts';

type Sources = { [Source in PlanSource as Source['type']]: Source };
type Rebuild<Source> = (ports: FindingPorts, options: RebuildOptions, source: Source) => Promise<RebuildResult>;

const rebuilders: { [Type in keyof Sources]: Rebuild<Sources[Type]> } = {
  finding: rebuildFromFinding,
  runbook: rebuildFromRunbook,
  submission: rebuildFromSubmission,
  undo: draftUndoProposal,
  // The review selected one fix, and has no finding to derive another from.
  probe_review: async (_ports, { reason }) => ({ refused: `${reason}; probe and review again` }),
  report: async (_ports, { reason }) => ({ refused: reason }),
};

/** Builds a remediation's next proposal from the current state, in the way of its source. It stores no proposal. */
export const rebuildProposal = <Type extends keyof Sources>(
  ports: FindingPorts,
  options: RebuildOptions,
  source: Sources[Type] & { type: Type },
): Promise<RebuildResult> => rebuilders[source.type](ports, options, source);
