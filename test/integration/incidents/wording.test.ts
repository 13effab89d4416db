// @module-tag slow
// What a user reads first must be prose, for every recording. Quotes and diffs have the exact values.
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import type { OverviewFacts } from '../../../src/core/incidents/overview/facts.ts';
import { buildOverview } from '../../../src/core/incidents/overview/overview.ts';
import { suggestFixes } from '../../../src/core/planning/suggestions.ts';
import { diagnoseOffline, loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { collectIncident, incidentsFolder, listRecordedIncidents } from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import { collectReport } from '../../support/aws-reports.ts';
import { repoPath } from '../../support/process/run-cli.ts';

const notProse = {
  'a field path': /\w\[[^\]]*\]|(?<![\w./-])(?:spec|metadata|data|status|resources)\.[a-z]|\b[a-z]+[A-Z]\w*\.[a-z]/,
  JSON: /[{[]"|":/,
  'an internal ID': /[\da-f]{8}-[\da-f]{4}-|[\da-f]{20}|\b[\dA-Z]{16,}\b|\bsecret:|\b[eK]\d{1,2}\b/,
  'a scoring note': /errors mention|\(\d+ ?%\)|undefined/,
};

/** Lists the defects of a text. A command or a setting to type is marked as code, and need not be prose. */
const listDefects = (text: string): string[] =>
  Object.entries(notProse).flatMap(([name, pattern]) =>
    pattern.test(text.replace(/`[^`]*`/g, '')) ? `${name} in: ${text}` : [],
  );

/** Checks each finding as the first one of an incident: with a plan, whose title is in Next, and without. */
function expectProse(diagnosis: Diagnosis) {
  const texts = diagnosis.findings.flatMap((finding) => {
    const { executable = [], manual = [] } = Object.groupBy(finding.actions, (action) =>
      action.executable ? 'executable' : 'manual',
    );
    const findings = [{ ...finding, actions: manual }];
    const { title, why, next } = buildOverview({
      incident: {
        id: 'I',
        title: 'Down',
        status: 'escalated',
        reason: 'no plan',
        remediations: [],
        // An observation that precedes the finding is a quote, and not Mendgate's prose.
        diagnosis: { ...diagnosis, findings, observations: [] },
      },
      ...{ remediations: [], proposals: [], approvalRequests: [], operations: [], decisions: [], alerts: [] },
      ...{ evidence: [], related: [], verifications: new Map(), canQuote: true },
    } as unknown as OverviewFacts);
    return [title, why, next.text, ...executable.map(({ message = '' }) => message)];
  });
  expect(texts.flatMap(listDefects)).toEqual([]);
}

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
  test.each(listRecordedIncidents())('for the incident %s', async (name) => {
    expectProse(diagnoseRecord(await collectIncident(loadIncident(incidentsFolder, name))));
  });

  test.each([
    ...listFixtures('diagnosis'),
    ...listFixtures('exports'),
    ...listFixtures('faults', /\.tar\.gz$/),
    ...listFixtures('faults/later-looks'),
  ])('for the snapshot %s', async (name) => {
    const snapshot = repoPath(`test/fixtures/${name}`);
    expectProse((await diagnoseOffline({ snapshot }, {}, { plans: false })).diagnosis);
  });

  test.each(readdirSync(repoPath('test/fixtures/aws-reports')))('for the AWS report %s', async (name) => {
    const { record, alerts } = await collectReport(name);
    expectProse(diagnoseRecord(record, { alerts }));
  });
});
