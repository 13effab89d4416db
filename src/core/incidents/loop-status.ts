import type { LoopStage, LoopStatus } from '../../contracts/api/reflexion.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { hasSimulationFlag, toDataset } from '../../contracts/deployment/simulation.ts';
import type { AuditEntry, EventName } from '../../contracts/incidents/audit-log.ts';
import { getStatusView } from '../../views/incidents/lifecycle.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { readMetrics } from '../learning/metrics.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { loadIncidentDetails } from './details.ts';
import { requireIncident } from './transitions.ts';

/** The stages that each event ends. A reflection is stored in the transaction that learns from it. */
const endedStages: Partial<Record<EventName, LoopStage[]>> = {
  incident_diagnosed: ['analyze'],
  plan_created: ['select'],
  execution_finished: ['execute'],
  outcome_observed: ['observe'],
  outcome_learned: ['reflect', 'learn'],
};

function listStages(log: readonly AuditEntry[], openedAt: Instant): LoopStatus['stages'] {
  const ends = log.flatMap(({ event, at }) => (endedStages[event] ?? []).map((stage) => ({ stage, at })));
  return ends.map((end, index) => ({ ...end, seconds: secondsBetween(ends[index - 1]?.at ?? openedAt, end.at) }));
}

/** Summarizes an incident's attempts, or throws `NotFound`. */
export async function loadLoopStatus(store: Store, tenant: string, id: string, now: Instant): Promise<LoopStatus> {
  const incident = (await requireIncident(store, { tenant, incident: id })).value;
  const { openedAt, closedAt } = incident;
  const { alerts, proposals, episodes = [] } = await loadIncidentDetails(store, incident);
  const log = (await loadItems(store, schemas.log, incidentPartition(tenant, id), prefixes.log)).map(
    ({ value }) => value,
  );
  const latest = log.findLast(({ event }) => event === 'plan_created')?.subject;
  const proposal = proposals.find((item) => item.id === latest);
  const plan = proposal?.plan;
  const { selfAwareness, learningVelocity } = await readMetrics(
    store,
    { tenant, dataset: toDataset(proposal && hasSimulationFlag(proposal)) },
    now,
  );
  const { loop, success, requiresHuman } = getStatusView(incident);
  return {
    id,
    link: `/api/v1/reflexion/workflows/${id}`,
    status: loop,
    reason: describeReasons(incident),
    success,
    pod: alerts[0]?.alert.labels.pod ?? null,
    strategy: plan?.strategy ? { ...plan.strategy, confidence: plan.confidence, basis: plan.basis } : null,
    resolutionSeconds: closedAt === undefined ? null : secondsBetween(openedAt, closedAt),
    requiresHuman,
    stages: listStages(log, openedAt),
    episodes,
    summary: {
      reflections: episodes.filter(({ reflection }) => reflection).length,
      strategiesLearned: episodes.filter(({ learned }) => learned?.isNewStrategy).length,
      selfAwareness,
      learningVelocity,
    },
  };
}
