import type { EvidenceItem } from '../../contracts/incidents/evidence.ts';

/** Returns the numbered lines that contain `search` in any case, or all lines if only the name does. */
export function selectLines({ name, text }: EvidenceItem, search = ''): { number: number; text: string }[] {
  const contains = (value: string) => value.toLowerCase().includes(search.toLowerCase());
  const lines = text.split('\n').map((line, index) => ({ number: index + 1, text: line }));
  const matches = lines.filter((line) => contains(line.text));
  return matches.length === 0 && contains(name) ? lines : matches;
}

/** Formats items as one text, with a heading for each, like `tail` with several files. */
export const formatEvidence = (items: readonly EvidenceItem[], search?: string): string =>
  items
    .map((item) =>
      [
        `==> ${item.name} <==`,
        ...selectLines(item, search).map(({ text }) => text),
        ...(item.omitted ? [`(${item.omitted} more characters)`] : []),
      ].join('\n'),
    )
    .join('\n\n');
