import { MendgateError } from '../../contracts/common/errors.ts';
import type { ClusterIdentity } from '../../contracts/deployment/clusters.ts';
import { type ClusterConfig, type ClusterConfigOf, getIdentityName } from '../../contracts/deployment/clusters.ts';
import type { Attribution, Cluster, Clusters } from '../../core/platform/ports/cluster.ts';
import { type Connection, defaultLimits, type RequestLimits } from './connection.ts';
import { connectInCluster, connectWithKubeconfigFile } from './kubeconfig-sources.ts';

/** Connection factories by cluster kind. Kinds without a factory are not supported by this deployment. */
export type ClusterConnectors = {
  readonly [K in ClusterConfig['kind']]?: (
    config: ClusterConfigOf<K>,
    identity: ClusterIdentity,
    attribution: Attribution | undefined,
  ) => Promise<Connection>;
};

/** EKS connections are cached per session, so the cache needs a limit. */
const maxCachedClusters = 32;

/**
 * Implements the `Clusters` port. `open` resolves the connection, and the API server is not contacted until the first
 * request.
 *
 * @param now - Monotonic clock in milliseconds.
 */
export function createKubernetesClusters(
  configs: readonly ClusterConfig[],
  limits: Partial<RequestLimits> = {},
  connectors: ClusterConnectors = { kubeconfig: connectWithKubeconfigFile, 'in-cluster': connectInCluster },
  now: () => number = () => performance.now(),
): Clusters {
  const cache = new Map<string, { cluster: Promise<Cluster>; expiresAt: number }>();

  return {
    async open(id, identity, attribution) {
      const config = configs.find((candidate) => candidate.id === id);
      const connect = config && findConnector(config, connectors);
      if (config === undefined || connect === undefined) throw unknownClusterError(id, configs, connectors);
      if (config.kind !== 'demo' && config[identity] === undefined)
        throw new MendgateError(
          'Forbidden',
          `cluster ${id}: no ${getIdentityName(identity)} identity is configured`,
          `Add the ${getIdentityName(identity)} identity to the cluster configuration.`,
        );
      const key = JSON.stringify([
        id,
        identity,
        ...(config.kind === 'eks' ? [attribution?.session, attribution?.approver] : []),
      ]);
      const cached = cache.get(key);
      if (cached !== undefined && cached.expiresAt > now()) return cached.cluster;
      const opening = connect(identity, attribution).then(async (connection) => {
        // Loaded lazily to keep the HTTP modules out of startup.
        const { createKubernetesCluster } = await import('./cluster.ts');
        const { ttlMs = Number.POSITIVE_INFINITY } = connection;
        entry.expiresAt = now() + ttlMs;
        const description = `the ${getIdentityName(identity)} (${connection.description})`;
        return createKubernetesCluster({ ...connection, description }, { ...defaultLimits, ...limits });
      });
      const entry = { cluster: opening, expiresAt: Number.POSITIVE_INFINITY };
      cache.delete(key);
      cache.set(key, entry);
      for (const oldest of cache.keys()) if (cache.size > maxCachedClusters) cache.delete(oldest);
      // Do not cache failures, so that a configuration fix needs no restart.
      opening.catch(() => cache.get(key) === entry && cache.delete(key));
      return opening;
    },
  };
}

function findConnector(config: ClusterConfig, connectors: ClusterConnectors) {
  switch (config.kind) {
    case 'demo':
      return connectors.demo?.bind(undefined, config);
    case 'kubeconfig':
      return connectors.kubeconfig?.bind(undefined, config);
    case 'in-cluster':
      return connectors['in-cluster']?.bind(undefined, config);
    case 'eks':
      return connectors.eks?.bind(undefined, config);
  }
}

function unknownClusterError(
  id: string,
  configs: readonly ClusterConfig[],
  connectors: ClusterConnectors,
): MendgateError {
  const ids = configs.filter((candidate) => connectors[candidate.kind] !== undefined).map((candidate) => candidate.id);
  const hint = ids.length === 0 ? 'No clusters are configured.' : `Configured: ${ids.slice(0, 20).join(', ')}.`;
  return new MendgateError('NotFound', `unknown cluster ${JSON.stringify(id)}`, hint);
}
