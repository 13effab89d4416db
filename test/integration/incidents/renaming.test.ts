// @module-tag slow
// Not finding a known name or log line must never grant permission.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type ScenarioName, scenarios } from '../../../src/adapters/demo/index.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import type { SourcedCall } from '../../../src/contracts/remediation/plan.ts';
import { findWorkload, getRevisions, listWorkloadPods } from '../../../src/core/actions/workloads/workload.ts';
import { deriveActionCalls } from '../../../src/core/diagnosis/causes/derive.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import type { Symptoms } from '../../../src/core/diagnosis/symptoms.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../src/core/evidence/types.ts';
import { buildPlan } from '../../../src/core/planning/build-plan.ts';
import { collectOfflineState } from '../../../src/runtime/local/offline-diagnosis.ts';
import { summarizeSafety } from '../../../src/views/remediation/safety.ts';
import { listInputs } from '../../../tools/score/invariance/inputs.ts';
import { guardrails } from '../../support/builders/actions.ts';
import { collectState, setUpDemo } from '../../support/demo-cluster.ts';
import { createRenamer, omitMigrationLogs } from '../../support/renaming.ts';

interface Candidate {
  analysis: AnalysisResult;
  action: SourcedCall;
  chosenBy?: 'runbook';
}

/** Lists what a runbook or a user could ask for on a failing workload, whatever the diagnosis is. */
function listCommonCalls(cluster: ClusterState, { object: target }: AnalysisResult): SourcedCall[] {
  const workload = findWorkload({ cluster, target });
  if ('refused' in workload) return [];
  const [earlier] = getRevisions(cluster, workload).earlier;
  const [pod] = listWorkloadPods(cluster, workload.object);
  const calls = [
    { id: 'workload.restart', params: {} },
    { id: 'workload.scale', params: { replicas: (workload.normalized.spec.replicas ?? 1) + 1 } },
    earlier ? { id: 'workload.roll-back', params: { revision: earlier.number, replicaSet: earlier.replicaSet } } : [],
    pod ? { id: 'pod.evict', params: { pods: [pod.metadata.name] } } : [],
  ].flat() as Pick<SourcedCall, 'id' | 'params'>[];
  return calls.map((call) => ({ ...call, risk: 'medium', source: 'runbook' }));
}

/** Lists the fixes for each finding, including those that the safety check refuses or advises against. */
function listCandidates(record: ClusterStateRecord, cluster: ClusterState, symptoms: Symptoms): Candidate[] {
  return diagnose(record, symptoms).findings.flatMap(({ analysis }) => [
    ...deriveActionCalls({ analysis, cluster, guardrails }).map((action) => ({ analysis, action })),
    ...listCommonCalls(cluster, analysis).map((action) => ({ analysis, action, chosenBy: 'runbook' as const })),
  ]);
}

function rate(cluster: ClusterState, candidate: Candidate) {
  const result = buildPlan({ ...candidate, cluster, guardrails });
  return 'plan' in result ? { level: summarizeSafety(result.plan).level, title: result.plan.title } : result;
}

const demoOutages = (Object.keys(scenarios) as ScenarioName[]).map((name) => ({
  name,
  async load() {
    const { reader, clock } = setUpDemo(name);
    return { record: await collectState(reader, clock), symptoms: [] };
  },
}));

const unsafePlans = ['rollbacks', 'unsafe-plans']
  .map((folder) => join(import.meta.dirname, '../../fixtures', folder))
  .flatMap((folder) =>
    readdirSync(folder).map((name) => ({
      name,
      load: async () => ({ record: await collectOfflineState({ snapshot: join(folder, name) }, {}), symptoms: [] }),
    })),
  );

test.for([...listInputs(), ...demoOutages, ...unsafePlans].map(({ name, load }) => [name, load] as const))(
  'no plan for %s becomes routine without its names and migration logs',
  async ([, load]) => {
    const { record, symptoms } = await load();
    const cluster = createClusterState(record);
    const others = listCandidates(record, cluster, symptoms.at(-1) ?? {})
      .map((candidate) => ({ candidate, before: rate(cluster, candidate) }))
      .filter(({ before }) => !('level' in before && before.level === 'routine'));
    const rename = createRenamer(record);
    const renamed = createClusterState(rename(omitMigrationLogs(record)));
    const results = others.map(({ candidate, before }) => ({ before, after: rate(renamed, rename(candidate)) }));
    expect(results.filter(({ after }) => 'level' in after && after.level === 'routine')).toEqual([]);
  },
);
