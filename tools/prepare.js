// npm's `prepare` script. It builds the package for an installation from a Git URL, for which npm does not run `prepack`.
// It is plain JavaScript, so that an older Node.js reaches the version check.
import { spawnSync } from 'node:child_process';
import { dirname, sep } from 'node:path';
import '../bin/require-node.cjs';

const root = dirname(import.meta.dirname);
const { npm_config_global, npm_config_location, npm_config_install_links, ...env } = process.env;

// npm also runs this script for `npm ci` and `npx mendgate` in a clone, which builds itself when a command needs it.
const isStartedInClone = `${env.INIT_CWD}${sep}`.startsWith(root + sep);
if (isStartedInClone) process.exit(0);

// Without that option, npm installs a link to its temporary clone, deletes the clone, and reports success.
const isGlobal = npm_config_global === 'true' || npm_config_location === 'global';
if (isGlobal && npm_config_install_links !== 'true') {
  console.error('mendgate: a global installation from a Git URL needs --install-links. Add it and try again.');
  process.exit(3);
}

// The three options are not passed on, because they would also apply to the installation of the build tools.
process.exitCode = spawnSync('npm', ['run', 'prepack'], { cwd: root, env, stdio: 'inherit' }).status ?? 1;
