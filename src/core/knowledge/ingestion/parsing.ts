import { errorCodes, formatIssues, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import type { KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import {
  type DocumentChunk,
  ExportedDocument,
  type FileResult,
  type KnowledgeJobRecord,
  maxChunksPerDocument,
  type UploadedFile,
} from '../../../contracts/knowledge/ingestion.ts';
import { redactJson, redactText } from '../../common/redaction.ts';
import type { Ports, UploadStore } from '../../ports.ts';
import { documentPartition } from '../../store/keys.ts';
import { loadItems } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { chunkSections } from '../chunking.ts';
import { parseFile } from '../formats/parse-file.ts';
import { parseExport } from './export-format.ts';
import { deriveDocumentId, getFilePrefix, hashContent, identifyChunks } from './identity.ts';
import { getPartKey, recordFileError } from './jobs.ts';
import type { StagedChange } from './staging.ts';

type ParsingPorts = Pick<Ports, 'store' | 'settings' | 'uploads'>;
type ReadResult = ExportedDocument | { error: string };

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

/** Two projects can each have a file with the same path. */
const getFileKey = ({ project, path }: UploadedFile): string => (project === undefined ? path : `${project}\0${path}`);

async function* findChanges(ports: ParsingPorts, job: KnowledgeJobRecord, input: UploadedFile, result: FileResult) {
  const ids = new Set<string>();
  const paths = new Set<string>();
  for await (const item of readDocuments(ports, job, input)) {
    if ('error' in item) recordFileError(result, item.error);
    else {
      ids.add(item.document.id);
      paths.add(item.document.path);
      yield input.project === undefined ? item : { ...item, document: { ...item.document, project: input.project } };
    }
  }
  if (input.format === 'export') {
    if (ids.size + result.errorCount === 0) recordFileError(result, 'the export contains no documents');
    return;
  }
  // After an error, a part that was not found may be in the unreadable rest of the file.
  if (result.errorCount > 0) return;
  const previous = await loadItems(
    ports.store,
    schemas.document,
    documentPartition(job.tenant),
    getFilePrefix(getFileKey(input)),
  );
  // Exports of different periods often have the same name, so documents that this one lacks are kept. Only the surplus
  // parts of a document that became shorter are removed.
  for (const { id, path, project } of previous.map(({ value }) => value.document))
    if (project === input.project && paths.has(path) && !ids.has(id)) yield { remove: id };
}

async function* readDocuments(
  ports: ParsingPorts,
  job: KnowledgeJobRecord,
  input: UploadedFile,
): AsyncGenerator<ReadResult> {
  const { path, format } = input;
  const bytes = readParts(ports.uploads, job.tenant, input.parts);
  if (format === 'export') return yield* readExport(bytes);
  const { chunking } = (await ports.settings.read(job.tenant, 'knowledge')).value;
  // Parsers redact their output, and the options were redacted when the job was created.
  for await (const parsed of parseFile({ path, ...(format !== undefined && { format }) }, bytes)) {
    if (parsed.kind === 'error') {
      yield {
        error: parsed.path === path ? parsed.message : `${parsed.path.replace(`${path}/`, '')}: ${parsed.message}`,
      };
      continue;
    }
    const { title = parsed.title, type = parsed.type, source = parsed.source } = input;
    const fields = { path: parsed.path, title, type, source, metadata: { ...parsed.metadata, ...input.metadata } };
    const chunks = chunkSections(parsed.sections, chunking);
    for (let part = 0; chunks.length > 0; part++) {
      const id = deriveDocumentId(getFileKey(input), parsed.path, part);
      yield buildDocument(
        { id, ...fields, createdAt: job.createdAt, updatedAt: job.createdAt },
        chunks.splice(0, maxChunksPerDocument),
      );
    }
  }
}

/** An export is untrusted like any other file, so it is redacted, and its chunk IDs are derived again. */
async function* readExport(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<ReadResult> {
  for await (const item of parseExport(bytes)) {
    if ('error' in item) yield item;
    else {
      const chunks = item.chunks.map((chunk) => ({
        ...chunk,
        title: redactText(chunk.title),
        text: redactText(chunk.text),
      }));
      yield buildDocument({ ...redactJson(item.document), id: item.document.id }, chunks);
    }
  }
}

function buildDocument(
  fields: Omit<KnowledgeDocument, 'hash' | 'chunkCount'>,
  passages: readonly Omit<DocumentChunk, 'id' | 'position'>[],
): ReadResult {
  const chunks = identifyChunks(fields.id, passages);
  const document = { ...fields, hash: hashContent(chunks), chunkCount: chunks.length };
  const parsed = ExportedDocument.safeParse({ document, chunks });
  return parsed.success ? parsed.data : { error: `${fields.path}: ${formatIssues(parsed.error)}` };
}

async function* readParts(uploads: UploadStore, tenant: string, parts: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) {
    const bytes = await uploads.get(getPartKey(tenant, part));
    if (bytes === undefined)
      throw new MendgateError('NotFound', `part ${part} has expired or does not exist`, 'Upload the file again.');
    yield bytes;
  }
}
