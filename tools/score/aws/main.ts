// Usage: npm run score -- aws --seed N. See README.md.
import { mkdirSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Command, Option } from 'commander';
import { startMiniStack } from '../../stack/up.ts';
import { readJsonFolder, writeJson } from '../faults/json-folder.ts';
import { createAlarms } from './alarms.ts';
import { type Application, deadlineMs, deploy } from './application.ts';
import { type Case, generateCases } from './cases.ts';
import { formatReport, isFaultRestored, isHealthy, Trial } from './judge.ts';
import { createBaseline, type Responder, startMendgate } from './responder.ts';
import { type StallMonitor, watchStalls } from './stalls.ts';

const options = new Command('npm run score -- aws')
  .requiredOption('--seed <seed>', 'Determines the cases')
  .option('--count <number>', 'Harmful changes. A quarter as many controls are added', Number, 24)
  .option('--stacks', 'Release by deploying a CloudFormation stack. The controls are then faulty code')
  .option('--only <names...>', 'Run only these cases or kinds, and keep the results of the others')
  .option('--watch <seconds>', 'How long a case that still fails may last after its last release', Number, 480)
  .addOption(new Option('--baseline <name>', 'Respond without Mendgate').choices(['revert', 'none']))
  .option('--report', 'Score the saved trials')
  .option('--dir <path>', 'Where results are saved', join(homedir(), '.cache', 'mendgate-aws-faults'))
  .parse()
  .opts<{
    seed: string;
    count: number;
    stacks?: true;
    only?: string[];
    watch: number;
    baseline?: string;
    report?: true;
    dir: string;
  }>();

const directory = resolve(
  options.dir,
  `seed-${options.seed}${options.stacks ? '-stacks' : ''}`,
  options.baseline ?? 'mendgate',
);
const trialFolder = join(directory, 'trials');
const tickMs = 12_000;
/** As in the score `faults`, a verdict may come this long after the last approval. */
const verdictLimitMs = 600_000;
const log = (text: string) => process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);

/** Sends two orders at once in every tick, so that a concurrency of one is too low. */
function sendTraffic(application: Application, orders: Trial['orders']): Disposable {
  // An order has no result if the emulator has stopped before its deadline.
  const send = async () => orders.push(await application.sendOrder());
  return setInterval(() => Promise.allSettled([send(), send()]), tickMs);
}

async function runTrial(
  trial: Trial,
  application: Application,
  endpoint: string,
  responder: Responder,
  stalls: StallMonitor,
): Promise<void> {
  const { subject, states, plans } = trial;
  const { app, harmless, fault, outage, periods } = subject;
  const evaluate = await createAlarms(endpoint, subject, application.apiId, responder.deliver);
  await application.release(harmless.before);
  await setTimeout(120_000);
  // A busy machine can fail some orders, which must not be mistaken for the fault.
  for (const end = Date.now() + 120_000; !isHealthy(trial) && Date.now() < end;) await setTimeout(tickMs);
  states.push(await application.read());
  await application.release({ ...fault, ...harmless.with });
  if (outage) application.partners[outage.partner].fail(outage.mode);
  trial.faultAt = Date.now();
  // The next release comes just before the earliest time at which an alarm can fire.
  await setTimeout(periods === 1 ? 3000 : 55_000);
  await application.release(harmless.after);
  states.push(await application.read());

  // The last approval leaves time for a minute of orders after it has taken effect.
  const settleMs = 80_000 + deadlineMs;
  const lastApproval = Date.now() + options.watch * 1000 - settleMs;
  for (let isOver = false; !isOver;) {
    await setTimeout(tickMs);
    for (const id of await evaluate()) trial.alarms.push({ at: Date.now(), id });
    const isIdle = trial.alarms.length > 0 && (await responder.respond(trial, application, Date.now() < lastApproval));
    const wasRestored = isFaultRestored(trial);
    const state = plans.length > 0 ? await application.read() : states.at(-1);
    if (state && JSON.stringify(state) !== JSON.stringify(states.at(-1))) states.push(state);
    const lastPlan = plans.findLast(({ isApproved }) => isApproved);
    if (lastPlan && !wasRestored && isFaultRestored(trial)) lastPlan.hasRestored = true;
    const hasSettled = Date.now() > (plans.at(-1)?.at ?? Infinity) + settleMs && isHealthy(trial);
    // A recovery needs 45 good requests, which takes minutes at this traffic, so a case that works waits for its verdict.
    const awaitsVerdict = isHealthy(trial) && Date.now() < (lastPlan?.at ?? 0) + verdictLimitMs;
    isOver = (isIdle && hasSettled) || (Date.now() > lastApproval + settleMs && !awaitsVerdict);
  }
  writeJson(trialFolder, app, { ...trial, stallMs: stalls.getLongestMs() });
  log(`${app} (${subject.kind}) has ended`);
}

async function run(cases: readonly Case[]): Promise<void> {
  const servers = join(directory, 'servers');
  const replaced = options.only ? cases.flatMap(({ app }) => [`trials/${app}.json`, `incidents/${app}`]) : ['.'];
  for (const path of ['servers', ...replaced]) rmSync(join(directory, path), { recursive: true, force: true });
  mkdirSync(servers, { recursive: true });
  await using cleanups = new AsyncDisposableStack();
  const { endpoint, close } = await startMiniStack({
    dir: join(servers, 'emulator'),
    script: join(import.meta.dirname, 'ministack_faults.py'),
  });
  cleanups.defer(close);
  const running = [];
  for (const subject of cases) {
    const trial: Trial = {
      subject,
      faultAt: 0,
      orders: [],
      alarms: [],
      states: [],
      plans: [],
      claims: [],
      findings: {},
    };
    running.push({ trial, application: await deploy(endpoint, subject), traffic: cleanups.use(new DisposableStack()) });
  }
  await fetch(`${endpoint}/backdate`, { method: 'POST' });
  log(`Deployed ${cases.length} applications. Results are saved in ${directory}`);
  for (const { trial, application, traffic } of running) {
    traffic.use(sendTraffic(application, trial.orders));
    await setTimeout(tickMs / cases.length);
  }
  const warm = setTimeout(60_000 + 2 * tickMs);
  const responder = cleanups.use(
    options.baseline
      ? createBaseline(options.baseline)
      : await startMendgate(servers, join(directory, 'incidents'), endpoint),
  );
  // Mendgate gets a minute to record the first settings.
  await Promise.all([warm, setTimeout(60_000)]);
  if (!running.some(({ trial }) => trial.orders.some(({ isComplete }) => isComplete)))
    throw new Error(`No order was completed before the faults. See the emulator's log in ${servers}.`);
  await fetch(`${endpoint}/backfill`, { method: 'POST' });
  log('The releases begin');
  const stalls = cleanups.use(watchStalls(endpoint));
  const trials = running.map(async ({ trial, application, traffic }, index) => {
    using _ = traffic;
    await setTimeout(index * 2000);
    await runTrial(trial, application, endpoint, responder, stalls).catch((error) => {
      process.exitCode = 1;
      log(`${trial.subject.app} has no result: ${error.stack}`);
    });
  });
  await Promise.all(trials);
}

const isChosen = ({ app, kind }: Case) => options.only?.some((name) => name === app || name === kind) ?? true;
if (!options.report) await run(generateCases(options.seed, options.count, options.stacks).filter(isChosen));
process.stdout.write(formatReport([...readJsonFolder(trialFolder, Trial).values()]));
