// A pending announcement has facts in place of a sentence.

import type { Migration } from '../migration.ts';
import { convertBody } from '../migration.ts';

interface EarlierRow {
  kind: string;
  message?: string;
  approvalRequest?: string;
}

/** The sentence of a reminder is dropped, because its votes and its remaining time are read from its request. */
const convertRow = convertBody((row: EarlierRow) => {
  if (row.kind !== 'announce') return row;
  const { message: text, ...rest } = row;
  return text && row.approvalRequest === undefined ? { ...rest, news: { type: 'recorded', text } } : rest;
});

export const migrateNews: Migration = { OUTBOX: convertRow };
