// @module-tag slow

import { expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { findDemotedCause } from '../../../tools/score/diagnosis/added-alerts.ts';
import { diagnoseIncident } from '../../../tools/score/diagnosis/dataset.ts';
import { type Degradation, degradations } from '../../../tools/score/diagnosis/degradations.ts';
import {
  findHarmlessReverts,
  harmlessReleases,
  releaseLeads,
} from '../../../tools/score/diagnosis/harmless-releases.ts';
import { perturbations, type Variant } from '../../../tools/score/diagnosis/perturbations.ts';
import { scoreIncident } from '../../../tools/score/diagnosis/score.ts';
import { scoreDegraded } from '../../../tools/score/diagnosis/score-degraded.ts';
import { findFalseHealthy, listRecordings } from '../../../tools/score/diagnosis/score-perturbed.ts';

// A sample. `npm run score -- diagnosis --degraded` covers every incident.
test.for([
  '054-quota-blocks-rollout',
  '058-catalog-healthy-rollout',
  '046-database-oom-cascade',
  '101-static-volume-is-too-small',
  '103-pvc-quota-exhausted',
  '124-workers-being-scaled-up',
])('%s keeps the guarantees with degraded evidence', async (name) => {
  const { incident, diagnosis } = await diagnoseIncident(name);
  const complete = scoreIncident(name, incident, diagnosis);
  for (const degradation of Object.keys(degradations) as Degradation[])
    expect(await scoreDegraded(complete, degradation)).toMatchObject({
      degradation,
      violations: [],
      falseHealthy: false,
    });
});

// Here a new revision crashes, and the recording lacks the edit that caused it. An added setting is then the only known
// difference from the last good revision, so nothing can show that it is harmless. See "Added releases" in docs/accuracy.md.
const withoutHistory = new Set(['fault-002.1']);

/** Six recordings in a row get the same perturbation, so that each of its variants is used. */
function pickVariant(record: ClusterStateRecord, index: number): Variant[] {
  const all = Object.values(perturbations);
  const variants = all[Math.floor(index / 6) % all.length]?.(record) ?? [];
  return variants.slice(index % variants.length).slice(0, 1);
}

// Each recording gets one variant of one perturbation. The same command tries all of them.
test.for(listRecordings().map((recording, index) => ({ ...recording, index })))(
  '$name does not become healthy with perturbed evidence, keeps its cause with an alert, and blames no harmless release',
  async ({ name, load, index }) => {
    const recording = await load();
    expect(findFalseHealthy(recording, pickVariant(recording.record, index))).toEqual([]);
    expect(findDemotedCause(recording)).toBeUndefined();
    const lead = releaseLeads[Math.floor(index / harmlessReleases.length) % releaseLeads.length] ?? 0;
    const release = harmlessReleases[index % harmlessReleases.length];
    if (withoutHistory.has(name)) return;
    expect(release && findHarmlessReverts(recording, release, lead)).toEqual([]);
  },
);
