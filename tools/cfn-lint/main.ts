// Usage: node tools/cfn-lint/main.ts [ASSEMBLY]
// Runs cfn-lint on the templates of a cloud assembly, by default that of the last `cdk synth`. Installs it on first use.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { assetPaths } from '../../lib/paths.ts';
import { ensureVenv } from '../stack/venv.ts';

/** The CDK adds `DependsOn` entries that a reference already implies. */
const ignoredRules = ['W3005'];

const python = ensureVenv({
  python3: process.env.PYTHON ?? 'python3',
  requirements: join(import.meta.dirname, 'requirements.txt'),
});
const [assembly = '.stack/cdk.out'] = process.argv.slice(2);
const args = ['--template', `${assembly}/**/*.template.json`, '--ignore-checks', ...ignoredRules];
const { status } = spawnSync(python, ['-c', 'from cfnlint.runner import main; main()', ...args], {
  cwd: assetPaths.root,
  stdio: 'inherit',
});
process.exitCode = status ?? 1;
