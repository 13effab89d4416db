import { MendgateError } from '../../../contracts/common/errors.ts';
import { DocumentType, isSampleDocument } from '../../../contracts/knowledge/document.ts';
import type { SearchRequest, SearchResult } from '../../../contracts/knowledge/search.ts';
import { getPassageText, getQueryTerms, splitCamelCase } from '../../../shared/knowledge/text.ts';
import { shortenPassage } from '../../../views/knowledge/passage.ts';
import type {
  Embedder,
  IndexedChunk,
  KnowledgeIndex,
  Reranker,
  SearchCandidates,
} from '../../platform/ports/knowledge.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { hasDocuments, hasOwnDocuments } from '../documents.ts';
import { type AnalyzedQuery, type RetrievedChunk, rankCandidates, selectResults } from './ranking.ts';
import { filterRelevant } from './relevance.ts';
import { createMatchFinder, weighQuery } from './wording.ts';

/** The ports that a search uses. */
export type SearchPorts = Pick<Ports, 'store' | 'settings' | 'knowledge' | 'embedder' | 'reranker'>;

/**
 * A query. `excludeSamples` leaves out sample documents and simulated incidents. By default they are left out once the
 * tenant has a document of its own, unless the filter asks for them.
 */
export type SearchOptions = SearchRequest & { excludeSamples?: boolean };

type Meaning = Pick<AnalyzedQuery, 'embedding' | 'scale'>;

/** The minimum number of candidates requested from each retriever. */
const minCandidates = 50;
/** How many log passages are kept when they crowd out other documents. */
const maxCrowdingLogs = 3;
/** How many candidates the reranker scores, if one is configured. */
const rerankCandidates = 5;
/** The most passages of one document in the results of each profile. */
const maxPerDocument = { search: 3, triage: 1, planning: 2 };
/** The status, severity and links of a pasted notification say nothing about the problem. */
const alertBoilerplate =
  /\[(?:FIRING|RESOLVED)(?::\d+)?\]|\bseverity ?[=:] ?"?\w+"?|\b(?:source|generatorURL) ?[=:] ?https?:\S+/gi;

/**
 * Searches a tenant's knowledge base by keywords and vectors. If the embedding model or the reranker fails, the search
 * continues without it and the result has a warning. An empty knowledge base is answered without calling the index.
 *
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting.
 */
export async function searchKnowledge(
  ports: SearchPorts,
  tenant: string,
  request: SearchOptions,
): Promise<SearchResult> {
  const hasOwn = await hasOwnDocuments(ports.store, tenant);
  const asksForSamples = isSampleDocument({
    source: request.filter?.source ?? '',
    metadata: request.filter?.metadata ?? {},
  });
  const { excludeSamples = hasOwn && !asksForSamples } = request;
  const isEmpty = !hasOwn && (excludeSamples || !(await hasDocuments(ports.store, tenant)));
  if (isEmpty) return { status: 'empty', items: [], warnings: [] };
  return searchIndex(ports, tenant, { ...request, excludeSamples });
}

/** Runs the retrieval pipeline of {@link searchKnowledge} without checking that there are documents. */
export async function searchIndex(
  ports: Omit<SearchPorts, 'store'>,
  tenant: string,
  request: SearchOptions,
): Promise<SearchResult> {
  const { value: settings } = await ports.settings.read(tenant, 'knowledge');
  const { profile: profileName = 'search' } = request;
  const profile = settings.profiles[profileName];
  const { timeoutSeconds } = profile;
  const text = request.text.replace(alertBoilerplate, ' ').trim() || request.text;
  const { filter, limit = profile.limit } = request;
  const warnings: string[] = [];
  const warn = (consequence: string) => (error: unknown) => {
    if (!(error instanceof MendgateError)) throw error;
    warnings.push(`${consequence}: ${error.message}. ${error.hint}`);
    return undefined;
  };
  const warnKeywordsOnly = warn(
    'Documents may be missing, because the search by meaning failed and used keywords only',
  );

  const retrieve = async ({ embedding, scale }: Partial<Meaning> = {}) => {
    const weights = embedding === undefined ? { keyword: 1, vector: 0 } : settings.weights;
    const [counts, { keyword, vector }] = await Promise.all([
      ports.knowledge.countTerms(tenant, { terms: getQueryTerms(text), timeoutSeconds }),
      findCandidates(ports.knowledge, tenant, {
        ...(weights.keyword > 0 && { text }),
        ...(embedding && { embedding }),
        ...(filter && { filter }),
        limit: Math.max(minCandidates, limit * 2),
        timeoutSeconds,
      }),
    ]);
    const isAllowed = ({ chunk }: IndexedChunk) => !(request.excludeSamples && isSampleDocument(chunk.document));
    const query = { text, embedding, scale, ...weighQuery(text, counts) };
    const ranked = rankCandidates(
      { keyword: keyword.filter(isAllowed), vector: vector.filter(isAllowed) },
      weights,
      query,
    );
    return filterRelevant(ranked, query, settings.relevance);
  };
  const meaning =
    settings.weights.vector > 0
      ? await embedQuery(ports.embedder, text, timeoutSeconds / 2).catch(warnKeywordsOnly)
      : undefined;
  const candidates = await retrieve(meaning).catch((error) => {
    const isVectorRejected = meaning !== undefined && error instanceof MendgateError && error.code === 'Unprocessable';
    if (!isVectorRejected) throw error;
    warnKeywordsOnly(error);
    return retrieve();
  });

  const top = candidates.slice(0, rerankCandidates);
  const reranked = await rerank(ports.reranker, text, top, timeoutSeconds / 2).catch(warn('Skipped reranking'));
  const selected = selectResults([...(reranked ?? top), ...candidates.slice(top.length)], {
    ...profile,
    limit,
    maxPerDocument: maxPerDocument[profileName],
  });
  const findMatches = createMatchFinder(text);
  const items = selected.map((chunk) => {
    const hit = { ...chunk, matches: findMatches(chunk.text) };
    return { ...hit, excerpt: shortenPassage(hit) };
  });
  return { status: items.length > 0 ? 'found' : 'no_match', items, warnings };
}

/** A log can repeat an error thousands of times. If logs fill a ranking, the other types are searched separately. */
async function findCandidates(
  index: KnowledgeIndex,
  tenant: string,
  query: Parameters<KnowledgeIndex['search']>[1],
): Promise<SearchCandidates> {
  const all = await index.search(tenant, query);
  const getLogs = (retriever: keyof SearchCandidates) =>
    all[retriever].filter(({ chunk }) => chunk.document.type === 'log');
  const types = (query.filter?.types ?? DocumentType.options).filter((type) => type !== 'log');
  if (types.length === 0 || Math.max(getLogs('keyword').length, getLogs('vector').length) < query.limit / 2) return all;
  const others = await index.search(tenant, { ...query, filter: { ...query.filter, types } });
  const merge = (retriever: keyof SearchCandidates) =>
    [...others[retriever], ...getLogs(retriever).slice(0, maxCrowdingLogs)].sort((a, b) => b.score - a.score);
  return { keyword: merge('keyword'), vector: merge('vector') };
}

async function embedQuery(embedder: Embedder, text: string, timeoutSeconds: number): Promise<Meaning | undefined> {
  if (embedder.model === undefined) return undefined;
  const [[vector], scale] = await Promise.all([
    embedder.embed([splitCamelCase(text)], { purpose: 'query', timeoutSeconds }),
    embedder.measureScale?.({ timeoutSeconds }),
  ]);
  return vector && { embedding: { model: embedder.model, vector }, scale };
}

/** Reorders candidates. Each position keeps its score, so the scores stay comparable with those further down. */
async function rerank(
  reranker: Reranker,
  text: string,
  candidates: RetrievedChunk[],
  timeoutSeconds: number,
): Promise<RetrievedChunk[]> {
  if (reranker.model === undefined || candidates.length < 2) return candidates;
  const scores = await reranker.score(
    splitCamelCase(text),
    candidates.map(({ chunk }) => getPassageText(chunk)),
    { timeoutSeconds },
  );
  return candidates
    .map((candidate, index) => ({ ...candidate, score: scores[index] ?? 0 }))
    .sort((a, b) => b.score - a.score)
    .map((candidate, index) => ({ ...candidate, score: candidates[index]?.score ?? 0 }));
}
