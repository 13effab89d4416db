import { approvalHandlers, decisionHandlers, feedbackHandlers } from './approvals.ts';
import { slackLinkHandlers } from './channels.ts';
import { killSwitchHandlers } from './kill-switch.ts';
import { overrideHandlers } from './lifecycle.ts';
import { noteHandlers } from './notes.ts';
import { projectHandlers } from './projects.ts';
import { autonomyHandlers } from './reflexion.ts';
import { reviewHandlers } from './reviews.ts';
import { runbookHandlers } from './runbooks.ts';
import { settingHandlers } from './settings.ts';
import { tenantHandlers } from './tenants.ts';
import { tokenHandlers } from './tokens.ts';
import { currentUserHandlers, userHandlers } from './users.ts';

/**
 * The handlers that record what users decide: about a plan, and about who and what may approve one. On AWS, the
 * `decision-api` function serves them. None of them may parse alerts, logs, documents or a model's replies.
 */
export const privilegedHandlers = [
  approvalHandlers,
  decisionHandlers,
  feedbackHandlers,
  reviewHandlers,
  overrideHandlers,
  settingHandlers,
  noteHandlers,
  killSwitchHandlers,
  autonomyHandlers,
  runbookHandlers,
  currentUserHandlers,
  userHandlers,
  tokenHandlers,
  slackLinkHandlers,
  projectHandlers,
  tenantHandlers,
] as const;
