import pRetry from 'p-retry';
import {
  type KnowledgeJob,
  maxFilesPerJob,
  maxPartsPerJob,
  type UploadedFile,
  uploadPartBytes,
} from '../../src/contracts/knowledge/ingestion.ts';
import { api, toApiError } from './client.ts';

/** What the user chooses for all files of an upload. */
export type UploadOptions = Pick<UploadedFile, 'type' | 'project' | 'keepExisting' | 'keyColumn' | 'source'>;

/** Receives the progress and results of an upload. */
export interface UploadListener {
  /** `fraction` is the share of all bytes that has been sent. */
  onProgress(path: string, fraction: number): void;
  onJob(job: KnowledgeJob): void;
  onSkip(path: string, reason: string): void;
}

/**
 * Uploads files in parts and starts as many ingestion jobs as they need. A file that cannot be used is skipped.
 *
 * @throws ApiError if a request still fails after retries. Jobs that have started continue.
 */
export async function uploadFiles(
  files: readonly File[],
  options: UploadOptions,
  listener: UploadListener,
): Promise<void> {
  const usable: File[] = [];
  for (const file of files) {
    const problem = await findProblem(file, usable);
    if (problem === undefined) usable.push(file);
    else listener.onSkip(file.name, problem);
  }
  const totalBytes = usable.reduce((sum, { size }) => sum + size, 0);
  let sentBytes = 0;
  const uploadFile = async (file: File): Promise<UploadedFile> => {
    const parts: string[] = [];
    for (let start = 0; start < file.size; start += uploadPartBytes) {
      listener.onProgress(file.name, sentBytes / totalBytes);
      const part = file.slice(start, start + uploadPartBytes);
      parts.push((await retry(() => api.call('upload-knowledge-part', { body: part }))).id);
      sentBytes += part.size;
    }
    return { ...options, path: file.name, parts };
  };
  for (const batch of splitIntoJobs(usable)) {
    const uploaded: UploadedFile[] = [];
    for (const file of batch) uploaded.push(await uploadFile(file));
    const request = { body: { files: uploaded } };
    listener.onJob(await retry(() => api.call('create-knowledge-job', request)));
  }
}

const countParts = (files: readonly File[]): number =>
  files.reduce((sum, { size }) => sum + Math.ceil(size / uploadPartBytes), 0);

async function findProblem(file: File, others: readonly File[]): Promise<string | undefined> {
  if (countParts([file]) > maxPartsPerJob)
    return `It is larger than ${Math.floor((maxPartsPerJob * uploadPartBytes) / 1e6)} MB. Compress or split it.`;
  if (others.some(({ name }) => name === file.name)) return 'Another file has the same name. Rename it.';
  const firstByte = await file
    .slice(0, 1)
    .arrayBuffer()
    .catch(() => undefined);
  return firstByte?.byteLength ? undefined : 'It is empty, unreadable or a folder. Upload a folder as a zip file.';
}

function splitIntoJobs(files: readonly File[]): File[][] {
  const batches: File[][] = [];
  for (const file of files) {
    const last = batches.at(-1);
    if (last && last.length < maxFilesPerJob && countParts([...last, file]) <= maxPartsPerJob) last.push(file);
    else batches.push([file]);
  }
  return batches;
}

/** Retries transient errors, so that one of them does not end an upload of hundreds of parts. */
const retry = <T>(call: () => Promise<T>): Promise<T> =>
  pRetry(call, {
    retries: 3,
    shouldRetry: ({ error }) => {
      const { status } = toApiError(error);
      return status === 0 || status === 429 || status >= 500;
    },
  });
