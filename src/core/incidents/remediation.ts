import * as z from 'zod';
import type { IncidentRecords } from '../../contracts/api/incidents.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import {
  type Confirmation,
  isFailedCommand,
  type Proposal,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';
import type { Verification } from '../../contracts/remediation/verification.ts';
import { getRollbackId } from '../../contracts/remediation/verification.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems, requireItem, skipUnreadable } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { deriveActiveStatus } from './status.ts';
import { StepInput } from './workflow-state.ts';

/** The input common to all steps of the remediation workflow. */
export const RemediationInput = z.strictObject({ ...StepInput.shape, remediation: z.string() });
export type RemediationInput = z.infer<typeof RemediationInput>;

/** A remediation with its current proposal and its incident. */
export interface RemediationContext {
  remediation: Stored<Remediation>;
  proposal: Stored<Proposal>;
  incident: Stored<Incident>;
}

/**
 * Loads the records that a remediation step works on.
 *
 * @throws MendgateError `NotFound` if any of them is missing.
 */
export async function loadRemediationContext(
  store: Store,
  input: Pick<RemediationInput, 'tenant' | 'incident' | 'remediation'>,
): Promise<RemediationContext> {
  const { tenant, incident, remediation } = input;
  const storedRemediation = await requireItem(
    store,
    schemas.remediation,
    keys.remediation(tenant, incident, remediation),
    `remediation ${remediation}`,
  );
  const [proposal, storedIncident] = await Promise.all([
    requireItem(
      store,
      schemas.proposal,
      keys.proposal(tenant, incident, storedRemediation.value.proposal),
      `proposal ${storedRemediation.value.proposal}`,
    ),
    requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`),
  ]);
  return { remediation: storedRemediation, proposal, incident: storedIncident };
}

/**
 * Loads the verification of a plan.
 *
 * @throws MendgateError `NotFound` if its baseline was never measured.
 */
export const requireVerification = (store: Store, { tenant, incident, id }: Proposal): Promise<Stored<Verification>> =>
  requireItem(store, schemas.verification, keys.verification(tenant, incident, id), `verification of ${id}`);

/** Loads the verifications of the plans that have started by proposal ID, and those of their rollbacks. */
export async function loadVerifications(
  store: Store,
  { incident, operations }: Pick<IncidentRecords, 'incident' | 'operations'>,
): Promise<Map<string, Verification>> {
  const verifications = new Map<string, Verification>();
  const ids = operations.map(({ proposal, direction }) =>
    direction === 'rollback' ? getRollbackId(proposal) : proposal,
  );
  // A plan whose command has failed has only a baseline, and is never measured.
  const failed = operations.filter(isFailedCommand).map(({ proposal }) => proposal);
  for (const id of new Set(ids).difference(new Set(failed))) {
    const key = keys.verification(incident.tenant, incident.id, id);
    const stored = await loadItem(store, schemas.verification, key).catch(skipUnreadable);
    if (stored) verifications.set(id, stored.value);
  }
  return verifications;
}

/**
 * Builds the writes that update a remediation and, if affected, its incident's status.
 *
 * @throws MendgateError `Conflict` if the remediation has ended.
 */
export async function buildRemediationUpdate(
  store: Store,
  context: RemediationContext,
  now: string,
  next: Partial<Remediation>,
  incidentChanges?: Pick<Incident, 'recurredAt'>,
): Promise<Write[]> {
  // A delayed step must not modify a finished remediation.
  if (context.remediation.value.status === 'ended')
    throw new MendgateError('Conflict', 'this remediation has ended', 'Nothing was changed.');
  const value = { ...context.remediation.value, ...next };
  const { tenant, id } = context.incident.value;
  const remediations = await loadItems(store, schemas.remediation, incidentPartition(tenant, id), prefixes.remediation);
  const status = deriveActiveStatus(
    remediations.map((item) => (item.value.id === value.id ? value : item.value)),
    context.incident.value.status,
  );
  const writes = [updateItem(schemas.remediation, context.remediation, value)];
  const incident = { ...context.incident.value, ...incidentChanges, status, updatedAt: now };
  if (incidentChanges !== undefined || status !== context.incident.value.status)
    writes.push(updateItem(schemas.incident, context.incident, incident));
  return writes;
}

/**
 * Builds the writes that pause a running plan for a human's answer. The workflow then opens the approval request. The
 * remediation keeps its status, so that it keeps its locks and is not canceled like a plan that has yet to run.
 */
export async function buildConfirmationWrites(
  store: Store,
  context: RemediationContext,
  now: string,
  confirmation: Confirmation,
  next: Partial<Remediation> = {},
): Promise<Write[]> {
  return [
    updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, confirmation }),
    ...(await buildRemediationUpdate(store, context, now, next)),
  ];
}
