// Measures how many injected faults Mendgate's first plan fixes. See README.md.
import { Command, Option } from 'commander';
import { type ControlResult, type Result, runControls, runScenarios } from './run.ts';
import { listRevisions } from './scenario.ts';
import { scenarios } from './scenarios/registry.ts';

/** These need a fix that Mendgate does not have. See README.md. */
const escalated = ['anti-affinity-exceeds-nodes', 'pvc-class-misspelled', 'container-name-reserved'];

const groups: Record<string, (result: Result) => boolean> = {
  'Decided by the real controllers': ({ scenario, hasInput }) => scenario.decidedBy === 'controllers' && !hasInput,
  'Simulated kubelet or network': ({ scenario, hasInput }) => scenario.decidedBy === 'simulation' && !hasInput,
  'The approver entered a value': ({ scenario, hasInput }) => scenario.decidedBy !== 'process' && hasInput,
  'Any new pod fixes it (not in the total)': ({ scenario }) => scenario.decidedBy === 'process',
};

function count(results: readonly Result[]) {
  const recovered = results.filter(({ isRecovered }) => isRecovered);
  return {
    scenarios: results.length,
    recovered: recovered.length,
    causes: new Set(recovered.map(({ cause }) => cause)).size,
    actions: new Set(recovered.map(({ plan }) => plan?.action.id)).size,
    worse: results.filter(({ regressions }) => regressions.length > 0).length,
  };
}

function printResult({
  scenario,
  namespace,
  isRecovered,
  cause = '-',
  plan,
  verdict,
  reason,
  regressions,
}: Result): void {
  console.log(
    `  ${isRecovered ? 'ok  ' : 'MISS'} ${scenario.name.padEnd(37)} ${cause.padEnd(34)} ${plan?.action.id ?? '-'}`,
  );
  if (!isRecovered || verdict !== 'recovered')
    console.log(`       ${namespace}, ${plan?.title ?? 'no plan'}; ${verdict}: ${reason}`);
  for (const regression of regressions) console.log(`       WORSE: ${regression}`);
}

/** Prints the results and returns whether they pass. Every scenario with a known fix must recover. */
function reportResults(results: readonly Result[]): boolean {
  const table: Record<string, object> = {};
  for (const [title, isMember] of Object.entries(groups)) {
    console.log(`\n${title}`);
    results.filter(isMember).forEach(printResult);
    table[title] = count(results.filter(isMember));
  }
  const counted = results.filter(({ scenario }) => scenario.decidedBy !== 'process');
  const total = count(counted);
  const withoutHistory = counted.filter(({ scenario }) => listRevisions(scenario).length === 1);
  console.table({ ...table, Total: total, 'Of these, with no earlier revision': count(withoutHistory) });
  const claimed = results.filter(({ verdict }) => verdict === 'recovered' || verdict === 'looks_healthy');
  const falseClaims = claimed.filter(({ isRecovered }) => !isRecovered).length;
  console.log(`Mendgate reported ${claimed.length} fixes as recovered or healthy, ${falseClaims} of them wrongly.`);
  if (falseClaims > 0 || count(results).worse > 0) return false;
  return results.every(({ scenario, isRecovered }) => isRecovered || escalated.includes(scenario.name));
}

function reportControls(controls: readonly ControlResult[]): boolean {
  const failed = controls.filter(({ survivesRestart, survivesWrongFix }) => !survivesRestart || !survivesWrongFix);
  for (const { scenario, survivesRestart } of failed)
    console.log(`  ${scenario.name} was cleared by ${survivesRestart ? 'the wrong fix' : 'a restart'}`);
  console.log(
    `Controls: ${controls.length - failed.length} of ${controls.length} simulated faults survive a restart and a wrong fix.`,
  );
  return failed.length === 0;
}

const program = new Command('npm run score -- remediation')
  .argument('[names...]', 'Run only the scenarios whose name contains one of these')
  .addOption(new Option('--only <part>', 'Run one part').choices(['fixes', 'controls']))
  .option('--timeout <seconds>', 'How long to follow each incident', Number, 300)
  .option('--keep', 'Keep the logs and the data directory', false)
  .parse();
const { only, timeout, keep } = program.opts<{ only?: string; timeout: number; keep: boolean }>();
const selected = scenarios.filter(
  ({ name }) => program.args.length === 0 || program.args.some((part) => name.includes(part)),
);
if (selected.length === 0)
  program.error(`No scenario matches. Choose from: ${scenarios.map(({ name }) => name).join(', ')}`);
if (!(timeout > 0)) program.error('--timeout must be a positive number of seconds.');

// Exit handlers stop the child processes.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const options = { timeoutMs: timeout * 1000, keep, onProgress: console.error };
if (only !== 'controls' && !reportResults(await runScenarios(selected, options))) process.exitCode = 1;
if (only !== 'fixes' && !reportControls(await runControls(selected, options))) process.exitCode = 1;
