// Plays the user who is asked to run steps: pastes what the API shows into a shell, and reports what it printed.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import type { ApprovalRequestView } from '../../../../src/contracts/api/incidents.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { runInShell, type ShellResult } from '../shell.ts';
import { clusterName, ignoreConflict, type MendgateServer } from './mendgate-server.ts';
import type { ShownCommand } from './responder.ts';

/** The API accepts 100,000 characters for all commands of a request. */
const maxOutputLength = 20_000;

/** The administrator's kubeconfig has no current context here, so a command fails unless it names its cluster. */
async function paste(command: string, kubeconfig: string): Promise<ShellResult> {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const admin = config.getContextObject(config.getCurrentContext());
  if (admin) config.addContext({ ...admin, name: clusterName });
  config.setCurrentContext('');
  const home = mkdtempSync(join(tmpdir(), 'mendgate-user-'));
  writeFileSync(join(home, 'kubeconfig'), config.exportConfig(), { mode: 0o600 });
  const { exitCode, output } = await runInShell(command, join(home, 'kubeconfig'));
  rmSync(home, { recursive: true });
  return { exitCode, output: output.slice(-maxOutputLength) };
}

/**
 * Takes the steps of a request, runs their commands in order until one fails, and reports "I ran it" with the output.
 *
 * @returns The commands that were shown. It is empty, and nothing has run, if a step has no command.
 */
export async function runUserSteps(
  { api }: Pick<MendgateServer, 'api'>,
  { incident, id, planHash, objections }: ApprovalRequestView,
  kubeconfig: string,
): Promise<ShownCommand[]> {
  const params = { approvalRequest: `${incident}.${id}` };
  await api.call('take-steps', { params, body: { planHash, ...(objections && { acknowledged: objections }) } });
  const { plan, steps } = await api.call('get-approval', { params });
  const shown: ShownCommand[] = [];
  for (const { asked, effect, author, command, undo } of steps) {
    if (asked === undefined) continue;
    const text = asked === 'rollback' ? undo : command;
    if (text === undefined) return [];
    const purpose = asked === 'rollback' ? 'undo' : effect === 'read_only' ? 'read' : 'change';
    shown.push({ text, purpose, author, level: summarizeSafety(plan).level });
  }
  for (const command of shown) {
    command.result = await paste(command.text, kubeconfig);
    if (command.result.exitCode !== 0) break;
  }
  const output = shown.map(({ result }) => result?.output ?? '').join('');
  // Mendgate may have noticed the change already.
  await api.call('report-steps', { params, body: { planHash, ...(output && { output }) } }).catch(ignoreConflict);
  return shown;
}
