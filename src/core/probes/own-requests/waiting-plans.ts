// Has requests sent while a plan waits for a user, so that its verification knows how the service failed before the fix.
import { addSeconds, secondsBetween } from '../../../contracts/common/time.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { RequestJob } from '../../../contracts/probes/own-requests.ts';
import { metricDefinitions } from '../../evidence/metrics/definitions.ts';
import { isSuspended } from '../../platform/access/tenancy/tenants.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { indexes, keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { anyRequest, parseItem, schemas } from '../../platform/store/schemas.ts';
import { type SweepShare, visitInTurn } from '../../platform/store/visit-in-turn.ts';
import { maxBatchSeconds } from './send.ts';

/** A plan that waits for longer has only the batch that is sent just before it runs. */
const maxWaitSeconds = 3600;
const sweepSeconds = 60;
const staggerSeconds = 4;
/** Fewer failed requests in a log suggest a service with so little traffic that its verdict would be late. */
const minFailedRequests = 45;

/** Whether users' requests show the fault. Their logs and metrics have a history, so nothing has to be measured now. */
function showsFailingUsers(observation: Observation): boolean {
  if (observation.type === 'signal')
    return observation.isWorse && observation.name === metricDefinitions.request_success_percent.label;
  if (observation.type !== 'log' || observation.severity !== 'failed-request') return false;
  return observation.isOngoing && observation.age !== 'usual' && observation.count >= minFailedRequests;
}

/**
 * Queues the batches until the next sweep. Delayed jobs add nothing to the history of a workflow, and no function has
 * to run between two batches.
 */
export async function queueOwnRequests(
  { store, probeJobs }: Pick<Ports, 'store' | 'probeJobs'>,
  share: SweepShare,
): Promise<void> {
  const { tenant, now } = share;
  const queued = new Set<string>();
  await visitInTurn(store, share, indexes.approvalRequests(tenant), async (item) => {
    const { incident, proposal, openedAt } = parseItem(anyRequest, item).value;
    if (secondsBetween(openedAt, now) >= maxWaitSeconds) return;
    const stored = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal));
    const address = stored?.value.status === 'waiting' ? stored.value.plan.address : undefined;
    if (address === undefined || queued.has(address.url) || (await isSuspended(store, tenant))) return;
    const { diagnosis } = (await loadItem(store, schemas.incident, keys.incident(tenant, incident)))?.value ?? {};
    if (diagnosis?.observations?.some(showsFailingUsers)) return;
    // Addresses can share a service, which takes one batch at a time.
    const offset = (queued.size * staggerSeconds) % maxBatchSeconds;
    queued.add(address.url);
    const job: RequestJob = { tenant, address, until: addSeconds(now, sweepSeconds) };
    for (let delaySeconds = offset; delaySeconds < sweepSeconds; delaySeconds += maxBatchSeconds)
      await probeJobs.send(JSON.stringify(job), { delaySeconds });
  });
}
