import { posix } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { constants, createGunzip, gunzipSync } from 'node:zlib';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { citeFile, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { byCodePoint, createMemoryFile, maxFiles, maxTotalBytes, type SnapshotFile } from './files.ts';
import { findKindByFileName } from './kinds.ts';
import { isContainerLog, maxLogBytes } from './logs.ts';
import { inProgressFile, manifestFile } from './manifest.ts';

/** Most of a bundle is old log lines, which are decompressed but not kept. */
const maxExpandedBytes = 8 * maxTotalBytes;
const maxNesting = 2;
const maxReportedParts = 10;
const headBytes = 1024;
/** tar pads an empty archive with zeros to its record size, which is 10 KB by default. */
const maxEmptyTarBytes = 1024 * 1024;
const chunkBytes = 1024 * 1024;

/** What all archives of a snapshot have used, so that nesting cannot multiply the limits. */
interface Usage {
  entries: number;
  expanded: number;
  kept: number;
}
/** Receives the entries of one archive. */
interface Collector {
  /** Starts an entry. `end` is called only if the entry is complete. Throws when all archives have reached a limit. */
  open(path: string): { write(chunk: Uint8Array): void; end(): void };
  /** Reports a part that is lost, while the rest is still read. */
  skip(part: string, reason: string): void;
}
type Extractor = (file: SnapshotFile, collector: Collector) => Promise<void>;

/** The entries after a damaged header cannot be found, so nothing says how much of the archive is missing. */
class DamagedTarError extends Error {
  override message = 'a tar header is damaged; create the archive again, or extract it first';
}

/**
 * Replaces tar, gzip and zip files with their entries, recognizing them by content. Nothing is written to disk and
 * links are not followed. A damaged or oversized entry is added to `unreadable`, and the others are used. Nothing can be
 * read after damage in a gzip stream, and a tar file with a damaged header is refused as a whole.
 */
export async function expandArchives(
  files: readonly SnapshotFile[],
  unreadable: EvidenceGap[],
): Promise<SnapshotFile[]> {
  const usage: Usage = { entries: 0, expanded: 0, kept: 0 };
  const result: SnapshotFile[] = [];
  async function expand(file: SnapshotFile, depth: number): Promise<void> {
    const entries: SnapshotFile[] = [];
    let skipped = 0;
    const report = (reason: string) =>
      void unreadable.push(toEvidenceGap(citeFile(file.path), `archive not read completely: ${reason}`));
    const skip: Collector['skip'] = (part, reason) => {
      if (++skipped <= maxReportedParts) report(`${part.slice(-200)}: ${reason}`);
    };
    try {
      const extract = await selectExtractor(file);
      if (extract === undefined) return void result.push(file);
      if (extract === 'empty') return;
      if (depth === maxNesting) throw new Error('nested too deeply');
      await extract(file, { open: (path) => collectEntry(path, entries, usage, skip), skip });
    } catch (error) {
      if (error instanceof DamagedTarError) entries.length = 0;
      report(describeError(error));
    }
    if (skipped > maxReportedParts) report(`and ${skipped - maxReportedParts} more parts`);
    for (const entry of removeWrapper(entries).sort((a, b) => byCodePoint(a.path, b.path)))
      await expand({ ...entry, path: posix.join(posix.dirname(file.path), entry.path) }, depth + 1);
  }
  for (const file of files) await expand(file, 0);
  return result;
}

const describeError = (error: unknown): string =>
  error instanceof Error ? error.message.slice(0, 200) : 'unknown error';
const isTar = (head: Buffer): boolean => head.toString('latin1', 257, 262) === 'ustar';
const isEmptyTar = (content: Buffer): boolean => content.length >= 512 && content.every((byte) => byte === 0);

async function selectExtractor(file: SnapshotFile): Promise<Extractor | 'empty' | undefined> {
  // Rotated and audit logs are large, and diagnosis does not use them.
  if (/\/.*\.log[.\d-]{0,30}\.gz$/.test(file.path)) return undefined;
  const head = await file.read(0, headBytes).catch(() => Buffer.alloc(0));
  const magic = head.toString('hex', 0, 4);
  if (magic === '504b0304') return extractZip;
  if (magic === '504b0506') return 'empty';
  if (isTar(head)) return (_, collector) => extractTar(readChunks(file), collector);
  if (magic.startsWith('1f8b')) {
    const start = gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
    const isTarName = /\.(?:tgz|tar\.gz)$/i.test(file.path);
    if (isTarName && file.bytes <= headBytes && isEmptyTar(start)) return 'empty';
    // A tar file has zeros in its first header. A compressed export can have any name, and has none.
    return isTar(start) || (isTarName && start.subarray(0, 512).includes(0))
      ? (_, collector) => extractTar(gunzip(file), collector)
      : extractGzip;
  }
  if (!/\.(?:tgz|tar|zip|7z|(?:tar|json|ya?ml)\.(?:gz|xz|bz2|zst))$/i.test(file.path)) return undefined;
  if (/^\s*\{\s*"/.test(head.toString())) return undefined;
  if (file.bytes === 0) {
    // As for any other empty file, something is missing only if it is at the top or named after a kind.
    const [name = '', folder] = file.path.split('/').reverse();
    if (folder === undefined || findKindByFileName(name.replace(/\..*/, '')) || findKindByFileName(folder))
      throw new Error('the file is empty');
    return 'empty';
  }
  if (/\.tar$/i.test(file.path) && file.bytes <= maxEmptyTarBytes && isEmptyTar(await file.read())) return 'empty';
  // A damaged first member hides the format of a zip file, but not its other members.
  if (/\.zip$/i.test(file.path)) return extractZip;
  throw new Error('damaged, or not in tar, gzip or zip format; extract it first');
}

async function* readChunks(file: SnapshotFile): AsyncGenerator<Buffer> {
  for (let from = 0; from < file.bytes; from += chunkBytes) yield await file.read(from, from + chunkBytes);
}

/** A pipeline destroys its last stream with the error, which the reader of that stream then receives. */
const ignoreResult = (): void => undefined;
const gunzip = (file: SnapshotFile): Readable =>
  pipeline(Readable.from(readChunks(file)), createGunzip(), ignoreResult);

async function extractGzip(file: SnapshotFile, collector: Collector): Promise<void> {
  const entry = collector.open(posix.basename(file.path).replace(/(?<=.)\.(?:(?:tar\.)?gz|tgz|tar|zip)$/i, ''));
  for await (const chunk of gunzip(file)) entry.write(chunk);
  entry.end();
}

async function extractTar(chunks: AsyncIterable<Buffer>, collector: Collector): Promise<void> {
  const { extract } = await import('tar-stream');
  const source = Readable.from(chunks);
  const archive = extract();
  // Ending instead of destroying the parser keeps the entries that it has buffered.
  source.on('error', () => archive.end(Buffer.alloc(0))).pipe(archive as unknown as NodeJS.WritableStream);
  try {
    for await (const item of archive) {
      const entry = collector.open(item.header.name);
      for await (const chunk of item) entry.write(chunk as Buffer);
      if (item.header.type === 'file') entry.end();
    }
    if (source.errored) throw source.errored;
  } catch (error) {
    throw describeError(error).startsWith('Invalid tar header') ? new DamagedTarError() : error;
  } finally {
    source.destroy();
  }
}

async function extractZip(file: SnapshotFile, collector: Collector): Promise<void> {
  if (file.bytes > maxTotalBytes) throw new Error('larger than 512 MB; extract it first');
  const { Uint8ArrayReader, ZipReader } = await import('@zip.js/zip.js/lib/zip-core-native.js');
  const content = new Uint8ArrayReader(new Uint8Array(await file.read()));
  const reader = new ZipReader(content, { useWebWorkers: false, filenameValidation: 'tolerant' });
  for await (const item of reader.getEntriesGenerator()) {
    const entry = collector.open(item.filename.replaceAll('\\', '/'));
    if (item.directory) continue;
    await item
      .getData(new WritableStream({ write: entry.write }), { checkSignature: true })
      .then(entry.end, (error) => collector.skip(item.filename, describeError(error)));
  }
}

function collectEntry(
  name: string,
  entries: SnapshotFile[],
  usage: Usage,
  skip: Collector['skip'],
): ReturnType<Collector['open']> {
  const checkExpanded = (): void => {
    if (usage.expanded > maxExpandedBytes) throw new Error('too large; extract it first');
  };
  checkExpanded();
  if (++usage.entries > maxFiles) throw new Error(`more than ${maxFiles} entries`);
  const path = posix.join('/', name.slice(0, 4096)).slice(1);
  const maxKept = isContainerLog(path) ? maxLogBytes : Number.POSITIVE_INFINITY;
  const chunks: Uint8Array[] = [];
  let size = 0;
  let isTooLarge = false;
  return {
    write(chunk) {
      usage.expanded += chunk.length;
      checkExpanded();
      if (isTooLarge) return;
      chunks.push(chunk);
      size += chunk.length;
      while (size - (chunks[0]?.length ?? 0) > maxKept) size -= chunks.shift()?.length ?? 0;
      isTooLarge = usage.kept + size > maxTotalBytes;
      if (isTooLarge) chunks.length = 0;
    },
    end() {
      if (/(?:^|\/)(?:\.|__MACOSX\/)/.test(path)) return;
      if (isTooLarge) return skip(path, 'too large; extract it first');
      usage.kept += size;
      entries.push(createMemoryFile(path, Buffer.concat(chunks)));
    },
  };
}

/** Removes the folder around an archived Mendgate snapshot. In other archives, it may be the name of a namespace. */
function removeWrapper(entries: SnapshotFile[]): SnapshotFile[] {
  const manifest = entries.find(({ path }) => [manifestFile, inProgressFile].includes(posix.basename(path)));
  const prefix = `${posix.dirname(manifest?.path ?? '')}/`;
  if (!entries.every(({ path }) => path.startsWith(prefix))) return entries;
  return entries.map((entry) => ({ ...entry, path: entry.path.slice(prefix.length) }));
}
