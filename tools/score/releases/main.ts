// Usage: npm run score -- releases --seed N. See README.md.
import { mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Command } from 'commander';
import * as z from 'zod';
import { cacheHome } from '../../conda.ts';
import { ensureRenderers } from '../../gitops/install.ts';
import { exitWithNpm } from '../../node/exit-with-npm.ts';
import { ensureHostPackages } from '../../node/install.ts';
import { writeJson } from '../faults/json-folder.ts';
import { runOnNewNode } from '../faults/new-node.ts';
import { generateCases } from './cases.ts';
import { describeTrial, formatReport, type Run } from './report.ts';
import { ensureServiceLayer } from './service.ts';
import { startTestbed } from './testbed.ts';
import { runTrial } from './trial.ts';

const Flags = z.object({
  seed: z.string().regex(/^[\w-]{1,40}$/, 'Use letters, digits and hyphens.'),
  count: z.coerce.number().int().min(1).max(999),
  faulty: z.coerce.number().min(0).max(1),
  spacing: z.coerce.number().min(0).max(600),
  only: z.array(z.string()).optional(),
  dir: z.string(),
});

const program = new Command('npm run score -- releases')
  .description('Releases services with real traffic on a real node, and scores the verdicts.')
  .requiredOption('--seed <seed>', 'selects the releases')
  .option('--count <releases>', 'number of releases', '100')
  .option('--faulty <share>', 'the share of them that is faulty', '0.2')
  .option('--spacing <seconds>', 'the time between two releases', '9')
  .option('--only <names...>', 'only these cases or kinds, such as release-007 or latency')
  .option('--dir <directory>', 'holds a folder per seed, which a run replaces', join(cacheHome, 'mendgate-releases'));

const log = (message: string): void => console.error(`${new Date().toTimeString().slice(0, 8)} ${message}`);

async function runCases(kubeconfig: string, flags: z.infer<typeof Flags>): Promise<Run> {
  const directory = resolve(flags.dir, `seed-${flags.seed}`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(join(directory, 'servers'), { recursive: true });
  log(`Results are saved in ${directory}`);
  await using testbed = await startTestbed(kubeconfig, join(directory, 'servers'));
  const countReads = await testbed.startCountingReads();
  const results: Omit<Run, 'reads'> = { trials: [], errors: {} };
  const cases = generateCases(flags.seed, flags.count, flags.faulty).filter(
    ({ id, kind }) => flags.only?.some((name) => name === id || name === kind) ?? true,
  );
  const running = cases.map(async (subject, index) => {
    await setTimeout(index * flags.spacing * 1000);
    try {
      const trial = await runTrial(testbed, subject);
      results.trials.push(trial);
      writeJson(join(directory, 'trials'), subject.id, trial);
      log(describeTrial(trial));
    } catch (error) {
      results.errors[subject.id] = (error as Error).message;
      log(`${subject.id} could not be run: ${(error as Error).message}`);
    }
  });
  await Promise.all(running);
  return { ...results, reads: await countReads() };
}

async function main(): Promise<number> {
  const flags = Flags.parse(program.parse().opts());
  // Only a test node sets it. KUBECONFIG is never used.
  const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG;
  if (kubeconfig === undefined) {
    exitWithNpm();
    log('Preparing the image and starting a node');
    ensureHostPackages(['prometheus']);
    ensureRenderers();
    ensureServiceLayer();
    return runOnNewNode(process.argv);
  }
  const run = await runCases(kubeconfig, flags);
  console.log(formatReport(run));
  return Object.keys(run.errors).length > 0 ? 1 : 0;
}

process.exitCode = await main().catch((error: Error) => {
  console.error(error instanceof z.ZodError ? z.prettifyError(error) : error.message);
  return 1;
});
