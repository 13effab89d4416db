import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, toInstant, toMillis } from '../../contracts/common/time.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Schedule } from '../../contracts/remediation/timing.ts';
import type { Ballot } from '../../shared/remediation/request.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { formatSchedule } from '../../views/remediation/timing.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';

const defaultPeriodSeconds = 3600;
const minPeriodSeconds = 60;
const maxDelayDays = 14;

function toSchedule({ runAt, runBefore }: DecisionRequest): Schedule | undefined {
  if (runAt === undefined) return undefined;
  const end = runBefore ?? addSeconds(runAt, defaultPeriodSeconds);
  return { runAt: toInstant(toMillis(runAt)), runBefore: toInstant(toMillis(end)) };
}

/**
 * Returns a request's schedule after an approval. The first approver who names a time sets it, and later approvers
 * accept it: moving it would reuse an approval that was given for another time.
 *
 * @throws MendgateError `InvalidInput` for an unusable time, or `Conflict` if the time was already set or has passed.
 */
export function resolveSchedule(request: Ballot, decision: DecisionRequest, now: Instant): Schedule | undefined {
  const wanted = toSchedule(decision);
  const { schedule } = request;
  if (schedule === undefined) {
    if (wanted !== undefined) assertSchedulable(request, wanted, now);
    return wanted;
  }
  const current = `another approver scheduled this plan to start ${formatSchedule(schedule)}`;
  if (schedule.runBefore <= now)
    throw new MendgateError(
      'Conflict',
      `${current}, which has passed`,
      'Investigate the incident again to get a new request.',
    );
  if (wanted !== undefined && (wanted.runAt !== schedule.runAt || wanted.runBefore !== schedule.runBefore))
    throw new MendgateError('Conflict', current, 'Approve without a time to accept it, or reject the plan.');
  return schedule;
}

function assertSchedulable({ kind }: Ballot, { runAt, runBefore }: Schedule, now: Instant): void {
  if (kind !== 'plan_approval')
    throw new MendgateError('InvalidInput', 'this plan has already started', 'Answer the question without a time.');
  if (runAt <= now)
    throw new MendgateError('InvalidInput', `${runAt} is in the past`, 'Choose a later time, or omit it to run now.');
  if (runBefore < addSeconds(runAt, minPeriodSeconds))
    throw new MendgateError(
      'InvalidInput',
      `${runBefore} is not at least a minute after ${runAt}`,
      'Choose a later end.',
    );
  if (runBefore > addSeconds(now, maxDelayDays * 86_400))
    throw new MendgateError(
      'InvalidInput',
      `${runBefore} is more than ${maxDelayDays} days away`,
      'Choose an earlier time.',
    );
}

/**
 * Checks that a plan can start in the period that a decision names.
 *
 * @throws MendgateError `InvalidInput` if no maintenance window is open then, or if the period starts and ends during a freeze.
 */
export async function assertCanStart(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  proposal: Stored<Proposal>,
  decision: DecisionRequest,
): Promise<void> {
  const schedule = toSchedule(decision);
  if (schedule === undefined) return;
  const { tenant, incident: id } = proposal.value;
  const { windows } = (await settings.read(tenant, 'workflow')).value;
  const opensAt = getEarliestRunTime(windows, schedule.runAt);
  if (opensAt > schedule.runAt && opensAt >= schedule.runBefore)
    throw new MendgateError(
      'InvalidInput',
      `no maintenance window is open ${formatSchedule(schedule)}`,
      `The next one opens at ${opensAt}.`,
    );
  const incident = await requireItem(store, schemas.incident, keys.incident(tenant, id), `incident ${id}`);
  const policy = (await settings.read(tenant, 'policy')).value;
  const findFreeze = (at: Instant) => findBlockingFreeze(policy, getProposalFacts({ incident, proposal }), at);
  const freeze = findFreeze(opensAt);
  // A plan waits for a freeze that ends within its period.
  if (freeze !== undefined && findFreeze(addSeconds(schedule.runBefore, -1)) !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `the plan cannot start at ${formatUtcMinute(opensAt)}, because ${freeze}`,
      'Choose a time outside the freeze.',
    );
}
