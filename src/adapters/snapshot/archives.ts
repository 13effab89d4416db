import { posix } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { constants, createGunzip, gunzipSync } from 'node:zlib';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { byCodePoint, createMemoryFile, maxFiles, maxTotalBytes, type SnapshotFile } from './files.ts';
import { isContainerLog, maxLogBytes } from './logs.ts';
import { inProgressFile, manifestFile } from './manifest.ts';

/** Most of a bundle is old log lines, which are decompressed but not kept. */
const maxExpandedBytes = 8 * maxTotalBytes;
const maxNesting = 2;
const headBytes = 1024;
const chunkBytes = 1024 * 1024;

/** What all archives of a snapshot have used, so that nesting cannot multiply the limits. */
interface Usage {
  entries: number;
  expanded: number;
  kept: number;
}
/** Starts an entry. `end` is called only if the entry is complete. */
type OpenEntry = (path: string) => { write(chunk: Uint8Array): void; end(): void };
type Extractor = (file: SnapshotFile, openEntry: OpenEntry) => Promise<void>;

/**
 * Replaces tar, gzip and zip files with their entries, recognizing them by content. Nothing is written to disk and
 * links are not followed. A damaged archive is added to `unreadable`, and the entries before the damage are used.
 */
export async function expandArchives(
  files: readonly SnapshotFile[],
  unreadable: EvidenceGap[],
): Promise<SnapshotFile[]> {
  const usage: Usage = { entries: 0, expanded: 0, kept: 0 };
  const result: SnapshotFile[] = [];
  async function expand(file: SnapshotFile, depth: number): Promise<void> {
    const entries: SnapshotFile[] = [];
    try {
      const extract = await selectExtractor(file);
      if (extract === undefined) return void result.push(file);
      if (depth === maxNesting) throw new Error('nested too deeply');
      await extract(file, (path) => collectEntry(path, entries, usage));
    } catch (error) {
      const reason = error instanceof Error ? error.message.slice(0, 200) : 'unknown error';
      unreadable.push({ source: `file ${file.path}`, reason: `archive not read completely: ${reason}` });
    }
    for (const entry of removeWrapper(entries).sort((a, b) => byCodePoint(a.path, b.path)))
      await expand({ ...entry, path: posix.join(posix.dirname(file.path), entry.path) }, depth + 1);
  }
  for (const file of files) await expand(file, 0);
  return result;
}

const isTar = (head: Buffer): boolean => head.toString('latin1', 257, 262) === 'ustar';

async function selectExtractor(file: SnapshotFile): Promise<Extractor | undefined> {
  // Rotated and audit logs are large, and diagnosis does not use them.
  if (/\/.*\.log[.\d-]{0,30}\.gz$/.test(file.path)) return undefined;
  const head = await file.read(0, headBytes).catch(() => Buffer.alloc(0));
  const magic = head.toString('hex', 0, 4);
  if (magic === '504b0304') return extractZip;
  if (isTar(head)) return (_, openEntry) => extractTar(Readable.from(readChunks(file)), openEntry);
  if (magic.startsWith('1f8b')) {
    const start = gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
    return isTar(start) ? (_, openEntry) => extractTar(gunzip(file), openEntry) : extractGzip;
  }
  if (/\.(?:tgz|tar|zip|7z|(?:tar|json|ya?ml)\.(?:gz|xz|bz2|zst))$/i.test(file.path))
    throw new Error('not in tar, gzip or zip format; extract it first');
  return undefined;
}

async function* readChunks(file: SnapshotFile): AsyncGenerator<Buffer> {
  for (let from = 0; from < file.bytes; from += chunkBytes) yield await file.read(from, from + chunkBytes);
}

/** A pipeline destroys its last stream with the error, which the reader of that stream then receives. */
const ignoreResult = (): void => undefined;
const gunzip = (file: SnapshotFile): Readable =>
  pipeline(Readable.from(readChunks(file)), createGunzip(), ignoreResult);

async function extractGzip(file: SnapshotFile, openEntry: OpenEntry): Promise<void> {
  const entry = openEntry(posix.basename(file.path, '.gz'));
  for await (const chunk of gunzip(file)) entry.write(chunk);
  entry.end();
}

async function extractTar(source: Readable, openEntry: OpenEntry): Promise<void> {
  const { extract } = await import('tar-stream');
  const archive = extract();
  // Ending instead of destroying the parser keeps the entries that it has buffered.
  source.on('error', () => archive.end(Buffer.alloc(0))).pipe(archive as unknown as NodeJS.WritableStream);
  try {
    for await (const item of archive) {
      const entry = openEntry(item.header.name);
      for await (const chunk of item) entry.write(chunk as Buffer);
      if (item.header.type === 'file') entry.end();
    }
    if (source.errored) throw source.errored;
  } finally {
    source.destroy();
  }
}

async function extractZip(file: SnapshotFile, openEntry: OpenEntry): Promise<void> {
  if (file.bytes > maxTotalBytes) throw new Error('larger than 512 MB; extract it first');
  const { Uint8ArrayReader, ZipReader } = await import('@zip.js/zip.js/lib/zip-core-native.js');
  const content = new Uint8ArrayReader(new Uint8Array(await file.read()));
  const reader = new ZipReader(content, { useWebWorkers: false, filenameValidation: 'tolerant' });
  for await (const item of reader.getEntriesGenerator()) {
    const entry = openEntry(item.filename.replaceAll('\\', '/'));
    if (item.directory) continue;
    await item.getData(new WritableStream({ write: entry.write }), { checkSignature: true });
    entry.end();
  }
}

function collectEntry(name: string, entries: SnapshotFile[], usage: Usage): ReturnType<OpenEntry> {
  if (++usage.entries > maxFiles) throw new Error(`more than ${maxFiles} entries`);
  const path = posix.join('/', name.slice(0, 4096)).slice(1);
  const maxKept = isContainerLog(path) ? maxLogBytes : Number.POSITIVE_INFINITY;
  const chunks: Uint8Array[] = [];
  let size = 0;
  return {
    write(chunk) {
      chunks.push(chunk);
      size += chunk.length;
      usage.expanded += chunk.length;
      while (size - (chunks[0]?.length ?? 0) > maxKept) size -= chunks.shift()?.length ?? 0;
      if (usage.kept + size > maxTotalBytes || usage.expanded > maxExpandedBytes)
        throw new Error('too large; extract it first');
    },
    end() {
      if (/(?:^|\/)(?:\.|__MACOSX\/)/.test(path)) return;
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
