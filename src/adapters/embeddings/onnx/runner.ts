import { type ChildProcess, fork } from 'node:child_process';
import { isAbsolute, join } from 'node:path';
import pLimit from 'p-limit';
import pMap from 'p-map';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Embedder, Reranker } from '../../../core/platform/ports/knowledge.ts';
import { addTaskPrefix, normalizeVector, truncateInput } from '../../shared/embeddings.ts';
import { downloadModel, findModelFiles, type ModelFiles, type ModelHub } from './model-files.ts';

/** A text to embed, or a query and a passage (`pair`) to score. */
export interface ModelInput {
  text: string;
  pair?: string;
}

/** Options of a local model. */
export interface OnnxOptions {
  /** A Hugging Face name, or the absolute path of a folder. */
  model: string;
  hub: ModelHub;
  /** The path of worker.ts or its bundle. */
  workerPath: string;
  /** Stops the worker and any download. */
  signal: AbortSignal;
}

/** A loaded model takes several hundred MB, and loading it again takes about two seconds. */
const idleMs = 10_000;
/** A worker that takes this long for one input is replaced. */
const stuckMs = 300_000;
const downloadRetryMs = 60_000;
/** Leaves about half of a cross-encoder's input for the passage. */
const maxRerankQueryLength = 400;

/** Creates an embedder that runs a sentence-transformers model on this machine. */
export function createOnnxEmbedder(options: OnnxOptions): Embedder {
  const { model } = options;
  const run = createRunner(options);
  return {
    model,
    async embed(texts, { purpose, timeoutSeconds }) {
      const inputs = texts.map((text) => ({ text: truncateInput(addTaskPrefix(text, model, purpose)) }));
      const outputs = await run(inputs, { timeoutSeconds, waitForDownload: purpose === 'passage' });
      return outputs.map((output) => normalizeVector(output, model));
    },
  };
}

/** Creates a reranker that runs a cross-encoder on this machine. */
export function createOnnxReranker(options: OnnxOptions): Reranker {
  const run = createRunner(options);
  return {
    model: options.model,
    async score(query, passages, { timeoutSeconds }) {
      const inputs = passages.map((passage) => ({
        text: query.slice(0, maxRerankQueryLength),
        pair: truncateInput(passage),
      }));
      return (await run(inputs, { timeoutSeconds, waitForDownload: false })).map((logits) => logits.at(-1) ?? 0);
    },
  };
}

/** Callers take turns after each input, so a query waits for at most one passage of a batch. */
function createRunner(options: OnnxOptions) {
  const getFiles = createFileProvider(options);
  const infer = createWorkerClient(options);
  const inTurn = pLimit(1);
  return async (inputs: ModelInput[], call: { timeoutSeconds: number; waitForDownload: boolean }) => {
    const timeout = AbortSignal.timeout(Math.ceil(call.timeoutSeconds * 1000));
    const signal = AbortSignal.any([options.signal, timeout]);
    const runInput = async (input: ModelInput) => {
      const files = await getFiles(call.waitForDownload);
      return inTurn(() => {
        signal.throwIfAborted();
        return infer(files, input);
      });
    };
    try {
      return await pMap(inputs, runInput, { concurrency: 1, signal });
    } catch (error) {
      if (error instanceof MendgateError) throw error;
      if (timeout.aborted) throw unavailable(options, `did not respond within ${call.timeoutSeconds} s`);
      if (signal.aborted) throw unavailable(options, 'was stopped');
      throw unavailable(options, `failed: ${describeError(error)}`, `Check or delete ${getFolder(options)}.`);
    }
  };
}

/** Returns a function that finds the model's files, and starts a download in the background if they are missing. */
function createFileProvider(options: OnnxOptions): (wait: boolean) => Promise<ModelFiles> {
  const { model, hub, signal } = options;
  const folder = getFolder(options);
  let download: Promise<void> | undefined;
  let failure: { error: MendgateError; retryAt: number } | undefined;
  const startDownload = async () => {
    try {
      await downloadModel(model, folder, hub, signal);
      failure = undefined;
    } catch (cause) {
      const error = unavailable(
        options,
        `cannot be downloaded: ${describeError(cause)}`,
        'Check the name and the connection, or use a model folder.',
      );
      if (failure === undefined && !signal.aborted) hub.onProgress(`The ${error.message}. Search works without it.`);
      failure = { error, retryAt: performance.now() + downloadRetryMs };
    }
    download = undefined;
  };
  return async (wait) => {
    if (findModelFiles(folder) === undefined) {
      if (isAbsolute(model)) throw unavailable(options, 'is incomplete', 'Restore its files.');
      if (performance.now() >= (failure?.retryAt ?? 0)) download ??= startDownload();
      if (wait) await download;
    }
    const files = findModelFiles(folder);
    if (files === undefined) throw failure?.error ?? unavailable(options, 'is still downloading');
    return files;
  };
}

/**
 * Returns a function that sends one input to the worker, which starts on demand. Calls must not overlap. The worker is
 * a process because a thread leaves about 200 MB allocated after it ends.
 */
function createWorkerClient({ workerPath, signal }: OnnxOptions) {
  let worker: ChildProcess | undefined;
  let timer: NodeJS.Timeout | undefined;
  /** A string is an error message. */
  let onReply: ((reply: Float32Array | string) => void) | undefined;
  const stop = (reason: string) => {
    clearTimeout(timer);
    worker?.kill('SIGKILL');
    worker = undefined;
    onReply?.(reason);
  };
  const stopAfter = (ms: number) => {
    clearTimeout(timer);
    timer = setTimeout(stop, ms, 'its process stopped responding');
  };
  const start = (files: ModelFiles) => {
    const child = fork(workerPath, [JSON.stringify(files)], {
      execArgv: [],
      serialization: 'advanced',
      stdio: 'ignore',
    });
    const fail = (reason: string) => child === worker && stop(reason);
    return child
      .on('message', (reply) =>
        reply instanceof Float32Array && child === worker ? onReply?.(reply) : fail(String(reply)),
      )
      .on('error', (error) => fail(error.message))
      .on('close', (code, killedBy) => fail(`its process ended with ${killedBy ?? `code ${code}`}`));
  };
  signal.addEventListener('abort', () => stop('the server is shutting down'));
  return async (files: ModelFiles, input: ModelInput): Promise<Float32Array> => {
    stopAfter(stuckMs);
    const reply = await new Promise<Float32Array | string>((resolve) => {
      onReply = resolve;
      worker ??= start(files);
      worker.send(input);
    });
    if (typeof reply === 'string') throw new Error(reply);
    stopAfter(idleMs);
    return reply;
  };
}

const getFolder = ({ model, hub }: OnnxOptions) => (isAbsolute(model) ? model : join(hub.cacheDirectory, model));

const unavailable = ({ model }: OnnxOptions, problem: string, hint = 'Try again in a moment.') =>
  new MendgateError('Unavailable', `model ${model} ${problem}`, hint);

/** Prefers the cause, because `fetch` reports every network error as "fetch failed". */
function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return (error.cause instanceof Error && error.cause.message) || error.message;
}
