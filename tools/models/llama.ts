// Installs llama.cpp and SmolLM2-135M into the user's cache (1.1 GB) and runs them for tests.
// Usage: node tools/models/llama.ts (installs only)
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import pRetry from 'p-retry';
import { cacheHome, ensureCondaEnvironment, isInstalled, runInstaller } from '../conda.ts';
import { findFreePorts } from '../k8s/free-ports.ts';
import { ensureVenv } from '../stack/venv.ts';

const llamaVersion = '9222';
const model = 'SmolLM2-135M-Instruct';
const home = join(cacheHome, 'mendgate-models', `llama-${llamaVersion}-${model}`);
const weights = join(home, 'q8.gguf');
const python3 = process.env.PYTHON ?? 'python3';

/** Explains why llama.cpp cannot be installed. Always undefined in CI, where a missing tool must fail the run. */
export function getLlamaSkipReason(): string | undefined {
  if (process.env.CI !== undefined || isInstalled(home)) return undefined;
  const missing = ['micromamba', python3].filter((tool) => spawnSync(tool, ['--version']).status !== 0);
  return missing.length === 0
    ? undefined
    : `Skipping the llama.cpp tests: install ${missing.join(' and ')} to run them.`;
}

function install(): void {
  ensureCondaEnvironment(home, [`llama.cpp=${llamaVersion}`], () => {
    const python = ensureVenv({ python3, requirements: join(import.meta.dirname, 'requirements.txt') });
    const download = join(home, model);
    const unquantized = join(download, 'bf16.gguf');
    const converter = join(import.meta.dirname, 'smollm_to_gguf.py');
    runInstaller(python, [converter, `HuggingFaceTB/${model}`, download, unquantized]);
    runInstaller(join(home, 'bin', 'llama-quantize'), [unquantized, weights, 'Q8_0']);
    rmSync(download, { recursive: true });
  });
}

/** A running llama.cpp server. */
export interface LlamaServer {
  url: string;
  /** Configures Mendgate to use this server. */
  env: Record<string, string>;
  close(): Promise<void>;
}

/** Starts llama.cpp on a free port, installing it first if needed. */
export async function startLlamaServer({ apiKey }: { apiKey?: string } = {}): Promise<LlamaServer> {
  install();
  const [port] = await findFreePorts(1);
  const url = `http://127.0.0.1:${port}`;
  // Threads spin while they wait for each other, so using every core is slower on a busy machine.
  const threads = Math.min(4, Math.ceil(availableParallelism() / 2));
  const options = {
    model: weights,
    host: '127.0.0.1',
    port,
    'ctx-size': 8192,
    parallel: 1,
    seed: 1,
    threads,
    ...(apiKey !== undefined && { 'api-key': apiKey }),
  };
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const child = spawn(join(home, 'bin', 'llama-server'), args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (chunk) => {
    log = `${log}${chunk}`.slice(-4000);
  });
  const exited = once(child, 'exit');
  const kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  const close = async () => {
    process.off('exit', kill);
    kill();
    await exited;
  };
  const checkHealth = async () => {
    if (!(await fetch(`${url}/health`)).ok) throw new Error('the model is still loading');
  };
  try {
    await pRetry(checkHealth, { retries: 600, factor: 1, minTimeout: 200, shouldRetry: () => child.exitCode === null });
  } catch (cause) {
    await close();
    throw new Error(`llama-server did not start. Delete ${home} to reinstall it.\n${log}`, { cause });
  }
  return { url, env: { LLM_BASE_URL: `${url}/v1`, LLM_MODEL: model, LLM_API_KEY: apiKey ?? '' }, close };
}

if (import.meta.main) install();
