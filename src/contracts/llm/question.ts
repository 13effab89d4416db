import * as z from 'zod';
import { CallerCredential } from '../auth/principal.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import type { Proposal, RequestBase } from '../remediation/remediation.ts';
import { QuestionOverview } from './overview.ts';
import { CitedText } from './reasoning.ts';

export const QuestionRequest = z.strictObject({
  text: z.string().trim().min(1, 'the question must not be empty').max(2000),
  plan: z.string().max(20).optional().describe('The code of the submitted plan that it is about. Default: the oldest'),
  replacePlan: z
    .boolean()
    .optional()
    .describe('Ask the LLM and, if it proposes a fix, withdraw the plans that are waiting for approval in its favor'),
});
export type QuestionRequest = z.infer<typeof QuestionRequest>;
nameSchema({ QuestionRequest }, 'A follow-up question about an incident.');

/** A question as the LLM worker stores it. It has an `answer` or `overview` if it is `answered`, and a `failure` if it is `failed`. */
export const QuestionRecord = z.strictObject({
  id: z.string(),
  text: z.string(),
  by: z.string(),
  at: Instant,
  status: z.enum(['pending', 'answered', 'failed']),
  answer: CitedText.optional(),
  failure: z.string().optional(),
  /** What limited the answer, such as the asker's rights. */
  notes: z.array(z.string()).optional(),
  /** Set if the answer proposes a fix. */
  hasFix: z.literal(true).optional(),
  /** Only a question outside an incident has one. */
  overview: QuestionOverview.optional(),
  /** The projects to which the reads for `overview` and its answer were limited. Absent if they were not. */
  projects: z.array(z.string()).optional(),
});
export type QuestionRecord = z.infer<typeof QuestionRecord>;

/** What became of the fix that an answer proposes. */
export const QuestionPlan = z.strictObject({
  status: z.enum(['unconfirmed', 'checking', 'proposed', 'refused']),
  /** One or two sentences for users. */
  message: z.string(),
  remediation: z.string().optional(),
});
export type QuestionPlan = z.infer<typeof QuestionPlan>;

export const Question = QuestionRecord.omit({ hasFix: true, overview: true, projects: true }).extend({
  plan: QuestionPlan.optional(),
  /** Set if it is not for the LLM: who is asked, about which approval request, and what they replied. */
  to: z.string().optional(),
  approvalRequest: z.string().optional(),
  reply: z.strictObject({ by: z.string(), text: z.string() }).optional(),
});
export type Question = z.infer<typeof Question>;
nameSchema({ Question }, 'A follow-up question and its answer.');

export const QuestionList = z.strictObject({ items: z.array(Question) });
export type QuestionList = z.infer<typeof QuestionList>;
nameSchema({ QuestionList }, 'The questions about an incident, oldest first.');

/** Whether the LLM's answer or the check of its fix is still to come. A submitter can take hours. */
export const isInProgress = ({ status, plan, to }: Question): boolean =>
  to === undefined && (status === 'pending' || plan?.status === 'checking');

/**
 * Lists the open requests whose submitter a user can ask, oldest first. Nobody asks themselves, but an agent with a
 * token is someone other than the token's owner. A service token cannot put a request on hold, so it asks the LLM.
 */
export function listSubmittedRequests<Request extends Omit<RequestBase, 'encryptedToken'>>(
  { approvalRequests, proposals }: { approvalRequests: readonly Request[]; proposals: readonly Proposal[] },
  { id: user, credential }: { id: string; credential?: CallerCredential | undefined },
  now: Instant,
): Request[] {
  if (credential?.method === 'service-token') return [];
  return approvalRequests
    .filter(({ status, expiresAt, proposal }) => {
      const { by, token } = proposals.find(({ id }) => id === proposal)?.submission ?? {};
      const isOwn = by === user && (token === undefined || token === credential?.name);
      return ['pending', 'info_needed'].includes(status) && expiresAt > now && by !== undefined && !isOwn;
    })
    .sort((a, b) => Date.parse(a.openedAt) - Date.parse(b.openedAt));
}

/** Who asked what, and how. It decides rights and authorship, so it is stored where no LLM function can write. */
export const QuestionOrigin = z.strictObject({
  question: z.string(),
  text: z.string(),
  by: z.string(),
  at: Instant,
  credential: CallerCredential.optional(),
  /** The user's `revocations` at the time. */
  revocations: z.int(),
  replacePlan: z.boolean().optional(),
  /** The Slack channel, by its name in Mendgate, in whose thread it was asked. */
  channel: z.string().optional(),
  /** Where a question outside an incident was asked in Slack. `credential` names the app. */
  slack: z
    .strictObject({ credential: z.string(), channel: z.string(), user: z.string(), thread: z.string().optional() })
    .optional(),
  /** Set until a Slack user has confirmed the question with a single-use code. The signing secret can forge a message. */
  isUnconfirmed: z.literal(true).optional(),
  confirmedAt: Instant.optional(),
  /** The result of checking the answer's fix. */
  plan: QuestionPlan.optional(),
});
export type QuestionOrigin = z.infer<typeof QuestionOrigin>;
