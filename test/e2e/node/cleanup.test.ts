import { spawn } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { repoPath } from '../../support/process/run-cli.ts';
import { needsNode, nodeDirectory, waitFor } from './environment.ts';

/** Leaves a frozen container and a process in a session of its own. */
const command = `docker pause $(docker run -d busybox sleep 1000); setsid sleep 1000 & touch "$MENDGATE_TEST_NODE/busy"; exec sleep 1000`;

function readLines(path: string): string[] {
  try {
    return readFileSync(path, 'utf8').split('\n').filter(Boolean);
  } catch {
    return []; // The process has ended.
  }
}

/** Finds the node's processes by their cgroups, mounts and arguments, not by the tool's own records. */
function findProcesses(directory: string, cgroup: string): string[] {
  const isRelated = (line: string) => line.includes(directory) || line.includes(cgroup);
  return readdirSync('/proc')
    .filter((pid) => /^\d+$/.test(pid))
    .filter((pid) =>
      ['cgroup', 'mountinfo', 'cmdline'].some((file) => readLines(`/proc/${pid}/${file}`).some(isRelated)),
    )
    .map((pid) => `${pid} ${readLines(`/proc/${pid}/comm`)}`);
}

test.for([
  { signal: 'SIGINT', target: 'the process group', marker: 'busy' },
  { signal: 'SIGTERM', target: 'npm', marker: 'busy' },
  { signal: 'SIGKILL', target: 'npm', marker: 'busy' },
  { signal: 'SIGKILL', target: 'the process group', marker: 'logs/dockerd.log' },
])('$signal to $target after $marker leaves no process, mount or cgroup', async (given, { skip }) => {
  if (!nodeDirectory) return skip(needsNode);
  const TMPDIR = mkdtempSync(join(nodeDirectory, 't'));
  const args = ['run', 'node', '--', 'run', '--docker', '--no-kubernetes', 'sh', '-c', command];
  const npm = spawn('npm', args, {
    cwd: repoPath('.'),
    env: { ...process.env, TMPDIR },
    detached: true,
    stdio: 'ignore',
  });
  const marker = await pollUntil(given.marker, async () => globSync(`${TMPDIR}/mendgate-node-*/${given.marker}`)[0], {
    timeoutMs: 300_000,
    getAbortReason: () => (npm.exitCode === null ? undefined : `the node did not start; see ${TMPDIR}`),
  });
  const directory = marker.slice(0, -given.marker.length - 1);
  const cgroups = readLines(join(directory, 'cgroups'));
  const cgroup = /mendgate-node-\d+-(?=\d+$)/.exec(String(cgroups[0]))?.[0] ?? '';
  expect(cgroups.filter(existsSync)).toHaveLength(9);
  expect(findProcesses(directory, cgroup).join()).toContain('docker-registry');

  process.kill(Number(npm.pid) * (given.target === 'npm' ? 1 : -1), given.signal);

  await waitFor('the data to be deleted', async () => !existsSync(join(directory, 'cgroups')));
  await expect.poll(() => findProcesses(directory, cgroup), { timeout: 60_000 }).toEqual([]);
  expect(cgroups.filter(existsSync)).toEqual([]);
  expect(readdirSync(directory).sort()).toEqual(['logs', 'settings']);
});
