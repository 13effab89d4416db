// docs/contributing/testing.md says how to add a record.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { MeasuredFix } from '../../../../../src/contracts/incidents/snapshot.ts';
import { Assessment } from '../../../../../src/contracts/remediation/verification.ts';
import { assess } from '../../../../../src/core/execution/verification/assess.ts';
import { hasEndedByItself } from '../../../../../src/core/execution/verification/credit.ts';
import { hasContributed } from '../../../../../src/core/learning/shared-credit.ts';

const folder = new URL('../../../../fixtures/verdicts/', import.meta.url);
const VerdictRecord = z.strictObject({
  situation: z.string(),
  expected: Assessment.pick({ verdict: true, reason: true }).extend({
    hasEndedByItself: z.boolean().optional(),
    hasContributed: z.boolean().optional(),
  }),
  recorded: MeasuredFix,
});

test.for(readdirSync(folder))('the measurements in %s get the expected verdict', (file) => {
  const { situation, expected, recorded } = VerdictRecord.parse(
    JSON.parse(readFileSync(new URL(file, folder), 'utf8')),
  );
  const assessment = assess(recorded);
  const credit = {
    hasEndedByItself: hasEndedByItself(recorded),
    hasContributed: hasContributed({ ...recorded, ...assessment }),
  };
  expect({ ...assessment, ...credit }, situation).toMatchObject(expected);
});
