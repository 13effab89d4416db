import * as z from 'zod';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { withdrawApprovalRequests } from '../approvals/outbox.ts';
import { buildFollowUpRow } from '../incidents/history.ts';
import { RemediationInput } from '../incidents/remediation.ts';
import { deriveFinalStatus } from '../incidents/status.ts';
import { describeWorkflowFailure } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { incidentPartition, keys, prefixes } from '../store/keys.ts';
import { loadItem, loadItems, requireItem } from '../store/read.ts';
import { deleteItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Ends a remediation with its recorded outcome. Also ends the incident if this was its last remediation. */
export const closeRemediation = defineStep({
  id: 'close-remediation',
  name: 'Close remediation',
  input: z.strictObject({ ...RemediationInput.shape, state: z.unknown() }),
  async run({ store }, { state, ...input }) {
    const { tenant, incident, now } = input;
    return commit<{ outcome: Remediation['outcome'] }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('close-remediation', input) },
      async () => {
        const before = await requireItem(
          store,
          schemas.remediation,
          keys.remediation(tenant, incident, input.remediation),
          `remediation ${input.remediation}`,
        );
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        // An outcome that is still pending means that an earlier step failed permanently.
        const failed = before.value.outcome === 'pending';
        const ended: Remediation = {
          ...before.value,
          status: 'ended',
          endedAt: now,
          ...(failed && { outcome: 'failed' as const, reason: describeWorkflowFailure(state) ?? before.value.reason }),
        };
        const others = await loadItems(
          store,
          schemas.remediation,
          incidentPartition(tenant, incident),
          prefixes.remediation,
        );
        const end = deriveFinalStatus(others.map(({ value }) => (value.id === ended.id ? ended : value)));
        const log = [
          buildSystemEntry('close-remediation', now, 'remediation_closed', ended.id, {
            outcome: ended.outcome,
            reason: ended.reason,
          }),
        ];
        const writes = [
          updateItem(schemas.remediation, before, ended),
          ...(await withdrawApprovalRequests(store, { tenant, incident, remediation: ended.id, now })),
        ];
        if (end !== undefined) {
          const active = await loadItem(store, schemas.active, keys.active(tenant, incident));
          if (active) writes.push(deleteItem(active));
          writes.push(buildFollowUpRow('index', input), buildFollowUpRow('summarize', input));
          writes.push(
            updateItem(schemas.incident, storedIncident, {
              ...storedIncident.value,
              ...end,
              updatedAt: now,
              ...(end.status !== 'escalated' && { closedAt: now }),
            }),
          );
          log.push(
            buildSystemEntry(
              'close-remediation',
              now,
              end.status === 'escalated' ? 'incident_escalated' : 'incident_closed',
              incident,
              end,
            ),
          );
        }
        return { output: { outcome: ended.outcome }, writes, log };
      },
    );
  },
});
