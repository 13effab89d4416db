import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { findModelFiles } from '../../adapters/embeddings/onnx/model-files.ts';
import { createOnnxEmbedder, createOnnxReranker, type OnnxOptions } from '../../adapters/embeddings/onnx/runner.ts';
import { disabledEmbedder, disabledReranker } from '../../adapters/shared/embeddings.ts';
import { withScale } from '../../adapters/shared/similarity-scale.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Embedder, Reranker } from '../../core/platform/ports/knowledge.ts';
import { findPackageRoot } from './package-root.ts';

/** Similarities are compared on this model's scale. */
const defaultLocalModel = 'Xenova/all-MiniLM-L6-v2';

/** The search options of `mendgate start`. */
export interface SearchModelOptions {
  /** `local`, `bedrock`, `openai` or `off`. Off if omitted. */
  embeddings?: string | undefined;
  embeddingModel?: string | undefined;
  embeddingUrl?: string | undefined;
  rerankModel?: string | undefined;
}

/** The models that search uses. */
export interface SearchModels {
  embedder: Embedder;
  reranker: Reranker;
  close(): void;
}

/**
 * Validates the options and creates the models. Nothing is downloaded or loaded until first use.
 *
 * @param onProgress - Receives a line of text as a download progresses or fails.
 * @throws MendgateError `InvalidInput` if an option is invalid.
 */
export async function createSearchModels(
  options: SearchModelOptions,
  onProgress: (message: string) => void,
  env: NodeJS.ProcessEnv = process.env,
): Promise<SearchModels> {
  const shutdown = new AbortController();
  const getOnnxOptions = (model: string): OnnxOptions => ({
    model: resolveLocalModel(model),
    hub: {
      url: (env.HF_ENDPOINT || 'https://huggingface.co').replace(/\/$/, ''),
      token: env.HF_TOKEN || undefined,
      cacheDirectory: resolve(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'mendgate', 'models'),
      onProgress,
    },
    workerPath: join(
      findPackageRoot(),
      import.meta.url.endsWith('.ts') ? 'src/adapters/embeddings/onnx/worker.ts' : 'dist/onnx-worker.js',
    ),
    signal: shutdown.signal,
  });
  const embedder = await createEmbedder(options, getOnnxOptions, env);
  return {
    embedder: embedder.model === defaultLocalModel ? embedder : withScale(embedder),
    reranker: options.rerankModel ? createOnnxReranker(getOnnxOptions(options.rerankModel)) : disabledReranker,
    close: () => shutdown.abort(),
  };
}

/** Imports an SDK only if it is used, to keep startup fast. */
async function createEmbedder(
  { embeddings = 'off', embeddingModel: model, embeddingUrl }: SearchModelOptions,
  getOnnxOptions: (model: string) => OnnxOptions,
  env: NodeJS.ProcessEnv,
): Promise<Embedder> {
  if (embeddings === 'off') return disabledEmbedder;
  if (embeddings === 'openai') {
    const baseUrl = z.url({ protocol: /^https?$/ }).safeParse(embeddingUrl || 'https://api.openai.com/v1').data;
    if (baseUrl === undefined)
      throw new MendgateError(
        'InvalidInput',
        '--embedding-url is not an HTTP URL',
        'For example http://localhost:11434/v1',
      );
    const { createOpenAiEmbedder } = await import('../../adapters/embeddings/openai.ts');
    return createOpenAiEmbedder({
      baseUrl,
      model: model || 'text-embedding-3-small',
      apiKey: async () => env.MENDGATE_EMBEDDING_API_KEY || undefined,
    });
  }
  if (embeddingUrl)
    throw new MendgateError(
      'InvalidInput',
      `--embedding-url cannot be used with ${embeddings} embeddings`,
      'Add --embeddings openai.',
    );
  if (embeddings === 'local') return createOnnxEmbedder(getOnnxOptions(model || defaultLocalModel));
  if (embeddings === 'bedrock') {
    const { createTitanEmbedder } = await import('../../adapters/embeddings/bedrock.ts');
    return createTitanEmbedder({ model: model || 'amazon.titan-embed-text-v2:0', dimensions: 512 });
  }
  throw new MendgateError(
    'InvalidInput',
    `--embeddings ${embeddings} is not a provider`,
    'Use local, bedrock, openai or off.',
  );
}

function resolveLocalModel(model: string): string {
  if (findModelFiles(model) !== undefined) return resolve(model);
  if (/^\w[\w.-]*\/\w[\w.-]*$/.test(model)) return model;
  throw new MendgateError(
    'InvalidInput',
    `${model} is neither a model name nor a model folder`,
    'Use a Hugging Face name (OWNER/MODEL), or a folder with tokenizer.json, tokenizer_config.json and model.onnx.',
  );
}
