import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, normalize, sep } from 'node:path';
import type { RouteIdInGroup } from '../../contracts/api/routes/registry.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import {
  createFileResult,
  type FileOptions,
  type FileResult,
  isJobFinished,
  maxFilesPerJob,
  maxPartsPerJob,
  type UploadedFile,
  uploadPartBytes,
} from '../../contracts/knowledge/ingestion.ts';
import { isAssetName } from '../../core/knowledge/formats/signatures.ts';
import type { Client } from '../../shared/api/client.ts';

/** The knowledge API, over HTTP or in this process. */
export interface KnowledgeClient extends Client<RouteIdInGroup<'knowledge'>> {
  /** Lets queued work advance. Call it between two polls. */
  wait(work: 'ingestion' | 'embedding'): Promise<void>;
}

/** A file on disk. `path` is its name in the knowledge base. */
export interface LocalFile {
  location: string;
  path: string;
  size: number;
  /** Why it cannot be read. */
  error?: string;
}

type OnProgress = (progress: { phase: string; done: number; total: number; error?: string | undefined }) => void;

const maxFileBytes = maxPartsPerJob * uploadPartBytes;
/** Below the body limit of the request that creates a job, with room for the part IDs. */
const maxOptionBytesPerJob = 40_000;
const skippedNames = /^\.|^node_modules$/;
const countParts = (file: LocalFile): number => Math.ceil(file.size / uploadPartBytes);
const getMessage = (error: unknown): string => {
  const { code, message } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' ? 'No such file or folder.' : message;
};

/** Lists files and the contents of folders. In folders, skips hidden entries, links, images, styles and `node_modules`. */
export async function findFiles(paths: readonly string[]): Promise<LocalFile[]> {
  const files = new Map<string, LocalFile>();
  const visit = async (location: string): Promise<void> => {
    const file = { location, path: location.replaceAll(sep, '/'), size: 0 };
    try {
      const stats = await stat(location);
      if (stats.isDirectory()) {
        for (const entry of await readdir(location, { withFileTypes: true }))
          if (!skippedNames.test(entry.name) && !(entry.isFile() && isAssetName(entry.name)) && !entry.isSymbolicLink())
            await visit(join(location, entry.name));
      } else if (!stats.isFile()) files.set(location, { ...file, error: 'Not a regular file.' });
      else if (stats.size > maxFileBytes)
        files.set(location, { ...file, error: 'The file is larger than 500 MB. Split it.' });
      else files.set(location, { ...file, size: stats.size });
    } catch (error) {
      files.set(location, { ...file, error: getMessage(error) });
    }
  };
  for (const path of paths) await visit(normalize(path));
  return [...files.values()];
}

/**
 * Uploads files and waits until keyword search finds them. An unreadable file is reported, and the rest are added.
 *
 * @throws MendgateError `Unavailable` if a job fails as a whole.
 */
export async function addFiles(
  client: KnowledgeClient,
  files: readonly LocalFile[],
  options: Omit<FileOptions, 'path'> = {},
  onProgress: OnProgress = () => undefined,
): Promise<FileResult[]> {
  const results: FileResult[] = [];
  for (const group of groupIntoJobs(files, options)) {
    const label = `Files ${results.length + 1}-${results.length + group.length} of ${files.length}:`;
    const upload = {
      phase: `${label} uploading`,
      done: 0,
      total: group.reduce((sum, file) => sum + countParts(file), 0),
    };
    const uploaded: UploadedFile[] = [];
    for (const file of group) {
      const { parts, error } = await uploadFile(client, file, () => onProgress({ ...upload, done: ++upload.done }));
      if (error === undefined) uploaded.push({ ...options, path: file.path, parts });
      else results.push({ ...createFileResult(file.path), status: 'error', errors: [error], errorCount: 1 });
    }
    if (uploaded.length === 0) continue;
    let job = await client.call('create-knowledge-job', { body: { files: uploaded } });
    while (!isJobFinished(job)) {
      const { status, error, progress } = job;
      onProgress({ phase: `${label} ${error === undefined ? status : 'retrying'}`, error, ...progress });
      await client.wait('ingestion');
      job = await client.call('get-knowledge-job', { params: { job: job.id } });
    }
    if (job.status === 'failed')
      throw new MendgateError(
        'Unavailable',
        `ingestion job ${job.id} failed: ${job.error}`,
        'Run the command again. Documents that were stored are skipped.',
      );
    results.push(...job.files);
  }
  return results;
}

function* groupIntoJobs(files: readonly LocalFile[], options: object): Generator<LocalFile[]> {
  const fits = (group: LocalFile[]) =>
    group.length <= maxFilesPerJob &&
    group.reduce((sum, file) => sum + countParts(file), 0) <= maxPartsPerJob &&
    Buffer.byteLength(JSON.stringify(group.map(({ path }) => ({ ...options, path })))) <= maxOptionBytesPerJob;
  let group: LocalFile[] = [];
  for (const file of files) {
    if (group.length > 0 && !fits([...group, file])) {
      yield group;
      group = [];
    }
    group.push(file);
  }
  yield group;
}

async function uploadFile(
  client: KnowledgeClient,
  file: LocalFile,
  onPart: () => void,
): Promise<{ parts: string[]; error?: string | undefined }> {
  const parts: string[] = [];
  if (file.size === 0) return { parts, error: file.error };
  try {
    // `end` stops at the measured size of a log that is still growing.
    for await (const body of createReadStream(file.location, { highWaterMark: uploadPartBytes, end: file.size - 1 })) {
      parts.push((await client.call('upload-knowledge-part', { body: new Blob([body]) })).id);
      onPart();
    }
    return { parts };
  } catch (error) {
    if (error instanceof MendgateError) throw error;
    return { parts, error: getMessage(error) };
  }
}
