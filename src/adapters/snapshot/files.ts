import { readdir, realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';

/** A regular file in a snapshot directory. */
export interface SnapshotFile {
  /** Relative to the snapshot directory, with `/` separators on all platforms. */
  path: string;
  /** Absolute path with symbolic links resolved. Always inside the snapshot directory. */
  realPath: string;
  bytes: number;
}

const MAX_DEPTH = 12;
const MAX_FILES = 50_000;

/**
 * Lists the regular files under a directory, sorted by path. The directory is untrusted: devices, pipes and links to
 * outside paths are skipped, and depth and file count are limited.
 *
 * @throws MendgateError `InvalidInput` if the directory does not exist.
 */
export async function listSnapshotFiles(dir: string): Promise<{ files: SnapshotFile[]; unreadable: EvidenceGap[] }> {
  const root = await resolveRoot(dir);
  const files: SnapshotFile[] = [];
  const unreadable: EvidenceGap[] = [];
  const seen = new Set([root]);

  async function walk(folder: string, parents: string[]): Promise<void> {
    const names = await readdir(folder).catch((error) => {
      unreadable.push({ source: `folder ${parents.join('/') || '.'}`, reason: describeReadError(error) });
      return [];
    });
    for (const name of names.sort(byCodePoint)) {
      if (name.startsWith('.')) continue;
      if (files.length >= MAX_FILES) return;
      await visit(join(folder, name), [...parents, name]);
    }
  }

  async function visit(fullPath: string, segments: string[]): Promise<void> {
    const path = segments.join('/');
    try {
      const realPath = await realpath(fullPath);
      if (!realPath.startsWith(root + sep)) {
        unreadable.push({ source: `file ${path}`, reason: 'link points outside the snapshot: not followed' });
        return;
      }
      const stats = await stat(realPath);
      if (stats.isFile()) files.push({ path, realPath, bytes: stats.size });
      else if (stats.isDirectory() && !seen.has(realPath)) {
        seen.add(realPath);
        if (segments.length < MAX_DEPTH) await walk(realPath, segments);
        else unreadable.push({ source: `folder ${path}`, reason: `deeper than ${MAX_DEPTH} folders: not read` });
      }
    } catch (error) {
      unreadable.push({ source: `file ${path}`, reason: describeReadError(error) });
    }
  }

  await walk(root, []);
  if (files.length >= MAX_FILES)
    unreadable.push({
      source: 'the whole snapshot',
      reason: `more than ${MAX_FILES} files: the remaining files were not read`,
    });
  return { files, unreadable };
}

async function resolveRoot(dir: string): Promise<string> {
  const hint =
    'Specify a directory, such as one created by `kubectl cluster-info dump --output-directory=DIR -o json`.';
  try {
    const root = await realpath(dir);
    if ((await stat(root)).isDirectory()) return root;
  } catch (error) {
    throw new MendgateError('InvalidInput', `snapshot ${dir}: ${describeReadError(error)}`, hint);
  }
  throw new MendgateError('InvalidInput', `snapshot ${dir} is not a directory`, hint);
}

/** Compares strings in the order that the API server uses for lists. */
export const byCodePoint = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Describes a file system error by its code. The message contains absolute paths, which vary between machines. */
export const describeReadError = (error: unknown): string =>
  error instanceof Error && 'code' in error ? `cannot be read (${error.code})` : 'cannot be read';

const ENCODING_SAMPLE_BYTES = 256;

/**
 * Decodes UTF-8, UTF-16 (written by PowerShell) or Windows-1252. Never throws; binary data keeps its NUL bytes.
 *
 * @param head - The start of the file, if `bytes` is a later part of it.
 */
export function decodeText(bytes: Uint8Array, head: Uint8Array = bytes): string {
  const utf16 = detectUtf16(head);
  if (utf16 !== undefined) return new TextDecoder(utf16).decode(bytes);
  const text = new TextDecoder('utf-8').decode(bytes);
  // Fall back only if the text has invalid bytes and no valid non-ASCII UTF-8 character.
  return text.includes('\ufffd') && !/[\u0080-\ufffc]/.test(text)
    ? new TextDecoder('windows-1252').decode(bytes)
    : text;
}

/** Detects UTF-16 from a byte order mark, or from the alternating zero bytes of ASCII characters. */
function detectUtf16(head: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if (head[0] === 0xff && head[1] === 0xfe) return 'utf-16le';
  if (head[0] === 0xfe && head[1] === 0xff) return 'utf-16be';
  const sample = head.subarray(0, ENCODING_SAMPLE_BYTES);
  const zeros = [0, 1].map((odd) => sample.filter((byte, index) => index % 2 === odd && byte === 0).length) as [
    number,
    number,
  ];
  const [even, odd] = zeros;
  if (odd > sample.length / 4 && even === 0) return 'utf-16le';
  return even > sample.length / 4 && odd === 0 ? 'utf-16be' : undefined;
}
