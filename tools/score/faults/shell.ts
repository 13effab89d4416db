import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import * as z from 'zod';

/** How a script ended. `output` has both streams, as a terminal would show them. */
export const ShellResult = z.strictObject({
  /** Null if it was stopped after a minute. */
  exitCode: z.int().nullable(),
  output: z.string(),
});
export type ShellResult = z.infer<typeof ShellResult>;

/** Runs a script with `bash`, without a terminal or input. Its only credentials are those of the kubeconfig. */
export function runInShell(script: string, kubeconfig: string): Promise<ShellResult> {
  const home = dirname(kubeconfig);
  const env = { PATH: process.env.PATH, HOME: home, KUBECONFIG: kubeconfig };
  return new Promise((resolve) => {
    const args = ['-c', `exec 2>&1 </dev/null\n${script}`];
    const shell = execFile('bash', args, { env, cwd: home, timeout: 60_000 }, (_, output) =>
      resolve({ exitCode: shell.exitCode, output }),
    );
  });
}
