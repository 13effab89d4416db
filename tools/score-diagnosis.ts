// Usage: npm run score:diagnosis -- [--verbose] [--write] [--llm [--no-rules]] [--limit COUNT]
//          [--match REGEX] [--degraded [NAME...]]
// Measures diagnosis accuracy on the recorded incidents.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import * as z from 'zod';
import { MendgateError } from '../src/contracts/common/errors.ts';
import { ClusterStateRecord } from '../src/contracts/diagnosis/cluster-state.ts';
import { causes } from '../src/core/causes/registry.ts';
import { diagnose } from '../src/core/diagnosis/diagnose.ts';
import {
  diagnoseIncident,
  formatTarget,
  incidentsFolder,
  listHeldOutIncidents,
  listRecordedIncidents,
} from './incidents/dataset.ts';
import { type Degradation, degradations } from './incidents/degradations.ts';
import { investigateIncident } from './incidents/investigate.ts';
import { aggregateScores, type Score, scoreIncident, type Totals } from './incidents/score.ts';
import { type DegradedScore, scoreDegraded, summarizeDegraded } from './incidents/score-degraded.ts';

const options = new Command('score-diagnosis.ts')
  .option('--verbose', 'list every incident in the development set', false)
  .addOption(
    new Option('--write', 'write the precision of each cause to src/core/diagnosis/precision.json').implies({
      degraded: true,
    }),
  )
  .addOption(new Option('--llm', 'also score the investigation agent with the model in LLM_MODEL').conflicts('write'))
  .option('--no-rules', 'with --llm, hide the rule-based findings to score the model alone')
  .addOption(
    new Option('--limit <count>', 'score only this many evenly spaced incidents')
      .argParser(parseCount)
      .conflicts('write'),
  )
  .addOption(new Option('--match <regex>', 'score only incidents whose name matches').conflicts('write'))
  .addOption(
    new Option(
      '--degraded [names...]',
      'also score with degraded evidence; exits with 1 if a guarantee is broken',
    ).choices(Object.keys(degradations)),
  )
  .parse()
  .opts<{
    verbose: boolean;
    write?: true;
    llm?: true;
    rules: boolean;
    limit?: number;
    match?: string;
    degraded?: true | Degradation[];
  }>();

const heldOut = listHeldOutIncidents();
const scores: Score[] = [];
const llmScores: Score[] = [];
const llmTotals = { runs: 0, failed: 0, tokens: 0, costUsd: 0 };
const allNames = listRecordedIncidents().filter((name) => new RegExp(options.match ?? '').test(name));
const limit = options.limit ?? allNames.length;
for (const name of allNames.filter((_, index) => (index * limit) % allNames.length < limit)) {
  const { incident, diagnosis } = await diagnoseIncident(name);
  scores.push(scoreIncident(name, incident, diagnosis));
  if (options.llm) llmScores.push(scoreIncident(name, incident, await diagnoseWithLlm(name)));
}
const development = scores.filter((item) => !heldOut.has(item.name));

printTotals('Development set', aggregateScores(development));
if (heldOut.size > 0) printTotals('Held-out set', aggregateScores(scores.filter((item) => heldOut.has(item.name))));
const missed = development.filter((item) => listMistakes(item).length > 0);
const listed = options.verbose
  ? development
  : missed.sort((a, b) => listMistakes(b).length - listMistakes(a).length).slice(0, 10);
console.log(
  options.verbose
    ? '\nAll incidents in the development set'
    : `\nWorst results in the development set (${missed.length} with mistakes)`,
);
for (const item of listed)
  console.log([`  ${item.name}`, ...listMistakes(item).map((mistake) => `      ${mistake}`)].join('\n'));
const degradedScores: Score[] = [];
if (options.degraded) {
  console.log('\nDegraded evidence, both sets');
  const selected = options.degraded === true ? (Object.keys(degradations) as Degradation[]) : options.degraded;
  for (const degradation of selected) degradedScores.push(...(await runDegradation(degradation)));
  printTotals('All degraded runs', aggregateScores(degradedScores));
}
if (options.write) writePrecision();
if (options.llm) {
  printTotals('Rules alone, both sets', aggregateScores(scores));
  printTotals(`${options.rules ? 'Rules and LLM' : 'LLM alone'}, both sets`, aggregateScores(llmScores));
  const { runs, failed, tokens, costUsd } = llmTotals;
  console.log(
    `  investigations           ${runs} (${failed} failed), ${tokens} tokens, $${costUsd.toFixed(2)} for priced models`,
  );
}

async function runDegradation(degradation: Degradation): Promise<DegradedScore[]> {
  const results: DegradedScore[] = [];
  for (const score of scores) results.push(await scoreDegraded(score, degradation));
  const { summary, passed } = summarizeDegraded(results);
  if (!passed) process.exitCode = 1;
  console.log(`  ${degradation.padEnd(21)}${summary}`);
  for (const result of results.filter(({ name }) => !heldOut.has(name))) {
    const problem = result.violations[0] ?? (options.verbose && listMistakes(result).length > 0 ? 'missed' : undefined);
    const reported = result.reported.slice(0, 3).map((item) => `${item.cause} of ${item.object} (${item.confidence})`);
    if (problem !== undefined)
      console.log(`      ${result.name}: ${problem}; reported: ${reported.join(', ') || 'nothing'}`);
  }
  return results;
}

function parseCount(text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new InvalidArgumentError('Use a positive integer.');
  return Number(text);
}

async function diagnoseWithLlm(name: string) {
  const { diagnosis, investigation } = await investigateIncident(name, options).catch((error: unknown) => {
    if (!(error instanceof MendgateError)) throw error;
    console.error(`${error.message}. ${error.hint}`);
    process.exit(2);
  });
  if (investigation === undefined) return diagnosis;
  const { status, steps, notes, usage } = investigation;
  llmTotals.runs += 1;
  llmTotals.failed += Number(status === 'failed');
  llmTotals.tokens += usage.total.inputTokens + usage.total.outputTokens;
  llmTotals.costUsd += usage.total.costUsd;
  console.error([`${name}: ${steps.length} steps, $${llmTotals.costUsd.toFixed(2)} so far`, ...notes].join('\n  '));
  return diagnosis;
}

function printTotals(title: string, totals: Totals): void {
  const formatRatio = (share: number): string => share.toFixed(3);
  console.log(`\n${title}: ${totals.incidents} incidents, ${totals.causes} causes`);
  console.log(
    `  exact object and cause   top-1 ${formatRatio(totals.top1)}   top-3 ${formatRatio(totals.top3)}   (mean over causes)`,
  );
  console.log(`  healthy clusters         ${totals.healthyClusters}, false positives ${totals.falsePositives}`);
  console.log(`  evidence gaps reported   ${totals.evidenceGaps.reported} of ${totals.evidenceGaps.total}`);
  console.log(`  wrongly reported healthy ${totals.falseHealthy}`);
  console.log(`  affected named as cause  ${totals.affectedAsCause}`);
  console.log(`  forbidden findings       ${totals.forbidden}`);
  for (const { from, reported, correct } of totals.calibration)
    console.log(
      `  confidence from ${from.toFixed(1)}      ${correct} of ${reported} correct (${formatRatio(correct / reported)})`,
    );
}

function listMistakes(score: Score): string[] {
  const reported =
    score.reported
      .map((item) => `${item.cause} of ${item.object}`)
      .slice(0, 4)
      .join(', ') || 'nothing';
  return [
    ...score.causes
      .filter((item) => !item.top1)
      .map(
        (item) =>
          `${item.top3 ? 'top-3 only' : 'missed'}: ${item.object}, failure mode ${item.modes.join(' or ')}; reported: ${reported}`,
      ),
    ...(score.falsePositives > 0 ? [`false positive: ${reported}`] : []),
    ...(score.gapReported === false ? ['evidence gap not reported'] : []),
    ...score.affectedAsCause.map((item) => `affected object reported as the cause: ${item}`),
    ...score.forbidden.map((item) => `forbidden: ${item}`),
  ];
}

/** Writes the precision of each cause across all incidents, including 001-037. */
function writePrecision(): void {
  const measured = new Map<string, { right: number; of: number }>();
  const count = (cause: string, correct: boolean): void => {
    const found = measured.get(cause) ?? { right: 0, of: 0 };
    measured.set(cause, { right: found.right + Number(correct), of: found.of + 1 });
  };
  for (const finding of [...scores, ...degradedScores].flatMap((item) => item.reported))
    count(finding.cause, finding.correct);
  for (const { cause, right: correct } of scoreFullStateIncidents()) count(cause, correct);
  const known = new Set(causes.map((item) => item.id));
  const lines = [...measured]
    .filter(([cause]) => known.has(cause))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([cause, { right: correct, of: total }]) => `  "${cause}": { "correct": ${correct}, "total": ${total} }`);
  writeFileSync(join(import.meta.dirname, '..', 'src/core/diagnosis/precision.json'), `{\n${lines.join(',\n')}\n}\n`);
}

function scoreFullStateIncidents(): { cause: string; right: boolean }[] {
  const ExpectedDiagnosis = z.object({
    findings: z.array(
      z.object({ object: z.object({ kind: z.string(), namespace: z.string(), name: z.string() }), cause: z.string() }),
    ),
    scope: z.record(z.string(), z.unknown()).optional(),
  });
  const read = (...path: string[]): unknown => JSON.parse(readFileSync(join(incidentsFolder, ...path), 'utf8'));
  return readdirSync(incidentsFolder)
    .filter(
      (folder) => /^\d{3}-/.test(folder) && readdirSync(join(incidentsFolder, folder)).includes('cluster-state.json'),
    )
    .flatMap((folder) => {
      const { findings, scope = {} } = ExpectedDiagnosis.parse(read(folder, 'answer.json'));
      const expected = new Set(findings.map(({ object, cause }) => `${cause} ${formatTarget(object)}`));
      const diagnosis = diagnose(ClusterStateRecord.parse(read(folder, 'cluster-state.json')), scope);
      return diagnosis.findings.map(({ cause, object }) => ({
        cause: cause.id,
        right: expected.has(`${cause.id} ${formatTarget(object)}`),
      }));
    });
}
