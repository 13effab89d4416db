import { join } from 'node:path';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import type { DiagnosisResult } from '../../../src/core/diagnosis/result.ts';
import { suggestFixes, toFindingRecord } from '../../../src/core/planning/suggestions.ts';
import { buildOfflinePlans, type OfflinePlans } from '../../../src/runtime/local/offline-plans.ts';
import { collectIncident } from '../diagnosis/dataset.ts';
import type { IncidentReplay } from '../diagnosis/replay.ts';

const configFolder = join(import.meta.dirname, '../../../layers/default-config');
const { config } = readDefaultConfig(configFolder, configFolder);

/** Collects, diagnoses and plans a recorded incident as `mendgate diagnose --plan --snapshot` does, with the default configuration. */
export async function planReplay(replay: IncidentReplay): Promise<OfflinePlans & { result: DiagnosisResult }> {
  const state = await collectIncident(replay);
  const result = suggestFixes(diagnose(state, {}), state, config.guardrails);
  const { findings } = result;
  const records = findings.map(toFindingRecord);
  return { ...(await buildOfflinePlans({ cluster: replay.cluster, at: state.at, records, findings, config })), result };
}

/** Hides earlier revisions and their pods, as if each workload had been deployed with its fault. */
export async function withoutHistory(replay: IncidentReplay): Promise<IncidentReplay> {
  const { cluster } = replay;
  const revision = 'deployment.kubernetes.io/revision';
  const deployments = await cluster.list('Deployment', undefined).catch(() => []);
  const current = new Map(deployments.map(({ metadata }) => [metadata.uid, metadata.annotations?.[revision]]));
  const replicaSets = await cluster.list('ReplicaSet', undefined).catch(() => []);
  const hidden = new Set(
    replicaSets
      .filter(({ metadata }) => metadata.annotations?.[revision] !== current.get(metadata.ownerReferences?.[0]?.uid))
      .map(({ metadata }) => metadata.name),
  );
  const list: typeof cluster.list = async (kind, namespace) =>
    (kind === 'ControllerRevision' ? [] : await cluster.list(kind, namespace)).filter(
      ({ metadata }) => !hidden.has(metadata.name) && !hidden.has(metadata.ownerReferences?.[0]?.name ?? ''),
    );
  return { ...replay, cluster: { ...cluster, list } };
}
