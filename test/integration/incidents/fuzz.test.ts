// @module-tag slow

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { selectNamespace } from '../../../src/contracts/kubernetes/any-kind.ts';
import { Kind, KubeObject, Pod } from '../../../src/contracts/kubernetes/core.ts';
import type { Target } from '../../../src/contracts/remediation/plan.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import { findPodProblem } from '../../../src/core/evidence/cluster/pods/health.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import {
  collectIncident,
  diagnoseIncident,
  incidentsFolder,
  listHeldOutIncidents,
  listRecordedIncidents,
} from '../../../tools/score/diagnosis/dataset.ts';
import { type IncidentReplay, loadIncident } from '../../../tools/score/diagnosis/replay.ts';

/**
 * Fuzzes recorded incidents with missing or mistyped fields, failed lists, duplicates, reordering and truncated logs.
 * The diagnosis must stay valid and must not report a cluster with unhealthy pods as healthy.
 */
const heldOut = listHeldOutIncidents();
const developmentSet = listRecordedIncidents().filter((item) => !heldOut.has(item));

const arbitraryValue = fc.oneof(
  fc.constantFrom(null, '', 0, -1, 1e20, true, 'x', '{"a":1}', '9999-99-99T00:00:00Z', [], {}, [null], [[]], {
    a: null,
  }),
  fc.jsonValue({ maxDepth: 2 }),
);
/** Selects a nested field and deletes or replaces it. */
const fieldMutation = fc.record({
  kindIndex: fc.nat(),
  objectIndex: fc.nat(),
  path: fc.array(fc.nat({ max: 60 }), { minLength: 1, maxLength: 8 }),
  edit: fc.oneof(
    fc.constant({ is: 'drop' as const }),
    arbitraryValue.map((value) => ({ is: 'put' as const, value })),
  ),
});
const arbitraryCorruption = fc.record({
  mutations: fc.array(fieldMutation, { minLength: 1, maxLength: 40 }),
  duplicates: fc.array(fc.nat(), { maxLength: 4 }),
  reversed: fc.boolean(),
  failingKinds: fc.subarray(
    [...Kind.options].filter((item) => item !== 'Pod'),
    { maxLength: 3 },
  ),
  maxLogLength: fc.constantFrom(0, 7, 200, 1e9),
});
type Corruption = typeof arbitraryCorruption extends fc.Arbitrary<infer T> ? T : never;

function mutateObject(object: KubeObject, { path, edit }: Corruption['mutations'][number]): KubeObject {
  const clone = structuredClone(object);
  let parent = clone as Record<string, unknown>;
  for (const [depth, step] of path.entries()) {
    // Keep the identity fields. Adapters reject objects without them.
    const keys = Object.keys(parent).filter(
      (key) => !['apiVersion', 'kind', 'name', 'namespace'].includes(key) || depth > 1,
    );
    const key = keys[step % Math.max(1, keys.length)];
    if (key === undefined || (depth === 0 && key === 'metadata' && path.length === 1)) break;
    const inner = parent[key];
    if (depth < path.length - 1 && typeof inner === 'object' && inner !== null) {
      parent = inner as Record<string, unknown>;
      continue;
    }
    if (edit.is === 'put') parent[key] = structuredClone(edit.value);
    else if (Array.isArray(parent)) parent.splice(Number(key), 1);
    else delete parent[key];
    break;
  }
  return clone;
}

async function corruptIncident(
  replay: IncidentReplay,
  corruption: Corruption,
): Promise<{ replay: IncidentReplay; objects: KubeObject[] }> {
  const listed = await Promise.all(Kind.options.map((kind) => replay.cluster.list(kind).catch(() => [])));
  const objects = listed.flat();
  for (const mutation of corruption.mutations) {
    // Choose the kind first so that rare kinds are mutated as often as events.
    const candidates = objects.filter((item) => item.kind === Kind.options[mutation.kindIndex % Kind.options.length]);
    const object = candidates[mutation.objectIndex % Math.max(1, candidates.length)];
    const after = object && mutateObject(object, mutation);
    // Skip mutations that an adapter would reject.
    if (object !== undefined && KubeObject.safeParse(after).success)
      objects[objects.indexOf(object)] = after as KubeObject;
  }
  for (const index of corruption.duplicates)
    objects.push(structuredClone(objects[index % objects.length] as KubeObject));
  if (corruption.reversed) objects.reverse();
  const cluster: Cluster = {
    ...replay.cluster,
    async list(kind, namespace) {
      if ((corruption.failingKinds as readonly string[]).includes(kind)) throw new Error('socket hang up');
      await replay.cluster.list(kind, namespace);
      const scope = selectNamespace(kind, namespace);
      return objects.filter((item) => item.kind === kind && (scope === undefined || item.metadata.namespace === scope));
    },
    async get(ref) {
      const all = await this.list(ref.kind, ref.namespace);
      return all.find((item) => item.metadata.name === ref.name);
    },
    logs: async (query) => (await replay.cluster.logs(query))?.slice(0, corruption.maxLogLength),
  };
  return { replay: { ...replay, cluster }, objects };
}

/** Ignores Job pods, because healthy clusters also contain old failed runs. */
const isUnhealthy = (object: KubeObject, at: string): boolean => {
  const parsed = Pod.safeParse(object);
  if (!parsed.success || parsed.data.metadata.ownerReferences?.some(({ kind }) => kind === 'Job')) return false;
  return findPodProblem(parsed.data, at) !== undefined;
};
const wasHealthy = new Map<string, boolean>();
async function isHealthy(name: string): Promise<boolean> {
  const known = wasHealthy.get(name) ?? (await diagnoseIncident(name)).diagnosis.healthy;
  wasHealthy.set(name, known);
  return known;
}

const mentionsMissingObject = expect.stringMatching(/there is no |does not exist|not found|is missing/);
/** Whether the object is listed or appears in an owner reference. */
const isKnown = (objects: readonly KubeObject[], { kind, namespace, name }: Target): boolean =>
  objects.some(
    (item) =>
      (item.kind === kind && item.metadata.name === name && item.metadata.namespace === namespace) ||
      (item.metadata.namespace === namespace &&
        item.metadata.ownerReferences?.some((owner) => owner.kind === kind && owner.name === name)),
  );

test('returns a valid diagnosis for corrupted evidence and never reports unhealthy pods as healthy', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...developmentSet), arbitraryCorruption, async (name, corruption) => {
      const { replay, objects } = await corruptIncident(loadIncident(incidentsFolder, name), corruption);
      const record = await collectIncident(replay);
      const diagnosis = diagnose(record, {});
      expect(Diagnosis.safeParse(toDiagnosis(diagnosis)).error).toBeUndefined();
      // An analyzer that throws is reported as an evidence gap.
      expect(
        diagnosis.evidenceGaps.filter(
          ({ reason }) => reason.startsWith('failed: ') && !reason.includes('socket hang up'),
        ),
      ).toEqual([]);
      for (const { object, evidence } of diagnosis.findings)
        if (!isKnown(objects, object))
          expect([object, evidence.map(({ message }) => message).join('; ')]).toEqual([object, mentionsMissingObject]);
      const unhealthy = objects.filter((item) => item.kind === 'Pod' && isUnhealthy(item, record.at));
      if (diagnosis.healthy && !(await isHealthy(name)))
        expect(unhealthy.map((item) => item.metadata.name)).toEqual([]);
    }),
    { numRuns: Number(process.env.RUNS ?? 40) },
  );
});
