// Picks up the work of the workflows that a migration has stopped.

import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { getExecutionName, type Remediation } from '../../contracts/remediation/remediation.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { addPeriod } from '../../text/text.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { withdrawApprovalRequests } from '../approvals/outbox.ts';
import { loadProposalOperations } from '../execution/operation-records.ts';
import { listRemainingChanges } from '../execution/run-steps.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Item, Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, parseList, requireItem } from '../platform/store/read.ts';
import { createItem, deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildResumption, isStarting } from './resume.ts';
import { toReasons } from './status.ts';
import {
  buildEnding,
  buildEntry,
  buildNextInvestigation,
  combine,
  fromStep,
  loadRemediations,
  type Origin,
  requireIncident,
} from './transitions.ts';

/** The outbox row that asks for a restart. */
export type RestartRow = Extract<OutboxRow, { kind: 'restart' }>;

/** An incident has at most one such row. */
const restartId = 'restart';

/** Builds the row for an incident and its open remediations. */
export function buildRestartRow(incident: Incident, open: readonly Remediation[], at: Instant): RestartRow {
  const { tenant, id, investigation, bandOverride } = incident;
  return {
    kind: 'restart',
    id: restartId,
    tenant,
    incident: id,
    at,
    executions: [
      { machine: 'investigation', name: investigation?.execution ?? id },
      ...open.map((item) => ({ machine: 'remediation' as const, name: getExecutionName(item) })),
    ],
    // An investigation would not repeat what a user has asked for, or keep the band that they selected.
    needsUser: bandOverride !== undefined || open.some(({ source }) => !['finding', 'runbook'].includes(source.type)),
  };
}

/** Lists the executions that a migration must stop, given items that it has written. */
export const listStoppedExecutions = (written: readonly Item[]): RestartRow['executions'] =>
  parseList(
    schemas.outbox,
    written.filter(({ type }) => type === schemas.outbox.type),
  ).flatMap(({ value }) => {
    if (value.kind === 'resume') return [{ machine: 'remediation', name: value.remediation }];
    return value.kind === 'restart' ? value.executions : [];
  });

/** Continues a remediation in the workflow of this release. If it cannot, its incident is restarted. */
export async function resumeAfterUpgrade(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, incident, id, remediation }: Extract<OutboxRow, { kind: 'resume' }>,
): Promise<void> {
  await commit(store, { tenant, incident }, async () => {
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, id));
    if (row === undefined) return { output: null };
    const done = { writes: [deleteItem(row)] };
    const origin = fromStep('deliver-outbox', clock.now());
    const restartKey = keys.outbox(tenant, incident, restartId);
    const stored = await loadItem(store, schemas.remediation, keys.remediation(tenant, incident, remediation));
    if (stored === undefined || (await store.get(restartKey)) || (await isStarting(store, stored.value, origin.at)))
      return { output: null, ...done };
    const resumption = await buildResumption(store, stored, 'upgrade', origin);
    if (resumption || stored.value.status === 'ended') return { output: null, ...combine(done, resumption ?? {}) };
    const restart = buildRestartRow(
      (await requireIncident(store, { tenant, incident })).value,
      [stored.value],
      origin.at,
    );
    return { output: null, ...combine(done, { writes: [createItem(schemas.outbox, restartKey, restart)] }) };
  });
}

/**
 * Ends an incident's open plans, and investigates it again. It is escalated instead if it has no alerts, or if a plan had
 * stopped between its steps, because a new plan could repeat them.
 */
export async function restartIncident(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, incident }: RestartRow,
): Promise<void> {
  await commit(store, { tenant, incident }, async () => {
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, restartId));
    if (row?.value.kind !== 'restart') return { output: null };
    const stored = await requireIncident(store, { tenant, incident });
    if (hasEnded(stored.value.status)) return { output: null, writes: [deleteItem(row)] };
    const origin = fromStep('deliver-outbox', clock.now());
    const open = (await loadRemediations(store, stored.value)).filter(({ value }) => value.status !== 'ended');
    const endings = await Promise.all(open.map((remediation) => endRemediation(store, remediation, origin)));
    const alerts = await store.query({ pk: incidentPartition(tenant, incident), prefix: prefixes.alert, limit: 1 });
    const unfinished = endings.find(({ outcome }) => outcome === 'failed');
    const ending = unfinished ?? endings[0];
    const reasons: StatusReason[] = ending ? toReasons([ending]) : [{ type: 'upgraded' }];
    const reason = describeReasons({ ...stored.value, reasons });
    const next =
      unfinished || row.value.needsUser || alerts.items.length === 0
        ? await buildEnding(store, stored, { status: 'escalated', reasons }, origin)
        : await buildNextInvestigation(store, stored, { reason }, origin);
    const withdrawals = await withdrawApprovalRequests(store, { tenant, incident, now: origin.at });
    return { output: null, ...combine({ writes: [deleteItem(row), ...withdrawals] }, ...endings, next) };
  });
}

const reasons = {
  withdrawn: 'Mendgate was upgraded before the plan ran',
  failed: 'Mendgate was upgraded while the plan ran, and no further step runs, so check the target',
  unverified: 'Mendgate was upgraded while the fix was being verified',
};

async function endRemediation(store: Store, stored: Stored<Remediation>, origin: Origin) {
  const { tenant, incident, id, status, proposal: proposalId } = stored.value;
  const key = keys.proposal(tenant, incident, proposalId);
  const proposal = await requireItem(store, schemas.proposal, key, `proposal ${proposalId}`);
  const operations = await loadProposalOperations(store, proposal.value);
  const isApplied = status === 'verifying' && operations.every(({ direction }) => direction === 'forward');
  const started = isApplied ? 'unverified' : 'failed';
  const outcome = operations.length === 0 ? 'withdrawn' : started;
  const remaining = outcome === 'failed' ? await listRemainingChanges(store, proposal.value) : [];
  const reason =
    remaining.length > 0
      ? `${addPeriod(reasons[outcome])} Still in effect: ${remaining.join(', ')}.`
      : reasons[outcome];
  const ended: Remediation = { ...stored.value, status: 'ended', outcome, reason, endedAt: origin.at };
  const writes = [updateItem(schemas.remediation, stored, ended)];
  if (outcome === 'withdrawn')
    writes.push(updateItem(schemas.proposal, proposal, { ...proposal.value, status: 'withdrawn' }));
  return { id, outcome, reason, writes, log: [buildEntry(origin, 'remediation_closed', id, { outcome, reason })] };
}
