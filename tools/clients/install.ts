// Usage: node tools/clients/install.ts CLIENT...
// Installs the programs that a user runs Mendgate's commands with, and prints their directories. Requires micromamba.
import { join } from 'node:path';
import { cacheHome, ensureCondaEnvironment } from '../conda.ts';
import { kubernetesVersion } from '../k8s/install.ts';

const packages = {
  aws: 'awscli=2.36.47',
  docker: 'docker-cli=28',
  kubectl: `kubernetes-client=${kubernetesVersion}`,
};

/**
 * Returns a directory with a client, jq and zsh. The first call installs them in the user's cache.
 *
 * @throws Error with the output of the command that failed.
 */
export function ensureClient(name: keyof typeof packages): string {
  const prefix = join(cacheHome, 'mendgate-clients', packages[name].replace('=', '-'));
  ensureCondaEnvironment(prefix, [packages[name], 'jq', 'zsh']);
  return join(prefix, 'bin');
}

if (import.meta.main)
  for (const name of process.argv.slice(2)) console.log(ensureClient(name as keyof typeof packages));
