// Usage: npm run package -- DIRECTORY
// Writes an installation that needs only Node.js 24: the npm package and the dependencies that are not bundled.
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import manifest from '../package.json' with { type: 'json' };
import { bundleOptions } from './build.ts';

const root = dirname(import.meta.dirname);

function runNpm(cwd: string, ...args: string[]): string {
  return execFileSync('npm', [...args, '--ignore-scripts', '--loglevel=error'], { cwd, encoding: 'utf8' });
}

/** Lists the chunks and license files that the entry points refer to. dist/ also keeps those of earlier builds. */
function listCurrentChunks(): Set<string> {
  const files = new Set(Object.keys(bundleOptions.entryPoints).map((name) => `dist/${name}.js`));
  // The loop also visits the files that it adds.
  for (const file of files)
    for (const [name] of readFileSync(join(root, file), 'utf8').matchAll(
      /(?<=[/ ])[\w.-]+-[A-Z0-9]{8}\.js(\.LEGAL\.txt)?/g,
    ))
      files.add(`dist/chunks/${name}`);
  return files;
}

function copyPackedFiles(target: string): void {
  const current = listCurrentChunks();
  const packed: Record<string, { files: { path: string }[] }> = JSON.parse(runNpm(root, 'pack', '--dry-run', '--json'));
  for (const { path } of Object.values(packed).flatMap(({ files }) => files))
    if (current.has(path) || !path.startsWith('dist/chunks/')) cpSync(join(root, path), join(target, path));
}

/** The lock file pins the versions. npm drops the entries that these dependencies do not need. */
function installExternals(target: string): void {
  const { name, version, license, type, bin, dependencies } = manifest;
  writeFileSync(
    join(target, 'package.json'),
    JSON.stringify({ name, version, license, type, bin, dependencies }, null, 2),
  );
  copyFileSync(join(root, 'package-lock.json'), join(target, 'package-lock.json'));
  runNpm(target, 'install', '--prefix', target, '--prefer-offline', '--no-audit', '--no-fund');
}

const [directory] = process.argv.slice(2);
if (directory === undefined || existsSync(directory)) {
  console.error('Name a directory that does not exist yet: npm run package -- DIRECTORY');
  process.exit(2);
}
copyPackedFiles(resolve(directory));
installExternals(resolve(directory));
console.log(`Run it with: ${resolve(directory, manifest.bin.mendgate)} start`);
