import type { RecalledFix } from '../../../contracts/learning/user-fix.ts';
import type { Observation } from '../../../contracts/llm/investigation.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { truncateText } from '../../../text/text.ts';
import { getAuthor } from '../../../views/decision/steps.ts';
import { formatUserFix } from '../../../views/learning/user-fix.ts';
import { safetyLevelLabels, summarizeSafety } from '../../../views/remediation/safety.ts';

const maxLength = 2000;

/**
 * Tells a model what users ran in similar incidents, and with which result. A command is given as data. It reaches a user
 * again only if the model proposes it, and is then judged and rated as any other command of a model.
 *
 * @param sendLogs - The value of the setting `llm.sendLogs`. Notes and commands can quote a log, so they need it.
 */
export const describeUserFixes = (fixes: readonly RecalledFix[], sendLogs: boolean): Omit<Observation, 'id'>[] =>
  fixes.map(({ fix, plan }) => {
    const lines = sendLogs
      ? [formatUserFix(fix), ...describeCommands(plan), fix.diff]
      : [formatUserFix({ ...fix, title: plan.title }), fix.diff];
    const text = truncateText(lines.filter(Boolean).join('\n'), maxLength);
    return { type: 'context', from: 'a fix that a user ran in an earlier incident', text };
  });

function describeCommands(plan: Plan): string[] {
  const rating = safetyLevelLabels[summarizeSafety(plan).level];
  return plan.steps.flatMap((step) =>
    step.type === 'command' && step.command
      ? `Command (author: ${getAuthor(step)}, rating: ${rating}): ${JSON.stringify(step.command)}`
      : [],
  );
}
