import { execFile } from 'node:child_process';
import { delimiter } from 'node:path';

/** Where a user pastes a command. `bin` comes first in the PATH, and `env` is all else that the shell inherits. */
export interface Terminal {
  bin?: string;
  env?: Record<string, string>;
}

/** Runs a rendered command in a real shell, and returns its exit code and what it printed. */
export function paste(command: string | undefined, shell: 'bash' | 'zsh', { bin, env }: Terminal = {}) {
  if (command === undefined) throw new Error('the step has no command');
  const PATH = [bin ?? [], process.env.PATH ?? []].flat().join(delimiter);
  return new Promise<{ code: number; stdout: string; stderr: string; command: string }>((resolve) => {
    const child = execFile(
      shell,
      [shell === 'bash' ? '--norc' : '--no-rcs', '-c', command],
      { env: { PATH, LANG: 'C.UTF-8', ...env } },
      (error, stdout, stderr) => resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr, command }),
    );
    child.stdin?.end();
  });
}

/** A value that a shell, JSON, YAML or jq would change or run if it were not quoted correctly. */
export const awkwardText = `it's "a" $(echo no) \`echo no\` $HOME !! \\(1) \\n %s <&> * ~ é 😀\n\t# second line\u202e\u{e0041}`;
