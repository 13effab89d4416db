import { errorCodes, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import type {
  DocumentRecord,
  ExportedDocument,
  FileResult,
  KnowledgeJobRecord,
  UploadedFile,
} from '../../../contracts/knowledge/ingestion.ts';
import { getFileKey } from '../../../shared/knowledge/files.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { UploadStore } from '../../platform/ports/storage.ts';
import { documentPartition } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getFilePrefix, isTicketId } from './identity.ts';
import { getPartKey, recordFileError } from './jobs.ts';
import { readDocumentsTask } from './read-documents.ts';
import type { StagedChange } from './staging.ts';
import { isFileTicket, isNamedByLine, isSameTicket, listFileTickets } from './ticket-versions.ts';

type ParsingPorts = Pick<Ports, 'store' | 'settings' | 'uploads' | 'parser'>;

const maxCodePageWords = 5;

/**
 * Parses a job's next `count` files and yields the changes to make. Problems with a file are added to `job.files`.
 *
 * @throws MendgateError only if a retry may succeed.
 */
export async function* parseNextFiles(
  ports: ParsingPorts,
  job: KnowledgeJobRecord,
  count: number,
): AsyncGenerator<StagedChange> {
  for (let file = job.progress.done; file < job.progress.done + count; file++) {
    const input = job.inputs[file];
    const result = job.files[file];
    if (input === undefined || result === undefined) return;
    try {
      for await (const change of findChanges(ports, job, input, result)) yield { file, ...change };
    } catch (error) {
      const failure = toMendgateError(error);
      if (errorCodes[failure.code].retryable) throw failure;
      recordFileError(result, `${failure.message}. ${failure.hint}`);
    }
  }
}

async function* findChanges(ports: ParsingPorts, job: KnowledgeJobRecord, input: UploadedFile, result: FileResult) {
  const ids = new Set<string>();
  const paths = new Set<string>();
  const { tenant, createdAt } = job;
  const { chunking } = (await ports.settings.read(tenant, 'knowledge')).value;
  const prefix = getFilePrefix(getFileKey(input));
  const stored = await loadItems(ports.store, schemas.document, documentPartition(tenant), prefix);
  const previous = new Map(stored.map(({ value: { document } }) => [document.id, document]));
  let earlierTickets: Map<string | undefined, DocumentRecord[]> | undefined;
  const bytes = readParts(ports.uploads, tenant, input.parts);
  for await (const read of ports.parser.run(readDocumentsTask, { input, chunking, createdAt }, { tenant, bytes })) {
    if ('error' in read) recordFileError(result, read.error);
    else {
      const { codePage, ...item } = read;
      if (codePage !== undefined) recordCodePage(result, codePage, item);
      const existing = input.keepExisting ? previous.get(item.document.id) : undefined;
      if (existing && existing.hash !== item.document.hash) {
        const hint = 'Rename the file to keep both, or choose to replace the earlier one.';
        throw new MendgateError('Unprocessable', `"${existing.title}" is from another file with this name`, hint);
      }
      ids.add(item.document.id);
      paths.add(item.document.path);
      const document = { ...item.document, ...(input.project !== undefined && { project: input.project }) };
      if (item.isImport || !isTicketId(document.id)) {
        yield { ...item, document };
        continue;
      }
      earlierTickets ??= Map.groupBy(
        await listFileTickets(ports.store, tenant, input.project),
        (record) => record.document.metadata.id,
      );
      const replaces = (earlierTickets.get(document.metadata.id) ?? [])
        .filter(
          (record) =>
            [document.source, 'csv'].includes(record.document.source) && isSameTicket(record, document, input),
        )
        .map((record) => record.document.id);
      yield { ...item, document, replaces };
    }
  }
  if (input.format === 'export') {
    if (ids.size + result.errorCount === 0) recordFileError(result, 'the export contains no documents');
    return;
  }
  // After an error, a part that was not found may be in the unreadable rest of the file.
  if (result.errorCount > 0) return;
  // Exports of different periods often have the same name, so documents that this one lacks are kept. Only the surplus
  // parts of a document that became shorter are removed.
  for (const document of previous.values()) {
    const isSurplus = !isFileTicket(document) && paths.has(document.path) && !ids.has(document.id);
    // No key leads to a ticket that is named by its line, so only a file with the same name can replace it.
    const isReplaced = earlierTickets !== undefined && !input.keepExisting && isNamedByLine(document);
    if (document.project === input.project && (isSurplus || isReplaced)) yield { remove: document.id };
  }
}

/** A few letters can fit several code pages, and only the user can tell which is right. So some words are shown. */
function recordCodePage(result: FileResult, encoding: string, { document, chunks }: ExportedDocument): void {
  const known = result.codePage?.words ?? [];
  if (known.length >= maxCodePageWords) return;
  const text = [document.title, ...chunks.flatMap(({ title, text }) => [title, text])].join(' ');
  const found = text.match(/[A-Za-z]{0,20}\P{ASCII}[\p{L}\P{ASCII}]{0,20}/gu) ?? [];
  const words = [...new Set([...known, ...found])].slice(0, maxCodePageWords);
  if (words.length > 0) result.codePage = { encoding, words };
}

async function* readParts(uploads: UploadStore, tenant: string, parts: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) {
    const bytes = await uploads.get(getPartKey(tenant, part));
    if (bytes === undefined)
      throw new MendgateError('NotFound', `part ${part} has expired or does not exist`, 'Upload the file again.');
    yield bytes;
  }
}
