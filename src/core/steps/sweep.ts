import * as z from 'zod';
import { toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { pruneHistory } from '../evidence/history/retention.ts';
import { escalateAbandonedIncidents } from '../incidents/abandoned.ts';
import { queueDueChecks } from '../incidents/rediagnosis/schedule.ts';
import { applyRetention } from '../incidents/retention/expire.ts';
import { sweepSuppressedAlerts } from '../incidents/suppressed-alerts.ts';
import { reportOverdueWaits } from '../incidents/waits.ts';
import { passTurn } from '../llm/investigation/turns.ts';
import { queueOverdueDeliveries } from '../notifications/channels/routing.ts';
import { remindToSignIn } from '../notifications/sign-in-reminders.ts';
import { listTenants } from '../platform/access/tenancy/tenants.ts';
import { anchorLogs } from '../platform/store/audit/anchor-logs.ts';
import { indexes } from '../platform/store/keys.ts';
import { readRetentionTime, saveClockReading } from '../platform/store/retention-time.ts';
import { parseItem, schemas } from '../platform/store/schemas.ts';
import { type SweepShare, visitInTurn } from '../platform/store/visit-in-turn.ts';
import { queueOwnRequests } from '../probes/own-requests/waiting-plans.ts';
import { queueDueProbes } from '../probes/services/schedule.ts';
import { sweepTemporaryChanges } from '../temporary-changes/schedule.ts';
import { deliverOutbox } from './deliver-outbox.ts';
import { defineStep, type StepPorts } from './step.ts';

/** Newer rows are probably still being delivered normally. */
const graceSeconds = 60;
/** The time for each part, which the tenants share equally. All parts together stay below the function's timeout. */
const partSeconds = 20;

const transientEmailErrors: ReadonlySet<string> = new Set(['Unavailable', 'Throttled']);

/**
 * Runs periodic maintenance. Each part has its own share of the time, so one that is slow or fails does not starve the
 * others. A caller that sets `skipEmails` calls `retryEmails` and `remindToSignIn` itself.
 *
 * @throws The first error, after all parts have run.
 */
export const sweep = defineStep({
  id: 'sweep',
  name: 'Sweep',
  input: z.strictObject({ tenant: z.string(), skipEmails: z.boolean().optional() }),
  async run(ports, { tenant, skipEmails }) {
    const { store, clock } = ports;
    const now = clock.now();
    // A part whose work grows with the number of incidents must stop once its share is spent.
    const parts: Record<string, (share: SweepShare) => Promise<unknown>> = {
      clock: () => saveClockReading(store, tenant, now),
      probes: () => queueDueProbes(ports, tenant),
      requests: (share) => queueOwnRequests(ports, share),
      // The turn of a workflow that was lost has expired, and nothing else may pass it on.
      turns: () => passTurn(ports, { tenant, now }),
      channels: () => queueOverdueDeliveries(ports, tenant, now),
      outbox: (share) => redeliver(ports, share, 'others'),
      reminders: (share) => reportOverdueWaits(store, share),
      abandoned: (share) => escalateAbandonedIncidents(ports, share),
      checks: (share) => queueDueChecks(ports, share),
      temporary: (share) => sweepTemporaryChanges(ports, share),
      suppressed: (share) => sweepSuppressedAlerts(ports, share),
      anchors: () => anchorLogs(store, tenant, now),
      emails: async (share) => (skipEmails ? 0 : redeliver(ports, share, 'emails')),
      signIns: async () => skipEmails || remindToSignIn(ports, tenant),
      retention: async () => applyRetention(ports, tenant, await readRetentionTime(store, tenant, now)),
      history: async (share) => pruneHistory(ports, tenant, await readRetentionTime(store, tenant, now), share.isSpent),
    };
    const seconds = partSeconds / (await listTenants(store, tenant)).length;
    const errors: unknown[] = [];
    const onError = (error: unknown) => void errors.push(error);
    const results: Record<string, unknown> = {};
    for (const [part, run] of Object.entries(parts)) {
      const until = addSeconds(clock.now(), seconds);
      results[part] = await run({ tenant, part, now, onError, isSpent: () => clock.now() >= until }).catch(onError);
    }
    if (errors.length > 0) throw errors[0];
    return { delivered: Number(results.outbox) + Number(results.emails), escalated: Number(results.abandoned) };
  },
});

/** Delivers the overdue emails of the outbox without a time limit, and returns their number. */
export const retryEmails = (ports: StepPorts<'sweep'>, tenant: string, onError: SweepShare['onError']) =>
  redeliver(ports, { tenant, part: 'emails', now: ports.clock.now(), onError, isSpent: () => false }, 'emails');

/** Delivers overdue outbox rows, and returns their number. If the mail server is down, it leaves the other emails. */
async function redeliver(ports: StepPorts<'sweep'>, share: SweepShare, kinds: 'emails' | 'others'): Promise<number> {
  const { tenant, now } = share;
  let delivered = 0;
  let isServerDown = false;
  const isSpent = () => isServerDown || share.isSpent();
  await visitInTurn(ports.store, { ...share, isSpent }, indexes.outbox(tenant), async (item) => {
    const isEmail = item.body.kind === 'notify' || item.body.kind === 'announce';
    if (isEmail !== (kinds === 'emails')) return;
    const { incident, id, at } = parseItem(schemas.outbox, item).value;
    if (at > addSeconds(now, -graceSeconds)) return;
    await deliverOutbox.run(ports, { tenant, incident, id }).catch((error: unknown) => {
      isServerDown = isEmail && transientEmailErrors.has(toMendgateError(error).code);
      throw error;
    });
    delivered += 1;
  });
  return delivered;
}
