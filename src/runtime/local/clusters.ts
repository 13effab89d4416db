import type { DemoCluster } from '../../adapters/demo/index.ts';
import { createClusterSources } from '../../adapters/evidence/client.ts';
import { createKubernetesClusters } from '../../adapters/kubernetes/clusters.ts';
import { serverLimits } from '../../adapters/kubernetes/connection.ts';
import { createAddressProber } from '../../adapters/probes/network.ts';
import { readTextFile } from '../../adapters/shared/limited-file.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type ClusterConfig, clusterIdentities } from '../../contracts/deployment/clusters.ts';
import { simulatedClusterId } from '../../contracts/deployment/simulation.ts';
import { attachSources } from '../../core/platform/access/evidence-sources/attach.ts';
import type { Cluster, Clusters, InventoryCluster } from '../../core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../core/platform/ports/evidence-sources.ts';
import type { LocalCluster } from './cluster-file.ts';

/**
 * Creates the `Clusters` port for kubeconfig clusters. Only the reader identity has evidence sources and checks addresses.
 *
 * @param origin - Names this process in the results of those checks.
 */
export function createKubeconfigClusters(configs: readonly LocalCluster[], origin = 'the Mendgate server'): Clusters {
  const clusters = createKubernetesClusters(configs, serverLimits);
  const addressProber = createAddressProber(origin);
  // Callers share concurrent reads per cluster object.
  const withSignals = new WeakMap<Cluster, Cluster>();
  return {
    async open(id, identity, context) {
      const cluster = await clusters.open(id, identity, context);
      if (identity !== 'reader') return cluster;
      const extended =
        withSignals.get(cluster) ?? attachSources({ ...cluster, addressProber }, listClusterSources(configs, id));
      withSignals.set(cluster, extended);
      return extended;
    },
  };
}

/** Returns the sources in a cluster's `evidence`. */
export const listClusterSources = (configs: readonly LocalCluster[], id: string): EvidenceClient[] =>
  createClusterSources(configs.find((config) => config.id === id)?.evidence ?? [], ({ credentialFile }) => ({
    readCredential: credentialFile === undefined ? undefined : async () => readCredentialFile(credentialFile),
  }));

function readCredentialFile(file: string): string {
  try {
    return readTextFile(file).trim();
  } catch {
    throw new MendgateError(
      'Unauthorized',
      `cannot read the credential file: ${file}`,
      'Check the path and permissions of the file.',
    );
  }
}

/** Creates the `Clusters` port for local mode: the configured clusters, plus the demo cluster if enabled. */
export function createLocalClusters(demo: DemoCluster | undefined, configs: readonly LocalCluster[]): Clusters {
  const kubeconfigClusters = createKubeconfigClusters(configs);
  return {
    async open(id, identity, context) {
      if (id === simulatedClusterId && demo !== undefined) return demo.cluster(identity);
      const config = configs.find((candidate) => candidate.id === id);
      if (config === undefined) {
        const clusterIds = [...(demo ? [simulatedClusterId] : []), ...configs.map((candidate) => candidate.id)];
        throw new MendgateError(
          'NotFound',
          // List the clusters in the message, because the incident records the message but not the hint.
          `unknown cluster ${id}; configured clusters: ${clusterIds.join(', ') || 'none'}`,
          'Use one of these names in the alert, or add the cluster with `mendgate clusters connect`.',
        );
      }
      return kubeconfigClusters.open(id, identity, context);
    },
  };
}

/** Describes the clusters of a local server for its users. */
export function describeClusters(hasDemo: boolean, configs: readonly LocalCluster[]): InventoryCluster[] {
  const configured = configs.map((config) => ({
    id: config.id,
    ...('context' in config && { context: config.context }),
    ...('namespaces' in config && { namespaces: config.namespaces }),
    identities: clusterIdentities.filter((identity) => config[identity] !== undefined),
  }));
  return hasDemo ? [...configured, { id: simulatedClusterId, identities: [...clusterIdentities] }] : configured;
}

/** Throws if a kubeconfig cannot be read or lacks a context. It does not contact the clusters. */
export async function checkKubeconfigs(configs: readonly ClusterConfig[]): Promise<void> {
  const fromFiles = configs.filter(({ kind }) => kind === 'kubeconfig');
  const clusters = createKubernetesClusters(fromFiles);
  for (const { id, identities = [] } of describeClusters(false, fromFiles))
    for (const identity of identities) await clusters.open(id, identity);
}
