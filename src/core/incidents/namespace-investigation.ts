import type { InvestigateNamespaceRequest, InvestigationSummary } from '../../contracts/api/tenancy.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { Pod } from '../../contracts/kubernetes/core.ts';
import { findOwningProject, type Location } from '../../contracts/tenancy/project.ts';
import { formatResource } from '../../views/common/resource.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { isReady } from '../evidence/cluster/pods/pod-state.ts';
import { createClusterState } from '../evidence/state/cluster-state.ts';
import { listOwnClusters, listProjects, selectProject } from '../platform/access/tenancy/projects.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { loadIncidentDetails } from './details.ts';
import { listRelatedIncidents } from './related.ts';
import { requireIncident } from './transitions.ts';

type SummaryPorts = Pick<Ports, 'store' | 'objects'>;

/**
 * Returns the only cluster that the project owns, as a whole or with the namespace, or else the caller's only cluster.
 *
 * @throws MendgateError `InvalidInput` if there is not exactly one.
 */
export async function inferCluster(
  ports: Pick<Ports, 'store' | 'inventory'>,
  caller: User,
  { project: requested, namespace }: InvestigateNamespaceRequest,
): Promise<string> {
  const project = await selectProject(ports.store, caller, requested);
  const projects = await listProjects(ports.store, caller.tenant);
  const all = (await listOwnClusters(ports, caller)).map(({ id }) => id);
  const isOwned = (location: Location) => findOwningProject(projects, location) === project;
  const owned = all.filter((cluster) => isOwned({ cluster }) || isOwned({ cluster, namespace }));
  const [only, ...others] = project !== undefined && owned.length > 0 ? owned : all;
  if (only !== undefined && others.length === 0) return only;
  throw new MendgateError('InvalidInput', 'cluster: required', 'Name one from `mendgate clusters list`.');
}

/** Reports an incident's unhealthy pods, plans and approval status, or throws `NotFound`. */
export async function summarizeInvestigation(
  ports: SummaryPorts,
  tenant: string,
  id: string,
): Promise<InvestigationSummary> {
  const incident = (await requireIncident(ports.store, { tenant, incident: id })).value;
  const details = await loadIncidentDetails(ports.store, incident);
  const requests = details.approvalRequests.toSorted((a, b) => secondsBetween(b.openedAt, a.openedAt));
  return {
    id,
    project: incident.project,
    status: incident.status,
    pods: await listUnhealthyPods(ports, incident),
    findings: (incident.diagnosis?.findings ?? []).map(
      ({ cause, object }) => `${cause.title} (${formatResource(object)})`,
    ),
    relatedIncidents: await listRelatedIncidents(ports.store, incident),
    plans: details.proposals.map((proposal) => ({
      id: proposal.id,
      title: proposal.plan.title,
      status: proposal.status,
    })),
    approvalStatus: (requests.find(({ status }) => status === 'pending') ?? requests.at(-1))?.status ?? null,
  };
}

async function listUnhealthyPods(
  { store, objects }: SummaryPorts,
  { tenant, id, namespace }: Incident,
): Promise<string[]> {
  const evidence = await loadItems(store, schemas.evidence, incidentPartition(tenant, id), prefixes.evidence);
  const [first] = evidence.map(({ value }) => value).sort((a, b) => secondsBetween(b.at, a.at));
  if (first === undefined || namespace === undefined) return [];
  const pods = createClusterState(await loadClusterState(objects, first.sha256)).list('Pod', namespace);
  if (pods.is !== 'found') return [];
  return pods.objects
    .flatMap((object) => Pod.safeParse(object).data ?? [])
    .filter((pod) => !isReady(pod) && pod.status?.phase !== 'Succeeded')
    .map((pod) => pod.metadata.name);
}
