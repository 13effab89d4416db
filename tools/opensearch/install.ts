// Usage: node tools/opensearch/install.ts
// Installs OpenSearch, its k-NN plugin and a JDK in the user's cache, and prints the directory. Requires micromamba.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { withFileLock } from '../file-lock.js';

const version = '3.5.0';
const pluginArtifact = `org.opensearch.plugin:opensearch-knn:${version}.0:zip`;

/** The location of OpenSearch, relative to the installation. */
export const openSearchHome = join('libexec', 'opensearch');
/** The location of the JDK, relative to the installation. */
export const javaHome = join('lib', 'jvm');

/**
 * Returns the directory of a conda environment with OpenSearch. The first call downloads about 500 MB.
 *
 * @throws Error with the output of the command that failed.
 */
export function ensureOpenSearch(): string {
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'mendgate-opensearch');
  const prefix = join(cache, version);
  const marker = join(prefix, 'installed');
  mkdirSync(cache, { recursive: true });
  return withFileLock(join(cache, 'lock'), 'installing OpenSearch', () => {
    if (existsSync(marker)) return prefix;
    rmSync(prefix, { recursive: true, force: true });
    const packages = [`opensearch=${version}`, 'openjdk>=21'];
    run('micromamba', ['create', '-qy', '-p', prefix, '--override-channels', '-c', 'conda-forge', ...packages], cache);
    // The conda package has no plugins.
    const plugin = join(prefix, openSearchHome, 'plugins', 'opensearch-knn');
    const archive = join(prefix, `opensearch-knn-${version}.0.zip`);
    mkdirSync(plugin, { recursive: true });
    run('mvn', ['-q', '-B', 'dependency:copy', `-Dartifact=${pluginArtifact}`, `-DoutputDirectory=${prefix}`], cache);
    run(join(prefix, javaHome, 'bin', 'jar'), ['xf', archive], plugin);
    writeFileSync(marker, '');
    return prefix;
  });
}

function run(command: string, args: readonly string[], cwd: string): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, encoding: 'utf8' });
  if (status === 0) return;
  const output = `${error?.message ?? ''}${stdout ?? ''}${stderr ?? ''}`.trim();
  throw new Error(
    `${command} ${args.join(' ')} failed. Installing OpenSearch requires micromamba and Maven:\n${output}`,
  );
}

if (import.meta.main) console.log(ensureOpenSearch());
