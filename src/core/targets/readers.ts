import { isAwsResource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import { requireCluster } from '../access/tenancy/clusters.ts';
import { collectAwsState } from '../diagnosis/aws/collect.ts';
import { collectClusterState } from '../diagnosis/collect/collect.ts';
import type { Scope } from '../diagnosis/scope.ts';
import { createClusterState } from '../model/cluster-state/cluster-state.ts';
import type { ClusterState } from '../model/types.ts';
import { fetchPlanningState } from '../planning/live-state.ts';
import type { Ports } from '../ports.ts';
import { readAwsEvidence } from './shared-read.ts';

/** The cluster or AWS resource that an incident's plans are built from. */
export interface PlanningSource {
  demo: boolean;
  /** Collects the evidence for a new diagnosis. */
  collectEvidence(scope: Scope): Promise<ClusterStateRecord>;
  /** Reads the live state that the findings' actions need. */
  fetchState(findings: readonly FindingRecord[]): Promise<ClusterState>;
}

/** Opens an incident's source for reading. An incident about an AWS resource needs no cluster. */
export async function openPlanningSource(
  ports: Pick<Ports, 'store' | 'settings' | 'clusters' | 'aws'>,
  incident: Incident,
  { session, at }: { session: string; at: Instant },
): Promise<PlanningSource> {
  const { resource } = incident;
  if (resource !== undefined && isAwsResource(resource))
    return {
      demo: false,
      collectEvidence: () => readAwsEvidence(ports, incident, resource, at),
      fetchState: async () => createClusterState(await collectAwsState(ports.aws, { resource, at, session })),
    };
  const source = requireCluster(incident);
  const cluster = await ports.clusters.open(source, 'reader', { session });
  return {
    demo: cluster.demo,
    async collectEvidence(scope) {
      const settings = (await ports.settings.read(incident.tenant, 'diagnosis')).value;
      return collectClusterState({ cluster, source, at, scope, settings });
    },
    fetchState: (findings) => fetchPlanningState(cluster, findings, at),
  };
}
