import { spawn } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import { pollUntil } from '../../../../tools/k8s/poll.ts';
import { type CliResult, expectCliError, mendgate, repoPath } from '../../../support/process/run-cli.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, tokenFor } from '../../../support/server/test-server.ts';

const waitOptions = { timeoutMs: 120_000 };
const parseEntries = (stdout: string): AuditEntry[] =>
  stdout
    .split('\n')
    .filter((text) => text !== '')
    .map((text) => JSON.parse(text) as AuditEntry);
const watch = (server: HttpTestServer, ...args: string[]): Promise<CliResult> =>
  mendgate('--server', server.address, '--token', tokenFor('vera'), '--format', 'json', 'incidents', 'watch', ...args);

/** Runs `watch` in a child process, so that it can receive signals. */
function watchProcess(server: HttpTestServer, ...args: string[]) {
  const argv = [
    '--server',
    server.address,
    '--token',
    tokenFor('vera'),
    '--format',
    'json',
    'incidents',
    'watch',
    ...args,
  ];
  const child = spawn(process.execPath, [repoPath('bin/mendgate.js'), ...argv], { stdio: ['ignore', 'pipe', 'pipe'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => (output.stdout += chunk));
  // Ignore the build message printed by the first launch.
  child.stderr.on('data', (chunk) => (output.stderr += String(chunk).replaceAll(/^built dist.*\n/gm, '')));
  const exit = new Promise<number | null>((resolve) => child.once('exit', (code) => resolve(code)));
  return { child, output, exit };
}
const waitForConnection = (server: HttpTestServer) =>
  pollUntil('a WebSocket connection', async () => !server.sockets.hasCapacity(256), waitOptions);

test('streams each entry once and in order until the incident ends', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const watched = watch(server, approvalRequest.incident.slice(0, 20));
  await waitForConnection(server);
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  const { code, stdout, stderr } = await watched;
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(parseEntries(stdout)).toEqual(await server.log(approvalRequest.incident));
});

test('reconnects and fetches missed entries', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const watched = watch(server, approvalRequest.incident);
  await waitForConnection(server);
  server.sockets.closeAll('cut');
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  await server.drain();
  await waitForConnection(server);
  server.sockets.closeAll('cut again');
  await server.until('the incident to end', () => findEndedIncident(server));
  const { code, stdout } = await watched;
  expect(code).toBe(0);
  expect(parseEntries(stdout)).toEqual(await server.log(approvalRequest.incident));
});

test('polls when the event stream is unavailable', async () => {
  const server = await startTestServer({ maxConnections: 0 });
  const approvalRequest = await server.openApprovalRequest();
  const watched = watch(server, approvalRequest.incident);
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'rejected', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  const { code, stdout } = await watched;
  expect(code).toBe(0);
  expect(parseEntries(stdout)).toEqual(await server.log(approvalRequest.incident));
});

test('streams all incidents and exits with 0 on Ctrl+C', { timeout: 120_000 }, async () => {
  const server = await startTestServer();
  const { child, output, exit } = watchProcess(server);
  await waitForConnection(server);
  const approvalRequest = await server.openApprovalRequest();
  const log = await server.log(approvalRequest.incident);
  await pollUntil('all entries', async () => parseEntries(output.stdout).length === log.length, waitOptions);
  expect(parseEntries(output.stdout)).toEqual(log);
  await server.send('PUT', '/api/v1/kill-switch', { as: 'ada', body: { stopped: true } });
  await server.drain();
  await pollUntil('the tenant event', async () => output.stdout.includes('setting_changed'), waitOptions);
  child.kill('SIGINT');
  expect(await exit).toBe(0);
  expect(output.stderr).toBe('');
});

test('retries after a lost connection but fails if the first connection fails', async () => {
  const server = await startTestServer();
  const { incident } = await server.openApprovalRequest();
  const { child, output, exit } = watchProcess(server, incident);
  await waitForConnection(server);
  await server.stop();
  await pollUntil('the retry message', async () => /retrying/.test(output.stderr), waitOptions);
  child.kill('SIGINT');
  expect(await exit).toBe(0);
  expect(output.stderr.split('\n').filter((text) => text !== '')).toHaveLength(1);
  expectCliError(await watch(server, incident), 3, /cannot connect/);
});

test('never prints the WebSocket ticket', async () => {
  const server = await startTestServer();
  const tickets: string[] = [];
  const { secret } = server.ports.ids;
  server.ports.ids.secret = () => {
    const ticket = secret();
    tickets.push(ticket);
    return ticket;
  };
  const approvalRequest = await server.openApprovalRequest();
  const watched = watch(server, approvalRequest.incident);
  await waitForConnection(server);
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'rejected', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  const { stdout, stderr } = await watched;
  expect(tickets.length).toBeGreaterThan(0);
  for (const ticket of tickets) expect(stdout + stderr + server.errors.join()).not.toContain(ticket);
});
