// @module-tag slow
import { beforeAll, describe, expect, test } from 'vitest';
import type { Kind } from '../../../src/contracts/kubernetes/core.ts';
import {
  diagnoseReplay,
  incidentsFolder,
  listHeldOutIncidents,
  listRecordedIncidents,
} from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import { aggregateScores, type Score, scoreIncident } from '../../../tools/score/diagnosis/score.ts';

/**
 * Accuracy regression tests on the recorded incidents. Run `npm run score -- diagnosis` to see which
 * incidents are misdiagnosed.
 */
const names = listRecordedIncidents();
const heldOut = listHeldOutIncidents();
let replays: ({ name: string } & ReturnType<typeof loadIncident>)[];
const scores: Score[] = [];
beforeAll(async () => {
  replays = names.map((name) => ({ name, ...loadIncident(incidentsFolder, name) }));
  for (const { name, ...replay } of replays)
    scores.push(scoreIncident(name, replay.incident, await diagnoseReplay(replay)));
});
const scoreDevelopmentSet = () => aggregateScores(scores.filter((item) => !heldOut.has(item.name)));
const scoreHeldOutSet = () => aggregateScores(scores.filter((item) => heldOut.has(item.name)));

test('incident numbers are unique, and 300-399 are held out', () => {
  const numbers = names.map((item) => item.slice(0, 3));
  expect(new Set(numbers).size).toBe(numbers.length);
  expect(names.every((item) => item.startsWith('3') === heldOut.has(item))).toBe(true);
});

test('owner and endpoint references resolve in every incident', async () => {
  const dangling: string[] = [];
  for (const { name, cluster, incident } of replays) {
    const refused = new Set(Object.keys(incident.evidence.refused ?? {}));
    const exists = async (kind: Kind, namespace: string | undefined, objectName: string): Promise<boolean> =>
      refused.has(kind) || (await cluster.get({ kind, namespace, name: objectName })) !== undefined;
    for (const object of incident.evidence.objects) {
      const { namespace, ownerReferences, name: objectName } = object.metadata;
      const endpoints = (object as { endpoints?: { targetRef?: { name?: string } }[] }).endpoints ?? [];
      const references = [
        ...(ownerReferences ?? []).map((item) => [item.kind, item.name]),
        ...endpoints.map((item) => ['Pod', item.targetRef?.name]),
      ];
      for (const [kind, referencedName] of references)
        if (referencedName !== undefined && !(await exists(kind as Kind, namespace, referencedName)))
          dangling.push(`${name}: ${objectName} -> ${referencedName}`);
    }
  }
  expect(dangling.length, heldOut.size > 0 ? '' : dangling.join('\n')).toBe(0);
});

describe('development set', () => {
  test('reaches 95% top-1 accuracy', () => {
    expect(scoreDevelopmentSet().top1).toBeGreaterThanOrEqual(0.95);
  });

  test('has no false positives on healthy clusters', () => {
    expect(scoreDevelopmentSet().falsePositives).toBe(0);
  });
});

// Report only totals for the held-out set, to avoid overfitting the analyzers to it.
describe('held-out set', () => {
  test('reaches 85% top-1 accuracy', () => {
    expect(scoreHeldOutSet().top1).toBeGreaterThanOrEqual(0.85);
  });
});
