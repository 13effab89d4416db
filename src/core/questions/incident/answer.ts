import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { notConfigured } from '../../../contracts/llm/call.ts';
import type { Observation } from '../../../contracts/llm/investigation.ts';
import type { QuestionOrigin } from '../../../contracts/llm/question.ts';
import { openResource } from '../../incidents/collect/readers.ts';
import { loadIncidentDetails } from '../../incidents/details.ts';
import { loadBackground } from '../../incidents/proposals/background.ts';
import { listCitations, toCitation } from '../../incidents/proposals/citations.ts';
import { selectRelevantFindings } from '../../incidents/relevant-findings.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import { searchKnowledge } from '../../knowledge/retrieval/search.ts';
import { isSimulatedIncident } from '../../learning/fixes.ts';
import { collectInitialObservations } from '../../llm/investigation/context.ts';
import { answerQuestion, type QuestionResult } from '../../llm/investigation/question.ts';
import { openReadContext } from '../../llm/investigation/reads/open.ts';
import type { ToolContext } from '../../llm/investigation/reads/reader.ts';
import { sanitizeReply } from '../../llm/investigation/validate.ts';
import { listSources, listStatusSources } from '../../llm/sources.ts';
import { loadConfiguration, readConfiguration } from '../../llm/unknown-names.ts';
import { type Asker, loadAsker, selectEarlierQuestions } from '../asker.ts';
import type { AnswerPorts } from '../process.ts';
import { listOrigins, listQuestions, type QuestionRef } from '../store.ts';

/** Applies separately to the incident's passages and to those found for the question. */
const maxPassages = 4;

/** Answers a question about an incident. */
export async function answerAboutIncident(
  ports: AnswerPorts,
  ref: QuestionRef,
  origin: QuestionOrigin,
): Promise<QuestionResult> {
  const { store, clock } = ports;
  const { text: question, by } = origin;
  const fail = (failure: string) => ({ failure, notes: [] });
  if (ports.llm.models === undefined) return fail(`${notConfigured.message}. ${notConfigured.hint}`);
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
