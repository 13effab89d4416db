// A ticket is one document, however many exports have it. This file decides which document that is, and which version.
import type { KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import type { DocumentRecord, ExportedDocument, UploadedFile } from '../../../contracts/knowledge/ingestion.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import type { Stored } from '../../platform/store/schemas.ts';
import { loadDocument, scanDocuments } from '../documents.ts';
import { loadChunks } from '../page.ts';
import { dateOrders, isEarlier, readTime } from '../ticket-times.ts';
import { deriveNamesakeId, identifyChunks, isTicketId, listFilesOf } from './identity.ts';

/**
 * Whether two tickets with one key are versions of each other. Trackers that the user has not named can have the same
 * keys, so a changed title needs further evidence.
 */
export function isSameTicket(stored: DocumentRecord, ticket: KnowledgeDocument, input: UploadedFile): boolean {
  const { title, metadata, source } = stored.document;
  const hasSameTitle = title === ticket.title;
  // A ticket without a title is named by its key.
  if (input.source === source || (hasSameTitle && title !== metadata.id)) return true;
  const hasPrefix = /\p{L}/u.test(metadata.id ?? '');
  const [before, after] = [metadata.created, ticket.metadata.created].map((time) => time && readTime(time));
  if (before && after && (before.dayFirst ?? before.monthFirst) && (after.dayFirst ?? after.monthFirst)) {
    // Exports can be in different time zones, but two trackers often reach the same number on one day.
    const tolerance = hasPrefix ? 86_400_000 : 60_000;
    const isClose = (a = Number.NaN, b = Number.NaN) => Math.abs(a - b) < tolerance;
    return dateOrders.some((order) => isClose(before[order], after[order]));
  }
  return hasSameTitle || hasPrefix || (!input.keepExisting && listFilesOf(stored).includes(input.path));
}

/** Gives a ticket another ID if its own belongs to a ticket of another tracker. */
export async function separateNamesake(
  store: Store,
  tenant: string,
  ticket: ExportedDocument,
  input: UploadedFile,
): Promise<ExportedDocument> {
  const id = deriveNamesakeId(ticket.document);
  if ((await loadDocument(store, tenant, id)) === undefined) {
    const holder = await loadDocument(store, tenant, ticket.document.id);
    if (holder === undefined || isSameTicket(holder.value, ticket.document, input)) return ticket;
  }
  return { document: { ...ticket.document, id }, chunks: identifyChunks(id, ticket.chunks) };
}

/**
 * Whether an uploaded version of a ticket is older than the stored one. Without both times, the later upload wins.
 *
 * @returns Undefined if the times are ambiguous or unreadable.
 */
export const isOutdated = ({ metadata }: KnowledgeDocument, storedTime: string | undefined): boolean | undefined =>
  metadata.updated === undefined || storedTime === undefined ? false : isEarlier(metadata.updated, storedTime);

/** Explains why `isOutdated` has no answer. */
export const describeUnclearOrder = ({ metadata }: KnowledgeDocument, storedTime: string | undefined): string =>
  `${metadata.id} was not updated: it is unclear whether ${metadata.updated} is after ${storedTime}, because the day or the month could come first. Write the dates as YYYY-MM-DD, or remove the older export, and add the file again.`;

/** Lists the tickets of a project that are identified by their file, as all were before format 7. */
export async function listFileTickets(store: Store, tenant: string, project?: string): Promise<DocumentRecord[]> {
  const records: DocumentRecord[] = [];
  for await (const { value } of scanDocuments(store, tenant)) {
    const { document } = value;
    // These IDs sort after all others.
    if (isTicketId(document.id)) break;
    if (document.project === project && isFileTicket(document)) records.push(value);
  }
  return records;
}

/** Whether a document is a row of a ticket export, and is identified by its file. */
export const isFileTicket = ({ id, path, metadata }: KnowledgeDocument): boolean =>
  !isTicketId(id) && metadata.id !== undefined && path.includes(`#${metadata.id}`);

/** Whether a ticket was read without its key. */
export const isNamedByLine = (document: KnowledgeDocument): boolean =>
  isFileTicket(document) && /^line-\d+$/.test(document.metadata.id ?? '');

/** Returns the time of a stored ticket's last change. One that is identified by its file has it only in its text. */
export async function readUpdatedTime(
  { knowledge }: Pick<Ports, 'knowledge'>,
  tenant: string,
  { value: { document } }: Stored<DocumentRecord>,
): Promise<string | undefined> {
  if (isTicketId(document.id)) return document.metadata.updated;
  const text = (await loadChunks(knowledge, tenant, document.id)).map((chunk) => chunk.text).join('\n');
  return /^updated: (.+)$/m.exec(text)?.[1];
}
