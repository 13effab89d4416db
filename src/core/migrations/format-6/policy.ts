// A policy can say which actions are never exempt from its rollback requirements, and its decisions are stored as facts.

import { isEarlierDefaultList } from '../../../shared/remediation/irreversible-actions.ts';
import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  name: string;
  document: { irreversible_actions?: string[] };
}

/** A team that had removed `object.delete` and `command.run` was left with the default list of format 4. */
function keepRemovedActions(setting: Setting): object {
  const listed = setting.document.irreversible_actions ?? [];
  if (setting.name !== 'policy' || !isEarlierDefaultList(listed) || listed.includes('object.delete')) return setting;
  const document = { ...setting.document, irreversible_actions_except: ['command.run', 'object.delete'] };
  return { ...setting, document };
}

interface Proposal {
  policy?: { reason: string; warning?: string; objections?: string[] };
}

/** Whether a freeze holds a plan is now read from the policy, so the sentence that announced one is dropped. */
function recordSentences(proposal: Proposal): object {
  if (proposal.policy === undefined) return proposal;
  const { reason, warning = '', objections: _objections, ...decision } = proposal.policy;
  const [text] = warning.split(/ ?This plan cannot start while /);
  const doubts = text ? { doubts: [{ type: 'recorded', text }] } : {};
  return { ...proposal, policy: { ...decision, grounds: { type: 'recorded', text: reason }, ...doubts } };
}

export const migratePolicy: Migration = {
  SETTING: convertBody(keepRemovedActions),
  PROPOSAL: convertBody(recordSentences),
};
