import { AwsRef } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { verifierPorts } from '../../../contracts/deployment/wiring.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AlertRecord } from '../../../contracts/incidents/incident.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { collectAwsState } from '../../diagnosis/aws/collect.ts';
import { ChangeFacts } from '../../diagnosis/causes/changes/suspect-change.ts';
import { createStateReader, type StateReader } from '../../diagnosis/collect/state-reader.ts';
import { openWithSources } from '../../platform/access/evidence-sources/attach.ts';
import { meterAws } from '../../platform/access/evidence-sources/scan-budget.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import type { LogPeriod } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getPlanNamespace } from './readers/kubernetes/subjects.ts';

/** Read-only access to the state of a plan's targets. */
export interface CheckContext {
  ports: Pick<Ports, (typeof verifierPorts)[number]>;
  proposal: Proposal;
  now: Instant;
  /** Set if `now` is in the past, and the state comes from the evidence of that time. */
  isReplayed?: true;
  /** Reads the plan's cluster. The checks of one round share its reads. */
  cluster: StateReader;
  /** Reads the AWS resources that the plan is about. Repeated calls share one read. */
  readAwsState(): Promise<ClusterStateRecord>;
  /** Returns what the checks have read, if anything. */
  getEvidence(): Promise<ClusterStateRecord | undefined>;
}

/**
 * Creates the context for one round of checks.
 *
 * @param reuseSince - Metrics that an earlier round has read from this time on are used until their period ends.
 * @param logPeriod - Limits the logs that findings are derived from.
 */
export function createCheckContext(
  ports: CheckContext['ports'],
  proposal: Proposal,
  now: Instant,
  reuseSince?: Instant,
  logPeriod?: LogPeriod,
): CheckContext {
  const { id: session, tenant, plan } = proposal;
  const cluster = createStateReader({
    source: proposal.cluster ?? '',
    at: now,
    open: async () => ({
      cluster: await openWithSources(ports, { ...proposal, cluster: requireCluster(proposal), session }),
      settings: (await ports.settings.read(tenant, 'diagnosis')).value,
      signalOptions: { reuseSince, omitNodes: getPlanNamespace(plan) !== undefined },
      ...(logPeriod && { logPeriod }),
    }),
  });
  let aws: Promise<ClusterStateRecord> | undefined;
  return {
    ports,
    proposal,
    now,
    cluster,
    readAwsState: () =>
      (aws ??= collectAwsState(meterAws(ports, { tenant, id: proposal.incident }), {
        resource: plan.target,
        others: listPlanResources(plan).map((item) => AwsRef.parse(item)),
        at: now,
        session,
      })),
    getEvidence: () => aws ?? cluster.exportRecord(),
  };
}

/** Loads the alerts of a plan's incident. */
export const loadAlerts = async (store: Store, { tenant, incident }: Proposal): Promise<AlertRecord[]> =>
  (await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert)).map(
    ({ value }) => value,
  );

/** Lists the AWS resources that a plan changes, and those that must recover. The target is first. */
export function listPlanResources({ target, steps, preconditions }: Plan): Resource[] {
  const failing = preconditions.flatMap(({ object, facts }) => [
    object,
    ...(ChangeFacts.safeParse(facts).data?.failing ?? []),
  ]);
  const all = [target, ...steps.map(({ ref }) => ref), ...failing].filter((item) => AwsRef.safeParse(item).success);
  return [...new Map(all.map((resource) => [formatAwsRef(resource), resource])).values()];
}
