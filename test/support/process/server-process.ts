import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createDirectoryForRun } from '../run-directory.ts';

/** The published entry point, so that tests run the same bundle as users. */
export const launcher = fileURLToPath(new URL('../../../bin/mendgate.js', import.meta.url));

export interface ServerProcess {
  readonly data: string;
  readonly address: string;
  readonly output: () => string;
  get<T>(path: string): Promise<T>;
  send(
    method: 'POST' | 'PUT',
    path: string,
    body: unknown,
    headers?: Record<string, string>,
  ): Promise<{ status: number; body: unknown }>;
  /** Posts an authenticated Alertmanager payload. */
  sendAlert(payload: unknown): Promise<number>;
  kill(signal: 'SIGKILL' | 'SIGTERM'): Promise<number | null>;
  readonly exited: Promise<number | null>;
}

export const createDataPath = (): string => join(createDirectoryForRun('server'), 'data');

/** Starts a server and waits until it prints its address. Rejects with its output if it exits first. */
export async function startServerProcess(
  data: string,
  args: readonly string[],
  executable = launcher,
): Promise<ServerProcess> {
  const child = spawn(process.execPath, [executable, '--data', data, 'start', '--port', '0', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  return waitUntilListening(child, data);
}

export interface SpawnedServer {
  child: ChildProcess;
  exited: Promise<number | null>;
  /** Combined stdout and stderr so far. */
  output(): string;
}

/** Starts a server without waiting, so that a test can kill it during startup. */
export function spawnServer(data: string, args: readonly string[]): SpawnedServer {
  const child = spawn(process.execPath, [launcher, '--data', data, 'start', '--port', '0', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  const read = (chunk: Buffer) => {
    text += chunk.toString();
  };
  child.stdout?.on('data', read);
  child.stderr?.on('data', read);
  return { child, exited: waitForExit(child), output: () => text };
}

const waitForExit = (child: ChildProcess): Promise<number | null> =>
  new Promise((resolve) => child.once('exit', (code) => resolve(code)));

async function waitUntilListening(child: ChildProcess, data: string): Promise<ServerProcess> {
  let text = '';
  const exited = waitForExit(child);
  const address = await new Promise<string>((resolve, reject) => {
    const read = (chunk: Buffer) => {
      text += chunk.toString();
      const found = /is listening on (http:[^\s"]+)/.exec(text)?.[1];
      if (found !== undefined) resolve(found);
    };
    child.stdout?.on('data', read);
    child.stderr?.on('data', read);
    void exited.then((code) => reject(new Error(`the server exited with code ${code}: ${text}`)));
  });
  const request = async (method: string, path: string, body?: unknown, headers: Record<string, string> = {}) =>
    fetch(address + path, {
      method,
      headers: {
        authorization: `Bearer ${readFileSync(join(data, 'owner.token'), 'utf8').trim()}`,
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...headers,
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
  return {
    data,
    address,
    exited,
    output: () => text,
    async get<T>(path: string) {
      const response = await request('GET', path);
      if (!response.ok) throw new Error(`GET ${path}: ${response.status} ${await response.text()}`);
      return (await response.json()) as T;
    },
    async send(method, path, body, headers) {
      const response = await request(method, path, body, headers);
      return { status: response.status, body: (await response.json()) as unknown };
    },
    async sendAlert(payload) {
      const secret = readFileSync(join(data, 'secrets', 'webhook.alertmanager'), 'utf8').trim();
      return (
        await request('POST', '/webhooks/alertmanager/alertmanager', payload, { authorization: `Bearer ${secret}` })
      ).status;
    },
    async kill(signal) {
      child.kill(signal);
      return exited;
    },
  };
}

/** Runs a CLI command and waits for it to exit. */
export async function runCli(
  args: readonly string[],
  stdin?: string,
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  const child = spawn(process.execPath, [launcher, ...args], {
    stdio: [stdin === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout?.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  child.stdin?.end(stdin);
  return { code: await waitForExit(child), stdout, stderr };
}
