import { stemmer } from 'stemmer';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Runbook } from '../../contracts/runbooks/runbook.ts';
import { getQueryTerms, splitCamelCase, splitWords } from '../../shared/knowledge/text.ts';
import { normalizeLine } from '../../text/text.ts';
import { matchesWildcard } from '../alerts/matching.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Embedder } from '../platform/ports/knowledge.ts';

type Subject = Pick<Incident, 'title'>;

/** With the query, this fills one request to the embedding model. */
const maxEmbeddedTexts = 49;
const maxPatternLength = 199;
/** Words with digits that name the problem, such as `5xx`, `503`, `p99`, `EC2` and `ORA-00060`. */
const codePattern = /^\W*([45](xx|XX|\d\d)|p\d\d|k8s|[A-Z]+\d|[A-Z]+-?\d{4,})[:,)\]]?$/;

/** Turns a title into a pattern for `match.alerts`. Hosts, IDs and measurements become `*`. */
export function toAlertPattern({ title }: Subject): string {
  const words = normalizeLine(redactText(title), 600).split(' ');
  const general = words.map((word) => (/\d|REDACTED/i.test(word) && !codePattern.test(word) ? '*' : word)).join(' ');
  const pattern = getQueryTerms(general).length >= 2 ? general.replace(/\*( \*)+/g, '*') : words.join(' ');
  return pattern.length > maxPatternLength ? `${[...pattern].slice(0, 99).join('')}*` : pattern;
}

/** Whether the latest version lists the incident's alert. */
export const namesAlert = ({ latestMatch }: Runbook, incident: Subject): boolean =>
  (latestMatch?.alerts ?? []).some(
    (pattern) =>
      pattern === toAlertPattern(incident) || matchesWildcard(pattern.toLowerCase(), incident.title.toLowerCase()),
  );

/** Returns the stems of the significant words of a short text. */
export const getTerms = (text: string): Set<string> => new Set(getQueryTerms(splitCamelCase(text)).map(stemmer));

/** Returns the Jaccard index of two sets, from 0 to 1. */
export const measureAgreement = (a: ReadonlySet<string>, b: ReadonlySet<string>): number =>
  a.intersection(b).size / Math.max(1, a.union(b).size);

/** Returns the fraction of the terms that a text contains. */
export function measureCoverage(terms: ReadonlySet<string>, text: string): number {
  const words = new Set(splitWords(text).map((word) => stemmer(word.slice(0, 64))));
  return terms.intersection(words).size / Math.max(1, terms.size);
}

/** Returns the cosine similarity of each text to the query, or nothing if no embedding model is available. */
export async function measureMeaning(embedder: Embedder, query: string, texts: readonly string[]): Promise<number[]> {
  if (embedder.model === undefined || texts.length === 0) return [];
  const inputs = [query, ...texts].map((text) => splitCamelCase(redactText(text)).replaceAll('*', ''));
  try {
    const [first, ...others] = await embedder.embed(inputs, { purpose: 'query', timeoutSeconds: 15 });
    return others.map((vector) =>
      Math.min(
        1,
        vector.reduce((sum, value, index) => sum + value * (first?.[index] ?? 0), 0),
      ),
    );
  } catch (error) {
    if (error instanceof MendgateError) return [];
    throw error;
  }
}

/** Finds the runbook whose title or alerts are closest to the incident's alert, in wording or in meaning. */
export async function findSimilarRunbook(
  embedder: Embedder,
  runbooks: readonly Runbook[],
  incident: Subject,
  minSimilarity: number,
): Promise<Runbook | undefined> {
  const named = runbooks.filter((runbook) => namesAlert(runbook, incident));
  if (named.length > 0) return named.find(({ archived }) => !archived) ?? named[0];
  const pattern = toAlertPattern(incident);
  const terms = getTerms(pattern);
  const shortlist = runbooks
    .flatMap((runbook) => [runbook.title, ...(runbook.latestMatch?.alerts ?? [])].map((text) => ({ runbook, text })))
    .map((entry) => ({ ...entry, score: measureAgreement(terms, getTerms(entry.text)) }))
    .sort((a, b) => b.score - a.score)
    .slice(0, maxEmbeddedTexts);
  const meanings = await measureMeaning(
    embedder,
    pattern,
    shortlist.map(({ text }) => text),
  );
  return shortlist
    .map(({ runbook, score }, index) => ({ runbook, score: Math.max(score, meanings[index] ?? 0) }))
    .sort((a, b) => b.score - a.score)
    .find(({ score }) => score >= minSimilarity)?.runbook;
}
