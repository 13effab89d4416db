// A backup is a gzipped tar file. Its first entry is a manifest with the size and SHA-256 hash of every other entry.
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { type Extract, extract, pack } from 'tar-stream';
import * as z from 'zod';
import { getFreeBytes } from '../../../adapters/filesystem/disk-check.ts';
import { makeDirectory } from '../../../adapters/filesystem/layout.ts';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { Instant } from '../../../contracts/common/time.ts';
import { assertSupportedFormat } from '../../../shared/store/data-format.ts';

/** The main database is first, so that the copy of the index has everything that it refers to. */
export const databaseNames = ['mendgate.db', 'knowledge.db', 'demo.db'];
const folderNames = ['secrets', 'signing-keys', 'clusters', 'reports'];
/** The other files and folders of a backup. Uploads are left out, because they have not been redacted yet. */
export const fileNames = ['encryption.key', 'demo-alerts.json', ...folderNames];

const manifestName = 'manifest.json';
const maxManifestBytes = 32 * 1024 * 1024;

function isBackupPath(path: string): boolean {
  const [root = '', ...rest] = path.split(/[/\\]/);
  if (!folderNames.includes(root)) return [...databaseNames, ...fileNames].includes(path);
  return rest.length > 0 && rest.every((part) => !['', '.', '..'].includes(part));
}

const Version = z.string().regex(/^\d+\.\d+\.\d+[\w.+-]{0,50}$/);
const FormatNumber = z
  .string()
  .regex(/^mendgate\.backup\/\d+$/)
  .transform((text) => Number(text.split('/')[1]));
const Manifest = z.strictObject({
  format: FormatNumber,
  version: Version,
  createdAt: Instant,
  files: z.array(
    z.strictObject({
      path: z.string().max(1024).refine(isBackupPath, 'is not part of a data directory'),
      bytes: z.int().min(0),
      sha256: z.hash('sha256'),
    }),
  ),
});
/** The contents of a backup, and the version of Mendgate that created it. */
export type Manifest = z.infer<typeof Manifest>;

async function hashFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest('hex');
}

/** Archives files, whose paths are relative to `directory`. */
export async function writeArchive(
  { directory, paths, ...origin }: { directory: string; paths: string[] } & Omit<Manifest, 'files'>,
  openOutput: () => Writable,
): Promise<Manifest> {
  const manifest: Manifest = { ...origin, files: [] };
  for (const path of paths) {
    const file = join(directory, path);
    manifest.files.push({ path, bytes: statSync(file).size, sha256: await hashFile(file) });
  }
  const tar = pack();
  const addEntries = async () => {
    tar.entry(
      { name: manifestName },
      JSON.stringify({ ...manifest, format: `mendgate.backup/${manifest.format}` }, null, 2),
    );
    for (const { path, bytes } of manifest.files)
      await pipeline(createReadStream(join(directory, path)), tar.entry({ name: path, size: bytes, mode: 0o600 }));
    tar.finalize();
  };
  await Promise.all([pipeline(tar, createGzip(), openOutput()), addEntries().catch((error) => tar.destroy(error))]);
  return manifest;
}

/**
 * Extracts and verifies a backup.
 *
 * @param version - The running version of Mendgate.
 * @throws MendgateError `InvalidInput` if the backup is damaged or newer, or `Unavailable` if its data format is
 * not supported or does not fit on the disk. File system errors are thrown unchanged.
 */
export async function extractArchive(input: Readable, directory: string, version: string): Promise<Manifest> {
  const tar = extract();
  const [extracted, read] = await Promise.allSettled([
    extractEntries(tar, directory, version),
    pipeline(input, createGunzip(), tar),
  ]);
  if (extracted.status === 'rejected') throw toArchiveError(extracted.reason);
  if (read.status === 'rejected') throw toArchiveError(read.reason);
  return extracted.value;
}

function toArchiveError(error: NodeJS.ErrnoException): Error {
  // The directory starts empty, so these codes mean that the archive's paths collide or are too long.
  const hasBadPath = ['EEXIST', 'ENOTDIR', 'ENAMETOOLONG'].includes(error.code ?? '');
  if (error instanceof MendgateError || ('syscall' in error && !hasBadPath)) return error;
  return new MendgateError(
    'InvalidInput',
    `the backup is damaged or was not made by Mendgate: ${error instanceof z.ZodError ? formatIssues(error) : error.message}`,
    'Nothing was overwritten. Use another backup.',
  );
}

async function extractEntries(tar: Extract, directory: string, version: string): Promise<Manifest> {
  let manifest: Manifest | undefined;
  let count = 0;
  for await (const entry of tar) {
    const { name, size = 0, type } = entry.header;
    if (manifest === undefined) {
      if (name !== manifestName || size > maxManifestBytes) break;
      manifest = parseManifest(await json(entry), version);
      assertFits(manifest, directory);
      continue;
    }
    const expected = manifest.files[count++];
    if (type !== 'file' || name !== expected?.path || size !== expected.bytes)
      throw new Error(`${name} does not match the manifest`);
    const file = join(directory, name);
    makeDirectory(dirname(file));
    await pipeline(entry, createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true }));
    if ((await hashFile(file)) !== expected.sha256) throw new Error(`${name} has the wrong checksum`);
  }
  if (manifest === undefined) throw new Error('it has no manifest');
  if (count < manifest.files.length) throw new Error(`${manifest.files[count]?.path} is missing`);
  return manifest;
}

/** A small archive can expand enough to fill a disk that a running server needs. */
function assertFits({ files }: Manifest, directory: string): void {
  const needed = files.reduce((sum, { bytes }) => sum + bytes, 0);
  if (needed <= getFreeBytes(directory)) return;
  throw new MendgateError(
    'Unavailable',
    `the backup needs ${Math.ceil(needed / 2 ** 20)} MiB, which is more than is free in ${dirname(directory)}`,
    'Nothing was overwritten. Free up space. With --check, you can also set TMPDIR to a larger disk.',
  );
}

function parseManifest(input: unknown, current: string): Manifest {
  // These come first, because the manifest of another version can have other fields.
  const { version, format: found } = z.object({ version: Version, format: FormatNumber }).parse(input);
  const toRelease = (text: string) => text.replace(/[-+].*/, '');
  if (toRelease(version).localeCompare(toRelease(current), 'en', { numeric: true }) > 0)
    throw new MendgateError(
      'InvalidInput',
      `the backup is from a newer version of Mendgate (${version}; this is ${current})`,
      `Nothing was overwritten. Restore it with version ${version} or later.`,
    );
  assertSupportedFormat(found, 'the backup', 'restore another backup');
  return Manifest.parse(input);
}
