// CLI and library for a local Kubernetes test control plane: etcd, kube-apiserver, kube-controller-manager and
// kube-scheduler, with nodes simulated by KWOK.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { dirPrefix, startControlPlane, stopControlPlane, stopOrphanedControlPlanes } from './control-plane.ts';
import { installControlPlane } from './install.ts';

export { type ApiResponse, createKubeClient, type KubeClient, patchTypes, watch } from './api.ts';
export { type AuditEvent, readAudit } from './audit.ts';
export {
  type ControlPlane,
  type ControlPlaneOptions,
  startControlPlane,
  stopControlPlane,
  stopOrphanedControlPlanes,
} from './control-plane.ts';
export type { Kubeconfigs } from './identities.ts';
export { getRbacGroup, getRoleUser, type Role, roles } from './identities.ts';
export { pollUntil } from './poll.ts';
export { isAlive, readProcessRecord } from './processes.ts';
export { createWorkloadClient, getContainerStatus, isReady, type WorkloadClient } from './workloads.ts';

if (import.meta.main) {
  const defaultDir = join(tmpdir(), `${dirPrefix}cli`);
  const cli = new Command('kube.ts').description('manage a local Kubernetes control plane for tests').exitOverride();
  cli
    .command('install')
    .description('install the programs in the cache, then print their directory')
    .action(() => console.log(installControlPlane()));
  cli
    .command('up')
    .description('start a control plane and print its paths and process IDs as JSON')
    .option('--dir <dir>', 'control plane directory', defaultDir)
    .option('--nodes <count>', 'number of nodes', parseCount, 1)
    .action(async (options: { dir: string; nodes: number }) => {
      // process.exit() runs the exit handler that stops the components.
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(3));
      console.log(JSON.stringify(await startControlPlane({ ...options, detached: true }), null, 2));
    });
  cli
    .command('down')
    .description('stop a control plane and remove its directory')
    .option('--dir <dir>', 'control plane directory', defaultDir)
    .option('--keep', 'keep the directory and its logs', false)
    .option('--stale', 'stop the control planes left by killed test runs instead', false)
    .action(async ({ dir, keep, stale }: { dir: string; keep: boolean; stale: boolean }) =>
      console.log(JSON.stringify(stale ? await stopOrphanedControlPlanes() : await stopControlPlane({ dir, keep }))),
    );
  try {
    await cli.parseAsync();
  } catch (error) {
    const isUsageError =
      error instanceof Error && 'exitCode' in error && 'code' in error && String(error.code).startsWith('commander.');
    if (!isUsageError) console.error(error instanceof Error ? error.message : error);
    process.exitCode = isUsageError ? (error.exitCode === 0 ? 0 : 2) : 3;
  }
}

function parseCount(text: string): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('Must be a positive integer.');
  return value;
}
