import { undoActionId } from '../../contracts/changes/revert.ts';
import { recommendedActions } from '../../views/diagnosis/recommended-actions.ts';
import { reportedFixActionId } from '../../views/incidents/fix-report.ts';
import { containerActions } from '../actions/containers.ts';
import { findAction } from '../actions/registry.ts';

/** The fixes that can be in the history although the registry has no action for them. */
const otherFixes = new Map<string, { title: string }>([
  ...Object.entries(recommendedActions),
  ...Object.entries(containerActions),
  [undoActionId, { title: 'Undo an earlier fix' }],
  [reportedFixActionId, { title: "A user's own fix" }],
]);

/** Names a strategy as users know it: by the title of its action, or by its runbook. */
export function getFixTitle(strategy: string): string {
  if (strategy.startsWith('llm:')) return `${getFixTitle(strategy.slice('llm:'.length))} (proposed by the LLM)`;
  const action = findAction(strategy) ?? otherFixes.get(strategy);
  return action?.title ?? strategy.replace(/^runbook:(.+)@(\d+)$/, 'Runbook $1, version $2');
}
