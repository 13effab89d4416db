import { join } from 'node:path';
import { localStackNodeVersion } from '../../lib/lambda/node-version.ts';
import { cacheHome, ensureCondaEnvironment } from '../conda.ts';

/**
 * Installs the version of Node.js on which LocalStack runs the functions, and returns its path. Requires micromamba.
 *
 * @throws Error with the output of the command that failed.
 */
export function ensureFunctionNode(): string {
  const prefix = join(cacheHome, 'mendgate-localstack', `node-${localStackNodeVersion}`);
  ensureCondaEnvironment(prefix, [`nodejs=${localStackNodeVersion}`]);
  return join(prefix, 'bin', 'node');
}
