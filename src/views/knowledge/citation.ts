import type { Citation } from '../../contracts/knowledge/citation.ts';

/** Formats a citation as one line, without the passage. */
export const formatCitation = ({ id, document }: Citation): string =>
  `[${id}] ${document.title} (${document.type}, ${document.path})`;
