import { analyticsHandlers } from './analytics.ts';
import { backlogHandlers } from './backlog.ts';
import { changeHandlers } from './changes.ts';
import { deadLetterHandlers } from './dead-letters.ts';
import { executionHandlers } from './executions.ts';
import { incidentHandlers } from './incidents.ts';
import { investigationHandlers } from './investigations.ts';
import { lifecycleHandlers } from './lifecycle.ts';
import { llmUsageHandlers } from './llm-usage.ts';
import { questionHandlers } from './questions.ts';
import { reflexionHandlers } from './reflexion.ts';
import { releaseHandlers } from './releases.ts';
import { runbookDraftHandlers } from './runbooks.ts';
import { serviceHandlers } from './services.ts';
import { temporaryChangeHandlers } from './temporary-changes.ts';
import { testAlertHandlers } from './test-alerts.ts';
import { webSocketTicketHandlers } from './websocket-tickets.ts';

/**
 * The handlers of the authenticated routes that access no cluster, write no secrets and grant nothing. On AWS, the `api`
 * function serves them.
 */
export const generalHandlers = [
  incidentHandlers,
  changeHandlers,
  releaseHandlers,
  backlogHandlers,
  deadLetterHandlers,
  webSocketTicketHandlers,
  investigationHandlers,
  executionHandlers,
  lifecycleHandlers,
  temporaryChangeHandlers,
  reflexionHandlers,
  questionHandlers,
  analyticsHandlers,
  runbookDraftHandlers,
  serviceHandlers,
  llmUsageHandlers,
  testAlertHandlers,
] as const;
