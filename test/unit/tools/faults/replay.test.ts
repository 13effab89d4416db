// @module-tag slow
// Trials of `npm run score:faults`, with the evidence of a real kubelet. See tools/faults/README.md.
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { readJsonFolder } from '../../../../tools/faults/json-folder.ts';
import { formatReplays, replayTrials } from '../../../../tools/faults/replay.ts';
import { Trial } from '../../../../tools/faults/trial.ts';

const folder = join(import.meta.dirname, '../../../fixtures/faults');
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

// The table includes the faults that Mendgate misses, so that a change in either direction is reviewed.
test('the plans are the expected ones', async () => {
  await expect(`${formatReplays(replays)}\n`).toMatchFileSnapshot(join(folder, 'expected.md'));
});
