// @module-tag slow
// Trials of `npm run score -- faults`, with the evidence of a real kubelet. See tools/score/faults/README.md.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test } from 'vitest';
import { restoresHistory } from '../../../../../src/contracts/changes/revert.ts';
import { IncidentSnapshot } from '../../../../../src/contracts/incidents/snapshot.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { suggestFixes } from '../../../../../src/core/planning/suggestions.ts';
import { translateExport } from '../../../../../src/runtime/local/earlier-exports.ts';
import { readJsonFolder } from '../../../../../tools/score/faults/json-folder.ts';
import { formatReplays, replayTrials } from '../../../../../tools/score/faults/replay.ts';
import { Trial } from '../../../../../tools/score/faults/trial.ts';

const folder = join(import.meta.dirname, '../../../../fixtures/faults');
let replays: Awaited<ReturnType<typeof replayTrials>>;
beforeAll(async () => {
  replays = await replayTrials(folder, readJsonFolder(folder, Trial));
});

test('a fault that was fixed still gets a plan for the right object', () => {
  const fixed = replays.filter(({ recorded }) => recorded.recovered);
  expect(fixed).not.toEqual([]);
  expect(fixed.filter(({ plan, rightObject }) => plan === undefined || !rightObject)).toEqual([]);
});

test('a control gets no plan', () => {
  const controls = replays.filter(({ id }) => id.startsWith('control'));
  expect(new Set(controls.map(({ plan }) => plan))).toEqual(new Set([undefined]));
});

test('a deliberate change is not recommended for undoing without a question', () => {
  const deliberate = replays.filter(({ subject }) => subject.isOutageIntended);
  expect(deliberate).not.toEqual([]);
  expect(deliberate.filter(({ plan, warnings }) => plan && !warnings.join().includes('been intended'))).toEqual([]);
});

// Exported incidents, minutes into a fault that followed a harmless release. A trial records only the first look.
const laterLooks = join(folder, 'later-looks');
test.each(readdirSync(laterLooks))('a later look does not undo the harmless release in %s', (name) => {
  const json = gunzipSync(readFileSync(join(laterLooks, name))).toString();
  const { evidence, alerts, guardrails } = IncidentSnapshot.parse(translateExport(JSON.parse(json)));
  const { findings } = suggestFixes(diagnose(evidence, { alerts }), evidence, guardrails);
  const fixes = findings.flatMap(({ actions }) => actions).filter(({ executable }) => executable);
  expect(findings).not.toEqual([]);
  expect(fixes.filter(({ id }) => restoresHistory(id))).toEqual([]);
});

// The table includes the faults that Mendgate misses, so that a change in either direction is reviewed.
test('the plans are the expected ones', async () => {
  await expect(`${formatReplays(replays)}\n`).toMatchFileSnapshot(join(folder, 'expected.md'));
});
