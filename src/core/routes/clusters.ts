import type { ClusterTest } from '../../contracts/api/tenancy.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { ClusterIdentity } from '../../contracts/deployment/clusters.ts';
import { canAccessProject } from '../../contracts/tenancy/project.ts';
import { listAwsHistories } from '../evidence/history/access.ts';
import { testSource } from '../platform/access/evidence-sources/test-source.ts';
import { clusterNotFound } from '../platform/access/tenancy/clusters.ts';
import { authorizeTarget, listOwnClusters, listProjects } from '../platform/access/tenancy/projects.ts';
import { redactText } from '../platform/common/redaction.ts';
import { defineHandlers, ok, type RoutePorts } from './handler.ts';

/** Handlers for listing clusters and testing their credentials. */
export const clusterHandlers = defineHandlers('clusters', {
  'list-clusters': async (ports, { user }) => {
    const own = (await listProjects(ports.store, user.tenant)).filter(({ id }) => canAccessProject(user, id));
    const items = (await listOwnClusters(ports, user)).map(({ isOwn: _, ...info }) => {
      const owners = own.filter(({ scopes }) => scopes.some(({ cluster }) => cluster === info.id));
      return { ...info, projects: owners.map(({ id }) => id) };
    });
    return ok({ items, awsHistories: await listAwsHistories(ports, user) });
  },
  'test-cluster': async (ports, { user: caller, params, body: input }) => {
    const cluster = params.cluster;
    const info = (await listOwnClusters(ports, caller)).find(({ id }) => id === cluster);
    if (info === undefined) throw clusterNotFound(cluster);
    const target = { cluster, namespace: input.namespace ?? info.namespaces?.[0] ?? 'default' };
    await authorizeTarget(ports, caller, target);
    const identities: ClusterIdentity[] = info.identities ?? ['reader'];
    const checks = (await Promise.all(identities.map((identity) => testIdentity(ports, target, identity)))).flat();
    return ok({ ok: checks.every((check) => check.ok), checks });
  },
});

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
