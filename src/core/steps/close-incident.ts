import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import { buildEnding, combine, fromStep, requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { commit } from '../platform/store/commit.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Closes an incident that needs no remediation, unless it is flapping. An earlier step has already set the reason. */
export const closeIncident = defineStep({
  id: 'close-incident',
  name: 'Close incident',
  input: StepInput,
  async run({ store }, input) {
    const { tenant, incident, now } = input;
    const origin = fromStep('close-incident', now);
    const receipt = getStepIdempotencyKey('close-incident', input);
    return commit<{ branch: 'closed' | 'untriaged' }>(store, { tenant, incident, receipt }, async () => {
      const stored = await requireInvestigatedIncident(store, input);
      const { dirty, hasGroupedAlerts, flapping, reasons, triage } = stored.value;
      // A new alert joined and must be investigated first.
      if (dirty || hasGroupedAlerts) return { output: { branch: 'untriaged' } };
      const output = { branch: 'closed' } as const;
      if (flapping && triage?.actionable) {
        const escalation = await buildEnding(
          store,
          stored,
          { status: 'escalated', reasons: [{ type: 'flapping' }] },
          origin,
        );
        return { output, ...combine(escalation, { writes: [await queueReconciliation(store, input)] }) };
      }
      const closedAs = hasFiringAlerts(stored.value) ? 'false_positive' : 'resolved';
      return { output, ...(await buildEnding(store, stored, { status: 'closed', reasons, closedAs }, origin)) };
    });
  },
});
