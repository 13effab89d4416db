import type { Chunk } from '../../contracts/knowledge/document.ts';
import { getHeading, splitCamelCase } from '../../shared/knowledge/text.ts';
import { loadChunks } from '../knowledge/page.ts';
import { type SearchPorts, searchKnowledge } from '../knowledge/retrieval/search.ts';
import { getTerms, measureCoverage, measureMeaning } from './similarity.ts';

/** A page, or a section of one, that may be about a problem. */
export interface Topic {
  id: string;
  title: string;
  chunks: Chunk[];
  /** How well it fits the problem, from 0 to 1. */
  relevance: number;
}

/** What a runbook is needed for, as redacted text. */
export interface Problem {
  alert: string;
  /** The title of the diagnosed cause, if it is known. */
  cause: string | undefined;
  description: string;
  /** Allows sample documents as sources. */
  allowsSamples?: boolean;
}

const headingShare = 0.4;

/** Whether a document reports what was done, and does not give instructions. */
export const isRecord = ({ chunks }: Topic): boolean =>
  ['incident', 'ticket', 'chat'].includes(chunks[0]?.document.type ?? '');

/**
 * Finds what the team has written about a problem, most relevant first.
 *
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting.
 */
export async function findTopics(ports: SearchPorts, tenant: string, problem: Problem): Promise<Topic[]> {
  const query = `${problem.alert}\n${problem.cause ?? problem.description}`;
  const { items } = await searchKnowledge(ports, tenant, {
    excludeSamples: !problem.allowsSamples,
    text: query,
    profile: 'planning',
    limit: 10,
    filter: { types: ['runbook', 'sop', 'documentation', 'incident', 'ticket', 'chat'] },
  });
  // Mendgate's own incident records also describe fixes that failed.
  const hits = items.filter(({ document }) => document.source !== 'mendgate');
  const found = await Promise.all(
    hits.map(async (hit) => selectTopic(hit, await loadChunks(ports.knowledge, tenant, hit.document.id), problem)),
  );
  const topics = found.filter(
    ({ id, chunks }, index) => chunks.length > 0 && found.findIndex((other) => other.id === id) === index,
  );
  const meanings = await measureMeaning(
    ports.embedder,
    query,
    topics.map(({ title, chunks }) => `${title}\n${chunks[0]?.text}`),
  );
  return topics
    .map((topic, index) => ({
      ...topic,
      relevance: Math.max(measureRelevance(problem, topic.chunks), meanings[index] ?? 0),
    }))
    .sort((a, b) => b.relevance - a.relevance);
}

/** A page is about several problems if the heading of the hit names the problem, and does so better than the title. */
function selectTopic(hit: Chunk, chunks: Chunk[], { alert, cause = '' }: Problem): Omit<Topic, 'relevance'> {
  const { id, title } = hit.document;
  const getSubject = (chunk: Chunk) => chunk.title.split(' > ')[0] ?? '';
  const measureFit = (heading: string) =>
    Math.max(...[alert, cause].map((name) => measureCoverage(getTerms(name), splitCamelCase(heading))));
  const section = getSubject(hit);
  if (measureFit(section) < 0.5 || measureFit(section) <= measureFit(title)) return { id, title, chunks };
  return {
    id: `${id}#${section}`,
    title: section,
    chunks: chunks.filter((chunk) => getSubject(chunk) === section),
  };
}

/** Search accepts a document that is merely related. A draft needs one that is about the problem. */
function measureRelevance({ alert, cause }: Problem, chunks: readonly Chunk[]): number {
  const headings = chunks.map(getHeading).join('\n');
  const text = [headings, ...chunks.map((chunk) => chunk.text)].join('\n');
  const measure = (phrase: string): number => {
    const terms = getTerms(phrase);
    if (terms.size < 2) return 0;
    if (text.toLowerCase().includes(phrase.toLowerCase())) return 1;
    return headingShare * measureCoverage(terms, headings) + (1 - headingShare) * measureCoverage(terms, text);
  };
  // One alert can have many causes, so a document that only names the alert is not enough.
  return cause === undefined ? measure(alert) : Math.max(measure(cause), 0.4 * measure(alert) + 0.6 * measure(cause));
}
