// Questions outside an incident. They are stored like those of an incident, with the ID of their thread in place of its ID.

import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { AgentStep } from './investigation.ts';
import { QuestionRecord, QuestionRequest } from './question.ts';

/** No incident's ID starts like this. */
export const privateThreadPrefix = 'q-';
/** Whether an ID is that of a private thread, and not of an incident. */
export const isPrivateThread = (id: string): boolean => id.startsWith(privateThreadPrefix);

export const PrivateQuestionRequest = QuestionRequest.pick({ text: true }).extend({
  thread: z.string().min(1).max(100).optional().describe('Continues this thread of yours. Default: a new one'),
});
export type PrivateQuestionRequest = z.infer<typeof PrivateQuestionRequest>;
nameSchema({ PrivateQuestionRequest }, 'A question that is about no incident.');

/** A question and its follow-ups, which only the asker can read. `title` is the start of the first question. */
export const PrivateThread = z.strictObject({ id: z.string(), title: z.string(), updatedAt: Instant });
export type PrivateThread = z.infer<typeof PrivateThread>;

export const PrivateThreadList = z.strictObject({ items: z.array(PrivateThread) });
nameSchema({ PrivateThreadList }, "The caller's latest threads of questions, newest first.");

/** One that is `answered` has an `overview`, and an `answer` too if a model gave one. */
export const PrivateQuestion = QuestionRecord.omit({ hasFix: true, projects: true }).extend({
  /** What the model has read so far, while the question is `pending`. */
  steps: z.array(AgentStep).optional(),
});
export type PrivateQuestion = z.infer<typeof PrivateQuestion>;

export const PrivateThreadDetails = PrivateThread.extend({ questions: z.array(PrivateQuestion) });
export type PrivateThreadDetails = z.infer<typeof PrivateThreadDetails>;
nameSchema({ PrivateThreadDetails }, 'A thread with its questions and answers, oldest first.');

export const AskedQuestion = z.strictObject({ thread: z.string(), question: z.string() });
export type AskedQuestion = z.infer<typeof AskedQuestion>;
nameSchema({ AskedQuestion }, 'The IDs of a question that is waiting for its answer, and of its thread.');

/** A message on the `channelJobs` queue, which shows an answer to the Slack user who asked. */
export const SlackAnswerJob = z.strictObject({ tenant: z.string(), thread: z.string(), question: z.string() });
export type SlackAnswerJob = z.infer<typeof SlackAnswerJob>;
