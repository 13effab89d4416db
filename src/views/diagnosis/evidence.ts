import type { EvidenceLine } from '../../contracts/diagnosis/evidence.ts';
import { listDiffLines } from '../changes/report.ts';

/** Writes a piece of evidence as one line, without its source. */
export function formatCitedLine({
  message,
  note,
  quotation,
}: Pick<EvidenceLine, 'message' | 'note' | 'quotation'>): string {
  if (note === undefined) return message;
  return `${quotation ? `“${message}”` : message} (${note})`;
}

/** Like `formatCitedLine`, but a change is followed by the lines of its diff. */
export const formatWithDiff = (line: Omit<EvidenceLine, 'id' | 'from'>): string[] => [
  formatCitedLine(line),
  ...(line.change ? listDiffLines(line.change) : []),
];
