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

interface CacheEntry {
  cluster: Promise<Cluster>;
  expiresAt: number;
  /** Set once the connection is open. */
  release?: () => void;
}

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
  const allLimits = { ...defaultLimits, ...limits };
  const cache = new Map<string, CacheEntry>();
  // A caller may still be using the cluster, so its requests must go on working.
  const drop = (key: string): void => {
    const entry = cache.get(key);
    cache.delete(key);
    entry?.cluster.then(
      () => entry.release?.(),
      () => undefined,
    );
  };

  return {
    async open(id, identity, attribution) {
      const config = configs.find((candidate) => candidate.id === id);
      const connect = config && findConnector(config, connectors);
      if (config === undefined || connect === undefined) throw unknownClusterError(id, configs, connectors);
      // A dry run that passes leads to an approval, after which nothing could run without an executor.
      const needed = identity === 'dryRun' ? ([identity, 'executor'] as const) : [identity];
      const missing = needed.find((name) => config[name] === undefined);
      if (missing !== undefined)
        throw new MendgateError(
          'Forbidden',
          `cluster ${id}: no ${getIdentityName(missing)} identity is configured`,
          `Add the ${getIdentityName(missing)} identity to the cluster configuration.`,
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
        const { createTransport } = await import('./transport.ts');
        const { ttlMs = Number.POSITIVE_INFINITY } = connection;
        entry.expiresAt = now() + ttlMs;
        const description = `the ${getIdentityName(identity)} (${connection.description})`;
        const described = { ...connection, description };
        const transport = createTransport(described, allLimits);
        entry.release = transport.release;
        return createKubernetesCluster(described, allLimits, transport);
      });
      const entry: CacheEntry = { cluster: opening, expiresAt: Number.POSITIVE_INFINITY };
      drop(key);
      cache.set(key, entry);
      for (const oldest of cache.keys()) if (cache.size > allLimits.cachedConnections) drop(oldest);
      // Do not cache failures, so that a configuration fix needs no restart.
      opening.catch(() => cache.get(key) === entry && cache.delete(key));
      return opening;
    },
  };
}

function findConnector(config: ClusterConfig, connectors: ClusterConnectors) {
  switch (config.kind) {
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
