// Usage: npm run score:diagnosis -- [--verbose] [--write]
// Measures diagnosis accuracy on the recorded incidents.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import * as z from 'zod';
import { ClusterStateRecord } from '../src/contracts/diagnosis/cluster-state.ts';
import { analyzers } from '../src/core/diagnosis/analyzers/registry.ts';
import { diagnose } from '../src/core/diagnosis/engine/diagnose.ts';
import {
  diagnoseIncident,
  formatTarget,
  incidentsFolder,
  listHeldOutIncidents,
  listRecordedIncidents,
} from './incidents/dataset.ts';
import { aggregateScores, type Score, scoreIncident, type Totals } from './incidents/score.ts';

const options = new Command('score-diagnosis.ts')
  .option('--verbose', 'list every incident in the development set', false)
  .option('--write', 'write the precision of each cause to src/core/diagnosis/engine/precision.json', false)
  .parse()
  .opts<{ verbose: boolean; write: boolean }>();

const heldOut = listHeldOutIncidents();
const scores: Score[] = [];
for (const name of listRecordedIncidents()) {
  const { incident, diagnosis } = await diagnoseIncident(name);
  scores.push(scoreIncident(name, incident, diagnosis));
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
if (options.write) writePrecision();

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
  for (const finding of scores.flatMap((item) => item.reported)) count(finding.cause, finding.correct);
  for (const { cause, right: correct } of scoreFullStateIncidents()) count(cause, correct);
  const known = new Set(analyzers.map((item) => item.id));
  const lines = [...measured]
    .filter(([cause]) => known.has(cause))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([cause, { right: correct, of: total }]) => `  "${cause}": { "correct": ${correct}, "total": ${total} }`);
  writeFileSync(
    join(import.meta.dirname, '..', 'src/core/diagnosis/engine/precision.json'),
    `{\n${lines.join(',\n')}\n}\n`,
  );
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
      const { diagnosis } = diagnose(ClusterStateRecord.parse(read(folder, 'cluster-state.json')), scope, () => []);
      return diagnosis.findings.map(({ cause, object }) => ({
        cause: cause.id,
        right: expected.has(`${cause.id} ${formatTarget(object)}`),
      }));
    });
}
