import * as z from 'zod';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { incidentPartition, keys, prefixes } from '../store/keys.ts';
import { loadItems, requireItem } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { triageAlerts } from '../triage/triage.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Determines the incident's severity and category, and whether it is actionable. */
export const triageIncident = defineStep({
  id: 'triage-incident',
  name: 'Triage incident',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    return commit<{ verdict: 'actionable' | 'noise' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('triage-incident', input) },
      async () => {
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert);
        const settings = await ports.settings.read(tenant, 'triage');
        // The stored alert has its original status, so apply any later resolution.
        const currentAlerts = alerts.map(({ value }) =>
          value.resolvedAt === undefined ? value.alert : { ...value.alert, status: 'resolved' as const },
        );
        const triage = triageAlerts(currentAlerts, settings.value);
        const next = {
          ...storedIncident.value,
          triage,
          // This triage and the following evidence collection cover all alerts so far.
          dirty: false,
          updatedAt: now,
          ...(!triage.actionable && { reason: triage.reasons.join('; ') }),
        };
        const detail = {
          severity: triage.severity,
          category: triage.category,
          confidence: triage.confidence,
          actionable: triage.actionable,
          reasons: triage.reasons,
        };
        return {
          output: { verdict: triage.actionable ? ('actionable' as const) : ('noise' as const) },
          writes: [updateItem(schemas.incident, storedIncident, next)],
          log: [
            buildSystemEntry('triage-incident', now, 'incident_triaged', incident, { ...detail, by: settings.stamp }),
          ],
        };
      },
    );
  },
});
