import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import type { DocumentRef } from '../../../contracts/knowledge/document.ts';
import { type DocumentChunk, ExportedDocument } from '../../../contracts/knowledge/ingestion.ts';
import type { IndexedChunk } from '../../platform/ports/knowledge.ts';

/** Fits the longest document with vectors of 3,072 dimensions. */
const maxLineLength = 64 * 1024 * 1024;

/** Converts a chunk of the index to JSON. */
export function encodeChunk({ chunk: { document: _document, ...chunk }, embedding }: IndexedChunk): DocumentChunk {
  if (embedding === undefined) return chunk;
  const { buffer, byteOffset, byteLength } = embedding.vector;
  const vector = Buffer.from(buffer, byteOffset, byteLength).toString('base64');
  return { ...chunk, embedding: { model: embedding.model, vector } };
}

/**
 * Reverses `encodeChunk`.
 *
 * @throws MendgateError `Unprocessable` if the vector is not a list of finite numbers.
 */
export function decodeChunk(document: DocumentRef, { embedding, ...fields }: DocumentChunk): IndexedChunk {
  const chunk = { ...fields, document };
  if (embedding === undefined) return { chunk };
  const bytes = Uint8Array.from(Buffer.from(embedding.vector, 'base64'));
  const vector = new Float32Array(bytes.buffer, 0, Math.floor(bytes.length / Float32Array.BYTES_PER_ELEMENT));
  if (vector.length === 0 || vector.byteLength !== bytes.length || !vector.every(Number.isFinite))
    throw new MendgateError('Unprocessable', `chunk ${chunk.id} has an invalid vector`, 'Export it again.');
  return { chunk, embedding: { model: embedding.model, vector } };
}

/** Whether a text is the start of an export file. */
export const isExport = (start: string): boolean => /^\s*\{\s*"document"\s*:\s*\{.*"chunkCount"/.test(start);

/** Reads an export file, which has one JSON document per line. An invalid line yields an error. */
export async function* parseExport(parts: AsyncIterable<string>): AsyncGenerator<ExportedDocument | { error: string }> {
  let line = '';
  let number = 1;
  for await (const part of parts) {
    const [rest, ...following] = part.split('\n');
    line += rest;
    if (line.length > maxLineLength) return yield { error: `line ${number} is too long for an export file` };
    for (const next of following) {
      if (line.trim() !== '') yield parseLine(line, number);
      line = next;
      number += 1;
    }
  }
  if (line.trim() !== '') yield parseLine(line, number);
}

function parseLine(line: string, number: number): ExportedDocument | { error: string } {
  try {
    const parsed = ExportedDocument.safeParse(JSON.parse(line));
    return parsed.success ? parsed.data : { error: `line ${number}: ${formatIssues(parsed.error)}` };
  } catch {
    return { error: `line ${number} is not valid JSON` };
  }
}
