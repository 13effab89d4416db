// @module-tag slow
// recordings.test.ts and snapshots.test.ts check the wording for the incidents that they diagnose.
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import { suggestFixes } from '../../../src/core/planning/suggestions.ts';
import { diagnoseOffline, loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { formatIncidentTitle } from '../../../src/views/incidents/overview.ts';
import { collectReport } from '../../support/aws-reports.ts';
import { repoPath } from '../../support/process/run-cli.ts';
import { expectProse, listDefects } from '../../support/prose.ts';

const { guardrails } = loadConfig(undefined);
const diagnoseRecord = (record: ClusterStateRecord, symptoms = {}) =>
  toDiagnosis(suggestFixes(diagnose(record, symptoms), record, guardrails));

const listFixtures = (folder: string, pattern = /./) =>
  readdirSync(repoPath(`test/fixtures/${folder}`))
    .filter((name) => pattern.test(name))
    .map((name) => `${folder}/${name}`);

test.each([
  'containers[app].command was added',
  'Revert spec.replicas of Deployment db',
  'it was {"name":"DATABASE_URL"}',
  'Follow incident 01KTEST0006622E35DD3E5A100',
  'the event source mapping c3d96823-c137-4f3d-8491-27af262fe430',
  'some errors mention "usr"',
])('"%s" is not prose', (text) => {
  expect(listDefects(text)).not.toEqual([]);
});

describe('the title, Why and Next are prose', () => {
  test.each([
    ...listFixtures('exports'),
    ...listFixtures('faults', /\.tar\.gz$/),
    ...listFixtures('faults/later-looks'),
  ])('for the snapshot %s', async (name) => {
    const snapshot = repoPath(`test/fixtures/${name}`);
    expectProse((await diagnoseOffline({ snapshot }, {}, { plans: false })).diagnosis);
  });

  test.each(readdirSync(repoPath('test/fixtures/aws-reports')))('for the AWS report %s', async (name) => {
    const { record, alerts } = await collectReport(name);
    const diagnosis = diagnoseRecord(record, { alerts });
    expectProse(diagnosis);
    // A title is not cut, and it does not follow the name of a resource with the name of its service.
    expect(formatIncidentTitle({ title: 'An alert', diagnosis })).not.toMatch(
      /…$|: (?:ECS|ElastiCache|Lambda|RDS|SQS) /,
    );
  });
});
