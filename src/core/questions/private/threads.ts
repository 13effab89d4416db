// A thread of questions outside an incident. It starts no workflow, and only whoever asked can find it.

import { listCredentialHolders, type Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Instant, secondsBetween, toMillis } from '../../../contracts/common/time.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import {
  type AskedQuestion,
  type PrivateQuestion,
  type PrivateThread,
  type PrivateThreadDetails,
  privateThreadPrefix,
} from '../../../contracts/llm/private-thread.ts';
import type { QuestionOrigin } from '../../../contracts/llm/question.ts';
import { canAccessProject } from '../../../contracts/tenancy/project.ts';
import { normalizeLine } from '../../../text/text.ts';
import { readAgentProgress } from '../../llm/investigation/conversation.ts';
import { isJobOverdue } from '../../platform/common/job-timeout.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem, parseList, requireItem } from '../../platform/store/read.ts';
import { schemas, upsertItem } from '../../platform/store/schemas.ts';
import { createQuestion, listQuestions, maxQuestions, type StoredQuestion } from '../store.ts';

type ThreadPorts = Pick<Ports, 'store' | 'clock'>;

const maxListedThreads = 50;
/** Without a model, no budget limits how often a question reads a cluster. */
const maxThreadsPerHour = 30;
/** On AWS, they share workers with the questions about incidents. */
const maxWaitingQuestions = 3;
const maxTitleLength = 200;

/** Derives the ID of a thread. IDs sort by their time. */
export const nameThread = (startedAt: Instant, ...parts: string[]): string =>
  `${privateThreadPrefix}${formatSeconds(startedAt)}-${deriveId(...parts).slice(0, 12)}`;

const formatSeconds = (at: Instant): string =>
  Math.floor(toMillis(at) / 1000)
    .toString(36)
    .padStart(7, '0');

/** Someone else may hold a service token, or a sign-in that they issued, so those do not open the user's own threads. */
function getKey(user: Principal, thread: string) {
  const token = user.credential?.method === 'service-token' ? user.credential.id : undefined;
  return keys.privateThread(user.tenant, deriveId(token ?? '', ...listCredentialHolders(user)), thread);
}

/** @throws MendgateError `NotFound`, equally for an unknown thread and for someone else's. */
export const requireThread = async (store: Store, user: Principal, id: string): Promise<PrivateThread> =>
  (await requireItem(store, schemas.privateThread, getKey(user, id), `thread ${id}`)).value;

/** Lists a user's threads that were started last, newest first. */
export async function listThreads(store: Store, user: Principal): Promise<PrivateThread[]> {
  const { items } = await store.query({ pk: getKey(user, '').pk, newestFirst: true, limit: maxListedThreads });
  return parseList(schemas.privateThread, items).map(({ value }) => value);
}

/**
 * Stores and queues a question, unless one with its ID exists. It starts the thread if the user has none with that ID,
 * so the ID must be that of their own thread, or come from {@link nameThread}.
 *
 * @throws MendgateError `Conflict` while the thread waits for an answer, `Unprocessable` if it is full, or `Throttled`.
 */
export async function askPrivately(
  { store, clock }: ThreadPorts,
  user: Principal,
  { thread, question }: AskedQuestion,
  { slack, ...request }: Pick<QuestionOrigin, 'text' | 'slack'>,
): Promise<void> {
  const { tenant, id: by, credential, revocations = 0 } = user;
  const [at, text, key] = [clock.now(), redactText(request.text), getKey(user, thread)];
  const ref = { tenant, incident: thread, question };
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    if (await store.get(keys.questionOrigin(tenant, thread, question))) return { output: null };
    const stored = await loadItem(store, schemas.privateThread, key);
    const threads = await listThreads(store, user);
    if (stored) assertRoom(await listQuestions(store, ref, at));
    else assertRate(threads, at);
    await assertFewWaiting(store, tenant, threads, at);
    const title = stored?.value.title ?? normalizeLine(text, maxTitleLength);
    return {
      output: null,
      writes: [
        upsertItem(schemas.privateThread, key, stored, { id: thread, title, updatedAt: at }),
        ...createQuestion(ref, { question, text, by, at, credential, revocations, slack }),
      ],
      log: [{ at, actor: { kind: 'user', id: by }, event: 'question_asked', subject: question, detail: { thread } }],
    };
  });
}

function assertRoom(questions: readonly StoredQuestion[]): void {
  if (questions.some(({ status }) => status === 'pending'))
    throw new MendgateError('Conflict', 'the previous question has no answer yet', 'Wait for it, and then ask again.');
  if (questions.length >= maxQuestions)
    throw new MendgateError('Unprocessable', `a thread can have ${maxQuestions} questions`, 'Start a new thread.');
}

function assertRate(threads: readonly PrivateThread[], now: Instant): void {
  // The ID of a thread from Slack has the time of its first message there, which can be of any age.
  if (threads.filter(({ updatedAt }) => secondsBetween(updatedAt, now) < 3600).length >= maxThreadsPerHour)
    throw new MendgateError(
      'Throttled',
      `you have asked in ${maxThreadsPerHour} threads of questions within an hour`,
      'Continue one of them, or wait.',
    );
}

async function assertFewWaiting(store: Store, tenant: string, threads: readonly PrivateThread[], now: Instant) {
  const recent = threads.filter(({ updatedAt }) => !isJobOverdue(updatedAt, now));
  const questions = await Promise.all(recent.map(({ id }) => listQuestions(store, { tenant, incident: id }, now)));
  if (questions.flat().filter(({ status }) => status === 'pending').length >= maxWaitingQuestions)
    throw new MendgateError(
      'Throttled',
      `${maxWaitingQuestions} of your questions have no answer yet`,
      'Wait for one of them, and then ask again.',
    );
}

/** Lists the questions of a thread, without the answers that were read with access that the user has lost since. */
export async function listAnswers(ports: ThreadPorts, user: Principal, thread: string): Promise<PrivateQuestion[]> {
  const questions = await listQuestions(ports.store, { tenant: user.tenant, incident: thread }, ports.clock.now());
  return questions.map(({ projects = [undefined], ...question }): PrivateQuestion => {
    if (question.status !== 'answered' || projects.every((project) => canAccessProject(user, project))) return question;
    const { id, text, by, at } = question;
    return { id, text, by, at, status: 'failed', failure: 'Your access has changed since the answer. Ask again.' };
  });
}

/**
 * Loads one of a user's threads.
 *
 * @throws MendgateError as {@link requireThread} does.
 */
export async function loadThread(ports: ThreadPorts, user: Principal, id: string): Promise<PrivateThreadDetails> {
  const thread = await requireThread(ports.store, user, id);
  const questions = (await listAnswers(ports, user, id)).map(async (question) => {
    if (question.status !== 'pending') return question;
    const ref = { tenant: user.tenant, incident: id, conversation: question.id };
    return { ...question, steps: (await readAgentProgress(ports.store, ref))?.steps ?? [] };
  });
  return { ...thread, questions: await Promise.all(questions) };
}
