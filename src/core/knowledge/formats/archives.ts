import { type FileEntry, Uint8ArrayReader, ZipReader } from '@zip.js/zip.js/lib/zip-core-native.js';
import { type Bytes, mib, readAll } from './bytes.ts';
import { invalidFile } from './document.ts';

/** The index of a zip file is at its end, so the compressed file is held in memory. */
const maxZipSize = 100 * mib;
const maxEntries = 50_000;
const maxExpandedSize = 1024 * mib;
/** Repetitive logs reach about 300:1. The maximum of DEFLATE is 1032:1. */
const maxRatio = 500;

/** The bytes decompressed from one upload. Nested streams share the count, so nesting cannot multiply the limit. */
export interface Expansion {
  expanded: number;
}

/** A file in a zip archive. */
export interface ArchiveEntry {
  name: string;
  read(): Bytes;
}

function checkExpansion(compressed: number, expanded: number, total: number): void {
  if (total <= maxExpandedSize && expanded <= Math.max(mib, compressed * maxRatio)) return;
  throw invalidFile(
    `The file may be a zip bomb: it expands to more than ${maxRatio} times its size or ${maxExpandedSize / mib} MiB`,
    'If you trust it, extract it and add its files.',
  );
}

async function* limitExpansion(bytes: Bytes, expansion: Expansion, getCompressedSize: () => number): Bytes {
  let size = 0;
  for await (const piece of bytes) {
    expansion.expanded += piece.length;
    size += piece.length;
    checkExpansion(getCompressedSize(), size, expansion.expanded);
    yield piece;
  }
}

/** Decompresses a gzip stream within the expansion limits. */
export function gunzip(bytes: Bytes, expansion: Expansion): Bytes {
  const pieces = bytes[Symbol.asyncIterator]();
  let size = 0;
  const compressed = new ReadableStream({
    async pull(controller) {
      const next = await pieces.next();
      if (next.done) return controller.close();
      size += next.value.length;
      controller.enqueue(next.value);
    },
  });
  return limitExpansion(compressed.pipeThrough(new DecompressionStream('gzip')), expansion, () => size);
}

async function* readEntry(entry: FileEntry, expansion: Expansion): Bytes {
  if (entry.encrypted) throw invalidFile('The file is encrypted', 'Extract the archive and add its files.');
  checkExpansion(entry.compressedSize, entry.uncompressedSize, expansion.expanded + entry.uncompressedSize);
  let fail: (error: unknown) => void;
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start(controller) {
      fail = (error) => controller.error(error);
    },
  });
  // The stream ends only after the checksum is verified.
  entry
    .getData(writable, { checkSignature: true, preventClose: true })
    .then(() => writable.close())
    .catch((error) => fail(error));
  yield* limitExpansion(readable, expansion, () => entry.compressedSize);
}

/** zip.js needs `slice` to copy, which that of a Buffer does not. */
function joinPieces(pieces: Uint8Array[]): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.concat(pieces);
  return new Uint8Array(buffer, byteOffset, length);
}

/**
 * Lists the files of a zip archive by name, without hidden files. Nothing is written to disk.
 *
 * @throws If the archive is corrupt or too large.
 */
export async function listZipEntries(bytes: Bytes, expansion: Expansion): Promise<ArchiveEntry[]> {
  const content = joinPieces(await readAll(bytes, maxZipSize));
  const reader = new ZipReader(new Uint8ArrayReader(content), { useWebWorkers: false, filenameValidation: 'tolerant' });
  const entries: ArchiveEntry[] = [];
  for await (const entry of reader.getEntriesGenerator()) {
    const name = entry.filename.replaceAll('\\', '/');
    if (entry.directory || /(^|\/)(\.[^./]|__MACOSX\/)/.test(name)) continue;
    if (entries.length === maxEntries) throw invalidFile(`The archive has more than ${maxEntries} files`, 'Split it.');
    entries.push({ name, read: () => readEntry(entry, expansion) });
  }
  return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
}
