import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheHome, ensureCondaEnvironment, runInstaller } from '../conda.ts';
import { ensureFunctionNode } from './function-node.ts';

const requirements = join(import.meta.dirname, 'requirements.txt');
const pom = join(import.meta.dirname, 'pom.xml');
/** LocalStack needs aws-sam-translator, which requires pydantic 2.13, and that has no build for Python 3.15. */
const pythonVersion = readFileSync(join(import.meta.dirname, '.python-version'), 'utf8').trim();
const condaPackages = [`python=${pythonVersion}`, 'pip', 'openjdk=25'];

/**
 * Installs LocalStack, DynamoDB Local and their runtimes in the user's cache. Requires micromamba and Maven.
 *
 * @throws Error with the output of the command that failed.
 */
export function ensureLocalStack(): { python: string; java: string; jars: string; node: string } {
  const versions = hash('sha256', `${condaPackages}${readFileSync(requirements)}${readFileSync(pom)}`).slice(0, 16);
  const prefix = join(cacheHome, 'mendgate-localstack', versions);
  const python = join(prefix, 'bin', 'python');
  const jars = join(prefix, 'dynamodb');
  ensureCondaEnvironment(prefix, condaPackages, () => {
    // Few of the modules are ever imported, so compiling them all would waste a minute.
    const pipFlags = ['--quiet', '--no-deps', '--require-hashes', '--no-compile'];
    runInstaller(python, ['-m', 'pip', 'install', ...pipFlags, '-r', requirements]);
    runInstaller('mvn', ['-q', '-B', '-f', pom, 'dependency:copy-dependencies', `-DoutputDirectory=${jars}`]);
  });
  return { python, java: join(prefix, 'lib', 'jvm', 'bin', 'java'), jars, node: ensureFunctionNode() };
}

if (import.meta.main) ensureLocalStack();
