import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeSnapshot } from '../src/adapters/snapshot/writer.ts';
import { diagnose } from '../src/core/diagnosis/diagnose.ts';
import { createEvidenceRedactor } from '../src/core/platform/common/evidence-redactor.ts';
import { collectOfflineState, diagnoseOffline } from '../src/runtime/local/offline-diagnosis.ts';
import { incidentsFolder } from '../tools/incidents/dataset.ts';
import { loadIncident } from '../tools/incidents/replay.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const runs = 21;
const warmUpRuns = 3;

/** Compares `plan --snapshot` with a diagnosis that derives no fixes, on an incident with two faults. */
export async function benchmarkPlanning(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  const snapshot = await mkdtemp(join(tmpdir(), 'mendgate-bench-'));
  const values: number[] = [];
  const baseline: number[] = [];
  try {
    const { cluster, incident } = loadIncident(incidentsFolder, '050-wrong-command-and-missing-image');
    await writeSnapshot(cluster, snapshot, { at: incident.evidence.at, redactor: createEvidenceRedactor() });
    for (let run = -warmUpRuns; run < runs; run += 1) {
      const start = performance.now();
      diagnose(await collectOfflineState({ snapshot }, {}), {});
      const diagnosed = performance.now();
      const { plans } = await diagnoseOffline({ snapshot }, {}, { plans: true });
      if (plans.length !== 2) throw new Error(`expected 2 plans, got ${plans.length}`);
      if (run < 0) continue;
      values.push(performance.now() - diagnosed);
      baseline.push(diagnosed - start);
    }
  } finally {
    await rm(snapshot, { recursive: true });
  }
  return createMeasurement({
    id: 'planning',
    description: 'diagnose a snapshot and plan two fixes',
    unit: 'ms',
    values,
    baseline: { description: 'diagnosis alone', values: baseline },
    target: { maxRatio: 1.25 },
    load,
  });
}
