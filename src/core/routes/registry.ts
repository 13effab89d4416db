import { approvalHandlers, decisionHandlers, feedbackHandlers } from './approvals.ts';
import { deadLetterHandlers } from './dead-letters.ts';
import { diagnosisHandlers } from './diagnoses.ts';
import { incidentHandlers } from './incidents.ts';
import { investigationHandlers } from './investigations.ts';
import { killSwitchHandlers } from './kill-switch.ts';
import { knowledgeHandlers } from './knowledge.ts';
import { linkHandlers } from './links.ts';
import { llmUsageHandlers } from './llm-usage.ts';
import { proposalHandlers } from './proposals.ts';
import { questionHandlers } from './questions.ts';
import { receiveWebhookHandlers } from './receive-webhook.ts';
import { sessionHandlers } from './session.ts';
import { settingHandlers } from './settings.ts';
import { configHandlers, healthHandlers, openApiHandlers } from './system.ts';
import { tokenHandlers } from './tokens.ts';
import { currentUserHandlers, userHandlers } from './users.ts';
import { webhookHandlers } from './webhooks.ts';
import { webSocketTicketHandlers } from './websocket-tickets.ts';

/** All route handlers. A test checks them against the route table. */
export const routeGroups = [
  receiveWebhookHandlers,
  incidentHandlers,
  investigationHandlers,
  questionHandlers,
  approvalHandlers,
  decisionHandlers,
  linkHandlers,
  feedbackHandlers,
  diagnosisHandlers,
  proposalHandlers,
  settingHandlers,
  killSwitchHandlers,
  deadLetterHandlers,
  knowledgeHandlers,
  llmUsageHandlers,
  healthHandlers,
  openApiHandlers,
  configHandlers,
  currentUserHandlers,
  webSocketTicketHandlers,
  userHandlers,
  webhookHandlers,
  sessionHandlers,
  tokenHandlers,
] as const;
