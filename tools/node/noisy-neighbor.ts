// Takes the CPU away from a node's pods, as a busy pod with a far larger CPU request would.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

/** The largest weight of a cgroup. A pod that requests one core has 1,024. */
const cpuShares = 262_144;

/** With fewer loops, the kernel sometimes leaves a core to the other pods. */
const loopsPerCore = 4;

/** The default period in which the kernel enforces a CPU quota. */
const periodMicroseconds = 100_000;

/** A busy node is free again this soon after it is asked to be, or after this process has died. */
const roundMs = 20_000;

/** The exit code of `timeout` if its command ran for the whole time. */
const timedOut = 124;

/** Creates a cgroup beside those of the pods. Stopping the node removes it, with its processes. */
function createGroup(controller: string): string {
  const node = process.env.MENDGATE_TEST_NODE;
  const groups = node ? readFileSync(join(node, 'cgroups'), 'utf8').split('\n') : [];
  const parent = groups.find((path) => path.startsWith(`/sys/fs/cgroup/${controller}/`));
  if (parent === undefined) throw new Error('Only the pods of a test node can be starved. See tools/node/README.md.');
  const group = join(parent, 'kubepods/noisy-neighbor');
  mkdirSync(group, { recursive: true });
  return group;
}

/**
 * Runs busy loops among the pods of the node that this command runs on. Their weight counts only against other pods, so
 * the kubelet, the control plane and the host keep their shares. The loops end in time even if this process dies.
 *
 * @param share - The most that the loops take of all cores together.
 * @throws Error if this command does not run on a test node, or if a loop ends early.
 */
export async function starvePods(durationMs: number, share = 1): Promise<void> {
  const [scheduling, accounting] = [createGroup('cpu'), createGroup('cpuacct')];
  writeFileSync(join(scheduling, 'cpu.shares'), String(cpuShares));
  const quota = share < 1 ? Math.round(share * availableParallelism() * periodMicroseconds) : -1;
  writeFileSync(join(scheduling, 'cpu.cfs_quota_us'), String(quota));
  const script = 'for group; do echo $$ >"$group/cgroup.procs"; done; while :; do :; done';
  async function runLoop(): Promise<void> {
    const args = [String(durationMs / 1000), 'sh', '-ec', script, 'sh', scheduling, accounting];
    const [code] = await once(spawn('timeout', args, { stdio: ['ignore', 'ignore', 'inherit'] }), 'exit');
    if (code !== timedOut) throw new Error(`A busy loop in ${scheduling} ended early, with exit code ${code}.`);
  }
  await Promise.all(Array.from({ length: loopsPerCore * availableParallelism() }, runLoop));
}

/** Takes a share of the CPU from the pods until the result is disposed. A failure ends the process, because no result would count. */
export function keepNodeBusy(share: number): AsyncDisposable {
  let isStopped = false;
  async function run(): Promise<void> {
    while (!isStopped) await starvePods(roundMs, share);
  }
  const running = run();
  return {
    [Symbol.asyncDispose]() {
      isStopped = true;
      return running;
    },
  };
}
