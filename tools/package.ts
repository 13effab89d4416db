// Usage: npm run package -- DIRECTORY [--no-cdk]
// Writes an installation that needs only Node.js 26. `npm pack DIRECTORY` turns it into the package that is published.
// `--no-cdk` leaves out the construct and its assets, which a server does not need.
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, globSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import manifest from '../package.json' with { type: 'json' };
import { buildOutdated } from './build.ts';
import { readBuildRecord, targets } from './build-record.js';

const root = dirname(import.meta.dirname);

/** Writes the files of the published package. Its manifest leaves out what only a clone needs. */
export async function writePackage(directory: string, { hasConstruct = true } = {}): Promise<void> {
  await buildOutdated();
  // dist/ also keeps the files of earlier builds.
  const built = Object.values(targets).flatMap((target) =>
    readBuildRecord(target).files.map((name) => relative(root, join(target.folder, name))),
  );
  const sources = globSync(
    manifest.files.filter((pattern) => !/^!?(dist|\.stack)\b/.test(pattern)),
    { cwd: root },
  );
  for (const path of [...sources, ...built]) cpSync(join(root, path), join(directory, path), { recursive: true });
  // It is imported lazily, because the image is built without lib/.
  if (hasConstruct) await (await import('./construct/package.ts')).writeConstruct(directory);
  const checkoutKeys = ['private', 'scripts', 'devDependencies', 'allowScripts', 'scarfSettings'];
  const serverEntryPoints = {
    bin: { mendgate: manifest.bin.mendgate },
    exports: { './package.json': manifest.exports['./package.json'] },
    typesVersions: undefined,
  };
  const published = {
    ...Object.fromEntries(Object.entries(manifest).filter(([key]) => !checkoutKeys.includes(key))),
    ...(!hasConstruct && serverEntryPoints),
  };
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
}

/** The lock file pins the versions. npm drops the entries that these dependencies do not need. */
function installExternals(directory: string): void {
  copyFileSync(join(root, 'package-lock.json'), join(directory, 'package-lock.json'));
  const options = [
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
    '--ignore-scripts',
    '--omit=peer',
    '--loglevel=error',
  ];
  execFileSync('npm', ['install', '--prefix', directory, ...options], { cwd: directory });
}

if (import.meta.main) {
  const { positionals, values } = parseArgs({ allowPositionals: true, options: { 'no-cdk': { type: 'boolean' } } });
  const [directory] = positionals;
  if (directory === undefined || existsSync(directory)) {
    console.error('Name a directory that does not exist yet: npm run package -- DIRECTORY');
    process.exit(2);
  }
  await writePackage(resolve(directory), { hasConstruct: !values['no-cdk'] });
  installExternals(resolve(directory));
  console.log(`Run it with: ${resolve(directory, manifest.bin.mendgate)} start`);
}
