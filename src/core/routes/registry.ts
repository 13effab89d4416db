import { channelHandlers, slackEventHandlers, slackHandlers } from './channels.ts';
import { clusterHandlers } from './clusters.ts';
import { connectionHandlers } from './connections.ts';
import { diagnosisHandlers } from './diagnoses.ts';
import { evidenceSourceHandlers, evidenceTestHandlers } from './evidence-sources.ts';
import { generalHandlers } from './general.ts';
import { knowledgeHandlers } from './knowledge.ts';
import { linkHandlers } from './links.ts';
import { llmModelHandlers } from './llm-models.ts';
import { privilegedHandlers } from './privileged.ts';
import { proposalHandlers } from './proposals.ts';
import { receiveWebhookHandlers } from './receive-webhook.ts';
import { repositoryHandlers, repositoryTestHandlers } from './repositories.ts';
import { serviceFixHandlers } from './service-fixes.ts';
import { sessionHandlers } from './session.ts';
import { setupHandlers } from './setup.ts';
import { submissionHandlers } from './submissions.ts';
import { configHandlers, healthHandlers, openApiHandlers } from './system.ts';
import { webhookHandlers } from './webhooks.ts';

/** All route handlers of the core. */
export const routeGroups = [
  ...generalHandlers,
  ...privilegedHandlers,
  receiveWebhookHandlers,
  linkHandlers,
  diagnosisHandlers,
  proposalHandlers,
  knowledgeHandlers,
  healthHandlers,
  openApiHandlers,
  configHandlers,
  webhookHandlers,
  channelHandlers,
  slackEventHandlers,
  slackHandlers,
  connectionHandlers,
  evidenceSourceHandlers,
  evidenceTestHandlers,
  repositoryHandlers,
  repositoryTestHandlers,
  clusterHandlers,
  sessionHandlers,
  llmModelHandlers,
  serviceFixHandlers,
  submissionHandlers,
  setupHandlers,
] as const;
