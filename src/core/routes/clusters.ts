import type { ClusterTest } from '../../contracts/api/tenancy.ts';
import type { User } from '../../contracts/auth/user.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { ClusterIdentity } from '../../contracts/deployment/clusters.ts';
import { canAccessProject, getProjectLimit } from '../../contracts/tenancy/project.ts';
import { listAwsHistories } from '../evidence/history/access.ts';
import { testSource } from '../platform/access/evidence-sources/test-source.ts';
import { clusterNotFound, listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { authorizeTarget, listProjects } from '../platform/access/tenancy/projects.ts';
import { redactText } from '../platform/common/redaction.ts';
import { defineHandlers, ok, type RoutePorts } from './handler.ts';

/** Handlers for listing clusters and testing their credentials. */
export const clusterHandlers = defineHandlers('clusters', {
  'list-clusters': async (ports, { user }) =>
    ok({ items: await listOwnClusters(ports, user), awsHistories: await listAwsHistories(ports, user) }),
  'test-cluster': async (ports, { user: caller, params, body: input }) => {
    const cluster = params.cluster;
    const info = (await listOwnClusters(ports, caller)).find(({ id }) => id === cluster);
    if (info === undefined) throw clusterNotFound(cluster);
    const target = { cluster, namespace: input.namespace ?? info.namespaces?.[0] ?? 'default' };
    await authorizeTarget(ports.store, caller, target);
    const identities: ClusterIdentity[] = info.identities ?? ['reader'];
    const checks = (await Promise.all(identities.map((identity) => testIdentity(ports, target, identity)))).flat();
    return ok({ ok: checks.every((check) => check.ok), checks });
  },
});

/** Project members see only the clusters and namespaces of their projects. */
async function listOwnClusters(ports: RoutePorts<'clusters'>, caller: User) {
  const scopes = (await listProjects(ports.store, caller.tenant))
    .filter(({ id }) => canAccessProject(caller, id))
    .flatMap(({ id, scopes: owned }) => owned.map((scope) => ({ ...scope, project: id })));
  return (await listConnectedClusters(ports, caller.tenant)).flatMap(({ id, identities, namespaces }) => {
    const own = scopes.filter(({ cluster }) => cluster === id);
    const view = { id, identities, namespaces, projects: [...new Set(own.map(({ project }) => project))] };
    if (getProjectLimit(caller) === undefined || own.some(({ namespace }) => namespace === undefined)) return [view];
    return own.length === 0 ? [] : [{ ...view, namespaces: own.flatMap(({ namespace }) => namespace ?? []) }];
  });
}

async function testIdentity(
  { clusters, ids, clock }: RoutePorts<'clusters'>,
  { cluster: id, namespace }: { cluster: string; namespace: string },
  identity: ClusterIdentity,
): Promise<ClusterTest['checks']> {
  try {
    const cluster = await clusters.open(id, identity, { session: ids.next() });
    await cluster.list('Deployment', namespace);
    // Authorization comes before the lookup, so this tests access without listing every pod.
    const name = 'mendgate-connection-test';
    await cluster.get({ kind: 'Pod', namespace, name });
    const sample = { namespace, at: clock.now() };
    const sources = await Promise.all(
      (cluster.evidenceSources ?? [])
        .filter(({ test }) => test)
        .map(async (source) => ({ identity, ...(await testSource(source, sample)) })),
    );
    return [{ identity, ok: true, message: `can read workloads and pods in namespace ${namespace}` }, ...sources];
  } catch (error) {
    return [{ identity, ok: false, message: explainError(error) }];
  }
}

function explainError(error: unknown): string {
  const { message, hint } = toMendgateError(error);
  return redactText(`${message}. ${hint}`);
}
