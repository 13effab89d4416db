// CDK entry point. `cdk synth` bundles the functions and the console first (see cdk.json).
import { readdirSync } from 'node:fs';
import { InvalidContextError } from '../lib/context.ts';
import { assetPaths } from '../lib/paths.ts';
import { createApp } from '../lib/stack.ts';

const built = readdirSync(assetPaths.functions)
  .filter((name) => name.endsWith('.mjs'))
  .map((name) => name.slice(0, -'.mjs'.length));
try {
  createApp({ folder: assetPaths.functions, built, console: assetPaths.console }).app.synth();
} catch (error) {
  // Print configuration errors without a stack trace.
  if (!(error instanceof InvalidContextError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
