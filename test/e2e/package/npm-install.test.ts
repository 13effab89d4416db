// What users get from npm itself, in an empty project. npm builds a Git URL in a temporary clone, which takes minutes.
import { copyFileSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { readTemplates } from '../../support/cdk.ts';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';
import { run } from './cdk-app.ts';
import { followPage } from './follow-page.ts';
import { createUser, installation } from './installation.ts';

/** Runs a command with the machine's npm settings, and returns its output if it succeeds. */
async function runOrFail(cwd: string, ...command: string[]): Promise<string> {
  const { code, output } = await run(cwd, command, process.env);
  expect(code, output).toBe(0);
  return output.trim();
}

/** Commits the working tree, with its uncommitted changes, to a new repository, and returns that repository's URL. */
async function commitWorkingTree(): Promise<string> {
  const repository = createTempDir();
  await runOrFail(repository, 'git', 'init', '--bare');
  const git = ['git', '--git-dir', repository, '--work-tree', '.'];
  await runOrFail(repoPath('.'), ...git, 'add', '--all');
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgSign=false', 'gc.auto=0'];
  await runOrFail(repoPath('.'), ...git, ...settings.flatMap((item) => ['-c', item]), 'commit', '-qm', 'Test');
  return `git+file://${repository}`;
}

async function packInstallation(): Promise<string> {
  const directory = createTempDir();
  return join(directory, await runOrFail(directory, 'npm', 'pack', '--silent', installation));
}

/** Lists a package's own files. The name of a chunk has a hash of its content. */
const listFiles = (cwd: string): string[] =>
  globSync(['**', '.stack/**', 'dist/**/.*'], { cwd, exclude: ['node_modules', 'package-lock.json'] }).toSorted();

test.each([
  ['the package', packInstallation],
  ['a Git URL', commitWorkingTree],
])(
  '%s installs no bundled library, runs the demo to a verified fix, and synthesizes the construct',
  { timeout: 20 * 60_000 },
  async (_, createSource) => {
    const app = createTempDir();
    const install = (...specs: string[]) => runOrFail(app, 'npm', 'install', '--prefer-offline', ...specs);
    writeFileSync(join(app, 'package.json'), '{ "type": "module" }');
    await install(await createSource());

    const installed = join(app, 'node_modules/mendgate');
    expect(listFiles(installed)).toEqual(listFiles(installation));
    for (const path of ['dist/sbom.cdx.json', 'dist/THIRD-PARTY-LICENSES.txt'])
      expect(readFileSync(join(installed, path), 'utf8')).toBe(readFileSync(join(installation, path), 'utf8'));
    const unneeded = ['hono', 'react', 'esbuild', 'aws-cdk-lib'];
    expect(unneeded.filter((name) => existsSync(join(app, 'node_modules', name)))).toEqual([]);

    const outputs = await followPage('docs/quick-start.md', createUser({}, join(app, 'node_modules/.bin/mendgate')));
    expect(outputs.get('incidents watch')).toMatch(/incident_closed: recovered/);

    const cdkPackages = [...Object.keys(manifest.peerDependencies), 'cdk-nag'];
    const tested: Record<string, string> = manifest.devDependencies;
    await install(...cdkPackages.map((name) => `${name}@${tested[name]}`));
    copyFileSync(join(import.meta.dirname, 'cdk-app.ts.txt'), join(app, 'app.ts'));
    const { code, output } = await run(app, [process.execPath, 'app.ts'], { CDK_OUTDIR: 'cdk.out' });
    expect(code, output).toBe(0);
    expect(readTemplates(join(app, 'cdk.out'), '**/*').join()).toContain('AWS::StepFunctions::StateMachine');
    expect(await runOrFail(app, 'node_modules/.bin/mendgate-aws', '--help')).toMatch(/^ +check /m);
  },
);
