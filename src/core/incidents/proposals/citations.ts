import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Citation } from '../../../contracts/knowledge/citation.ts';
import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { SearchHit, SearchRequest, SearchResult } from '../../../contracts/knowledge/search.ts';
import type { Reasoning, ReasoningNote } from '../../../contracts/llm/reasoning.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { truncateText } from '../../../text/text.ts';
import { formatObservation } from '../../../views/diagnosis/observation.ts';
import { findRunbookUrl } from '../../../views/incidents/matching-page.ts';
import { formatPassage, shortenPassage } from '../../../views/knowledge/passage.ts';
import { getCause } from '../../diagnosis/causes/registry.ts';
import { type AlertPage, findAlertPage } from '../../knowledge/alert-page.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import { joinSections, loadChunks } from '../../knowledge/page.ts';
import { searchKnowledge } from '../../knowledge/retrieval/search.ts';
import { measurePhraseOverlap } from '../../knowledge/retrieval/wording.ts';
import { isSimulatedIncident } from '../../learning/fixes.ts';
import { omitLogQuotes } from '../../llm/without-logs.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { KnowledgeIndex } from '../../platform/ports/knowledge.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { selectRelevantFindings } from '../relevant-findings.ts';

/** A search result, or a passage that is cited without a search. */
type Passage = Chunk & Pick<Citation, 'score' | 'matches'>;

// These limits keep the reasoning record within the size limit of an item.
const maxCauses = 3;
const maxTriageCitations = 10;
const maxPlanCitations = 2;
const maxSimilarFixes = 5;
const maxPassageLength = 1500;
const maxPageLength = 6000;
/** A model is shown this much of a passage. */
const maxWholeLength = 1000;

/** Two or three words of a typical cause's title. */
const minCauseOverlap = 1;

const statusMessages: Record<Exclude<SearchResult['status'], 'found'>, string> = {
  empty: 'The knowledge base is empty. Add runbooks and past incidents with `mendgate knowledge add`.',
  no_match: 'No document in the knowledge base is relevant. Consider adding a runbook for this alert.',
};

/** Lists the highest-ranked distinct causes that are relevant to the alert. */
export const listCauses = (incident: Incident): Finding['cause'][] =>
  keepFirst(selectRelevantFindings(incident), ({ cause }) => cause.id)
    .slice(0, maxCauses)
    .map(({ cause }) => cause);

/**
 * Searches for triage passages, similar fixes and planning passages. The searches run at the same time, so an
 * unavailable index costs one timeout.
 *
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting.
 */
export async function retrieveCitations(
  ports: Parameters<typeof searchKnowledge>[0],
  incident: Incident,
  alerts: readonly Alert[],
): Promise<Omit<Reasoning, 'solutions'>> {
  const { tenant } = incident;
  const causes = listCauses(incident);
  const { diagnosis } = incident;
  const withholdsLogs = diagnosis !== undefined && !(await maySendLogs(ports.settings, tenant));
  const subject = withholdsLogs ? { ...incident, diagnosis: omitLogQuotes(diagnosis) } : incident;
  const query = (selected: Finding['cause'][]) => buildQuery(subject, alerts, selected);
  const excludeSamples = !isSimulatedIncident(incident);
  const search = (request: SearchRequest) => searchKnowledge(ports, tenant, { ...request, excludeSamples });
  const errors = areKnown(causes) ? listErrors(subject, causes) : [];
  const [found, byError, triage, similar, ...planning] = await Promise.all([
    findIncidentPage(ports, incident, alerts),
    errors.length > 0 ? search({ text: joinQuery(errors), profile: 'planning' }) : undefined,
    search({ text: query(causes), profile: 'triage' }),
    search({
      text: query(causes.slice(0, 1)),
      profile: 'planning',
      filter: { types: ['incident', 'ticket'] },
    }),
    ...causes.map((cause) => search({ text: query([cause]), profile: 'planning' })),
  ]);
  // One alert can have many causes, so its name alone does not select a document.
  const page = found && (found.foundBy === 'link' || isAboutCauses(found.chunks, causes)) ? found : undefined;
  const unrelated = page === undefined && found?.foundBy === 'list' ? found.document.id : undefined;
  // A page that lists the alert ranks first by that name alone, even if it is about another cause.
  const isAllowed = ({ document }: SearchHit) => document.id !== unrelated;
  // A document that the logged error finds by itself is related, even if it describes the error in other words.
  const isAboutError = ({ document }: SearchHit) => byError?.items.some((hit) => hit.document.id === document.id);
  const keepRelated = (hits: SearchHit[], selected: Finding['cause'][]) => {
    const byWording = keepRelatedToCauses(hits, incident, selected);
    return hits.filter((hit) => byWording.includes(hit) || isAboutError(hit)).filter(isAllowed);
  };
  const similarFixes = keepBestPerDocument(keepRelated(similar.items, causes.slice(0, 1))).slice(0, maxSimilarFixes);
  const labels = new Map<string, string>();
  const cite = (hit: Passage): Citation => {
    const label = labels.get(hit.id) ?? `K${labels.size + 1}`;
    labels.set(hit.id, label);
    return toCitation(hit, label);
  };
  const planCitations = causes.map((cause, index) => {
    const passages = keepRelated(planning[index]?.items ?? [], [cause]);
    return [cause.id, selectPlanCitations(index === 0 ? similarFixes : [], passages).map(cite)] as const;
  });
  const related = keepRelated(triage.items, causes);
  const own = related.filter(({ id }) => page?.chunks.some((chunk) => chunk.id === id));
  const first = own.length > 0 ? own : (page?.chunks.slice(0, 1).map((chunk) => ({ ...chunk, score: 1 })) ?? []);
  const hits = [...new Set([...first, ...related])].slice(0, maxTriageCitations);
  const citations = (page ? hits : await completeBestRunbook(ports.knowledge, tenant, hits)).map(cite);
  return {
    ...(page && citations[0] && { page: citePage(page, citations[0]) }),
    planCitations: Object.fromEntries(planCitations),
    citations,
    similarFixes: similarFixes.map(cite),
    notes: describeSearches([triage, similar, ...planning, ...(byError ? [byError] : [])], labels.size > 0),
  };
}

/** Cites the best runbook whole if it is short, because the section that describes a problem is seldom the one with its fix. */
async function completeBestRunbook(index: KnowledgeIndex, tenant: string, hits: Passage[]): Promise<Passage[]> {
  const best = hits.find(({ document }) => document.type === 'runbook' || document.type === 'sop');
  if (best === undefined) return hits;
  const chunks = await loadChunks(index, tenant, best.document.id);
  const text = formatPage({ chunks, document: best.document });
  if (chunks.length <= 1 || text.length > maxWholeLength) return hits;
  return hits.flatMap((hit) => {
    if (hit === best) return { ...hit, title: '', text, matches: undefined };
    return hit.document.id === best.document.id ? [] : hit;
  });
}

/** Says what failed in the searches, or why nothing is cited. After a failure, a relevant document may still exist. */
function describeSearches(results: readonly SearchResult[], hasCitations: boolean): ReasoningNote[] {
  const failures = [...new Set(results.flatMap(({ warnings }) => warnings))];
  if (hasCitations || failures.length > 0)
    return failures.map((message) => ({ stage: 'knowledge', level: hasCitations ? 'info' : 'warning', message }));
  const isEmpty = results.every(({ status }) => status === 'empty');
  return [{ stage: 'knowledge', level: 'info', message: statusMessages[isEmpty ? 'empty' : 'no_match'] }];
}

/** Finds the page that the incident's alert links to or is named after, among those that its project can read. */
export const findIncidentPage = (
  ports: Parameters<typeof findAlertPage>[0],
  incident: Incident,
  alerts: readonly Alert[],
): Promise<AlertPage | undefined> =>
  findAlertPage(
    ports,
    { tenant: incident.tenant, project: incident.project, allowsSamples: isSimulatedIncident(incident) },
    { title: redactText(incident.title), runbookUrl: findRunbookUrl(incident, alerts) },
  );

/** The page is read from its start, wherever the search matched. */
const citePage = (page: AlertPage, { matches: _matches, ...citation }: Citation): Citation => ({
  ...citation,
  title: page.section ?? '',
  text: formatPage(page),
});

function formatPage({ chunks, document, section }: Omit<AlertPage, 'foundBy'>): string {
  const parts = joinSections(chunks).map(({ title, text }) =>
    formatPassage({ document, text, title: title.slice(section === undefined ? 0 : `${section} > `.length) }),
  );
  return truncateText(parts.join('\n\n'), maxPageLength);
}

/** Builds a query from the alert names and the causes. Without a cause, it uses the symptoms instead. */
function buildQuery(incident: Incident, alerts: readonly Alert[], causes: readonly Finding['cause'][]): string {
  const names = [...new Set([incident.title, ...alerts.map(({ title }) => title)])].slice(0, 3);
  const { observations = [], evidenceGaps = [] } = incident.diagnosis ?? {};
  const symptoms = [
    ...observations.map(formatObservation),
    ...evidenceGaps.flatMap((gap) => gap.observations ?? []).map(({ message }) => message),
  ];
  const details =
    causes.length > 0 ? causes.map(({ title }) => title) : [alerts[0]?.description, ...symptoms.slice(0, 3)];
  return joinQuery([...names, incident.workload, ...listErrors(incident, causes), ...details]);
}

/** Redacts each part, because the query may be sent to a remote embedding model. */
const joinQuery = (parts: readonly (string | undefined)[]): string =>
  parts.flatMap((text) => (text ? truncateText(redactText(text), 300) : [])).join('\n');

/** Lists the logged errors of the unknown causes and the symptoms, whose titles are too generic to find a document. */
const listErrors = (incident: Incident, causes: readonly Finding['cause'][]): string[] =>
  selectRelevantFindings(incident)
    .filter(({ cause }) => causes.includes(cause))
    .flatMap(({ cause, evidence }) => {
      const category = getCause(cause.id)?.category;
      if (category === 'unknown') return evidence.at(-1)?.message ?? [];
      // The symptom's own error comes first. Later quotes, such as the log's last line, only support it.
      return category === 'symptom' ? (evidence.find(({ ref }) => ref?.type === 'log')?.message ?? []) : [];
    });

const areKnown = (causes: readonly Finding['cause'][]): boolean =>
  causes.length > 0 && causes.every(({ id }) => getCause(id)?.category !== 'unknown');

/** Whether a document mentions one of the causes. Any document passes while a cause is unknown. */
export const isAboutCauses = (chunks: readonly Chunk[], causes: readonly Finding['cause'][]): boolean =>
  !areKnown(causes) ||
  causes.some(({ title }) => Math.max(...measurePhraseOverlap(title, chunks).values()) >= minCauseOverlap);

/**
 * One alert can have many causes, so its name also finds unrelated incidents. If the causes are known, this keeps the
 * alert's own runbook and the documents that describe a cause or its error. For the best hit, one shared word is enough.
 */
function keepRelatedToCauses(hits: SearchHit[], incident: Incident, causes: readonly Finding['cause'][]): SearchHit[] {
  if (!areKnown(causes)) return hits;
  const phrases = [...causes.map(({ title }) => title), ...listErrors(incident, causes)];
  const overlaps = phrases.map((phrase) => measurePhraseOverlap(phrase, hits));
  return hits.filter(
    ({ document }, rank) =>
      (document.type === 'runbook' &&
        document.title.replaceAll(' ', '').includes(incident.title.replaceAll(' ', ''))) ||
      overlaps
        .map((overlap) => overlap.get(document.id) ?? 0)
        .some((overlap) => (rank === 0 ? overlap > 0 : overlap >= minCauseOverlap)),
  );
}

/** Selects the closest past incident and the best other document. Lower ranks are too often unrelated to the fix. */
export const selectPlanCitations = <T extends SearchHit | Citation>(
  similar: readonly T[],
  passages: readonly T[],
): T[] => keepBestPerDocument([...similar.slice(0, 1), ...passages]).slice(0, maxPlanCitations);

/** Lists each retrieved passage once, starting with those of the plans. */
export const listCitations = ({ planCitations, citations, similarFixes }: Reasoning): Citation[] =>
  keepFirst([...Object.values(planCitations), citations, similarFixes].flat(), ({ chunk }) => chunk);

/** Copies a search hit into a citation with the given label. */
export function toCitation(passage: Passage, label: string): Citation {
  const { id, document, title, matches, score } = passage;
  const { metadata: _metadata, ...reference } = document;
  const text = shortenPassage(passage, maxPassageLength);
  return { id: label, chunk: id, document: reference, title, text, ...(matches && { matches }), score };
}

/** Adds the passages that were retrieved for the plan's cause. */
export async function addCitations(store: Store, proposal: Proposal): Promise<Proposal> {
  const reasoning = await loadItem(store, schemas.reasoning, keys.reasoning(proposal.tenant, proposal.incident));
  const citations = new Map(Object.entries(reasoning?.value.planCitations ?? {})).get(proposal.plan.pattern) ?? [];
  return citations.length === 0 ? proposal : { ...proposal, citations };
}

const keepBestPerDocument = <T extends SearchHit | Citation>(hits: readonly T[]) =>
  keepFirst(hits, ({ document }) => document.id);
