// What keeps an approved plan from starting. The step that starts a plan and the screens that announce it both ask here.

import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Hold } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Schedule } from '../../contracts/remediation/timing.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { getProposalFacts } from './facts.ts';
import { prepareStart } from './limits.ts';

/** Returns what would hold a plan if it were approved now, or at the start of its schedule. */
export async function findHold(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  { incident, proposal, schedule }: { incident: Incident; proposal: Proposal; schedule?: Schedule | undefined },
  now: Instant,
): Promise<Hold | undefined> {
  const due = schedule && schedule.runAt > now ? schedule.runAt : now;
  const opensAt = getEarliestRunTime((await settings.read(proposal.tenant, 'workflow')).value.windows, due);
  const policy = (await settings.read(proposal.tenant, 'policy')).value;
  const facts = getProposalFacts({ incident: { value: incident }, proposal: { value: proposal } });
  const start = await prepareStart(store, proposal, { policy, facts, now: opensAt });
  if ('hold' in start) return start.hold;
  return opensAt > due ? { type: 'window', opensAt } : undefined;
}
