import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { STSClient } from '@aws-sdk/client-sts';
import * as z from 'zod';
import { assumeRole } from '../../../adapters/aws/assume-role.ts';
import { createCloudWatchSignals } from '../../../adapters/cloudwatch/signals.ts';
import { createEksConnector as createConnector } from '../../../adapters/eks/connections.ts';
import { type ClusterConnectors, createKubernetesClusters } from '../../../adapters/kubernetes/clusters.ts';
import {
  connectWithKubeconfigFile,
  connectWithKubeconfigSecret,
} from '../../../adapters/kubernetes/kubeconfig-sources.ts';
import { createSecretsManagerReader } from '../../../adapters/secrets-manager/secrets.ts';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import {
  type ClusterConfig,
  type ClusterConfigOf,
  DeployedCluster,
  type EksCluster,
  getIdentityName,
} from '../../../contracts/deployment/clusters.ts';
import { withRedactionKey } from '../../../core/policy/evidence-redactor.ts';
import type { Attribution, ClusterIdentity, Clusters, SignalSource } from '../../../core/ports.ts';
import { clientOptions, type EnvironmentReader, memoizePort } from './factory.ts';
import { secrets as deploymentSecrets } from './secrets.ts';

/** Creates the connector for EKS clusters. */
const createEksConnector = () => createConnector({ sts: new STSClient(clientOptions) });

/** Creates a source of CloudWatch data for an EKS cluster, using the reader role. */
const createEksSignals = (
  { name, region, reader }: ClusterConfigOf<'eks'>,
  caller: Attribution | undefined,
): SignalSource => {
  const sts = new STSClient(clientOptions);
  return createCloudWatchSignals({
    cluster: name,
    region,
    credentials: () => assumeRole(sts, { role: reader, attribution: caller }),
  });
};

/** The configured clusters, accessed through EKS, a kubeconfig secret or (on emulators) a kubeconfig file. */
export const clusters = memoizePort((environment): Clusters => {
  const configs = readClusterConfigs(environment);
  const provider = withRedactionKey(
    createKubernetesClusters(configs, {}, createConnectors(environment), Date.now),
    deploymentSecrets(environment),
  );
  return {
    async open(id, identity, caller) {
      const cluster = await provider.open(id, identity, caller);
      const config = configs.find((candidate) => candidate.id === id);
      if (identity !== 'reader' || config?.kind !== 'eks') return cluster;
      return { ...cluster, signals: createEksSignals(config, caller) };
    },
  };
});

function createConnectors(environment: EnvironmentReader): ClusterConnectors {
  const secrets = createSecretsManagerReader({
    client: new SecretsManagerClient(clientOptions),
    prefix: environment('SECRETS_PREFIX'),
    // Short, so that a renewed token is picked up soon after the old one is rejected.
    maxAgeSeconds: 5,
  });
  return {
    eks: createEksConnector(),
    kubeconfig: async (config, identity) =>
      config.secret === undefined
        ? connectWithKubeconfigFile(config, identity)
        : connectWithKubeconfigSecret(config, identity, secrets),
  };
}

function readClusterConfigs(environment: EnvironmentReader): ClusterConfig[] {
  let value: unknown;
  try {
    value = JSON.parse(environment('CLUSTERS'));
  } catch {
    throw invalidClustersError('invalid JSON');
  }
  const clusters = z.array(DeployedCluster).safeParse(value);
  if (!clusters.success) throw invalidClustersError(formatIssues(clusters.error));
  return clusters.data.map((cluster) => (cluster.kind === 'eks' ? toEksConfig(cluster, environment) : cluster));
}

function toEksConfig({ kind, id, name = id, region }: EksCluster, environment: EnvironmentReader): ClusterConfig {
  const role = (identity: ClusterIdentity): string => `${environment('CLUSTER_ROLES')}${getIdentityName(identity)}`;
  const resolvedRegion = region ?? process.env.AWS_REGION ?? '';
  return {
    kind,
    id,
    name,
    region: resolvedRegion,
    reader: role('reader'),
    dryRun: role('dryRun'),
    executor: role('executor'),
  };
}

const invalidClustersError = (reason: string): MendgateError =>
  new MendgateError(
    'Unprocessable',
    `Invalid environment variable CLUSTERS: ${reason}`,
    'Correct mendgate:clusters and redeploy the stack.',
  );
