import { AwsRef } from '../../../contracts/aws/resources.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { verifierPorts } from '../../../contracts/deployment/wiring.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AlertRecord } from '../../../contracts/incidents/incident.ts';
import type { StoredRelease } from '../../../contracts/releases/release.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import type { SettledResource } from '../../../contracts/remediation/verification.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { collectAwsState } from '../../diagnosis/aws/collect.ts';
import { ChangeFacts } from '../../diagnosis/causes/changes/suspect-change.ts';
import type { QueryContext } from '../../diagnosis/collect/run-queries.ts';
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

/** What the readers need to know about a release. They read the time before it afterwards. */
export interface MeasuredRelease
  extends Pick<
    StoredRelease,
    'resource' | 'at' | 'startedAt' | 'comparedWith' | 'wasHealthy' | 'rollsOut' | 'verdict'
  > {
  /** The resources of the releases that are measured at the same time. Their failures show no disturbance. */
  others: readonly Resource[];
}

/** What a verification measures: a fix, which has a plan, or a release. */
export type Subject = Pick<Proposal, 'id' | 'tenant' | 'project' | 'cluster' | 'createdAt'> &
  ({ plan: Plan; release?: undefined } | { plan?: undefined; release: MeasuredRelease });

/** Read-only access to the state of a subject at one moment. */
export interface SubjectContext {
  ports: Pick<Ports, 'store' | 'settings' | 'clusters' | 'aws' | 'evidence' | 'clock'>;
  subject: Subject;
  /** Set if the subject is a fix. */
  proposal?: Proposal;
  now: Instant;
  /** Set if `now` is in the past, and the state comes from the evidence of that time. */
  isReplayed?: true;
  /** Reads the subject's cluster. The checks of one round share its reads. */
  cluster: StateReader;
  /** Reads the subject's AWS resources. The `settled` ones need not be described again. Repeated calls share one read. */
  readAwsState(settled?: readonly SettledResource[]): Promise<ClusterStateRecord>;
}

/** The context of a fix. Its checks can also send requests and run commands. */
export interface CheckContext extends SubjectContext {
  ports: Pick<Ports, (typeof verifierPorts)[number]>;
  proposal: Proposal;
  /** Returns what the checks have read, if anything. */
  getEvidence(): Promise<ClusterStateRecord | undefined>;
}

/** Whether a subject is measured by the state and metrics of AWS resources. */
export const isOnAws = ({ plan, release }: Subject): boolean =>
  plan ? plan.verification.type === 'aws' : isAwsResource(release.resource);

/** Creates a reader of a cluster and of the evidence sources that a project may use. */
export const createClusterReader = (
  ports: SubjectContext['ports'],
  scope: Pick<Proposal, 'tenant' | 'project' | 'cluster'> & { session: string; incident?: string },
  now: Instant,
  options: Pick<QueryContext, 'signalOptions' | 'logPeriod'>,
): StateReader =>
  createStateReader({
    source: scope.cluster ?? '',
    at: now,
    open: async () => ({
      cluster: await openWithSources(ports, { ...scope, cluster: requireCluster(scope) }),
      settings: (await ports.settings.read(scope.tenant, 'diagnosis')).value,
      ...options,
    }),
  });

/**
 * Creates the context for one round of checks of a fix.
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
  const cluster = createClusterReader(ports, { ...proposal, session }, now, {
    signalOptions: { reuseSince, omitNodes: getPlanNamespace(plan) !== undefined },
    ...(logPeriod && { logPeriod }),
  });
  const reads = new Map<boolean, Promise<ClusterStateRecord>>();
  const collect = (settled?: readonly SettledResource[]) =>
    collectAwsState(meterAws(ports, { tenant, id: proposal.incident }), {
      resource: plan.target,
      others: listPlanResources(plan).map((item) => AwsRef.parse(item)),
      at: now,
      session,
      settled,
    });
  return {
    ports,
    subject: proposal,
    proposal,
    now,
    cluster,
    readAwsState(settled) {
      const isPartial = Boolean(settled?.length);
      const read = reads.get(isPartial) ?? collect(settled);
      reads.set(isPartial, read);
      return read;
    },
    getEvidence: () => reads.get(false) ?? cluster.exportRecord(),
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
