// Investigates one report with the model in the `LLM_*` variables. See README.md.
import { resolve } from 'node:path';
import { Command } from 'commander';
import { startVitest } from 'vitest/node';

const [folder = ''] = new Command('npm run score -- aws-report')
  .argument('<folder>', 'the folder of a report; see tools/score/aws-report/README.md')
  .parse().args;

// The stand-in and the server need a test's life cycle. The usual configuration would remove the `LLM_*` variables.
await startVitest('test', [], {
  config: false,
  root: resolve(import.meta.dirname, '../../..'),
  include: ['test/e2e/models/investigate-report.ts'],
  env: { AWS_REPORT: resolve(folder), MENDGATE_EMBEDDINGS: 'off', MENDGATE_ADDRESS_CHECKS: 'off' },
  experimental: { viteModuleRunner: false, nodeLoader: false },
  disableConsoleIntercept: true,
  testTimeout: 0,
  watch: false,
});
