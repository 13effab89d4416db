import {
  ArnFormat,
  BootstraplessSynthesizer,
  type IStackSynthesizer,
  Stack,
  Stage,
  Token,
  Validations,
} from 'aws-cdk-lib';
import { CfnAccessEntry } from 'aws-cdk-lib/aws-eks';
import {
  AccountPrincipal,
  ArnPrincipal,
  CompositePrincipal,
  type IPrincipal,
  type IRole,
  PolicyStatement,
  Role,
} from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { buildEvidenceStatements } from '../../src/adapters/evidence/permissions.ts';
import { listAwsActions } from '../../src/adapters/evidence/registry.ts';
import {
  type ClusterIdentity,
  clusterIdentities,
  getClusterRoleArn,
  getIdentityName,
  getRbacGroup,
} from '../../src/contracts/deployment/clusters.ts';
import {
  type DeployedCluster,
  type DeployedEksCluster,
  listEvidence,
  listEvidenceSecrets,
} from '../../src/runtime/aws/deployed-clusters.ts';
import { type AccessStack, type DeployContext, listAccessStacks } from '../context.ts';
import { type FunctionId, functionIds, functionSpecs } from '../lambda/function-specs.ts';
import { replaceReferences } from '../references.ts';
import type { ClusterCredential } from './permissions.ts';
import { toRolePolicies } from './policy-size.ts';
import { formatNagArn } from './policy-statements.ts';

/** Includes the region because IAM role names are global and a stack name can be reused across regions. */
export const clusterRolePrefix = (stack: Stack): string => `${stack.stackName}-${stack.region}-`;

/** Returns the ARN prefix of the cluster roles. Append an identity name to get a role's ARN. */
export const clusterRoleArnPrefix = (stack: Stack): string =>
  stack.formatArn({ service: 'iam', region: '', resource: 'role', resourceName: clusterRolePrefix(stack) });

/** Returns the IAM path of the function roles that have an identity. Access stacks trust roles by this path. */
export const getIdentityPath = (stack: Stack, identity: ClusterIdentity): string =>
  `/${stack.stackName}/${stack.region}/${getIdentityName(identity)}/`;

/** Returns the configured clusters that run on EKS. */
const filterEksClusters = (clusters: readonly DeployedCluster[]): DeployedEksCluster[] =>
  clusters.filter((cluster) => cluster.kind === 'eks');

interface ClusterRolesProps {
  clusters: readonly DeployedEksCluster[];
  /** Limits the evidence sources that read these resources' services. */
  awsEvidence: readonly string[];
  getRoleName(identity: ClusterIdentity): string;
  getPrincipals(identity: ClusterIdentity): IPrincipal[];
}

/**
 * IAM roles and EKS access entries for the reader, dry-run and executor identities. IAM only allows describing the
 * clusters and, for the reader, reading the configured evidence sources. Access inside a cluster is controlled by RBAC.
 */
class ClusterRoles extends Construct {
  readonly roles: Partial<Record<ClusterIdentity, Role>> = {};

  constructor(scope: Construct, id: string, props: ClusterRolesProps) {
    super(scope, id);
    for (const identity of clusterIdentities) {
      const role = this.createRole(identity, props);
      this.roles[identity] = role;
      // Moving an entry to another stack would fail on upgrade, because its replacement is created first.
      // Several IDs can name one cluster, which accepts only one entry for each role.
      for (const [clusterName, clusterId] of new Map(props.clusters.map(({ id, name = id }) => [name, id])))
        new CfnAccessEntry(
          this,
          `${getIdentityName(identity)}-${Token.isUnresolved(clusterName) ? clusterId : clusterName}`,
          {
            clusterName,
            principalArn: role.roleArn,
            kubernetesGroups: [getRbacGroup(identity)],
            type: 'STANDARD',
          },
        );
    }
  }

  private createRole(identity: ClusterIdentity, props: ClusterRolesProps): Role {
    const principals = props.getPrincipals(identity);
    const resources = props.clusters.map((cluster) => clusterArn(Stack.of(this), cluster));
    const statements = [new PolicyStatement({ actions: ['eks:DescribeCluster'], resources })];
    const evidence = identity === 'reader' ? props.clusters.flatMap(listEvidence) : [];
    const { literals, restore } = replaceReferences(this, { awsEvidence: props.awsEvidence });
    const grants = restore(buildEvidenceStatements(evidence.flatMap(listAwsActions), literals.awsEvidence));
    statements.push(
      ...grants.map(({ Action, Resource }) => new PolicyStatement({ actions: Action, resources: Resource })),
    );
    const role = new Role(this, getIdentityName(identity), {
      roleName: props.getRoleName(identity),
      description: `Mendgate ${getIdentityName(identity)}: Kubernetes group ${getRbacGroup(identity)}`,
      assumedBy: new CompositePrincipal(...principals),
      ...toRolePolicies(this, getIdentityName(identity), 'clusters', statements),
    });
    for (const arn of new Set(grants.flatMap(({ Resource }) => Resource).filter((arn) => arn.includes('*'))))
      Validations.of(this).acknowledge({
        id: `AwsSolutions-IAM5[Resource::${formatNagArn(Stack.of(this).resolve(arn))}]`,
        reason: 'Metrics and events have no resource-level permissions. The operator limits the rest with awsEvidence.',
      });
    // The source identity records the approver in CloudTrail.
    role.assumeRolePolicy?.addStatements(new PolicyStatement({ actions: ['sts:SetSourceIdentity'], principals }));
    return role;
  }
}

/** Creates and returns the roles for the EKS clusters. Those of other accounts and Regions go in separate access stacks. */
export function grantClusterAccess(
  scope: Construct,
  context: DeployContext,
  functions: { getRole(id: FunctionId): IRole },
): Partial<Record<ClusterIdentity, Role>> {
  const stack = Stack.of(scope);
  for (const spec of listAccessStacks(context)) createAccessStack(stack, spec, context.awsEvidence);
  const clusters = filterEksClusters(context.clusters).filter(({ account }) => account === undefined);
  if (clusters.length === 0) return {};
  return new ClusterRoles(scope, 'Clusters', {
    clusters,
    awsEvidence: context.awsEvidence,
    getRoleName: (identity) => `${clusterRolePrefix(stack)}${getIdentityName(identity)}`,
    getPrincipals: (identity) =>
      functionIds
        .filter((id) => functionSpecs[id].clusterIdentity === identity)
        .map((id) => new ArnPrincipal(functions.getRole(id).roleArn)),
  }).roles;
}

/** The template has no assets or references, so the other account needs neither the CDK nor a deployment order. */
function createAccessStack(
  home: Stack,
  { name, account, region, clusters }: AccessStack,
  awsEvidence: readonly string[],
): void {
  // In a stage, so that `cdk deploy` without a stack name selects only the main stack.
  const stack = new Stack(new Stage(Stage.of(home) ?? home, name), 'Access', {
    stackName: name,
    description: `Lets Mendgate in account ${home.account} access EKS clusters`,
    env: { account, region },
    // A template above 51,200 bytes needs a bucket.
    suppressTemplateIndentation: true,
    synthesizer: new BootstraplessSynthesizer() as IStackSynthesizer,
  });
  new ClusterRoles(stack, 'Clusters', {
    clusters,
    awsEvidence,
    getRoleName: (identity) => `${clusterRolePrefix(home)}${getIdentityName(identity)}-${region}`,
    getPrincipals(identity) {
      const roles = `arn:${stack.partition}:iam::${home.account}:role${getIdentityPath(home, identity)}*`;
      return [new AccountPrincipal(home.account).withConditions({ ArnLike: { 'aws:PrincipalArn': roles } })];
    },
  });
}

const clusterArn = (stack: Stack, cluster: DeployedEksCluster): string =>
  stack.formatArn({
    service: 'eks',
    resource: 'cluster',
    resourceName: cluster.name ?? cluster.id,
    arnFormat: ArnFormat.SLASH_RESOURCE_NAME,
  });

/** Secrets Manager appends a hyphen and six random characters to each ARN. */
const secretSuffixPattern = '-??????';

/**
 * Returns the role and kubeconfig secret ARNs of each cluster identity. Secrets are listed by exact name, so the reader
 * cannot access the executor's credentials. A list is empty if no cluster of that kind is configured.
 */
export function getClusterCredentialArns(
  stack: Stack,
  prefix: string,
  clusters: readonly DeployedCluster[],
): Record<ClusterCredential, readonly string[]> {
  const rolePrefix = clusterRoleArnPrefix(stack);
  const role = (identity: ClusterIdentity): string[] => [
    ...new Set(filterEksClusters(clusters).map((cluster) => getClusterRoleArn(rolePrefix, cluster, identity))),
  ];
  const evidenceSecrets = clusters.flatMap(listEvidenceSecrets).map((name) => secretArn(stack, `${prefix}/${name}`));
  const kubeconfigs = (identity: ClusterIdentity, selected = clusters): string[] =>
    selected.flatMap((cluster) =>
      cluster.kind === 'kubeconfig' && cluster.secret !== undefined && cluster[identity] !== undefined
        ? [secretArn(stack, `${prefix}/${cluster.secret}.${getIdentityName(identity)}`)]
        : [],
    );
  // The executor follows a pull request as the reader if the cluster has no other identity.
  const readOnly = clusters.filter((cluster) => cluster.kind === 'kubeconfig' && cluster.executor === undefined);
  return {
    ReaderRole: role('reader'),
    DryRunRole: role('dryRun'),
    ExecutorRole: role('executor'),
    ReaderKubeconfigs: [...kubeconfigs('reader'), ...evidenceSecrets],
    DryRunKubeconfigs: kubeconfigs('dryRun'),
    ExecutorKubeconfigs: [...kubeconfigs('executor'), ...kubeconfigs('reader', readOnly)],
  };
}

/** Returns the ARN pattern that matches the secret with this full name. */
export const secretArn = (stack: Stack, name: string): string =>
  stack.formatArn({
    service: 'secretsmanager',
    resource: 'secret',
    resourceName: `${name}${secretSuffixPattern}`,
    arnFormat: ArnFormat.COLON_RESOURCE_NAME,
  });
