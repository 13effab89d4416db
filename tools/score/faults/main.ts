// Usage: npm run score -- faults --help
import { dirname, join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import * as z from 'zod';
import { cacheHome } from '../../conda.ts';
import { exitWithNpm } from '../../node/exit-with-npm.ts';
import { ensureLayers } from './applications/images.ts';
import { allApplications } from './applications/registry.ts';
import { DefaultFamily, Family } from './case.ts';
import { Disturbance } from './disturbances/schedule.ts';
import { listCaseIds, needsVariations } from './generator.ts';
import { compareResponders, formatComparison } from './model/comparison.ts';
import { startModelProxy } from './model/proxy.ts';
import { serveModel } from './model/relay.ts';
import { runOnNewNode } from './new-node.ts';
import { formatReplays, replayTrials } from './replay.ts';
import { buildReport, formatReport } from './report.ts';
import { baselines } from './responders/baselines.ts';
import {
  getTrialFolder,
  hasLateAlert,
  isSoakRemaining,
  listRemainingCases,
  modelResponders,
  type ResponderName,
  type RunOptions,
  readSoak,
  readTrials,
  runCases,
  setTrialsAside,
} from './run.ts';
import { formatSoak } from './soak.ts';
import { ensureVariationLayers } from './variations/servers.ts';

const families = Family.options.join('|');

const Flags = z.object({
  seed: z.string().regex(/^[\w-]{1,40}$/, 'Use letters, digits and hyphens.'),
  count: z.coerce.number().int().min(1).max(499),
  only: z
    .array(z.string().regex(new RegExp(`^(?:${families})-(?!000)\\d{3}$`), 'Name cases such as compound-007.'))
    .optional(),
  family: z.array(
    z
      .string()
      .regex(
        new RegExp(`^(?:${families})(?:=[0-4]?\\d{1,2})?$`),
        `Use ${families}, with an optional =COUNT below 500.`,
      ),
  ),
  focus: z.string().optional(),
  varied: z.boolean().optional(),
  soak: z.coerce.number().int().min(3).max(1440).optional(),
  disturb: z.union([z.literal(true), Disturbance.shape.kind]).optional(),
  busy: z.boolean().optional(),
  readOnly: z.boolean().optional(),
  again: z.boolean().optional(),
  quiet: z.coerce.number().int().min(0).max(480),
  concurrency: z.coerce.number().int().min(1).max(24),
  dir: z.string(),
  format: z.enum(['text', 'json']),
  baseline: z.array(z.enum(Object.keys(baselines) as (keyof typeof baselines)[])).optional(),
  llm: z.boolean().optional(),
  history: z.boolean(),
  rules: z.boolean(),
  report: z.boolean().optional(),
  replay: z.boolean().optional(),
});

const program = new Command('npm run score -- faults')
  .description(
    'Generates faults on a real node, lets Mendgate respond, and judges the result. See tools/score/faults/README.md.',
  )
  .requiredOption('--seed <seed>', 'selects the faults')
  .option('--count <cases>', 'number of cases of each family', '20')
  .option('--family <names...>', 'only these families, such as compound or no-change=5', DefaultFamily.options)
  .option('--only <cases...>', 'only these cases, such as compound-007')
  .addOption(
    new Option('--focus <application>', 'give it every third case of no-change').choices(
      allApplications.map(({ name }) => name),
    ),
  )
  .addOption(
    new Option(
      '--varied',
      'the cases from 501 on, which have an Ingress, an alert on a queue or unusual logs',
    ).conflicts('focus'),
  )
  .option('--soak <minutes>', 'also let detection watch healthy, noisy applications for this long')
  .addOption(
    new Option('--disturb [kind]', 'starve the pods of CPU, or stop Prometheus, during each verification')
      .choices(Disturbance.shape.kind.options)
      .conflicts(['soak', 'llm', 'baseline', 'history']),
  )
  .addOption(
    new Option('--busy', "let other work take half of the node's CPU throughout").conflicts(['disturb', 'soak']),
  )
  .option('--read-only', 'give Mendgate no write access to the cluster, so that the approver runs its commands')
  .addOption(new Option('--again', 'also run the cases that have a result').conflicts(['report', 'replay']))
  .option('--quiet <seconds>', 'how long a trial waits for a later plan while the application is unhealthy', '210')
  .option('--concurrency <cases>', 'cases that run at once', '20')
  .option(
    '--dir <directory>',
    'holds a folder per seed, from which a run continues',
    join(cacheHome, 'mendgate-faults'),
  )
  .option('--format <format>', 'text or json', 'text')
  .option('--llm', 'give Mendgate the model in the LLM_* variables')
  .addOption(
    new Option('--baseline <names...>', 'respond without Mendgate').choices(Object.keys(baselines)).conflicts('llm'),
  )
  .addOption(
    new Option('--no-history', 'turn the change history off, or leave it out of a replay').conflicts([
      'llm',
      'baseline',
    ]),
  )
  .option('--no-rules', 'turn the rules for specific causes off in a replay')
  .option('--report', 'only report the finished cases')
  .addOption(
    new Option('--replay', 'only diagnose and plan the saved evidence again').conflicts(['report', 'baseline']),
  );

const log = (message: string): void => console.error(`${new Date().toTimeString().slice(0, 8)} ${message}`);

const getModelSocket = (nodeDirectory: string): string => join(dirname(nodeDirectory), 'llm.sock');

function readModelUrl(): string {
  const { LLM_MODEL, LLM_BASE_URL = '' } = process.env;
  if (!LLM_MODEL || !URL.canParse(LLM_BASE_URL))
    throw new Error('--llm and --baseline shell need LLM_MODEL and LLM_BASE_URL. See docs/guides/connect-llm.md.');
  return LLM_BASE_URL;
}

/** Prepares what these cases need, and runs this command again on a new node. */
function continueOnNode(ids: readonly string[], modelUrl: string | undefined): Promise<number> {
  exitWithNpm();
  log('Preparing the images and starting a node');
  ensureLayers();
  if (ids.some(needsVariations)) ensureVariationLayers();
  return runOnNewNode(
    process.argv.filter((argument) => argument !== '--again'),
    async (directory) => (modelUrl === undefined ? undefined : serveModel(getModelSocket(directory), modelUrl)),
  );
}

function printReports(options: RunOptions, format: 'text' | 'json'): void {
  const reports = options.responders.map(
    (name) => [name, buildReport([...readTrials(options, name).values()])] as const,
  );
  const soak = readSoak(options);
  const sections = reports
    .filter(([, { cases }]) => cases.length > 0)
    .map(([name, report]) => `## ${name}\n\n${formatReport(report)}`);
  const compared = options.responders.some((name) => modelResponders.includes(name)) ? modelResponders : [];
  const comparison = compareResponders(
    Object.fromEntries(compared.map((name) => [name, [...readTrials(options, name).values()]])),
  );
  if (comparison.length > 0) sections.push(`## Side by side\n\n${formatComparison(comparison)}`);
  if (soak) sections.push(`## Soak\n\n${formatSoak(soak)}`);
  if (format === 'json') console.log(JSON.stringify({ ...Object.fromEntries(reports), comparison, soak }, null, 2));
  else console.log(sections.join('\n\n'));
}

function getMendgateName({ disturb, llm, history, replay }: z.infer<typeof Flags>): ResponderName {
  if (disturb) return 'mendgate-disturbed';
  if (llm) return 'mendgate-llm';
  return history || replay ? 'mendgate' : 'mendgate-no-history';
}

async function main(): Promise<number> {
  const flags = Flags.parse(program.parse().opts());
  const { seed, concurrency, dir, format, baseline, llm, history, rules, report, replay, disturb } = flags;
  if (!rules && !replay) throw new Error('--no-rules needs --replay.');
  const mendgate = getMendgateName(flags);
  const responders = [...new Set<ResponderName>(baseline ?? [mendgate])];
  const counts = flags.family
    .map((text) => text.split('='))
    .map(([name, count = flags.count]) => [name, Number(count)]);
  // A case of `leave-alone` has no right fix, and a late alert would delay the disturbance for all other cases.
  const isSuitable = (id: string) => !disturb || !(id.startsWith('leave-alone') || hasLateAlert(seed, id, flags.focus));
  const ids = [...new Set(flags.only ?? listCaseIds(Object.fromEntries(counts), flags.varied).filter(isSuitable))];
  const directory = resolve(dir, `seed-${seed}`);
  const options: RunOptions = {
    seed,
    focus: flags.focus,
    soakMinutes: flags.soak,
    disturbanceKinds: disturb === true ? Disturbance.shape.kind.options : disturb && [disturb],
    isReadOnly: flags.readOnly,
    isBusy: flags.busy,
    ids,
    responders,
    directory,
    concurrency,
    quietMs: flags.quiet * 1000,
  };
  if (flags.again) setTrialsAside(options);
  if ((replay || (report && !readSoak(options))) && responders.every((name) => readTrials(options, name).size === 0))
    throw new Error(`${options.directory} has no trials of ${responders.join(' or ')}. Check --seed and --dir.`);
  if (replay) {
    const replays = await replayTrials(
      join(options.directory, getTrialFolder(options, mendgate)),
      readTrials(options, mendgate),
      {
        history,
        rules,
      },
    );
    console.log(format === 'json' ? JSON.stringify(replays, null, 2) : formatReplays(replays));
    return 0;
  }
  if (!report && (listRemainingCases(options).length > 0 || isSoakRemaining(options))) {
    const modelUrl = llm || baseline?.includes('shell') ? readModelUrl() : undefined;
    // Only a test node sets these. KUBECONFIG is never used.
    const { MENDGATE_TEST_KUBECONFIG: kubeconfig, MENDGATE_TEST_NODE: node = '' } = process.env;
    if (kubeconfig === undefined) return continueOnNode(ids, modelUrl);
    const model = modelUrl === undefined ? undefined : await startModelProxy(getModelSocket(node), modelUrl, log);
    if (model) process.env.LLM_BASE_URL = model.url;
    log(`Results are saved in ${options.directory}`);
    await runCases(kubeconfig, options, log, model);
  }
  printReports(options, format);
  const remaining = listRemainingCases(options).length;
  if (remaining > 0) log(`${remaining} cases have not finished. Run the command without --report to continue.`);
  return (remaining > 0 || isSoakRemaining(options)) && !report ? 1 : 0;
}

process.exitCode = await main().catch((error: Error) => {
  console.error(error instanceof z.ZodError ? z.prettifyError(error) : error.message);
  return 1;
});
