// Checks of what a recovered incident leaves behind on the deployed stack.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { AuditLogPage } from '../../../../src/contracts/api/incidents.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';
import { runCli } from '../../../support/process/server-process.ts';
import { readText } from '../../../support/source-files.ts';
import type { createDeploymentClient } from './client.ts';
import { listTransitions } from './transitions.ts';

type Deployment = ReturnType<typeof createDeploymentClient>;

/** Exports the evidence of an incident about a memory limit, and repeats its diagnosis with the CLI. */
export async function expectReplayableEvidence(deployment: Deployment, incident: string, token: string): Promise<void> {
  expect(await deployment.get(`/api/v1/incidents/${incident}/evidence?type=logs`, token)).toMatchObject({
    items: expect.arrayContaining([expect.objectContaining({ name: expect.stringContaining('logs of pod/') })]),
  });
  const snapshot = join(createTempDir(), 'incident.json.gz');
  const options = ['--export', snapshot, '--server', deployment.address];
  const exported = await runCli(['incidents', 'evidence', incident, ...options, '--token', token]);
  expect(exported.code, exported.stderr).toBe(0);
  expect((await runCli(['diagnose', '--snapshot', snapshot])).stdout).toContain('OOMKilled');
}

/** Verifies the hash chain of an incident's audit log with the CLI. */
export async function expectValidAuditLog(deployment: Deployment, incident: string, token: string): Promise<void> {
  const log = await deployment.get<AuditLogPage>(`/api/v1/incidents/${incident}/log`, token);
  const file = join(createTempDir(), 'log.jsonl');
  writeFileSync(file, log.items.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
  const verified = await runCli(['audit', 'verify', file, '--format', 'json']);
  expect(verified.code, verified.stderr).toBe(0);
  expect(JSON.parse(verified.stdout)).toMatchObject({ ok: true, chains: [{ ok: true, entries: log.items.length }] });
  expect(log.items.map((entry) => entry.event)).toEqual(
    expect.arrayContaining(['incident_opened', 'approval_requested', 'decision_made', 'incident_closed']),
  );
}

/** Compares the state transitions of an incident that the rules fixed with the cost guide. */
export async function expectDocumentedTransitions(deployment: Deployment, incident: string): Promise<void> {
  // How often a state repeats depends on timing. Each check enters three states, but the last one does not wait.
  // The same holds for the watch, after which the final state follows. "May the plan run?" is entered twice.
  const checkStates = new Set(['Verify recovery', 'Measure again?', 'Wait for next check']);
  const otherStates = new Set((await listTransitions(deployment, incident)).filter((name) => !checkStates.has(name)));
  expect(readText('docs/guides/aws-costs.md'), 'update the cost guide').toContain(
    `${otherStates.size} state transitions, plus 3 for each recovery check`,
  );
}
