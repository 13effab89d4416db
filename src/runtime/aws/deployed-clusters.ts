import * as z from 'zod';
import { createEvidenceSchema } from '../../adapters/evidence/registry.ts';
import { ClusterSecret, EksCluster, KubeconfigCluster } from '../../contracts/deployment/clusters.ts';

const createEvidenceOptions = (isEks: boolean) => ({
  evidence: createEvidenceSchema({ secret: ClusterSecret.optional() }, isEks).optional(),
  prometheus: z
    .never("replace it with evidence: [{ type: 'prometheus', url, secret }], using the same values")
    .optional(),
});

/**
 * A cluster in an AWS deployment. The stack and its functions share this schema, so configuration that passes synthesis
 * is also valid at run time.
 */
export const DeployedCluster = z.discriminatedUnion('kind', [
  EksCluster.safeExtend(createEvidenceOptions(true)),
  KubeconfigCluster.safeExtend(createEvidenceOptions(false)),
]);
export type DeployedCluster = z.infer<typeof DeployedCluster>;
/** An EKS cluster in an AWS deployment. */
export type DeployedEksCluster = Extract<DeployedCluster, { kind: 'eks' }>;
type DeployedEvidence = NonNullable<DeployedCluster['evidence']>[number];

/** Lists a cluster's evidence sources. An EKS cluster without `evidence` has CloudWatch. */
export const listEvidence = ({ kind, evidence }: DeployedCluster): DeployedEvidence[] =>
  evidence ?? (kind === 'eks' ? [{ type: 'cloudwatch' }] : []);

/** Returns the name of the secret with a source's credential. Its suffix keeps it apart from the kubeconfig secrets. */
export const getEvidenceSecret = ({ secret, type }: DeployedEvidence): string | undefined =>
  secret && `${secret}.${type}`;

/** Lists the secrets that the reader needs for a cluster's evidence sources. */
export const listEvidenceSecrets = (cluster: DeployedCluster): string[] =>
  listEvidence(cluster).flatMap((config) => getEvidenceSecret(config) ?? []);
