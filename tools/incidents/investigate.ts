import { join } from 'node:path';
import { readDefaultConfig } from '../../src/adapters/filesystem/default-config.ts';
import type { Diagnosis } from '../../src/contracts/diagnosis/diagnosis.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../src/core/diagnosis/result.ts';
import { needsInvestigation } from '../../src/core/llm/investigation/findings.ts';
import { suggestFixes } from '../../src/core/planning/suggestions.ts';
import { investigateOffline, type OfflineInvestigation } from '../../src/runtime/local/offline-investigation.ts';
import { collectIncident, incidentsFolder } from './dataset.ts';
import { loadIncident } from './replay.ts';

const configFolder = join(import.meta.dirname, '..', '..', 'layers', 'default-config');

/**
 * Diagnoses a recorded incident with the model from the environment. With `rules`, the agent runs only where the
 * workflow would run it. Without, it always runs and sees no rule-based finding.
 */
export async function investigateIncident(
  name: string,
  { rules }: { rules: boolean },
): Promise<{ diagnosis: Diagnosis; investigation?: OfflineInvestigation }> {
  const { config } = readDefaultConfig(configFolder, configFolder);
  const replay = loadIncident(incidentsFolder, name);
  const clusterState = await collectIncident(replay);
  const ruleBased = toDiagnosis(suggestFixes(diagnose(clusterState, {}), clusterState, config.guardrails));
  const diagnosis = rules ? ruleBased : { ...ruleBased, healthy: true, findings: [], evidenceGaps: [] };
  if (!needsInvestigation(diagnosis, undefined, config.llm.agent.belowConfidence)) return { diagnosis };
  const subject = { scope: {}, clusterState, diagnosis, guardrails: config.guardrails };
  return investigateOffline(config, process.env, { subject, cluster: replay.cluster });
}
