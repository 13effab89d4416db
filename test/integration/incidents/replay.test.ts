import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import type { Scope } from '../../../src/core/diagnosis/scope.ts';

/**
 * Replays the incidents that store a full `cluster-state.json`. `answer.json` is the expected diagnosis, and
 * `forbidden.json` lists causes that must not be reported. See recordings.test.ts for incidents stored as diffs.
 */
const ObjectRef = z.strictObject({ kind: z.string(), namespace: z.string(), name: z.string() });
const ExpectedDiagnosis = z.strictObject({
  findings: z.array(z.strictObject({ object: ObjectRef, cause: z.string(), affected: z.array(z.string()).optional() })),
  healthy: z.boolean(),
  /** The expected container of the first finding. */
  container: z.string().optional(),
  /** The expected evidence gap sources. */
  evidenceGaps: z.array(z.string()).optional(),
  scope: z.union([z.strictObject({ object: ObjectRef }), z.strictObject({ namespace: z.string() })]).optional(),
});
const incidentsFolder = join(import.meta.dirname, '../../fixtures/incidents');
const folders = readdirSync(incidentsFolder, { withFileTypes: true })
  .filter((item) => item.isDirectory() && existsSync(join(incidentsFolder, item.name, 'cluster-state.json')))
  .map((item) => item.name)
  .sort();
const read = (folder: string, file: string): unknown =>
  JSON.parse(readFileSync(join(incidentsFolder, folder, file), 'utf8'));

/** Reverses the order of all reads and listed objects. */
const reversed = (record: ClusterStateRecord): ClusterStateRecord => ({
  ...record,
  reads: record.reads
    .map(({ query, result }) => ({
      query,
      result: result.is === 'objects' ? { ...result, objects: result.objects.toReversed() } : result,
    }))
    .toReversed(),
});

test('incidents are numbered consecutively', () => {
  expect(folders.length).toBeGreaterThanOrEqual(15);
  expect(folders.map((item) => Number(item.slice(0, 3)))).toEqual(folders.map((_, index) => index + 1));
});

describe.each(folders)('%s', (folder) => {
  const record = ClusterStateRecord.parse(read(folder, 'cluster-state.json'));
  const answer = ExpectedDiagnosis.parse(read(folder, 'answer.json'));
  const scope: Scope = answer.scope ?? {};
  const diagnosis = toDiagnosis(diagnose(record, scope));

  test('reports the expected findings in rank order', () => {
    const actual = diagnosis.findings.map(({ object, cause, affected }) => ({
      object: { kind: object.kind, namespace: object.namespace, name: object.name },
      cause: cause.id,
      ...(affected.length > 0 ? { affected: affected.map((item) => item.name) } : {}),
    }));
    expect({ findings: actual, healthy: diagnosis.healthy }).toEqual({
      findings: answer.findings,
      healthy: answer.healthy,
    });
    if (answer.container !== undefined) expect(diagnosis.findings[0]?.object.container).toBe(answer.container);
    if (answer.evidenceGaps !== undefined)
      expect(diagnosis.evidenceGaps.map((item) => item.source)).toEqual(answer.evidenceGaps);
  });

  test('reports no forbidden cause', () => {
    const forbidden = z.array(z.string()).parse(read(folder, 'forbidden.json'));
    expect(diagnosis.findings.map((item) => item.cause.id).filter((item) => forbidden.includes(item))).toEqual([]);
  });

  test('matches the schema and is healthy only without findings or evidence gaps', () => {
    expect(Diagnosis.parse(diagnosis)).toEqual(diagnosis);
    expect(diagnosis.healthy).toBe(diagnosis.findings.length === 0 && diagnosis.evidenceGaps.length === 0);
  });

  test('produces identical output regardless of object order', () => {
    const reordered = toDiagnosis(diagnose(reversed(record), scope));
    expect(JSON.stringify(reordered)).toBe(JSON.stringify(diagnosis));
  });

  test('reports evidence gaps and no findings when nothing can be read', () => {
    const withoutEvidence = diagnose({ ...record, reads: [] }, scope);
    expect({ findings: withoutEvidence.findings, healthy: withoutEvidence.healthy }).toEqual({
      findings: [],
      healthy: false,
    });
    expect(withoutEvidence.evidenceGaps.map((item) => item.source).join()).toContain('list Pod in');
  });
});
