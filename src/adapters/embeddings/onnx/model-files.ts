import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';

/** Where models are downloaded from and to. */
export interface ModelHub {
  /** Hugging Face or a mirror. */
  url: string;
  token?: string | undefined;
  cacheDirectory: string;
  onProgress(message: string): void;
}

/** The accepted names of each file of a model. Quantized weights are preferred because they are a quarter of the size. */
const fileNames = {
  tokenizer: ['tokenizer.json'],
  tokenizerConfig: ['tokenizer_config.json'],
  weights: ['onnx/model_quantized.onnx', 'onnx/model_quint8_avx2.onnx', 'onnx/model.onnx'],
};
/** The paths of the files of a model. */
export type ModelFiles = Record<keyof typeof fileNames, string>;

/** WebAssembly cannot load a larger model. */
const maxFileBytes = 2 ** 31;

/** Finds the files of a model in a folder or its `onnx` subfolder. Returns undefined if one is missing. */
export function findModelFiles(folder: string): ModelFiles | undefined {
  const find = (names: string[]) =>
    names.flatMap((name) => [join(folder, name), join(folder, basename(name))]).find(existsSync);
  const [tokenizer, tokenizerConfig, weights] = [fileNames.tokenizer, fileNames.tokenizerConfig, fileNames.weights].map(
    find,
  );
  return tokenizer && tokenizerConfig && weights ? { tokenizer, tokenizerConfig, weights } : undefined;
}

/** Downloads a model into `folder`. Files appear only once all are complete, so servers can share the cache. */
export async function downloadModel(name: string, folder: string, hub: ModelHub, signal: AbortSignal): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  const staging = await mkdtemp(`${folder}.partial-`);
  try {
    const files: string[] = [];
    for (const paths of Object.values(fileNames)) {
      const { file, body, size } = await requestFirst(name, paths, hub, signal);
      const report = (percent: number) => {
        if (paths === fileNames.weights)
          hub.onProgress(`Downloading ${name} (${Math.ceil(size / 1e6)} MB): ${percent}%`);
      };
      await pipeline(trackProgress(body, size, report), createWriteStream(join(staging, file), { flush: true }));
      files.push(file);
    }
    await mkdir(folder, { recursive: true });
    for (const file of files) await rename(join(staging, file), join(folder, file));
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/** Requests the first of `paths` that the hub has. */
async function requestFirst(name: string, paths: string[], hub: ModelHub, signal: AbortSignal) {
  const headers = hub.token === undefined ? {} : { authorization: `Bearer ${hub.token}` };
  let problem = '';
  for (const path of paths) {
    const response = await fetch(`${hub.url}/${name}/resolve/main/${path}`, { headers, signal });
    // A captive portal answers every request with its sign-in page.
    const isPage = response.ok && response.headers.get('content-type')?.startsWith('text/html');
    if (response.ok && response.body !== null && !isPage)
      return { file: basename(path), body: response.body, size: Number(response.headers.get('content-length')) };
    await response.body?.cancel();
    problem = `${isPage ? 'a web page' : `HTTP ${response.status}`} for ${path}`;
    if (![403, 404].includes(response.status)) break;
  }
  throw new Error(`the hub returned ${problem}`);
}

async function* trackProgress(body: AsyncIterable<Uint8Array>, size: number, report: (percent: number) => void) {
  const step = size > 100e6 ? 10 : 50;
  let [received, reported] = [0, -1];
  for await (const bytes of body) {
    received += bytes.length;
    if (received > maxFileBytes) throw new Error('the model is larger than 2 GB');
    const percent = Math.floor((100 * received) / size / step) * step;
    if (percent > reported && percent <= 100) report(percent);
    reported = percent;
    yield bytes;
  }
}
