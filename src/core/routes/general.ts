import { analyticsHandlers } from './analytics.ts';
import { approvalHandlers, decisionHandlers, feedbackHandlers } from './approvals.ts';
import { backlogHandlers } from './backlog.ts';
import { changeHandlers } from './changes.ts';
import { deadLetterHandlers } from './dead-letters.ts';
import { executionHandlers } from './executions.ts';
import { incidentHandlers } from './incidents.ts';
import { investigationHandlers } from './investigations.ts';
import { killSwitchHandlers } from './kill-switch.ts';
import { lifecycleHandlers } from './lifecycle.ts';
import { llmUsageHandlers } from './llm-usage.ts';
import { projectHandlers } from './projects.ts';
import { questionHandlers } from './questions.ts';
import { reflexionHandlers } from './reflexion.ts';
import { reviewHandlers } from './reviews.ts';
import { runbookHandlers } from './runbooks.ts';
import { serviceHandlers } from './services.ts';
import { settingHandlers } from './settings.ts';
import { tenantHandlers } from './tenants.ts';
import { tokenHandlers } from './tokens.ts';
import { currentUserHandlers, userHandlers } from './users.ts';
import { webSocketTicketHandlers } from './websocket-tickets.ts';

/**
 * The handlers of the authenticated routes that neither access a cluster nor write secrets. On AWS, the `api` function
 * serves them.
 */
export const generalHandlers = [
  incidentHandlers,
  changeHandlers,
  approvalHandlers,
  decisionHandlers,
  feedbackHandlers,
  settingHandlers,
  killSwitchHandlers,
  backlogHandlers,
  deadLetterHandlers,
  currentUserHandlers,
  userHandlers,
  tokenHandlers,
  webSocketTicketHandlers,
  investigationHandlers,
  executionHandlers,
  projectHandlers,
  tenantHandlers,
  lifecycleHandlers,
  reviewHandlers,
  reflexionHandlers,
  questionHandlers,
  analyticsHandlers,
  runbookHandlers,
  serviceHandlers,
  llmUsageHandlers,
] as const;
