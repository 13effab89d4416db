import type { Chunk } from '../../contracts/knowledge/document.ts';
import { foldTitle } from '../../text/text.ts';
import type { KnowledgeIndex } from '../platform/ports/knowledge.ts';

/** A document or, on a page about several problems, the section about one of them. */
export interface Page {
  chunks: Chunk[];
  /** The headings that lead to the section, as in a chunk's title. Unset for a whole document. */
  section?: string | undefined;
}

const maxOverlapLength = 8000;
const maxChunks = 500;

/** Loads the chunks of a document, in order. It does not check project access. */
export async function loadChunks(index: KnowledgeIndex, tenant: string, document: string): Promise<Chunk[]> {
  return (await index.list(tenant, { document, limit: maxChunks })).items.map(({ chunk }) => chunk);
}

/** Restores the text of each section from its consecutive chunks. */
export function joinSections(chunks: readonly Chunk[]): { title: string; text: string; chunks: Chunk[] }[] {
  const sections: ReturnType<typeof joinSections> = [];
  for (const chunk of chunks) {
    const last = sections.at(-1);
    if (last?.title === chunk.title) {
      last.text = joinOverlapping(last.text, chunk.text);
      last.chunks.push(chunk);
    } else sections.push({ title: chunk.title, text: chunk.text, chunks: [chunk] });
  }
  return sections;
}

/** Consecutive chunks of a section repeat some text. */
function joinOverlapping(first: string, second: string): string {
  for (let length = Math.min(first.length, second.length, maxOverlapLength); length >= 8; length--)
    if (first.endsWith(second.slice(0, length))) return first + second.slice(length);
  return `${first}\n${second}`;
}

/** Returns the first section whose heading passes a test, with its subsections. The page's own title selects all of it. */
export function findSection(chunks: readonly Chunk[], matches: (heading: string) => boolean): Page | undefined {
  for (const { title } of chunks) {
    const headings = title.split(' > ');
    const depth = headings.findIndex(matches);
    if (depth === -1) continue;
    const section = headings.slice(0, depth + 1).join(' > ');
    const own = chunks.filter((chunk) => `${chunk.title} > `.startsWith(`${section} > `));
    // A page's only top-level heading is not part of the titles of its sections.
    const [first] = chunks.filter((chunk) => chunk.title !== '');
    const isTitle =
      own.every((chunk) => chunk.title === first?.title) &&
      (foldTitle(section) === foldTitle(first?.document.title ?? '') ||
        foldTitle(first?.document.path ?? '').includes(foldTitle(section)));
    return isTitle && depth === 0 ? { chunks: [...chunks] } : { section, chunks: own };
  }
  return undefined;
}
