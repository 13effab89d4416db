import { formatIssues } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import type { FileFormat } from '../../../contracts/knowledge/format.ts';
import {
  type DocumentChunk,
  ExportedDocument,
  maxChunksPerDocument,
  type UploadedFile,
} from '../../../contracts/knowledge/ingestion.ts';
import { getFileKey } from '../../../shared/knowledge/files.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { ParserTask } from '../../platform/ports/parser.ts';
import { type ChunkingOptions, chunkSections } from '../chunking.ts';
import { type Bytes, decodeHead, decodeStream, withHead } from '../formats/bytes.ts';
import { isExport, parseExport } from './export-format.ts';
import { deriveDocumentId, deriveTicketId, hashContent, identifyChunks } from './identity.ts';

interface ReadRequest {
  input: UploadedFile;
  chunking: ChunkingOptions;
  createdAt: Instant;
}
type ReadResult = (ExportedDocument & { isImport?: true; codePage?: string | undefined }) | { error: string };

/** Turns a file into redacted, chunked documents. A part of it that cannot be read yields an error. */
export const readDocumentsTask: ParserTask<ReadRequest, ReadResult> = {
  name: 'read-documents',
  kind: 'file',
  async *run(request, bytes) {
    const { format } = request.input;
    const items = withHead(bytes, (head, content) =>
      format === 'export' || (format === undefined && isExport(decodeHead(head)))
        ? readExport(decodeStream(head, content))
        : readDocuments(request, format, content),
    );
    // An error can quote its input, and the server redacts it again.
    for await (const item of items) yield 'error' in item ? { error: redactText(item.error).slice(0, 1000) } : item;
  },
};

async function* readDocuments(
  { input, chunking, createdAt }: ReadRequest,
  format: FileFormat | undefined,
  bytes: Bytes,
): AsyncGenerator<ReadResult> {
  const { path, keyColumn, project } = input;
  // Only the parser process needs the libraries of the formats.
  const { parseFile } = await import('../formats/parse-file.ts');
  let codePage: string | undefined;
  const onCodePage = (encoding: string) => {
    codePage = encoding;
  };
  // Parsers redact their output, and the options were redacted when the job was created.
  for await (const parsed of parseFile({ path, format, keyColumn, onCodePage }, bytes)) {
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
      const id =
        parsed.ticketKey === undefined
          ? deriveDocumentId(getFileKey(input), parsed.path, part)
          : deriveTicketId(project, source, parsed.ticketKey, part);
      const passages = chunks.splice(0, maxChunksPerDocument);
      yield { ...buildDocument({ id, ...fields, createdAt, updatedAt: createdAt }, passages), codePage };
    }
  }
}

/** An export is untrusted like any other file, so it is redacted, and its chunk IDs are derived again. */
async function* readExport(text: AsyncIterable<string>): AsyncGenerator<ReadResult> {
  for await (const item of parseExport(text)) {
    if ('error' in item) yield item;
    else {
      const chunks = item.chunks.map((chunk) => ({
        ...chunk,
        title: redactText(chunk.title),
        text: redactText(chunk.text),
      }));
      yield { ...buildDocument({ ...redactJson(item.document), id: item.document.id }, chunks), isImport: true };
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
