import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { notConfigured } from '../../../contracts/llm/call.ts';
import type { Observation } from '../../../contracts/llm/investigation.ts';
import type { QuestionOrigin, QuestionRecord } from '../../../contracts/llm/question.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import { type SearchPorts, searchKnowledge } from '../../knowledge/retrieval/search.ts';
import { isSimulatedIncident } from '../../learning/fixes.ts';
import type { LlmPorts } from '../../llm/client.ts';
import { collectInitialObservations } from '../../llm/investigation/context.ts';
import { answerQuestion, type QuestionResult } from '../../llm/investigation/question.ts';
import { openReadContext } from '../../llm/investigation/reads/open.ts';
import type { ToolContext } from '../../llm/investigation/reads/reader.ts';
import { sanitizeReply } from '../../llm/investigation/validate.ts';
import { listSources, listStatusSources } from '../../llm/sources.ts';
import { loadConfiguration, readConfiguration } from '../../llm/unknown-names.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, schemas, updateItem } from '../../platform/store/schemas.ts';
import { openResource } from '../../incidents/collect/readers.ts';
import { loadIncidentDetails } from '../../incidents/details.ts';
import { loadBackground } from '../../incidents/proposals/background.ts';
import { listCitations, toCitation } from '../../incidents/proposals/citations.ts';
import { selectRelevantFindings } from '../../incidents/relevant-findings.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import { type Asker, loadAsker, selectEarlierQuestions } from '../asker.ts';
import { listOrigins, listQuestions, loadQuestion, type QuestionRef, queueQuestion } from '../store.ts';

type AnswerPorts = LlmPorts &
  SearchPorts &
  Pick<Ports, 'timer' | 'objects' | 'clusters' | 'aws' | 'inventory' | 'evidence' | 'secrets' | 'git' | 'parser'>;

/** Applies separately to the incident's passages and to those found for the question. */
const maxPassages = 4;

/**
 * Answers a pending question. It writes only to the LLM partitions.
 *
 * @throws MendgateError `Unavailable` while another attempt is at work, so that the job is repeated.
 */
export async function processQuestion(ports: AnswerPorts, ref: QuestionRef): Promise<void> {
  const { store, clock } = ports;
  const { record, origin } = await loadQuestion(store, ref);
  if (record?.value.status !== 'pending') return;
  const { fix, notes, ...result } = await answer(ports, ref, record.value, origin?.value);
  const next: QuestionRecord = {
    ...record.value,
    ...result,
    status: result.answer ? 'answered' : 'failed',
    ...(notes.length > 0 && { notes }),
    ...(fix && { hasFix: true }),
  };
  // Ignore a conflict: another delivery of the job has stored its answer.
  await store.write([
    updateItem(schemas.question, record, next),
    ...(fix
      ? [createItem(schemas.llmInvestigation, keys.llmInvestigation(ref.tenant, ref.incident, ref.question), fix)]
      : []),
    queueQuestion(ref, 'answered', clock.now()),
  ]);
}

async function answer(
  ports: AnswerPorts,
  ref: QuestionRef,
  { text: question, by }: QuestionRecord,
  origin: QuestionOrigin | undefined,
): Promise<QuestionResult> {
  const { store, clock } = ports;
  const fail = (failure: string) => ({ failure, notes: [] });
  if (ports.llm.models === undefined) return fail(`${notConfigured.message}. ${notConfigured.hint}`);
  if (origin === undefined) return fail('Mendgate was upgraded before it answered. Ask again.');
  const incident = (await requireIncident(store, ref)).value;
  const asker = await loadAsker(store, incident, origin, clock.now());
  if (asker === undefined) return fail(`${by} is no longer signed in with access to this incident.`);

  const live = await openLive(ports, incident, asker);
  const notes =
    'reason' in live
      ? [sanitizeReply(`Only stored evidence was used, and no fix could be proposed: ${live.reason}.`)]
      : [];
  const visible = selectEarlierQuestions(await listOrigins(store, ref), origin).map((item) => item.question);
  const result = await answerQuestion(ports, {
    tenant: ref.tenant,
    incident: ref.incident,
    conversation: ref.question,
    question,
    earlier: (await listQuestions(store, ref, clock.now())).flatMap(({ id, text, answer }) =>
      answer && visible.includes(id) ? { id, question: text, answer: answer.text } : [],
    ),
    live: 'reason' in live ? undefined : live,
    configuration:
      'reason' in live
        ? await loadConfiguration(ports, ref.tenant, ref.incident)
        : readConfiguration(live.subject.clusterState),
    async observe(isSeparate) {
      const { observations, isSearched } = await loadStored(ports, incident, question, isSeparate);
      if (!isSearched) notes.push('The knowledge base could not be searched for this question.');
      const background = isSeparate ? {} : await loadBackground(store, incident);
      const present = 'reason' in live ? [] : await collectInitialObservations(live, background);
      return [...observations, ...present];
    },
  });
  if ('status' in result)
    throw new MendgateError('Unavailable', 'another attempt is answering this question', 'The job will be repeated.');
  return { ...result, notes: result.answer ? [...notes, ...result.notes] : [] };
}

/** Reads the present state of the incident's target, or returns why it may not or cannot be read. */
async function openLive(
  ports: AnswerPorts,
  incident: Incident,
  { user, limit }: Asker,
): Promise<ToolContext | { reason: string }> {
  if (limit !== undefined) return { reason: limit };
  const { id, source, namespace, diagnosis, notExamined } = incident;
  if (source === 'probe' || diagnosis === undefined || notExamined !== undefined)
    return { reason: 'no cluster or AWS resource was examined for this incident' };
  try {
    const reader = await openResource(ports, incident, { session: id, at: ports.clock.now() });
    return await openReadContext(
      ports,
      incident,
      await reader.collect(namespace === undefined ? {} : { namespace }),
      user,
    );
  } catch (error) {
    if (error instanceof MendgateError) return { reason: error.message };
    throw error;
  }
}

/** Loads the passages that match a question and the incident's status or, for a separate conversation, all of its records. */
async function loadStored(ports: AnswerPorts, incident: Incident, text: string, isSeparate: boolean) {
  const { tenant } = incident;
  const details = await loadIncidentDetails(ports.store, incident);
  const known = details.reasoning === undefined ? [] : listCitations(details.reasoning).slice(0, maxPassages);
  const excludeSamples = !isSimulatedIncident(incident);
  const found = await searchKnowledge(ports, tenant, { text, limit: maxPassages, excludeSamples }).catch((error) => {
    if (error instanceof MendgateError) return undefined;
    throw error;
  });
  const added = (found?.items ?? [])
    .map((hit, index) => toCitation(hit, `Q${index + 1}`))
    .filter(({ chunk }) => !known.some((citation) => citation.chunk === chunk));
  const sendLogs = await maySendLogs(ports.settings, tenant);
  const passages = [...known, ...added];
  const sources = isSeparate
    ? listSources(details, selectRelevantFindings(incident), passages, sendLogs)
    : listStatusSources(incident, passages, sendLogs);
  const observations = sources.map(
    ({ from, message }): Omit<Observation, 'id'> => ({ type: 'context', from: `${from} (stored)`, text: message }),
  );
  return { observations, isSearched: found !== undefined };
}
