// Usage: node tools/opensearch/install.ts
// Installs OpenSearch, its k-NN plugin and a JDK in the user's cache, and prints the directory. Requires micromamba.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheHome, ensureCondaEnvironment, runInstaller } from '../conda.ts';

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
  const prefix = join(cacheHome, 'mendgate-opensearch', version);
  ensureCondaEnvironment(prefix, [`opensearch=${version}`, 'openjdk=25'], () => {
    // The conda package has no plugins.
    const plugin = join(prefix, openSearchHome, 'plugins', 'opensearch-knn');
    const archive = join(prefix, `opensearch-knn-${version}.0.zip`);
    mkdirSync(plugin, { recursive: true });
    runInstaller('mvn', ['-q', '-B', 'dependency:copy', `-Dartifact=${pluginArtifact}`, `-DoutputDirectory=${prefix}`]);
    runInstaller(join(prefix, javaHome, 'bin', 'jar'), ['xf', archive], plugin);
  });
  return prefix;
}

if (import.meta.main) console.log(ensureOpenSearch());
