import { compareByTime, type Instant } from '../../contracts/common/time.ts';
import type { Question, QuestionOrigin, QuestionPlan, QuestionRecord } from '../../contracts/llm/question.ts';
import { isJobOverdue } from '../platform/common/job-timeout.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { answerOutboxPrefix, incidentPartition, keys, llmPartition, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem, loadItems } from '../platform/store/read.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';

/** Identifies a question. */
export interface QuestionRef {
  tenant: string;
  /** The ID of the incident or, outside one, of the private thread. */
  incident: string;
  question: string;
}
/** Identifies the incident of a question. */
export type IncidentRef = Omit<QuestionRef, 'question'>;

/** The list of a thread's questions is not paginated, so its size is limited. */
export const maxQuestions = 100;

/** Loads a question and its origin. Both are undefined for an unknown question. */
export async function loadQuestion(store: Store, { tenant, incident, question }: QuestionRef) {
  const [record, origin] = await Promise.all([
    loadItem(store, schemas.question, keys.question(tenant, incident, question)),
    loadItem(store, schemas.questionOrigin, keys.questionOrigin(tenant, incident, question)),
  ]);
  return { record, origin };
}

/** Lists who asked each question about an incident. */
export async function listOrigins(store: Store, { tenant, incident }: IncidentRef): Promise<QuestionOrigin[]> {
  const pk = incidentPartition(tenant, incident);
  return (await loadItems(store, schemas.questionOrigin, pk, prefixes.questionOrigin)).map(({ value }) => value);
}

/** A question with what only one outside an incident has. */
export type StoredQuestion = Question & Pick<QuestionRecord, 'overview' | 'projects'>;

/** Lists the questions to the LLM as users see them, oldest first. */
export async function listQuestions(store: Store, ref: IncidentRef, now: Instant): Promise<StoredQuestion[]> {
  const records = await listItems(store, schemas.question, llmPartition(ref.tenant, ref.incident), prefixes.question);
  const origins = new Map((await listOrigins(store, ref)).map((origin) => [origin.question, origin]));
  return records.map(({ value }) => toQuestion(value, origins.get(value.id), now)).sort(compareByTime);
}

const unverifiedNote = 'Who asked this is not verified.';

/** Joins a question and its origin, which overrides what the LLM worker can write. Overdue work counts as failed. */
export function toQuestion(
  { hasFix, ...stored }: QuestionRecord,
  origin: QuestionOrigin | undefined,
  now: Instant,
): StoredQuestion {
  const record = origin
    ? { ...stored, text: origin.text, by: origin.by, at: origin.at }
    : { ...stored, notes: [unverifiedNote, ...(stored.notes ?? [])] };
  if (record.status === 'pending' && isJobOverdue(record.at, now))
    return { ...record, status: 'failed', failure: 'The question was not answered in time. Ask it again.' };
  return hasFix && origin ? { ...record, plan: describePlan(origin, now) } : record;
}

/** Whether it is too late to plan a fix in the asker's name. */
export const isFixOverdue = ({ at, confirmedAt }: QuestionOrigin, now: Instant): boolean =>
  isJobOverdue(confirmedAt ?? at, now);

function describePlan(origin: QuestionOrigin, now: Instant): QuestionPlan {
  const { plan, isUnconfirmed, by } = origin;
  if (plan !== undefined) return plan;
  if (isUnconfirmed)
    return { status: 'unconfirmed', message: `The answer proposes a fix. ${by} can request its approval in Slack.` };
  return isFixOverdue(origin, now)
    ? { status: 'refused', message: 'The proposed fix could not be checked. Ask again.' }
    : { status: 'checking', message: 'The proposed fix is being checked.' };
}

/** Builds the writes that store and queue a new question. */
export function createQuestion(ref: QuestionRef, origin: QuestionOrigin): Write[] {
  const { tenant, incident, question: id } = ref;
  const { text, by, at } = origin;
  return [
    createItem(schemas.question, keys.question(tenant, incident, id), { id, text, by, at, status: 'pending' }),
    createItem(schemas.questionOrigin, keys.questionOrigin(tenant, incident, id), origin),
    queueQuestion(ref, 'asked', at),
  ];
}

/** Builds the outbox row that makes `advanceQuestion` run. The LLM worker can write only the one for `answered`. */
export function queueQuestion(
  ref: QuestionRef,
  stage: 'asked' | 'answered' | 'confirmed' | 'refused',
  at: Instant,
): Write {
  const { tenant, incident, question } = ref;
  const id = stage === 'answered' ? `${answerOutboxPrefix}${question}` : deriveId(question, stage);
  const row = { kind: 'question', id, tenant, incident, question, at } as const;
  return createItem(schemas.outbox, keys.outbox(tenant, incident, id), row);
}
