import { addSeconds } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { triageAlerts } from '../alerts/triage/triage.ts';
import { isLikelyToRefire } from '../incidents/status.ts';
import { requireInvestigatedIncident, withChanges } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { queueAnnouncement, queueFollowUp, queueReconciliation } from '../platform/store/outbox.ts';
import { loadItems } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Determines the incident's severity and category, and whether it is actionable. A user's correction takes precedence. */
export const triageIncident = defineStep({
  id: 'triage-incident',
  name: 'Triage incident',
  input: StepInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const receipt = getStepIdempotencyKey('triage-incident', input);
    return commit<{ branch: 'actionable' | 'noise' | 'review' }>(store, { tenant, incident, receipt }, async () => {
      const stored = await requireInvestigatedIncident(store, input);
      const { correction } = stored.value;
      const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert);
      const settings = await ports.settings.read(tenant, 'triage');
      // The stored alert has its original status, so apply any later resolution.
      const hasLapsed = stored.value.resolution?.objection !== undefined;
      const currentAlerts = alerts.map(({ value }) =>
        value.resolvedAt === undefined || hasLapsed || isLikelyToRefire(stored.value, value.resolvedAt)
          ? value.alert
          : { ...value.alert, status: 'resolved' as const },
      );
      const triage = { ...triageAlerts(currentAlerts, settings.value), ...correction };
      const { severity, category, confidence, actionable, reasons } = triage;
      const triaged = withChanges(stored, {
        triage,
        // This triage and the following evidence collection cover all alerts so far.
        dirty: false,
        hasGroupedAlerts: undefined,
        triagedAlerts: stored.value.alerts,
        updatedAt: now,
        ...(!actionable && { reasons: [{ type: 'not_actionable', triage: reasons }] }),
      });
      const detail = { severity, category, confidence, actionable, reasons, by: settings.stamp };
      const log = [buildSystemEntry('triage-incident', now, 'incident_triaged', incident, detail)];
      const { review } = settings.value;
      if (actionable && (review?.required || stored.value.review) && correction === undefined)
        return {
          output: { branch: 'review' },
          writes: await requestReview(store, triaged, review?.timeoutSeconds ?? 0, input),
          log,
        };
      return {
        output: { branch: actionable ? 'actionable' : 'noise' },
        writes: [updateItem(schemas.incident, stored, triaged.value)],
        log,
      };
    });
  },
});

/** The execution ends here, and the user's feedback starts the next one. The reviewer also gets the model's triage. */
async function requestReview(
  store: Store,
  stored: Stored<Incident>,
  timeoutSeconds: number,
  input: StepInput,
): Promise<Write[]> {
  const review = timeoutSeconds === 0 ? {} : { expiresAt: addSeconds(input.now, timeoutSeconds) };
  const next: Incident = { ...stored.value, status: 'waiting', reasons: [{ type: 'review_pending' }], review };
  return [
    updateItem(schemas.incident, stored, next),
    queueAnnouncement(stored.value, stored.rev, {
      at: input.now,
      event: 'review',
      news: { type: 'review_pending' },
      audience: 'approvers',
    }),
    queueFollowUp('summarize', { tenant: input.tenant, incident: input.incident, at: input.now }, input.execution),
    await queueReconciliation(store, input),
  ];
}
