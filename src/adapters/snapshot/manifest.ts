import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { Instant } from '../../contracts/common/time.ts';
import { DatabaseRead } from '../../contracts/diagnosis/databases.ts';
import { FailedRead } from '../../contracts/diagnosis/evidence.ts';
import { Kind } from '../../contracts/kubernetes/core.ts';

/** Marker file that exists until a snapshot is complete. */
export const inProgressFile = 'snapshot.in-progress.json';

const InProgressMarker = z.strictObject({
  schema: z.literal('mendgate.snapshot-in-progress/1'),
  /** Omitted for a snapshot of the whole cluster. */
  namespaces: z.array(z.string()).optional(),
  /** Attempt number. Keeps secret placeholders distinct between attempts. */
  run: z.int().min(1),
});

/**
 * Starts a snapshot in an empty directory, or resumes an incomplete one.
 *
 * @throws MendgateError `Conflict` if the directory contains anything else, including a snapshot of other namespaces.
 */
export async function beginSnapshot(dir: string, namespaces: readonly string[] | undefined): Promise<{ run: number }> {
  await mkdir(dir, { recursive: true, mode: 0o700 });
  const previous = (await readdir(dir)).length > 0 ? await readMarker(dir) : undefined;
  if (previous !== undefined && JSON.stringify(previous.namespaces) !== JSON.stringify(namespaces))
    throw new MendgateError(
      'Conflict',
      `${dir} contains an incomplete snapshot of ${previous.namespaces?.join(', ') ?? 'all namespaces'}`,
      'Resume it with the same namespaces, or use a new directory.',
    );
  const run = (previous?.run ?? 0) + 1;
  const marker = { schema: 'mendgate.snapshot-in-progress/1', ...(namespaces && { namespaces }), run };
  await writeFile(join(dir, inProgressFile), `${JSON.stringify(marker)}\n`, { mode: 0o600 });
  return { run };
}

/** Marks a snapshot as complete. */
export const finishSnapshot = (dir: string): Promise<void> => rm(join(dir, inProgressFile));

async function readMarker(dir: string): Promise<z.infer<typeof InProgressMarker>> {
  try {
    return InProgressMarker.parse(JSON.parse(await readFile(join(dir, inProgressFile), 'utf8')));
  } catch {
    throw new MendgateError(
      'Conflict',
      `${dir} is not empty`,
      'Use a new directory. Two snapshots in the same directory would be read as one.',
    );
  }
}

/** Name of the manifest at the root of a snapshot. */
export const manifestFile = 'snapshot.json';

/** Records when `mendgate snapshot` ran and what it requested. Existing snapshots depend on these key names. */
export const SnapshotManifest = z.strictObject({
  schema: z.literal('mendgate.snapshot/1'),
  at: Instant,
  /** The namespaces in which each kind was listed, or `*` for all. */
  asked: z.partialRecord(Kind, z.union([z.literal('*'), z.array(z.string())])),
  /** Requested logs that did not exist, as `<ns>/<pod>/<container>[.previous]`. */
  noLogs: z.array(z.string()),
  /** What the sources of databases returned. */
  databases: z.array(DatabaseRead).optional(),
  /** Requests that failed. */
  unreadable: z.array(FailedRead),
});
export type SnapshotManifest = z.infer<typeof SnapshotManifest>;
