import * as z from 'zod';
import { formatGroup } from '../kubernetes/core.ts';
import { NamespaceName } from '../tenancy/project.ts';

const nonEmptyString = z.string().min(1);

/** The name of an EKS cluster. */
const EksName = z.string().regex(/^[0-9A-Za-z][A-Za-z0-9_-]{0,99}$/, 'must be a valid EKS cluster name');
/** An AWS Region code. */
const Region = z.string().regex(/^[a-z]{2,4}(-[a-z]+)+-\d{1,2}$/, 'must be an AWS Region, such as eu-central-1');
const RoleArn = z.string().regex(/^arn:aws[a-z-]*:iam::\d{12}:role\/[\w+=,.@/-]{1,600}$/, 'must be an IAM role ARN');

const podCredentials = '/var/run/secrets/kubernetes.io/serviceaccount';
const localOptions = {
  /** The name of the cluster in its users' kubeconfigs, for the commands that they run. Defaults to `id`. */
  context: nonEmptyString.optional(),
  /** Where RBAC grants access, if not everywhere. The connection test reads the first one. */
  namespaces: z.array(NamespaceName).min(1).max(500).optional(),
};

/** A cluster and the identities used to access it. An omitted identity is not granted. */
export const ClusterConfig = z.discriminatedUnion('kind', [
  z
    .strictObject({
      kind: z.literal('kubeconfig'),
      id: nonEmptyString,
      /** Path of a kubeconfig file. Each identity is the name of a context in it. */
      path: nonEmptyString.optional(),
      /**
       * Alternative to `path`: one kubeconfig per identity, in the secrets `<secret>.reader`, `<secret>.dry-run` and
       * `<secret>.executor`.
       */
      secret: nonEmptyString.optional(),
      reader: nonEmptyString,
      dryRun: nonEmptyString.optional(),
      executor: nonEmptyString.optional(),
      ...localOptions,
    })
    .refine(({ path, secret }) => (path === undefined) !== (secret === undefined), {
      path: ['path'],
      error: 'specify exactly one of path and secret',
    }),
  z.strictObject({
    kind: z.literal('in-cluster'),
    id: nonEmptyString,
    ca: nonEmptyString.default(`${podCredentials}/ca.crt`),
    /** Each identity is the path of a ServiceAccount token. */
    reader: nonEmptyString.default(`${podCredentials}/token`),
    dryRun: nonEmptyString.optional(),
    executor: nonEmptyString.optional(),
    ...localOptions,
  }),
  z.strictObject({
    kind: z.literal('eks'),
    id: nonEmptyString,
    /** The EKS cluster name. */
    name: EksName,
    region: Region,
    /** Each identity is the ARN of a role that has an access entry in the cluster. */
    reader: RoleArn,
    dryRun: RoleArn.optional(),
    executor: RoleArn.optional(),
  }),
]);
export type ClusterConfig = z.infer<typeof ClusterConfig>;
/** The configuration of one kind of cluster. */
export type ClusterConfigOf<K extends ClusterConfig['kind']> = Extract<ClusterConfig, { kind: K }>;

/** The name of a cluster in alerts. */
export const ClusterId = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,99}$/i, 'must be at most 100 letters, digits, dots or hyphens');

/** An AWS account ID. */
export const AccountId = z.string().regex(/^\d{12}$/, 'must be an AWS account ID of 12 digits');

/** What identifies an EKS cluster in AWS. */
export interface EksIdentity {
  name: string;
  account: string;
  region: string;
}

/** Reads the ARN of an EKS cluster. Returns undefined for any other text. */
export function parseEksArn(text: string): EksIdentity | undefined {
  const [, region, account, name] = /^arn:aws[\w-]*:eks:([\w-]+):(\d{12}):cluster\/([\w-]+)$/.exec(text) ?? [];
  return region && account && name ? { name, account, region } : undefined;
}

/** Returns the name of a cluster in its users' kubeconfigs. `aws eks update-kubeconfig` names a context after the ARN. */
export function getKubeContext(cluster: { id: string; context?: string | undefined; eks?: EksIdentity }): string {
  const { id, context, eks } = cluster;
  if (context !== undefined || eks === undefined) return context ?? id;
  const partition = eks.region.startsWith('cn-') ? 'aws-cn' : eks.region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
  return `arn:${partition}:eks:${eks.region}:${eks.account}:cluster/${eks.name}`;
}

/** The prefix prevents collisions with webhook secrets and signing keys. */
export const ClusterSecret = z
  .string()
  .regex(/^cluster(\.[A-Za-z0-9_-]+)+$/, 'must have the form cluster.<name>, such as cluster.metal')
  .max(64);

/** An EKS cluster, accessed through three roles that the stack creates. */
export const EksCluster = z
  .strictObject({
    kind: z.literal('eks'),
    /** The name of the cluster in Mendgate. Alerts can use it, the EKS name or the ARN. */
    id: ClusterId,
    /** The EKS cluster name. Defaults to `id`; `region` defaults to the stack's Region. */
    name: EksName.optional(),
    region: Region.optional(),
    /** Defaults to the stack's account. Functions receive it only for clusters that have an access stack. */
    account: AccountId.optional(),
    /** The name of the cluster in its users' kubeconfigs, for the commands that they run. Defaults to its ARN. */
    context: nonEmptyString.optional(),
  })
  .refine(({ id, name }) => EksName.safeParse(name ?? id).success, {
    path: ['name'],
    error: 'the id is not a valid EKS cluster name, so name is required',
  });
export type EksCluster = z.infer<typeof EksCluster>;

/**
 * A cluster accessed through a kubeconfig, with one context name per identity. `secret` selects one secret per
 * identity, named `<stack>/<secret>.<identity>`. `path` selects a local file and is meant for emulators.
 */
export const KubeconfigCluster = z
  .strictObject({
    kind: z.literal('kubeconfig'),
    id: ClusterId,
    path: z.string().startsWith('/', 'must be an absolute path').optional(),
    secret: ClusterSecret.optional(),
    reader: z.string().min(1),
    dryRun: z.string().min(1).optional(),
    executor: z.string().min(1).optional(),
    context: localOptions.context,
  })
  .refine(({ path, secret }) => (path === undefined) !== (secret === undefined), {
    path: ['path'],
    error: 'specify exactly one of path and secret',
  });
export type KubeconfigCluster = z.infer<typeof KubeconfigCluster>;

/** The part of an {@link EksCluster} or {@link KubeconfigCluster} that says which cluster it is. */
export const ClusterLocation = z.object({ ...EksCluster.shape, kind: z.enum(['eks', 'kubeconfig']) });
export type ClusterLocation = z.infer<typeof ClusterLocation>;

/**
 * Returns what identifies a deployment's clusters, from the entries of its `clusters` option.
 *
 * @param home - The location of the stack.
 */
export const identifyClusters = (
  clusters: readonly ClusterLocation[],
  home: Omit<EksIdentity, 'name'>,
): { id: string; context?: string; eks?: EksIdentity }[] =>
  clusters.map(({ kind, id, context, name = id, account = home.account, region = home.region }) => ({
    id,
    ...(context !== undefined && { context }),
    ...(kind === 'eks' && { eks: { name, account, region } }),
  }));

/** The identities used to read a cluster, dry-run a change and execute it. */
export const clusterIdentities = ['reader', 'dryRun', 'executor'] as const;
export type ClusterIdentity = (typeof clusterIdentities)[number];

/** What users can see of a cluster's configuration. */
export const ClusterInfo = z.strictObject({
  id: z.string(),
  /** Absent on AWS, where the API holds only the reader identity. */
  identities: z.array(z.enum(clusterIdentities)).optional(),
  namespaces: z.array(z.string()).optional(),
});
export type ClusterInfo = z.infer<typeof ClusterInfo>;

/** Returns an identity as it is spelled in messages and in the names of IAM roles, RBAC objects and secrets. */
export const getIdentityName = (identity: ClusterIdentity): string => (identity === 'dryRun' ? 'dry-run' : identity);

/**
 * Returns the ARN of the role for an identity in an EKS cluster. The roles of an access stack end with its Region,
 * because role names are global and an account can have one such stack in each Region.
 *
 * @param prefix - The common ARN prefix of the main stack's roles.
 */
export function getClusterRoleArn(prefix: string, { account, region }: EksCluster, identity: ClusterIdentity): string {
  const arn = `${prefix}${getIdentityName(identity)}`;
  return account === undefined ? arn : `${arn.replace(/:\d{12}:/, `:${account}:`)}-${region}`;
}

/**
 * Returns the Kubernetes group that RBAC binds for an identity. An access entry, OIDC claim or certificate supplies it.
 */
export const getRbacGroup = (identity: ClusterIdentity): string =>
  identity === 'dryRun' ? 'mendgate:dry-run' : `mendgate:${identity}s`;

/** The name of the secret from which the pseudonyms in cluster evidence are derived. */
export const redactionSecretName = 'redaction';

/** An RBAC rule. An empty `apiGroup` is the core group, and `resources` may include subresources. */
export interface RbacRule {
  readonly apiGroup: string;
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

/** Returns the name of a kind in a grant, which is `PLURAL.GROUP`. The core API group is written `core`. */
export const formatGrantName = ({ group, plural }: { group: string; plural: string }): string =>
  `${plural}.${formatGroup(group)}`;

/** Whether a name of the form `PLURAL.GROUP` covers a kind. Either part can be `*`. */
export const matchesGrantName = (name: string, { group, plural }: { group: string; plural: string }): boolean =>
  [plural, '*'].some((item) => name === formatGrantName({ group, plural: item }) || name === `${item}.*`);

/** The access that one action group or kind needs, and where it is granted. */
export interface GroupGrant {
  /** The action group, or the kind as `PLURAL.GROUP`. */
  readonly group: string;
  /** Absent means the whole cluster. */
  readonly namespaces?: readonly string[];
  /** Set for a kind, which the reader may not be able to read otherwise. */
  readonly reader?: readonly RbacRule[];
  readonly dryRun: readonly RbacRule[];
  readonly executor: readonly RbacRule[];
}
