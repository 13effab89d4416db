import { createReadStream } from 'node:fs';
import { open, readdir, realpath, stat } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import type { Readable } from 'node:stream';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';
import { citeFile, toEvidenceGap } from '../../views/diagnosis/provenance.ts';

/** A regular file in a snapshot directory or archive. */
export interface SnapshotFile {
  /** Relative to the snapshot directory, with `/` separators on all platforms. */
  path: string;
  bytes: number;
  /** Reads a byte range, by default the whole file. `to` is exclusive. */
  read(from?: number, to?: number): Promise<Buffer>;
}

/** Wraps content that is already in memory. */
export const createMemoryFile = (path: string, content: Buffer): SnapshotFile => ({
  path,
  bytes: content.length,
  read: async (from, to) => content.subarray(from, to),
});

const createDiskFile = (path: string, realPath: string, bytes: number): SnapshotFile => ({
  path,
  bytes,
  async read(from = 0, to = bytes) {
    await using handle = await open(realPath, 'r');
    const length = Math.max(0, Math.min(to, bytes) - from);
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, from);
    return buffer.subarray(0, bytesRead);
  },
});

/** Limits standard input, the files that are parsed, and the content that is kept from archives. */
export const maxTotalBytes = 512 * 1024 * 1024;
const maxDepth = 12;
/** Limits the files in a directory, and those in all archives. */
export const maxFiles = 50_000;

interface FileList {
  files: SnapshotFile[];
  unreadable: EvidenceGap[];
}

/**
 * Lists the files of a snapshot: a directory, one file, a pipe, or `-` for standard input.
 *
 * @throws MendgateError `InvalidInput` if the source cannot be read, or if a stream is larger than 512 MB.
 */
export async function listSnapshotFiles(source: string): Promise<FileList> {
  try {
    if (source === '-') return await readStream('standard input', process.stdin);
    const stats = await stat(source);
    if (stats.isDirectory()) return await listDirectory(await realpath(source));
    if (!stats.isFile()) return await readStream(basename(source), createReadStream(source));
    return { files: [createDiskFile(basename(source), source, stats.size)], unreadable: [] };
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `snapshot ${source}: ${describeReadError(error)}`,
      'Specify a directory, a file or an archive, or - to read up to 512 MB from standard input.',
    );
  }
}

async function readStream(name: string, stream: Readable): Promise<FileList> {
  const chunks = await readWithinLimit<Buffer>(stream, maxTotalBytes);
  if (chunks === undefined) throw new Error('larger than 512 MB');
  return { files: [createMemoryFile(name, Buffer.concat(chunks))], unreadable: [] };
}

/**
 * Lists the regular files under a directory, sorted by path. The directory is untrusted: devices, pipes and links to
 * outside paths are skipped, and depth and file count are limited.
 */
async function listDirectory(root: string): Promise<FileList> {
  const files: SnapshotFile[] = [];
  const unreadable: EvidenceGap[] = [];
  const seen = new Set([root]);

  async function walk(folder: string, parents: string[]): Promise<void> {
    const names = await readdir(folder).catch((error) => {
      unreadable.push(toEvidenceGap(citeFile(parents.join('/') || '.', 'folder'), describeReadError(error)));
      return [];
    });
    for (const name of names.sort(byCodePoint)) {
      if (name.startsWith('.')) continue;
      if (files.length >= maxFiles) return;
      await visit(join(folder, name), [...parents, name]);
    }
  }

  async function visit(fullPath: string, segments: string[]): Promise<void> {
    const path = segments.join('/');
    try {
      const realPath = await realpath(fullPath);
      if (!realPath.startsWith(root + sep)) {
        unreadable.push(toEvidenceGap(citeFile(path), 'link points outside the snapshot: not followed'));
        return;
      }
      const stats = await stat(realPath);
      if (stats.isFile()) files.push(createDiskFile(path, realPath, stats.size));
      else if (stats.isDirectory() && !seen.has(realPath)) {
        seen.add(realPath);
        if (segments.length < maxDepth) await walk(realPath, segments);
        else unreadable.push(toEvidenceGap(citeFile(path, 'folder'), `deeper than ${maxDepth} folders: not read`));
      }
    } catch (error) {
      unreadable.push(toEvidenceGap(citeFile(path), describeReadError(error)));
    }
  }

  await walk(root, []);
  if (files.length >= maxFiles)
    unreadable.push({
      source: 'the whole snapshot',
      ref: { type: 'file' },
      reason: `more than ${maxFiles} files: the remaining files were not read`,
    });
  return { files, unreadable };
}

/** Compares strings in the order that the API server uses for lists. */
export const byCodePoint = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Describes a file system error by its code. The message contains absolute paths, which vary between machines. */
export const describeReadError = (error: unknown): string =>
  error instanceof Error && 'code' in error ? `cannot be read (${error.code})` : 'cannot be read';
