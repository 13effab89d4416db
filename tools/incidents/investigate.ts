import { join } from 'node:path';
import { readDefaultConfig } from '../../src/adapters/filesystem/default-config.ts';
import type { Diagnosis } from '../../src/contracts/diagnosis/diagnosis.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../src/core/diagnosis/result.ts';
import { suggestFixes, toFindingRecord } from '../../src/core/planning/suggestions.ts';
import { investigateOffline, type OfflineInvestigation } from '../../src/runtime/local/offline-investigation.ts';
import { collectIncident, incidentsFolder } from './dataset.ts';
import { loadIncident } from './replay.ts';

const configFolder = join(import.meta.dirname, '..', '..', 'layers', 'default-config');

/** Diagnoses a recorded incident with the model from the environment. Without `rules`, it sees no rule-based finding. */
export async function investigateIncident(
  name: string,
  { rules }: { rules: boolean },
): Promise<{ diagnosis: Diagnosis; investigation?: OfflineInvestigation }> {
  const { config } = readDefaultConfig(configFolder, configFolder);
  const replay = loadIncident(incidentsFolder, name);
  const clusterState = await collectIncident(replay);
  const result = suggestFixes(diagnose(clusterState, {}), clusterState, config.guardrails);
  const [ruleBased, records] = [toDiagnosis(result), result.findings.map(toFindingRecord)];
  const diagnosis = rules ? ruleBased : { ...ruleBased, healthy: true, findings: [], evidenceGaps: [] };
  const subject = { scope: {}, clusterState, diagnosis, records, guardrails: config.guardrails };
  return investigateOffline(config, process.env, { subject, cluster: replay.cluster });
}
