import type { KnowledgeFile, ReadingDefect } from '../../contracts/knowledge/file.ts';
import type { FileResult } from '../../contracts/knowledge/ingestion.ts';

const defects: Record<ReadingDefect, string> = {
  garbled: 'Its text looks garbled.',
  no_keys: 'Its tickets have no keys, and may have replaced other tickets.',
  repeated_tickets: 'Another export has some of its tickets, so searches can find outdated versions.',
  page: 'It may lack headings and placeholders, include struck-out text, or have garbled letters.',
};

/** Says how an earlier version may have misread a file. It is empty for other files. */
export const describeDefects = (file: KnowledgeFile): string => file.defects.map((type) => defects[type]).join(' ');

/** Asks for the files that an earlier version may have misread. Returns undefined if there are none. */
export function describeMisreadFiles(files: readonly KnowledgeFile[]): string | undefined {
  const { length } = files.filter((file) => file.defects.length > 0);
  if (length === 0) return undefined;
  const [subject, pronoun] = length === 1 ? ['1 file', 'it'] : [`${length} files`, 'them'];
  return `An earlier version of Mendgate may have misread ${subject}. Mendgate does not keep originals, so add ${pronoun} again under the same name, or remove ${pronoun}.`;
}

/** Says how a file that is not Unicode was read. */
export const describeCodePage = ({ encoding, words }: NonNullable<FileResult['codePage']>): string =>
  `Read as ${encoding}: ${words.join(', ')}. If a letter is wrong, save the file as UTF-8 and add it again.`;
