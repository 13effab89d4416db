import { spawn } from 'node:child_process';
import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { type HistoryEvent, ListExecutionsCommand, paginateGetExecutionHistory, SFNClient } from '@aws-sdk/client-sfn';
import type { Browser, Page } from 'playwright-core';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { getClientConfig } from '../../../tools/stack/deploy.ts';
import { account, region } from '../../../tools/stack/up.ts';
import { root } from '../../support/source-files.ts';

interface Webhook {
  url: string;
  secret: string;
}

/** A running `npm run emulator -- --localstack`. */
export interface Demo {
  readonly url: string;
  /** The path of the configuration file. */
  readonly config: string;
  readonly webhook: Webhook;
  readonly datadog: Webhook;
  /** Calls a path under `/api/v1` as the demo's user: POST with a body, otherwise GET. Throws unless it succeeds. */
  call<T>(path: string, body?: object): Promise<T>;
  /** Waits until a stage is printed, and returns all stages without their times. Throws if an incident is escalated. */
  waitForStage(pattern: RegExp): Promise<string[]>;
  /** Sends Ctrl+C and returns the exit code. */
  stop(): Promise<number | null>;
}

/** The script of `npm run emulator`. */
export const emulatorScript = join(root, 'tools', 'stack', 'main.ts');

/**
 * Runs the documented command, and waits until it prints the console's URL.
 *
 * @param options.isNested - Whether to give the command its own LocalStack, so that the test is outside its network.
 */
export async function startDemo(args: readonly string[], { isNested = false } = {}): Promise<Demo> {
  const launcher = isNested ? [join(root, 'tools', 'localstack', 'run.ts'), process.execPath] : [];
  const child = spawn(process.execPath, [...launcher, emulatorScript, '--localstack', ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(child, 'exit');
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk));
  const url = await pollUntil('the demo', async () => /^Console +(\S+)\n/m.exec(output)?.[1], {
    timeoutMs: 900_000,
    getAbortReason: () => (child.exitCode === null ? undefined : `the command exited:\n${output}`),
  });
  const { signIn } = await fetchJson<{ signIn: { issuer: string; client: string } }>(`${url}/config.json`);
  const readWebhook = (label: string): Webhook => {
    const [, url = '', secret = ''] = new RegExp(`^${label} +(\\S+) \\(bearer token (\\S+)\\)`, 'm').exec(output) ?? [];
    return { url, secret };
  };
  return {
    url,
    webhook: readWebhook('Webhook'),
    datadog: readWebhook('Datadog'),
    config: String(/^Config +(.+) \(/m.exec(output)?.[1]),
    call: async (path, body) =>
      fetchJson(`${url}/api/v1${path}`, {
        headers: { authorization: `Bearer ${await getIdToken(url, signIn)}`, 'content-type': 'application/json' },
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      }),
    async waitForStage(pattern) {
      const listStages = () => output.match(/(?<=^[\d:]{8} {2}).+/gm) ?? [];
      await pollUntil(`the stage ${pattern}`, async () => listStages().some((line) => pattern.test(line)), {
        timeoutMs: 900_000,
        getAbortReason: () => (child.exitCode !== null || output.includes('is escalated') ? output : undefined),
      });
      return listStages();
    },
    async stop() {
      child.kill('SIGINT');
      return (await exited)[0];
    },
  };
}

/** Follows the link of the newest email in the mailbox, and returns the tab that opens. */
export async function openApprovalLink({ url }: Demo, browser: Browser): Promise<Page> {
  const context = await browser.newContext();
  // The timeout only detects hangs.
  context.setDefaultTimeout(600_000);
  const mailbox = await context.newPage();
  await mailbox.goto(`${url}/mailbox`);
  const link = mailbox.frameLocator('details[open] iframe').locator('a[href*="/decide#"]').first();
  return (await Promise.all([context.waitForEvent('page'), link.click()]))[0];
}

/** Counts how often an incident's remediation workflow was resumed with a task token. */
export async function countCallbacks(incident: string): Promise<number> {
  const client = new SFNClient(getClientConfig({ endpoint: 'http://127.0.0.1:4566' }));
  const stateMachineArn = `arn:aws:states:${region}:${account}:stateMachine:mendgate-remediation`;
  const { executions = [] } = await client.send(new ListExecutionsCommand({ stateMachineArn }));
  for (const { executionArn } of executions) {
    const history: HistoryEvent[] = [];
    for await (const { events = [] } of paginateGetExecutionHistory({ client }, { executionArn }))
      history.push(...events);
    if (history[0]?.executionStartedEventDetails?.input?.includes(incident))
      return history.filter((event) => event.taskSucceededEventDetails?.resource?.endsWith('TaskToken')).length;
  }
  throw new Error(`Incident ${incident} has no remediation workflow`);
}

/** Signs in with the authorization code flow, as the console does. */
async function getIdToken(redirect_uri: string, { issuer, client }: { issuer: string; client: string }) {
  const code_verifier = randomUUID();
  const challenge = { code_challenge: hash('sha256', code_verifier, 'base64url'), code_challenge_method: 'S256' };
  const query = new URLSearchParams({ client_id: client, response_type: 'code', redirect_uri, ...challenge });
  const { headers } = await fetch(`${issuer}/authorize?${query}`, { redirect: 'manual' });
  const code = new URL(headers.get('location') ?? '').searchParams.get('code') ?? '';
  const body = new URLSearchParams({ code, code_verifier, redirect_uri });
  return (await fetchJson<{ id_token: string }>(`${issuer}/token`, { method: 'POST', body })).id_token;
}

/** Throws unless the request succeeds. */
export async function fetchJson<T>(url: string, init?: RequestInit): Promise<T> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${await response.text()}`);
  return (await response.json()) as T;
}
