import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { openDemoCluster } from '../../../src/adapters/demo/index.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { createDataPath, runCli, spawnServer } from '../../support/process/server-process.ts';

export interface DemoResult {
  incidents: { status: string; reason: string }[];
  /** The number of patches that the demo cluster applied. */
  applied: number;
  auditExit: number | null;
  audit: string;
  durationMs: number;
  killedAtMs: number | undefined;
}

const finalStatuses = new Set(['recovered', 'looks_healthy', 'escalated', 'closed']);
const timeoutMs = 120_000;
/** Long enough that polling does not dominate the server's load. */
const pollIntervalMs = 150;

/**
 * Runs the demo incident in a real server process and approves its plan.
 *
 * @param killAtMs - When to send SIGKILL and restart the server, measured from launch.
 */
export async function runDemo(defaultConfig: string, killAtMs: number | undefined): Promise<DemoResult> {
  const data = createDataPath();
  const startedAt = performance.now();
  const args = ['--demo', '--default-config', defaultConfig];
  let running = spawnServer(data, args);
  // If another run fails the test, this one is abandoned.
  onTestFinished(() => void running.child.kill('SIGKILL'));
  let killed = false;
  const kill = async () => {
    killed = true;
    running.child.kill('SIGKILL');
    await running.exited;
    running = spawnServer(data, args);
  };
  for (;;) {
    const elapsed = performance.now() - startedAt;
    const untilKill = killAtMs === undefined || killed ? Number.POSITIVE_INFINITY : killAtMs - elapsed;
    // Fail immediately if the server exits unexpectedly.
    if (elapsed > timeoutMs || running.child.exitCode !== null || running.child.signalCode !== null)
      throw new Error(`the demo did not finish; killed at ${killAtMs} ms; data in ${data}; ${running.output()}`);
    if (untilKill <= 0) await kill();
    const incidents = await callApi<ListResponse<IncidentView>>(data, '/api/v1/incidents');
    const done =
      incidents?.items.length === 1 && incidents.items.every((incident) => finalStatuses.has(incident.status));
    if (done && (killed || killAtMs === undefined)) break;
    const approvalRequests = done ? undefined : await callApi<ListResponse<ApprovalDetails>>(data, '/api/v1/approvals');
    for (const approvalRequest of approvalRequests?.items ?? [])
      await callApi(data, `/api/v1/approvals/${approvalRequest.name}/decision`, {
        verdict: 'approved',
        planHash: approvalRequest.planHash,
      });
    await new Promise((resolve) => setTimeout(resolve, Math.min(pollIntervalMs, Math.max(0, untilKill))));
  }
  const durationMs = performance.now() - startedAt;
  const last = await callApi<ListResponse<IncidentView>>(data, '/api/v1/incidents');
  running.child.kill('SIGTERM');
  await running.exited;
  const demo = openDemoCluster({ path: join(data, 'demo.db'), clock: { now: () => new Date().toISOString() } });
  const applied = demo.calls().filter((call) => call.outcome === 'applied').length;
  demo.close();
  const audit = await runCli(['--data', data, 'audit', 'verify']);
  return {
    incidents: last?.items.map(({ status, reason }) => ({ status, reason })) ?? [],
    applied,
    auditExit: audit.code,
    audit: audit.stdout + audit.stderr,
    durationMs,
    killedAtMs: killAtMs,
  };
}

/** Calls the server that is using the data directory. Returns undefined on any failure. */
async function callApi<T>(data: string, path: string, body?: unknown): Promise<T | undefined> {
  try {
    const { address } = JSON.parse(readFileSync(join(data, 'server.json'), 'utf8')) as { address: string };
    const token = readFileSync(join(data, 'owner.token'), 'utf8').trim();
    const response = await fetch(address + path, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    return response.ok ? ((await response.json()) as T) : undefined;
  } catch {
    return undefined;
  }
}
