import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { STSClient } from '@aws-sdk/client-sts';
import * as z from 'zod';
import { assumeRole } from '../../../adapters/aws/assume-role.ts';
import { createEksConnector as createConnector } from '../../../adapters/eks/connections.ts';
import { createCloudWatchSignals } from '../../../adapters/evidence/cloudwatch/signals.ts';
import { createPrometheusSignals } from '../../../adapters/evidence/prometheus/signals.ts';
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
  type DeployedPrometheus,
  type EksCluster,
  getClusterRoleArn,
} from '../../../contracts/deployment/clusters.ts';
import { withRedactionKey } from '../../../core/common/evidence-redactor.ts';
import type { Attribution, ClusterIdentity, Clusters, Secrets, SignalSource } from '../../../core/ports.ts';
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
  const deployed = readClusters(environment);
  const configs = deployed.map((cluster) => (cluster.kind === 'eks' ? toEksConfig(cluster, environment) : cluster));
  const provider = withRedactionKey(
    createKubernetesClusters(configs, {}, createConnectors(environment), Date.now),
    deploymentSecrets(environment),
  );
  return {
    async open(id, identity, caller) {
      const cluster = await provider.open(id, identity, caller);
      if (identity !== 'reader') return cluster;
      const prometheus = deployed.find((candidate) => candidate.id === id)?.prometheus;
      if (prometheus) return { ...cluster, signals: createMetricsSource(prometheus, deploymentSecrets(environment)) };
      const config = configs.find((candidate) => candidate.id === id);
      if (config?.kind !== 'eks') return cluster;
      return { ...cluster, signals: createEksSignals(config, caller) };
    },
  };
});

function createMetricsSource({ url, secret }: DeployedPrometheus, secrets: Secrets): SignalSource {
  if (secret === undefined) return createPrometheusSignals({ url });
  const name = `${secret}.prometheus`;
  const token = async (): Promise<string> => {
    const [value] = await secrets.read(name);
    if (value !== undefined) return value.trim();
    throw new MendgateError('NotFound', `secret ${name} does not exist`, 'Store the Prometheus token in it.');
  };
  return createPrometheusSignals({ url, token });
}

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

function readClusters(environment: EnvironmentReader): DeployedCluster[] {
  let value: unknown;
  try {
    value = JSON.parse(environment('CLUSTERS'));
  } catch {
    throw invalidClustersError('invalid JSON');
  }
  const clusters = z.array(DeployedCluster).safeParse(value);
  if (!clusters.success) throw invalidClustersError(formatIssues(clusters.error));
  return clusters.data;
}

function toEksConfig(cluster: EksCluster, environment: EnvironmentReader): ClusterConfig {
  const { kind, id, name = id, region } = cluster;
  const role = (identity: ClusterIdentity) => getClusterRoleArn(environment('CLUSTER_ROLES'), cluster, identity);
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
