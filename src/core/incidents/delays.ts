// What a remediation waits for is read from the present state, and is never stored as a sentence.

import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { describeHold } from '../../views/remediation/policy.ts';
import { toRemediationView } from '../../views/remediation/waiting.ts';
import { isOpen } from '../approvals/requests.ts';
import { toRequestFields } from '../approvals/views.ts';
import { prepareLocks } from '../execution/locks.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { listItems, skipUnreadable } from '../platform/store/read.ts';
import { anyRequest } from '../platform/store/schemas.ts';
import { findHold } from '../policy/holds.ts';
import { loadRemediationContext } from './remediation.ts';

type DelayPorts = Pick<Ports, 'store' | 'settings' | 'clock'>;

/** Says what an approved plan waits for. A setting that is invalid ends the plan, and so does not delay it. */
export async function findDelay(
  ports: DelayPorts,
  { incident, remediation, proposal }: { incident: Incident; remediation: Remediation; proposal: Proposal },
  requests: readonly ApprovalRequestView[],
): Promise<string | undefined> {
  if (remediation.status !== 'planning' && remediation.status !== 'waiting') return undefined;
  const approved = requests.find((item) => item.proposal === proposal.id && item.status === 'approved');
  if (approved === undefined && proposal.policy?.verdict !== 'allow') return undefined;
  const schedule = approved?.schedule;
  const hold = await findHold(ports, { incident, proposal, schedule }, ports.clock.now()).catch((error) =>
    toMendgateError(error).code === 'Unprocessable' ? undefined : Promise.reject(error),
  );
  if (hold) return describeHold(hold);
  const locks = await prepareLocks(ports.store, proposal);
  return 'blocked' in locks ? locks.blocked : undefined;
}

/** Finds the request that a remediation waits for. */
export const findOpenRequest = ({ proposal }: Remediation, requests: readonly ApprovalRequestView[]) =>
  requests.find((item) => item.proposal === proposal && isOpen(item));

/** Loads what a remediation waits for, and returns it as the API shows it. */
export async function loadRemediationView(ports: DelayPorts, remediation: Remediation): Promise<Remediation> {
  if (remediation.status === 'ended') return remediation;
  const { tenant, incident, id } = remediation;
  const context = await loadRemediationContext(ports.store, { tenant, incident, remediation: id }).catch(
    skipUnreadable,
  );
  if (context === undefined) return remediation;
  const stored = await listItems(
    ports.store,
    anyRequest,
    incidentPartition(tenant, incident),
    prefixes.approvalRequest,
  );
  const requests = stored.map(({ value }) => toRequestFields(value));
  const plan = { incident: context.incident.value, remediation, proposal: context.proposal.value };
  return toRemediationView(remediation, {
    request: findOpenRequest(remediation, requests),
    delay: await findDelay(ports, plan, requests),
  });
}
