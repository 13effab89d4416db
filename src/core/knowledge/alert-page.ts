// Finds the page that a team wrote for an alert. A link or a name is exact, so neither is left to ranking.

import type { Alert } from '../../contracts/alerts/alert.ts';
import { type DocumentRef, getAudience, isSampleDocument, sharedAudience } from '../../contracts/knowledge/document.ts';
import { splitCamelCase } from '../../shared/knowledge/text.ts';
import { foldTitle } from '../../text/text.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { listDocuments } from './documents.ts';
import { findSection, loadChunks, type Page } from './page.ts';

/** The page of an alert. */
export interface AlertPage extends Page {
  document: DocumentRef;
  /** The alert links to it, it has the alert's name, or only its front matter lists the alert. */
  foundBy: 'link' | 'name' | 'list';
}

/** What identifies the page of an alert. */
type PageKey = Pick<Alert, 'title' | 'runbookUrl'>;

/** Beyond these, a page is found only by the words of its title and text. */
const maxListedDocuments = 2000;
const maxCandidates = 5;
const searchTimeoutSeconds = 5;
const pageTypes: DocumentRef['type'][] = ['runbook', 'sop', 'documentation'];
const extension = /(\.(md|mdx|markdown|html?|rst|adoc|txt|pdf|docx|erb))+$/i;
const indexFile = /^(index|readme)$/;
/** Many projects have a page with such a name, so it does not identify one. */
const commonName = /^((run|play)books?|docs?|wiki|alerts?|sops?|troubleshooting|operations|index|readme|view|edit|)$/;
/** These say nothing about the subject of a page. A wiki has the ID of a page before its title. */
const commonDirectory = /(?:run|play)books?$|^(?:docs?|wiki|alerts?|sops?|pages?|site|content|source|main|master|\d*)$/;

/**
 * Finds the page that an alert links to or, failing that, the one that is named after it. The link is not fetched.
 *
 * @param scope.project - The incident's project. An incident without one can use every document.
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting.
 */
export async function findAlertPage(
  { store, knowledge }: Pick<Ports, 'store' | 'knowledge'>,
  { tenant, project, allowsSamples }: { tenant: string; project?: string | undefined; allowsSamples: boolean },
  alert: PageKey,
): Promise<AlertPage | undefined> {
  const { items, cursor } = await listDocuments(store, tenant, { limit: maxListedDocuments });
  if (items.length === 0) return undefined;
  const link = parseLink(alert.runbookUrl);
  const text = [alert.title, link?.words].filter(Boolean).join('\n');
  const { keyword } = await knowledge.search(tenant, {
    text,
    filter: { types: pageTypes },
    limit: 50,
    timeoutSeconds: searchTimeoutSeconds,
  });
  const hits = keyword.map(({ chunk }) => chunk);
  const all = [...items, ...(cursor === null ? [] : hits.map(({ document }) => document))];
  const documents = [...new Map(all.map((document) => [document.id, document])).values()].filter(
    (document) =>
      document.source !== 'mendgate' &&
      (allowsSamples || !isSampleDocument(document)) &&
      (project === undefined || [project, sharedAudience].includes(getAudience(document))),
  );
  const withHeading = hits.filter(({ title }) => title.split(' > ').some((heading) => isNamed(heading, alert.title)));
  return selectPage(alert, {
    documents,
    withHeading: new Set(withHeading.map(({ document }) => document.id)),
    project,
    load: ({ id }) => loadChunks(knowledge, tenant, id),
  });
}

interface Library {
  documents: readonly DocumentRef[];
  /** The IDs of documents that have a heading with the alert's name. */
  withHeading: ReadonlySet<string>;
  project: string | undefined;
  load(document: DocumentRef): Promise<Page['chunks']>;
}

/** Selects a page only if no other fits equally well. */
async function selectPage({ title, runbookUrl }: PageKey, library: Library): Promise<AlertPage | undefined> {
  const { documents, withHeading, project, load } = library;
  const link = parseLink(runbookUrl);
  const rank = (candidates: readonly DocumentRef[], rate: (document: DocumentRef) => number) => {
    // A project's own page replaces a shared one.
    const rated = candidates.map((document) => ({
      document,
      rate: rate(document) * 2 + Number(project !== undefined && document.project === project),
    }));
    const best = rated.reduce((most, item) => Math.max(most, item.rate), 2);
    return rated.filter((item) => item.rate === best).map(({ document }) => document);
  };
  const open = (candidates: DocumentRef[]) =>
    Promise.all(
      candidates.slice(0, maxCandidates).map(async (document) => ({ document, chunks: await load(document) })),
    );
  const findNamed = (chunks: Page['chunks']) => findSection(chunks, (heading) => isNamed(heading, title));

  if (link !== undefined) {
    const pages = (await open(rank(documents, (document) => rateLink(link, document)))).map(({ document, chunks }) => {
      const part = findSection(chunks, (heading) => hasAnchor(heading, link.anchor)) ?? findNamed(chunks);
      const isCertain = rateLink(link, document) > 1 || isNameEnough(link, document);
      return { document, chunks, part, isCertain };
    });
    const confirmed = pages.filter(({ part }) => part !== undefined);
    const [page, other] = confirmed.length > 0 ? confirmed : pages.filter(({ isCertain }) => isCertain);
    // Rule collections build each link from the alert's name, so such a link says no more than the name.
    const foundBy = link.segments.at(-1) === foldTitle(title) ? 'name' : 'link';
    if (page !== undefined && other === undefined && page.chunks.length > 0)
      return { document: page.document, foundBy, ...(page.part ?? { chunks: page.chunks }) };
  }
  const pages = documents.filter(({ type }) => pageTypes.includes(type));
  const named = rank(pages, (document) =>
    hasName(document, title) || listsAlert(document, title) ? 2 : Number(withHeading.has(document.id)),
  );
  const [page] = named.length === 1 ? await open(named) : [];
  if (!page?.chunks.length) return undefined;
  const part = findNamed(page.chunks);
  return { ...page, ...part, foundBy: part || hasName(page.document, title) ? 'name' : 'list' };
}

/** The last name of a link does not identify a page if it is common, or if the directories name different subjects. */
const isNameEnough = ({ segments }: Link, { path }: DocumentRef): boolean =>
  !commonName.test(segments.at(-1) ?? '') &&
  // A wiki's link ends with the title, and its directories are not those of an export.
  (splitPath(path).at(-1) !== segments.at(-1) ||
    [segments, splitPath(path)].some((names) => commonDirectory.test(names.at(-2) ?? '')));

/** Whether a title or heading is the alert's name, or has it as one word, as in "Alert: DiskFull". */
function isNamed(text: string, name: string): boolean {
  const folded = foldTitle(name);
  if (folded === '') return false;
  const isIdentifier = !name.includes(' ') && /[a-z\d][A-Z]|[A-Z]{2}[a-z]|\w_\w/.test(name);
  const bare = text.replace(/^\W*(?:runbook|playbook|alert(?: name)?)\W+|\W+(?:runbook|playbook|alert)$/gi, '');
  return (
    [text, bare].some((item) => foldTitle(item) === folded) || (isIdentifier && text.split(/[^\w-]+/).includes(name))
  );
}

const hasName = ({ title, path }: DocumentRef, name: string): boolean =>
  isNamed(title, name) || splitPath(path).at(-1) === foldTitle(name);

const listsAlert = ({ metadata }: DocumentRef, name: string): boolean =>
  [metadata.alert, metadata.alerts, metadata.alertname]
    .flatMap((names) => names?.split(',') ?? [])
    .some((text) => isNamed(text, name));

/** Sites derive anchors from headings in different ways, but all keep the letters and digits. */
function hasAnchor(heading: string, anchor: string): boolean {
  const [, text = heading, id = ''] = /^(.*)\{:? ?#([^}]+)\}/.exec(heading) ?? [];
  return anchor !== '' && [text.replace(/\]\(\S*\)/g, ''), id].some((name) => foldTitle(name) === anchor);
}

interface Link {
  segments: string[];
  anchor: string;
  /** The numeric ID that a wiki gives the page, which its export adds to the file name. */
  pageId: string | undefined;
  /** The end of the link, as search terms. */
  words: string;
}

function parseLink(text: string | undefined): Link | undefined {
  const url = text === undefined ? null : URL.parse(text);
  if (url === null) return undefined;
  // Some sites put the page in the query or, after a slash, in the fragment.
  const [route, anchor = ''] = url.hash.startsWith('#/') ? url.hash.slice(1).split('?id=') : [undefined, url.hash];
  const query = ['title', 'path', 'pagePath'].map((name) => url.searchParams.get(name)).find(Boolean);
  const path = decode(route ?? query ?? url.pathname);
  return {
    segments: splitPath(path),
    anchor: foldTitle(decode(anchor).replace(/^#(?:user-content-|markdown-header-)/, '')),
    pageId: url.searchParams.get('pageId') ?? /\/pages\/(\d{4,})/.exec(path)?.[1],
    words: splitCamelCase(`${path.split('/').findLast(Boolean) ?? ''} ${decode(anchor)}`),
  };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Splits a path into folded names. A directory's index page has the name of the directory. */
function splitPath(path: string): string[] {
  const segments = path
    .split(/[/\\]/)
    .map((segment) => foldTitle(segment.replace(extension, '')))
    .filter(Boolean);
  return segments.length > 1 && indexFile.test(segments.at(-1) ?? '') ? segments.slice(0, -1) : segments;
}

/** Counts the names at the end of the link that the document's path also ends with. A wiki's link ends with the title. */
function rateLink({ segments, pageId }: Link, { path, title, metadata }: DocumentRef): number {
  if (pageId !== undefined && path.replace(extension, '').split(/[/_]/).at(-1) === pageId) return segments.length + 1;
  const counts = [path, metadata.url, metadata.permalink, metadata.slug].map((location = '') => {
    const own = splitPath(location);
    const count = own.toReversed().findIndex((segment, index) => segment !== segments.at(-1 - index));
    return count === -1 ? own.length : count;
  });
  const last = segments.at(-1)?.replace(/[\da-f]{32}$/, '');
  return Math.max(...counts, Number(last !== '' && last === foldTitle(title)));
}
