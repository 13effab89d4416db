import * as z from 'zod';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { loadClusterState } from '../diagnosis/engine/collect/load.ts';
import { diagnose } from '../diagnosis/engine/diagnose.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { filterExecutable, suggestRemediations } from '../planning/suggestions.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { incidentPartition, keys, prefixes } from '../store/keys.ts';
import { loadItems, requireItem } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

const maxFindings = 25;

/**
 * `stale` means that new alerts joined and evidence must be collected again. `unexplained` means no findings while an
 * alert is firing.
 */
type DiagnoseOutput = { verdict: 'healthy' | 'unhealthy' | 'unknown' | 'stale' | 'unexplained' };

/** Runs the analyzers on the collected evidence and stores the findings. */
export const diagnoseIncident = defineStep({
  id: 'diagnose-incident',
  name: 'Diagnose incident',
  input: z.strictObject({ ...StepInput.shape, clusterState: z.string() }),
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const clusterState = await loadClusterState(ports.objects, input.clusterState);
    const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
    return commit<DiagnoseOutput>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('diagnose-incident', input) },
      async () => {
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        if (hasStaleEvidence(storedIncident.value, now)) return { output: { verdict: 'stale' } };
        const { namespace } = storedIncident.value;
        const scope = namespace === undefined ? {} : { namespace };
        const result = diagnose(clusterState, scope, (analysis) =>
          suggestRemediations(analysis, guardrails, clusterState),
        );
        // A cluster-wide outage can have hundreds of findings. Store the top ones and log how many were omitted.
        const diagnosis = { ...result.diagnosis, findings: result.diagnosis.findings.slice(0, maxFindings) };
        const omitted = result.diagnosis.findings.length - diagnosis.findings.length;
        const analyses = result.analyses.slice(0, maxFindings);
        const firing = (
          await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert)
        ).some(({ value }) => value.resolvedAt === undefined);
        const health = diagnosis.findings.length > 0 ? 'unhealthy' : diagnosis.healthy ? 'healthy' : 'unknown';
        const findings = analyses.map((analysis, index): FindingRecord => {
          const id = deriveId(incident, input.execution, now, 'finding', index);
          return { id, rank: index + 1, analysis, actions: filterExecutable(diagnosis.findings[index]?.actions ?? []) };
        });
        const reason = {
          unhealthy: diagnosis.findings[0]?.cause.title ?? 'a problem was found',
          healthy: firing
            ? 'the alert is still firing, but no cause was found'
            : 'no problems were found and the alert has resolved',
          unknown: `could not collect evidence: ${diagnosis.evidenceGaps[0]?.reason ?? 'unknown'}`,
        }[health];
        return {
          // Escalate if an alert is still firing although everything appears healthy.
          output: { verdict: health === 'healthy' && firing ? 'unexplained' : health },
          writes: [
            updateItem(schemas.incident, storedIncident, {
              ...storedIncident.value,
              health,
              diagnosis,
              reason,
              updatedAt: now,
            }),
            ...findings.map((finding) =>
              createItem(schemas.finding, keys.finding(tenant, incident, finding.id), finding),
            ),
          ],
          log: [
            buildSystemEntry('diagnose-incident', now, 'incident_diagnosed', incident, {
              health,
              evidence: input.clusterState,
              causes: diagnosis.findings.map(
                (finding) => `${finding.cause.id} ${finding.object.kind}/${finding.object.name}`,
              ),
              evidenceGaps: diagnosis.evidenceGaps.length,
              more: omitted,
            }),
          ],
        };
      },
    );
  },
});
