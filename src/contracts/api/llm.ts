import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { LlmSettings } from '../config/llm.ts';
import { ConnectionTest } from '../connectors/connection.ts';
import { LlmCall, LlmCounter, LlmTier, LlmTotals } from '../llm/call.ts';
import { AgentStatus, AgentStep, Observation } from '../llm/investigation.ts';
import {
  AskedQuestion,
  PrivateQuestionRequest,
  PrivateThreadDetails,
  PrivateThreadList,
} from '../llm/private-thread.ts';
import { Question, QuestionList, QuestionRequest } from '../llm/question.ts';
import { pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** Usage by tier and in total. */
export const LlmUsage = LlmCounter.extend({
  total: LlmTotals,
  /** The cost of using the strong model for every call, minus the actual cost. */
  savedUsd: z.number(),
});
export type LlmUsage = z.infer<typeof LlmUsage>;

/** Pages are small because each call includes its prompt. */
const LlmCallQuery = z.object({
  limit: z.coerce.number().int().min(1).max(15).default(15),
  cursor: z
    .string()
    .regex(/^\d{1,10}$/)
    .optional(),
});

/** An incident's calls, oldest first. `usage` covers all pages. */
export const LlmCallList = pageSchema(LlmCall).extend({ usage: LlmUsage, budget: LlmSettings.shape.budget });
export type LlmCallList = z.infer<typeof LlmCallList>;
nameSchema({ LlmCallList }, 'A page of the LLM calls of an incident, with its usage.');

/** The longest period for which usage is reported. */
export const maxLlmUsageDays = 90;

/** The number of UTC days to report, ending today. */
const LlmUsageQuery = z.object({ days: z.coerce.number().int().min(1).max(maxLlmUsageDays).default(7) });

/** A tenant's usage over several days. */
export const LlmUsageReport = z.strictObject({
  usage: LlmUsage,
  budget: LlmSettings.shape.budget,
  /** Newest first, starting with today. */
  days: z.array(z.strictObject({ day: z.iso.date(), usage: LlmUsage })),
  /** The part of `usage` for questions that are about no incident. */
  questions: LlmUsage,
  /** The 20 most expensive incidents of the period. */
  incidents: z.array(z.strictObject({ incident: z.string(), usage: LlmUsage })),
});
export type LlmUsageReport = z.infer<typeof LlmUsageReport>;
nameSchema({ LlmUsageReport }, 'LLM usage by day and by incident.');

/** What an agent has done so far. The conversation of a question has the question's ID. */
export const Conversation = z.strictObject({
  id: z.string(),
  kind: z.enum(['investigation', 'question']),
  startedAt: Instant,
  status: z.enum(['running', 'waiting', ...AgentStatus.options]),
  /** The `observation` of a step is the digest of its result. */
  steps: z.array(AgentStep),
});
export type Conversation = z.infer<typeof Conversation>;

const ConversationList = z.strictObject({ items: z.array(Conversation) });
nameSchema({ ConversationList }, 'The conversations of the agent about an incident, oldest first.');

const ObservationView = Observation.pick({ from: true, text: true, link: true });
nameSchema({ ObservationView }, 'Redacted text that the agent was shown.');

/** Routes for reading what the LLM did, and its cost. */
export const llmUsageRoutes = defineRoutes('llm-usage', ['clock', 'store', 'settings'], {
  'list-llm-calls': {
    endpoint: 'GET /api/v1/incidents/:incident/llm-calls',
    summary: 'List the LLM calls of an incident with their prompts and cost',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: LlmCallQuery,
    response: LlmCallList,
    errors: ['NotFound'],
  },
  'list-conversations': {
    endpoint: 'GET /api/v1/incidents/:incident/conversations',
    summary: "List the agent's steps in each investigation and question, also while it is working",
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: z.object({ id: z.string().max(200).optional().describe('Lists only this conversation') }),
    response: ConversationList,
    errors: ['NotFound'],
  },
  'get-observation': {
    endpoint: 'GET /api/v1/incidents/:incident/observations/:observation',
    summary: 'Get the evidence that a step read or a claim quotes',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: ObservationView,
    errors: ['NotFound'],
  },
  'get-llm-usage': {
    endpoint: 'GET /api/v1/llm/usage',
    summary: 'Get LLM usage by tier, day and incident',
    access: { role: 'viewer', scope: 'read' },
    query: LlmUsageQuery,
    response: LlmUsageReport,
  },
});

const LlmModelList = z.strictObject({
  items: z.array(z.strictObject({ tier: LlmTier, model: z.string(), provider: z.string().optional() })),
});
nameSchema({ LlmModelList }, 'The model of each tier. It is empty if no LLM is configured.');

const LlmTestRequest = z.strictObject({ tier: LlmTier });
nameSchema({ LlmTestRequest }, 'The tier whose models are tested.');

/** Routes for the configured models. On AWS, no function that serves the API may call a model. */
export const llmModelRoutes = defineRoutes('llm-models', ['clock', 'store', 'settings', 'llm'], {
  'list-llm-models': {
    endpoint: 'GET /api/v1/llm/models',
    summary: 'List the configured models',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    only: 'local',
    response: LlmModelList,
  },
  'test-llm-model': {
    endpoint: 'POST /api/v1/llm/tests',
    summary: 'Send a test prompt to each model of a tier. It counts toward the budget',
    access: { role: 'owner' },
    only: 'local',
    body: LlmTestRequest,
    maxBodyBytes: 1024,
    idempotency: 'inherent',
    response: ConnectionTest,
  },
});

/** Routes for questions, about an incident or outside one. */
export const questionRoutes = defineRoutes('questions', ['clock', 'ids', 'store', 'settings'], {
  'ask-question': {
    endpoint: 'POST /api/v1/incidents/:incident/questions',
    summary: 'Ask a question about an incident',
    description:
      'The question goes to the submitter of a pending plan, if there is one, and otherwise to the LLM. Poll the list of questions until its status is no longer `pending`. A service token also needs the scope `propose` for an answer that reads live data or proposes a fix.',
    // Viewers are excluded because an answer is charged to the LLM budget.
    access: { role: 'approver', scope: 'incidents', projectMembers: true },
    body: QuestionRequest,
    idempotency: 'response',
    response: Question,
    statuses: [202],
    errors: ['NotFound', 'Conflict', 'Unprocessable'],
  },
  'list-questions': {
    endpoint: 'GET /api/v1/incidents/:incident/questions',
    summary: 'List the questions about an incident, with their answers',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: QuestionList,
    errors: ['NotFound'],
  },
  'ask-private-question': {
    endpoint: 'POST /api/v1/questions',
    summary: 'Ask a question without an incident',
    description:
      'It changes nothing and notifies nobody. Poll its thread until its status is no longer `pending`. Only the caller can read the thread, and a service token has threads of its own.',
    // An answer reads as much as a diagnosis does.
    access: { role: 'approver', scope: 'propose', projectMembers: true },
    body: PrivateQuestionRequest,
    idempotency: 'response',
    response: AskedQuestion,
    statuses: [202],
    errors: ['NotFound', 'Conflict', 'Unprocessable'],
  },
  'list-private-threads': {
    endpoint: 'GET /api/v1/questions',
    summary: 'List your latest threads of questions',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: PrivateThreadList,
  },
  'get-private-thread': {
    endpoint: 'GET /api/v1/questions/:thread',
    summary: 'Get one of your threads, with its answers',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: PrivateThreadDetails,
    errors: ['NotFound'],
  },
});
