import { spawnSync } from 'node:child_process';

/** The options of `unshare` that isolate LocalStack and the command that uses it. */
export const unshareFlags = ['--map-root-user', '--net', '--pid', '--mount-proc', '--fork', '--kill-child'];

/** Returns why this machine cannot run LocalStack, or undefined if it can. */
export function findUnsupportedReason(): string | undefined {
  if (spawnSync('unshare', [...unshareFlags, 'ip', 'link', 'add', 'type', 'veth']).status !== 0)
    return 'it needs Linux with iproute2 and permission to create user and network namespaces';
  const missing = ['micromamba', 'mvn'].find((program) => spawnSync(program, ['--version']).status !== 0);
  return missing && `it needs ${missing}`;
}
