import { stringify } from 'yaml';
import {
  type ClusterIdentity,
  clusterIdentities,
  type GroupGrant,
  getIdentityName,
  getRbacGroup,
  type RbacRule,
} from '../../contracts/deployment/clusters.ts';
import { clusterWidePermissions, readerPermissions } from './permissions.ts';

/** A subject of a role binding. */
export type Subject = { readonly kind: 'User' | 'Group'; readonly name: string };
/** A Kubernetes object to apply. */
export type Manifest = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly [field: string]: unknown;
};

const rbacApi = 'rbac.authorization.k8s.io';

/** Who gets access, and where. */
export interface AccessOptions {
  /** Limits read access to these namespaces and to cluster-scoped objects. */
  readonly namespaces?: readonly string[] | undefined;
  /** What may be read besides the kinds that Mendgate always reads. */
  readonly reads?: readonly RbacRule[] | undefined;
  /** Creates a ServiceAccount per identity in this namespace, and binds those instead of groups. */
  readonly serviceAccounts?: string | undefined;
}

/** Labels the objects that belong to the ServiceAccounts of one namespace. */
export const accountsLabel = 'mendgate/service-accounts';

/** Returns the name of an identity's ServiceAccount and of its token Secret. */
export const getAccountName = (identity: ClusterIdentity): string => `mendgate-${getIdentityName(identity)}`;

/** Names include the accounts' namespace, so that two installations in one cluster do not replace each other's. */
function buildMetadata(name: string, serviceAccounts: string | undefined, group?: string) {
  return {
    name: serviceAccounts === undefined ? name : `${name}.${serviceAccounts}`,
    labels: {
      'app.kubernetes.io/part-of': 'mendgate',
      // The name of a kind can be longer than a label allows.
      ...(group !== undefined && !group.includes('.') && { 'mendgate/action-group': group }),
      ...(serviceAccounts !== undefined && { [accountsLabel]: serviceAccounts }),
    },
  };
}

function buildAccounts(namespace: string): Manifest[] {
  const accounts = clusterIdentities.map(getAccountName).flatMap((name) => {
    const metadata = { ...buildMetadata(name, namespace), name, namespace };
    const annotations = { 'kubernetes.io/service-account.name': name };
    return [
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { ...metadata, annotations },
        type: 'kubernetes.io/service-account-token',
      },
    ];
  });
  return [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...accounts];
}

/** Builds an identity's read role, or its role for a grant, with one binding per granted namespace. */
function buildRole(
  identity: ClusterIdentity,
  rules: readonly RbacRule[],
  {
    namespaces,
    serviceAccounts,
    group,
    suffix = group,
  }: AccessOptions & { group?: string; suffix?: string | undefined },
): Manifest[] {
  const apiVersion = `${rbacApi}/v1`;
  const name = getAccountName(identity);
  const metadata = buildMetadata(suffix === undefined ? name : `${name}-${suffix}`, serviceAccounts, group);
  const subject =
    serviceAccounts === undefined
      ? { kind: 'Group', name: getRbacGroup(identity), apiGroup: rbacApi }
      : { kind: 'ServiceAccount', name, namespace: serviceAccounts };
  const binding = {
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: rbacApi, kind: 'ClusterRole', name: metadata.name },
    subjects: [subject],
  };
  const namespaced = namespaces?.map((namespace) => ({
    ...binding,
    kind: 'RoleBinding',
    metadata: { ...metadata, namespace },
  }));
  return [{ apiVersion, kind: 'ClusterRole', metadata, rules: rules.map(toPolicyRule) }, ...(namespaced ?? [binding])];
}

// Access to these groups allows privilege escalation. Admission configuration is readable but not writable: a webhook
// without a backend blocks rollouts, so diagnosis needs to list webhooks.
const privilegedApiGroups = [rbacApi, 'authentication.k8s.io'];
const isReadOnly = (rule: RbacRule): boolean => rule.verbs.every((verb) => verb === 'get' || verb === 'list');

/** Converts a rule to the API's format. Throws if it would allow privilege escalation. */
export function toPolicyRule(rule: RbacRule): {
  apiGroups: string[];
  resources: readonly string[];
  verbs: readonly string[];
} {
  // A wildcard would grant unintended access, including to Secrets.
  if ([rule.apiGroup, ...rule.resources, ...rule.verbs].some((value) => value.includes('*')))
    throw new Error(`an RBAC rule must not contain a wildcard: ${JSON.stringify(rule)}`);
  if (rule.apiGroup === 'admissionregistration.k8s.io' && !isReadOnly(rule))
    throw new Error(`an RBAC rule must not allow changing admission configuration: ${JSON.stringify(rule)}`);
  // The change history lists roles and bindings, which grants nothing.
  const listsRoles = rule.apiGroup === 'rbac.authorization.k8s.io' && rule.verbs.every((verb) => verb === 'list');
  if (
    (privilegedApiGroups.includes(rule.apiGroup) && !listsRoles) ||
    rule.resources.some((resource) => resource.split('/')[0] === 'secrets')
  )
    throw new Error(`an RBAC rule must not allow access to secrets, roles or authentication: ${JSON.stringify(rule)}`);
  if (rule.resources.length === 0 || rule.verbs.length === 0)
    throw new Error(`an RBAC rule needs at least one resource and one verb: ${JSON.stringify(rule)}`);
  return { apiGroups: [rule.apiGroup], resources: rule.resources, verbs: rule.verbs };
}

/** Name of the admission policy and its binding. */
export const dryRunPolicy = 'mendgate-dry-run-only';
/** The message that the API server returns when the policy denies a request. */
export const dryRunMessage =
  'This identity is limited to dry runs: Mendgate uses it to validate a change before requesting ' +
  'approval. Send the request with dryRun=All; approved changes are made by the executor identity.';

/**
 * Builds a ValidatingAdmissionPolicy and binding that deny create, update, patch, delete and connect requests from
 * these subjects unless they are dry runs. Requires Kubernetes 1.30 or later.
 *
 * Admission policies do not apply to admission policies, their bindings or webhook configurations, so RBAC must never
 * allow writing those.
 */
export function buildDryRunPolicy(
  subjects: readonly Subject[] = [{ kind: 'Group', name: getRbacGroup('dryRun') }],
  serviceAccounts?: string,
): Manifest[] {
  const metadata = buildMetadata(dryRunPolicy, serviceAccounts);
  const expression = subjects.map(toCelCondition).join(' || ');
  if (expression === '') throw new Error('the dry-run policy needs at least one subject');
  return [
    {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: {
        failurePolicy: 'Fail',
        matchConstraints: {
          // Includes subresources such as scale, eviction and binding, and the CONNECT operation (exec and proxy).
          resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }],
        },
        // An evaluation error here would deny writes for all users, so every optional field is guarded with has().
        matchConditions: [
          {
            name: 'is-dry-run-identity',
            expression,
          },
        ],
        validations: [
          {
            expression: 'has(request.dryRun) && request.dryRun == true',
            message: dryRunMessage,
            reason: 'Forbidden',
          },
        ],
      },
    },
    {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: metadata.name, validationActions: ['Deny'] },
    },
  ];
}

const toCelCondition = ({ kind, name }: Subject): string =>
  kind === 'Group'
    ? `(has(request.userInfo.groups) && ${JSON.stringify(name)} in request.userInfo.groups)`
    : `(has(request.userInfo.username) && request.userInfo.username == ${JSON.stringify(name)})`;

/**
 * Builds the manifests that give Mendgate access to a cluster. The admission policy comes first, so the dry-run
 * identity never has unrestricted write access. Without grants, all identities are read-only.
 */
export function buildManifests(grants: readonly GroupGrant[] = [], access: AccessOptions = {}): Manifest[] {
  const { namespaces, serviceAccounts, reads = [] } = access;
  const account: Subject = {
    kind: 'User',
    name: `system:serviceaccount:${serviceAccounts}:${getAccountName('dryRun')}`,
  };
  return [
    ...(serviceAccounts === undefined
      ? buildDryRunPolicy()
      : [...buildDryRunPolicy([account], serviceAccounts), ...buildAccounts(serviceAccounts)]),
    ...clusterIdentities.flatMap((identity) => [
      ...buildRole(identity, [...readerPermissions, ...reads], access),
      ...(namespaces ? buildRole(identity, clusterWidePermissions, { serviceAccounts, suffix: 'cluster-wide' }) : []),
    ]),
    ...grants.flatMap((grant) =>
      clusterIdentities.flatMap((identity) => {
        const rules = grant[identity];
        return rules ? buildRole(identity, rules, { ...grant, serviceAccounts }) : [];
      }),
    ),
  ];
}

/** Renders the manifests as one YAML stream for `kubectl apply -f -`, which reads YAML 1.1: an unquoted `no` is false. */
export const renderManifestsYaml = (grants: readonly GroupGrant[] = [], access: AccessOptions = {}): string =>
  buildManifests(grants, access)
    .map((manifest) => stringify(manifest, { compat: 'yaml-1.1', lineWidth: 0, aliasDuplicateObjects: false }))
    .join('---\n');
