import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { getOrigin } from '../../../contracts/remediation/plan.ts';
import type { Action } from './action.ts';
import { rollBackWorkload } from './roll-back.ts';
import { setImage } from './set-image.ts';
import { setProbe } from './set-probe.ts';
import { setResources } from './set-resources.ts';

/**
 * Whether an action remediates the diagnosed cause. A rollback also applies whenever a healthy earlier revision is
 * known. An LLM's actions are checked against the evidence instead, when its finding is validated.
 */
export const isActionApplicable = (action: Action, analysis: AnalysisResult): boolean =>
  getOrigin(analysis) === 'llm' ||
  action.causes.some((cause) => cause === analysis.cause.id) ||
  (action.id === rollBackWorkload.id && analysis.lastGood !== undefined);

/** All executable actions in order of preference, with the smallest change first. */
export const actions: readonly Action[] = [setResources, setImage, setProbe, rollBackWorkload];

/** Returns the executable action with this id, if there is one. */
export function findAction(id: string): Action | undefined {
  return actions.find((action) => action.id === id);
}
