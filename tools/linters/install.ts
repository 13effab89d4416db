// Usage: node tools/linters/install.ts
// Installs Ruff and ShellCheck in the user's cache, and prints their paths. Requires Python and micromamba.
import { dirname, join } from 'node:path';
import { cacheHome, ensureCondaEnvironment } from '../conda.ts';
import { ensureVenv } from '../stack/venv.ts';

const shellCheckVersion = '0.11.0';

/** Returns the path of `ruff`. The first call downloads it from PyPI. */
export function ensureRuff(): string {
  const requirements = join(import.meta.dirname, 'requirements.txt');
  return join(dirname(ensureVenv({ python3: process.env.PYTHON ?? 'python3', requirements })), 'ruff');
}

/** Returns the path of `shellcheck`. The first call downloads it from conda-forge. */
export function ensureShellCheck(): string {
  const prefix = join(cacheHome, 'mendgate-shellcheck', shellCheckVersion);
  ensureCondaEnvironment(prefix, [`shellcheck=${shellCheckVersion}`]);
  return join(prefix, 'bin', 'shellcheck');
}

if (import.meta.main) console.log(`${ensureRuff()}\n${ensureShellCheck()}`);
