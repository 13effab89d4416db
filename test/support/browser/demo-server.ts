import { readFileSync, rmSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { storeNightlyHistory } from '../builders/episodes.ts';
import { writeFastConfig } from '../process/fast-config.ts';
import { createDataPath, runCli, type ServerProcess, startServerProcess } from '../process/server-process.ts';

export interface DemoServer extends ServerProcess {
  /** The data directory. */
  data: string;
  /** Creates a single-use sign-in link. */
  createSignInLink(user?: string): Promise<string>;
  /** Waits for the demo incident's approval request. */
  waitForApprovalRequest(): Promise<ApprovalDetails>;
  /** Forwards a proxied request, authenticated as the owner. */
  fetch(method: string, path: string, headers: IncomingHttpHeaders, body: Readable): Promise<Response>;
  /** Kills the process and starts another with the same data, on a new port. */
  restart(): Promise<DemoServer>;
  addUser(id: string, role: 'viewer' | 'approver'): Promise<void>;
}

type OnEnd = (cleanup: () => void | Promise<void>) => void;

const readOwnerToken = (data: string): string => readFileSync(join(data, 'owner.token'), 'utf8').trim();

/** Opens a sign-in link and waits for the console. On failure, reports the page content and server output. */
export async function signInToConsole(page: Page, server: DemoServer, user?: string): Promise<void> {
  await page.goto(await server.createSignInLink(user));
  try {
    await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  } catch (cause) {
    const content = (await page.locator('body').ariaSnapshot()).replaceAll(/\s+/g, ' ').slice(0, 300);
    throw new Error(
      `console did not load at ${page.url().split('#')[0]}; page: "${content}"; server output: ${server.output()}`,
      {
        cause,
      },
    );
  }
}

/** Writes four weeks of episodes to the database of a running server. */
export async function addHistory({ data }: DemoServer): Promise<void> {
  const database = openDatabase(join(data, 'mendgate.db'));
  await storeNightlyHistory(createSqliteStore(database), toInstant(Date.now())).finally(() => database.close());
}

/** Opens a page under Settings through the navigation. */
export async function openSettings(page: Page, name: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link', { name: 'Settings' }).click();
  await page.getByRole('main').getByRole('link', { name, exact: true }).click();
}

/** Runs a CLI command against a temporary server that has no cluster and therefore sends no demo alert. */
async function runSetupCommand(data: string, defaultConfig: string, args: readonly string[]): Promise<void> {
  // With --docker, the demo is not the default.
  const server = await startServerProcess(data, ['--docker', '--default-config', defaultConfig]);
  try {
    const { code, stderr } = await runCli(['--data', data, ...args]);
    if (code !== 0) throw new Error(`${args.join(' ')} failed: ${stderr}`);
  } finally {
    await server.kill('SIGTERM');
  }
}

/**
 * Starts a server process with the demo cluster and shortened delays. It is stopped after the test.
 *
 * @param setupCommand - A CLI command that completes before the demo alert is sent.
 */
export async function startDemoServer(
  overrides: Parameters<typeof writeFastConfig>[0] = {},
  args: readonly string[] = [],
  setupCommand?: readonly string[],
  onEnd: OnEnd = onTestFinished,
): Promise<DemoServer> {
  const data = createDataPath();
  const configDir = writeFastConfig(overrides);
  if (setupCommand !== undefined) await runSetupCommand(data, configDir, setupCommand);
  onEnd(() => {
    for (const folder of [dirname(data), configDir]) rmSync(folder, { recursive: true, force: true });
  });
  return launch(data, ['--demo', '--default-config', configDir, ...args], onEnd);
}

/** Starts one demo server for a file. Its tests must leave the demo's approval request pending. */
export function shareDemoServer(): () => DemoServer {
  let server: DemoServer;
  const cleanups: (() => unknown)[] = [];
  beforeAll(async () => {
    server = await startDemoServer({}, [], undefined, (cleanup) => cleanups.unshift(cleanup));
  }, 120_000);
  afterAll(async () => {
    for (const cleanup of cleanups) await cleanup();
  });
  return () => server;
}

async function launch(data: string, args: readonly string[], onEnd: OnEnd): Promise<DemoServer> {
  const server = await startServerProcess(data, args);
  // These hooks run in reverse order, so the process ends before its files are removed.
  onEnd(async () => void (await server.kill('SIGKILL')));
  return {
    ...server,
    data,
    restart: () => server.kill('SIGKILL').then(() => launch(data, args, onEnd)),
    async createSignInLink(user = 'owner') {
      const { status, body } = await server.send('POST', `/api/v1/users/${user}/sign-in-link`, '');
      if (status !== 200 && status !== 201)
        throw new Error(`failed to create a sign-in link for ${user}: ${JSON.stringify(body)}`);
      return (body as { link: string }).link;
    },
    async addUser(id, role) {
      const { status, body } = await server.send('POST', '/api/v1/users', {
        id,
        name: id,
        roles: [role],
      });
      if (status >= 300) throw new Error(`failed to add user ${id}: ${JSON.stringify(body)}`);
    },
    async fetch(method, path, headers, body) {
      const forwarded = ['content-type', 'idempotency-key', 'if-match', 'if-none-match', 'accept'].flatMap((name) => {
        const value = headers[name];
        return typeof value === 'string' ? [[name, value] as const] : [];
      });
      const parts: Buffer[] = [];
      for await (const part of body) parts.push(part as Buffer);
      return fetch(server.address + path, {
        method,
        headers: { ...Object.fromEntries(forwarded), authorization: `Bearer ${readOwnerToken(data)}` },
        ...(parts.length > 0 && { body: Buffer.concat(parts) }),
      });
    },
    async waitForApprovalRequest() {
      const deadline = Date.now() + 100_000;
      while (Date.now() < deadline) {
        const { items } = await server.get<{ items: ApprovalDetails[] }>('/api/v1/approvals');
        if (items[0] !== undefined) return items[0];
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
      throw new Error(`timed out waiting for an approval request: ${server.output()}`);
    },
  };
}
