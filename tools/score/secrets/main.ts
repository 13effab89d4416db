// Sends log lines through an incident to its messages, and reports what is disclosed or lost. See README.md.
import { resolve } from 'node:path';
import { Command } from 'commander';
import { startVitest } from 'vitest/node';

const [file = ''] = new Command('npm run score -- secrets')
  .argument('<file>', 'JSON lines of the form {line, secret} or {line, meaning}; see tools/score/secrets/README.md')
  .parse().args;

// The server needs a test's life cycle.
await startVitest('test', [], {
  config: false,
  root: resolve(import.meta.dirname, '../../..'),
  include: ['tools/score/secrets/score.ts'],
  env: { LAST_LINES: resolve(file), MENDGATE_EMBEDDINGS: 'off', MENDGATE_ADDRESS_CHECKS: 'off' },
  experimental: { viteModuleRunner: false, nodeLoader: false },
  reporters: ['dot'],
  disableConsoleIntercept: true,
  testTimeout: 0,
  watch: false,
});
