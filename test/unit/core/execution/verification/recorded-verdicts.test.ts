// docs/contributing/testing.md says how to add a record.

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { MeasuredFix } from '../../../../../src/contracts/incidents/snapshot.ts';
import { Assessment, isStillMeasured, mayHaveHelped } from '../../../../../src/contracts/remediation/verification.ts';
import { assess } from '../../../../../src/core/execution/verification/assess.ts';
import { hasEndedByItself } from '../../../../../src/core/execution/verification/credit.ts';

const folder = new URL('../../../../fixtures/verdicts/', import.meta.url);
const VerdictRecord = z.strictObject({
  situation: z.string(),
  expected: Assessment.pick({ verdict: true, reason: true }).extend({
    hasEndedByItself: z.boolean().optional(),
    mayHaveHelped: z.boolean().optional(),
  }),
  recorded: MeasuredFix,
});

const readRecord = (file: string) => VerdictRecord.parse(JSON.parse(readFileSync(new URL(file, folder), 'utf8')));

test.for(readdirSync(folder))('the measurements in %s get the expected verdict', (file) => {
  const { situation, expected, recorded } = readRecord(file);
  const assessment = assess(recorded);
  const credit = {
    hasEndedByItself: hasEndedByItself(recorded),
    mayHaveHelped: mayHaveHelped({ ...recorded, ...assessment }),
  };
  expect({ ...assessment, ...credit }, situation).toMatchObject(expected);
  expect(isStillMeasured(assessment), situation).toBe(false);
});

test('a fix gets no credit if the only failure that was measured directly is a stray one from long before', () => {
  const { recorded } = readRecord('stray-failure-before-the-fix.json');
  const indicators = recorded.indicators.filter(({ kind }) => kind !== 'metric');
  expect(hasEndedByItself({ ...recorded, indicators })).toBe(true);
});

test('a fix without effect shares no credit if its pods were healthy only between crashes', () => {
  const { recorded } = readRecord('ready-pods-behind-a-second-fault.json');
  const health = recorded.indicators.find(({ kind }) => kind === 'availability');
  health?.measurements.push({ from: 94, to: 100, is: 'bad' }, { from: 100, to: 110, is: 'good' });
  expect(mayHaveHelped(recorded)).toBe(false);
});
