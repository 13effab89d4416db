import { join } from 'node:path';
import { loadSnapshot } from '../../../../../../src/adapters/snapshot/reader.ts';
import type { Json } from '../../../../../../src/contracts/common/json.ts';
import type { Guardrails } from '../../../../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { Kind } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../../../src/contracts/remediation/plan.ts';
import { collectClusterState } from '../../../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import type { Scope } from '../../../../../../src/core/diagnosis/scope.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan } from '../../../../../../src/core/planning/build-plan.ts';
import { fetchPlanningState } from '../../../../../../src/core/planning/live-state.ts';
import { filterPlannable, suggestFixes, toCalls } from '../../../../../../src/core/planning/suggestions.ts';
import type { Cluster } from '../../../../../../src/core/platform/ports/cluster.ts';
import { loadConfig } from '../../../../../../src/runtime/local/offline-diagnosis.ts';
import { incidentsFolder } from '../../../../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../../../../tools/score/diagnosis/replay.ts';
import { collectedAt } from '../../../../../support/builders/objects.ts';
import { revalidateBothWays } from '../../../../../support/builders/revalidation.ts';
import { type ClusterContents, createFakeCluster } from '../../scenarios/fake-cluster.ts';
import type { Fixture } from '../../scenarios/fixtures.ts';

/** Runs a collector. `cluster` is what planning reads again, if the evidence is from Kubernetes. */
export type Evidence = () => Promise<{ record: ClusterStateRecord; cluster?: Cluster; scope?: Scope }>;

/** Evidence whose first finding is `cause` and, with `action`, the plan that must follow from it. */
export interface Example {
  cause: string;
  /** The objects and logs of a cluster, or another source. */
  evidence: readonly Fixture[] | Evidence;
  action?: string;
  /** Set if the action is planned only on request. */
  isOption?: true;
  /** The values that the fix must derive. Other parameters are not compared. */
  params?: Record<string, Json>;
  /** The values that the plan must ask an approver for, with valid answers. */
  answers?: Record<string, Json>;
  /** The object that the plan changes, as `Kind name`. */
  target?: string;
  /** Overrides of the default guardrails. */
  guardrails?: Partial<Guardrails>;
}

const config = loadConfig(undefined);

async function collect(cluster: Cluster, at: string, scope: Scope = {}): ReturnType<Evidence> {
  const record = await collectClusterState({ cluster, source: 'test', at, scope, settings: config.diagnosis });
  return { record, cluster, scope };
}

/** A cluster with metrics or checks. */
export const fromCluster =
  (contents: ClusterContents): Evidence =>
  () =>
    collect(createFakeCluster(contents) as Cluster, collectedAt);

/** A diagnosis by a reader that may list only the namespace `shop` and these cluster-scoped kinds. */
export const fromNamespace =
  (fixtures: readonly Fixture[], ...clusterKinds: Kind[]): Evidence =>
  () => {
    const [restricted, unrestricted] = [createFakeCluster({ fixtures }, 'shop'), createFakeCluster({ fixtures })];
    const list: Cluster['list'] = (kind, namespace) =>
      (clusterKinds.some((item) => item === kind) ? unrestricted : restricted).list(kind, namespace);
    return collect({ ...restricted, list } as Cluster, collectedAt, { namespace: 'shop' });
  };

/** An incident in test/fixtures/incidents. */
export const fromRecording =
  (name: string): Evidence =>
  () => {
    const { cluster, incident } = loadIncident(incidentsFolder, name);
    return collect(cluster, incident.evidence.at);
  };

/** A snapshot in test/fixtures/diagnosis. */
export const fromSnapshot =
  (name: string): Evidence =>
  async () => {
    const { cluster, at } = await loadSnapshot(join(import.meta.dirname, '../../../../../fixtures/diagnosis', name));
    return collect(cluster, at);
  };

/** Collects and diagnoses an example's evidence. `plan` builds a suggested action of the first finding. */
export async function diagnoseExample({ evidence, ...example }: Example) {
  const guardrails = { ...config.guardrails, ...example.guardrails };
  const source = typeof evidence === 'function' ? evidence : fromCluster({ fixtures: evidence });
  const { record, cluster, scope = {} } = await source();
  const { findings } = suggestFixes(diagnose(record, scope), record, guardrails);
  const analysis = findings[0]?.analysis;
  const suggestions = findings[0]?.actions ?? [];

  async function plan(id: string, answers?: Example['answers']): Promise<Plan | undefined> {
    const calls = example.isOption
      ? suggestions.filter(({ onRequest }) => onRequest).flatMap(toCalls)
      : filterPlannable(suggestions);
    const suggested = calls.find((call) => call.id === id);
    if (analysis === undefined || suggested === undefined) return undefined;
    const { inputs: _, ...call } = suggested;
    const action = answers ? { ...call, params: { ...call.params, ...answers }, source: 'human' as const } : suggested;
    const state = cluster
      ? await fetchPlanningState(cluster, [{ analysis, actions: [action] }], record.at)
      : createClusterState(record);
    const result = buildPlan({
      analysis,
      action,
      otherFaults: findings[0]?.otherFaults,
      cluster: state,
      guardrails,
    });
    if ('refused' in result) throw new Error(`${id} was refused: ${result.refused}`);
    return result.plan;
  }
  const revalidate = () => cluster && analysis && revalidateBothWays(analysis, { cluster, at: record.at });
  return {
    causes: findings.map(({ cause }) => cause.id),
    facts: analysis?.facts,
    suggestions,
    plan,
    revalidate,
  };
}
