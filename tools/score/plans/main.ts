// Usage: npm run score -- plans [--verbose] [--no-history] [--by-source [--variants] [--runs FOLDER...]]
// Measures how many causes and recorded incidents get a fix. Plans count only if plan-reviews.json accepts them.
import { Command } from 'commander';
import { listKnownCauses } from '../../../src/core/planning/cause-catalog.ts';
import { incidentsFolder, listHeldOutIncidents, listRecordedIncidents } from '../diagnosis/dataset.ts';
import { loadIncident } from '../diagnosis/replay.ts';
import { planReplay, withoutHistory } from './plan.ts';
import { type PlanScore, scorePlans } from './score.ts';
import { formatSources, judgeAllPlans } from './sources.ts';

const options = new Command('npm run score -- plans')
  .option('--verbose', 'list every unhealthy incident in the development set', false)
  .option('--no-history', 'hide earlier revisions, so that values must come from other evidence')
  .option('--by-source', 'count the plans that help, by the rule that proposed them', false)
  .option('--variants', 'with --by-source, also add harmless releases and unrelated errors to each input', false)
  .option('--runs <folders...>', 'with --by-source, also replay these results of the scorer faults', [])
  .parse()
  .opts<{ verbose: boolean; history: boolean; bySource: boolean; variants: boolean; runs: string[] }>();

const heldOut = listHeldOutIncidents();

if (options.bySource) {
  const judged = await judgeAllPlans(options);
  for (const { input, variant, source, title, helps } of options.verbose ? judged : [])
    if (!heldOut.has(input) && (variant === undefined || !helps))
      console.log([helps ? 'helps' : 'wrong', source, variant ? `${input} + ${variant}` : input, title].join(' | '));
  console.log(formatSources(judged));
  process.exit();
}

const results: PlanScore[] = [];
for (const name of listRecordedIncidents()) {
  const replay = loadIncident(incidentsFolder, name);
  const plans = await planReplay(options.history ? replay : await withoutHistory(replay));
  const score = scorePlans(name, replay.incident, plans, options.history);
  const { outcome, isRegression, description, summary } = score;
  results.push(score);
  if (isRegression || (options.verbose && outcome !== 'healthy' && !heldOut.has(name)))
    console.log(`${name}: ${outcome}\n  ${description}\n  ${summary}`);
}

function printTotals(title: string, scored: typeof results): void {
  const count = (wanted: PlanScore['outcome']) => scored.filter(({ outcome }) => outcome === wanted).length;
  const healthy = count('healthy') + count('planned although healthy');
  const unhealthy = scored.length - healthy;
  console.log(
    `\n${title}: ${unhealthy} unhealthy, ${healthy} healthy (${count('planned although healthy')} with a plan)`,
  );
  for (const outcome of ['fixed', 'not fixed', 'not reviewed', 'no plan'] as const)
    console.log(`  ${outcome.padEnd(14)}${count(outcome)} (${((100 * count(outcome)) / unhealthy).toFixed(1)}%)`);
}

const causes = listKnownCauses();
const fixable = causes.filter(({ actions }) => actions.some(({ executable }) => executable));
console.log(`\nCauses with an executable action: ${fixable.length} of ${causes.length}`);
printTotals('All incidents', results);
printTotals(
  'Held-out set',
  results.filter(({ name }) => heldOut.has(name)),
);
process.exitCode = results.some(({ isRegression }) => isRegression) ? 1 : 0;
