import { join } from 'node:path';
import { readLayerConfig } from '../src/adapters/filesystem/default-config.ts';
import { readTextFile } from '../src/adapters/shared/limited-file.ts';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { parseConfiguration } from '../src/shared/configuration/parse.ts';
import { InvalidContextError } from './context.ts';
import { assetPaths } from './paths.ts';

/**
 * Reads and checks the document that the option `configuration` names.
 *
 * @throws InvalidContextError with the line and key of each problem.
 */
export function readConfiguration(path: string) {
  try {
    const text = readTextFile(path);
    const defaults = readLayerConfig(join(assetPaths.layers, 'default-config'));
    return { text, defaults, ...parseConfiguration(text, path, defaults) };
  } catch (cause) {
    const reference = locateDocs('docs/reference/configuration.md');
    const message = `configuration: cannot use ${path}:\n  ${(cause as Error).message}\nSee ${reference}.`;
    throw new InvalidContextError(message, { cause });
  }
}
