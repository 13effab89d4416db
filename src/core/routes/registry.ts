import { approvalHandlers, decisionHandlers, feedbackHandlers } from './approvals.ts';
import { deadLetterHandlers } from './dead-letters.ts';
import { diagnosisHandlers } from './diagnoses.ts';
import { incidentHandlers } from './incidents.ts';
import { killSwitchHandlers } from './kill-switch.ts';
import { linkHandlers } from './links.ts';
import { proposalHandlers } from './proposals.ts';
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
  approvalHandlers,
  decisionHandlers,
  linkHandlers,
  feedbackHandlers,
  diagnosisHandlers,
  proposalHandlers,
  settingHandlers,
  killSwitchHandlers,
  deadLetterHandlers,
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
