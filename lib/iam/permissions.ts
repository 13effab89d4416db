import {
  type IamPermission,
  type OptionalResourceName,
  objectDeletionPermission,
  portPermissions,
  storePermissions,
} from '../../src/adapters/aws/permissions.ts';
import { webhookSecretPrefix } from '../../src/contracts/alerts/webhook.ts';
import { routes } from '../../src/contracts/api/routes/registry.ts';
import { type ClusterIdentity, redactionSecretName } from '../../src/contracts/deployment/clusters.ts';
import { configurationSecretPrefix } from '../../src/contracts/deployment/environment.ts';
import { readTokenSecretPrefix, repositorySecretPrefix } from '../../src/contracts/gitops/repository.ts';
import { linkSecretName } from '../../src/core/approvals/link.ts';
import { alarmStatusReads } from '../../src/shared/aws/permissions.ts';
import { type FunctionId, functionSpecs, getFunctionPorts } from '../lambda/function-specs.ts';
import type { Partition } from './partitions.ts';

/** The IAM role or the kubeconfig secrets of a cluster identity. */
export type ClusterCredential = `${'Reader' | 'DryRun' | 'Executor'}${'Role' | 'Kubeconfigs'}`;
/** The IAM role that reads or changes AWS resources. */
type AwsRole = 'AwsReaderRole' | 'AwsExecutorRole';
/** A resource that exists only in some deployments. Permissions on an absent resource are omitted. */
export type OptionalResource = ClusterCredential | AwsRole | OptionalResourceName;
/** The logical name of a resource that a function can access. */
export type StackResource =
  | IamPermission['resource']
  | 'DeploymentKey'
  | 'RequestCountsTable'
  | 'OutboxStream'
  | 'UndeliveredOutbox'
  | 'UndeliveredEvents'
  | 'ChangeRecorder'
  | 'Migrator'
  | 'Alarms'
  | 'Logs'
  | AwsRole
  | ClusterCredential;
/** IAM actions on one resource, with optional restrictions. */
export interface FunctionPermission {
  readonly actions: readonly string[];
  readonly resource: StackResource;
  /** Limits access to a table index, a name prefix, a state machine's executions or one secret. */
  readonly scope?: { index: string } | { under: string } | { executions: true } | { named: string };
  /** Limits use of the KMS key to one service. `states` is enforced by encryption context. */
  readonly viaService?: 'dynamodb' | 's3' | 'sqs' | 'states';
  /** Limits table access to these partitions. */
  readonly partitions?: readonly Partition[];
}

const consumeActions = ['sqs:ReceiveMessage', 'sqs:DeleteMessage', 'sqs:GetQueueAttributes'];

const streamPermissions: readonly FunctionPermission[] = [
  {
    actions: ['dynamodb:DescribeStream', 'dynamodb:GetRecords', 'dynamodb:GetShardIterator', 'dynamodb:ListStreams'],
    resource: 'OutboxStream',
  },
  { actions: ['sqs:SendMessage'], resource: 'UndeliveredOutbox' },
];

/** Permissions required by a function's event source and failure destination. */
const triggerPermissions: Readonly<Partial<Record<FunctionId, readonly FunctionPermission[]>>> = {
  'alert-consumer': [
    { actions: [...consumeActions, 'sqs:ChangeMessageVisibility'], resource: 'AlertsQueue' },
    { actions: ['s3:GetObject'], resource: 'ObjectsBucket', scope: { under: 'messages/' } },
  ],
  'knowledge-worker': [{ actions: consumeActions, resource: 'KnowledgeQueue' }],
  'channel-worker': [{ actions: consumeActions, resource: 'ChannelQueue' }],
  'probe-worker': [{ actions: consumeActions, resource: 'ProbeQueue' }],
  'llm-worker': [{ actions: consumeActions, resource: 'LlmQueue' }],
  'stream-consumer': streamPermissions,
  'audit-signer': streamPermissions,
  'workflow-failure': [{ actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' }],
  'cluster-reader': [{ actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' }],
  sweeper: [
    { actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' },
    ...expandPortPermission(objectDeletionPermission),
  ],
  'change-recorder': [
    { actions: ['lambda:InvokeFunction'], resource: 'ChangeRecorder' },
    { actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' },
  ],
  provisioner: [
    { actions: ['secretsmanager:GetSecretValue'], resource: 'Secrets', scope: { under: configurationSecretPrefix } },
    { actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' },
  ],
  migrator: [
    { actions: [...storePermissions.actions, 'dynamodb:Scan'], resource: 'IncidentsTable' },
    { actions: ['states:StopExecution'], resource: 'InvestigationMachine', scope: { executions: true } },
    { actions: ['states:StopExecution'], resource: 'RemediationMachine', scope: { executions: true } },
    { actions: ['lambda:InvokeFunction'], resource: 'Migrator' },
    { actions: ['sqs:SendMessage'], resource: 'UndeliveredEvents' },
  ],
};

const logPermission: FunctionPermission = { actions: ['logs:CreateLogStream', 'logs:PutLogEvents'], resource: 'Logs' };

const alarmPermission: FunctionPermission = { actions: alarmStatusReads, resource: 'Alarms' };

const rateLimitPermission: FunctionPermission = { actions: ['dynamodb:UpdateItem'], resource: 'RequestCountsTable' };
const isRateLimited = (id: FunctionId): boolean =>
  routes.some(
    ({ auth, group }) => (auth === 'user' || group === 'receive-webhook') && functionSpecs[id].routes?.includes(group),
  );

/** Functions that collect evidence derive pseudonyms from this secret. */
const redactionKeyPermission: FunctionPermission = {
  actions: ['secretsmanager:GetSecretValue'],
  resource: 'Secrets',
  scope: { named: redactionSecretName },
};

const secretScopes = {
  webhooks: { under: webhookSecretPrefix },
  repositories: { under: repositorySecretPrefix },
  'read-tokens': { under: readTokenSecretPrefix },
  'link-key': { named: linkSecretName },
};

const tableReadActions: readonly string[] = ['dynamodb:GetItem', 'dynamodb:Query'];
const conditionCheckAction = 'dynamodb:ConditionCheckItem';

/** Restricts a permission that a port implies to what the function's spec allows. */
function restrict(id: FunctionId, permission: FunctionPermission): FunctionPermission[] {
  const { reads, writes, appends, deletes, secrets, taskTokens, knowledge, unusedActions = [] } = functionSpecs[id];
  const actions = permission.actions.filter((action) => !unusedActions.includes(action));
  const missing = (field: string) => new Error(`Function ${id} must set "${field}" in lib/lambda/function-specs.ts.`);
  switch (permission.resource) {
    case 'Secrets':
      if (actions.length === 0) return [];
      if (secrets === undefined) throw missing('secrets');
      return [secrets].flat().map((name) => ({ ...permission, actions, scope: secretScopes[name] }));
    case 'EncryptionKey':
      if (taskTokens === undefined) throw missing('taskTokens');
      return [{ ...permission, actions: [taskTokens === 'encrypt' ? 'kms:Encrypt' : 'kms:Decrypt'] }];
    case 'DomainWrite':
      if (knowledge === undefined) throw missing('knowledge');
      return knowledge === 'write' ? [permission] : [];
    case 'IncidentsTable': {
      // The index exposes items of every partition.
      if (permission.scope !== undefined) return reads === undefined ? [permission] : [];
      const read = {
        ...permission,
        actions: tableReadActions,
        ...(reads && { partitions: [...reads, 'dataFormat' as const] }),
      };
      if (writes.length === 0) return [read];
      // A transaction may check items that it cannot write, such as the kill switch.
      const nonWriting = [...tableReadActions, conditionCheckAction];
      return [
        { ...read, actions: nonWriting },
        { ...permission, actions: actions.filter((action) => !nonWriting.includes(action)), partitions: writes },
        ...(appends ? [{ ...permission, actions: ['dynamodb:PutItem'], partitions: appends }] : []),
        ...(deletes ? [{ ...permission, actions: ['dynamodb:DeleteItem'], partitions: deletes }] : []),
        ...(writes.includes('dataFormat') ? [{ ...permission, actions: ['dynamodb:Scan'] }] : []),
      ];
    }
    default:
      return actions.length === 0 ? [] : [{ ...permission, actions }];
  }
}

function expandPortPermission(grant: IamPermission): FunctionPermission[] {
  const { actions, resource, indexes = [], prefix, executions } = grant;
  const scope = prefix !== undefined ? { under: prefix } : executions === true ? { executions } : undefined;
  return [
    { actions, resource, ...(scope && { scope }) },
    // An index only needs Query.
    ...indexes.map((index): FunctionPermission => ({ actions: ['dynamodb:Query'], resource, scope: { index } })),
  ];
}

/** Returns the KMS permission needed to use an encrypted resource, limited to that resource's service. */
function getKmsPermission({ actions, resource }: FunctionPermission): FunctionPermission | undefined {
  const service = actions[0]?.split(':')[0];
  const kmsPermission = (
    actions: readonly string[],
    service: FunctionPermission['viaService'],
  ): FunctionPermission => ({
    actions: actions.map((action) => `kms:${action}`),
    resource: 'DeploymentKey',
    ...(service && { viaService: service }),
  });
  switch (service) {
    case 'dynamodb':
      // The actions from Amazon DynamoDB, "Encryption at rest usage notes", with wildcards expanded.
      return resource === 'OutboxStream'
        ? kmsPermission(['Decrypt'], 'dynamodb')
        : kmsPermission(
            ['Decrypt', 'DescribeKey', 'Encrypt', 'GenerateDataKey', 'ReEncryptFrom', 'ReEncryptTo'],
            'dynamodb',
          );
    case 's3': {
      const kmsActions = [
        ...(actions.includes('s3:GetObject') || actions.includes('s3:PutObject') ? ['Decrypt'] : []),
        ...(actions.includes('s3:PutObject') ? ['GenerateDataKey'] : []),
      ];
      return kmsActions.length > 0 ? kmsPermission(kmsActions, 's3') : undefined;
    }
    case 'sqs':
      return kmsPermission(actions.includes('sqs:SendMessage') ? ['Decrypt', 'GenerateDataKey'] : ['Decrypt'], 'sqs');
    case 'states':
      return kmsPermission(['Decrypt', 'GenerateDataKey'], 'states');
    default:
      return undefined;
  }
}

/** The ports whose permissions each way of using connections needs. */
const connectionPorts = { direct: ['connectors'], forwarded: ['connectionTester'], none: [] } as const;

/** Returns the permissions for a function's ports, triggers and log group, deduplicated and in a stable order. */
export function getFunctionPermissions(id: FunctionId): FunctionPermission[] {
  const direct = [
    ...getFunctionPorts(id)
      .flatMap((port) => (port === 'connectors' ? connectionPorts[functionSpecs[id].connections ?? 'none'] : port))
      .flatMap((port) => portPermissions[port].flatMap(expandPortPermission))
      .flatMap((permission) => restrict(id, permission)),
    ...(triggerPermissions[id] ?? []),
    ...(functionSpecs[id].aws === 'alarms' ? [alarmPermission] : []),
    ...(isRateLimited(id) ? [rateLimitPermission] : []),
    logPermission,
  ];
  return mergePermissions([
    ...direct,
    ...direct.map(getKmsPermission).filter((permission) => permission !== undefined),
  ]);
}

const credentialsByIdentity = {
  reader: ['ReaderRole', 'ReaderKubeconfigs'],
  dryRun: ['DryRunRole', 'DryRunKubeconfigs'],
  executor: ['ExecutorRole', 'ExecutorKubeconfigs'],
} as const satisfies Record<ClusterIdentity, readonly ClusterCredential[]>;

/** Whether a permission lists the roles or secrets of clusters, and so grows with their number. */
export const isClusterCredential = ({ resource }: FunctionPermission): boolean =>
  Object.values<readonly StackResource[]>(credentialsByIdentity).some((names) => names.includes(resource));

/** Returns the one identity with which a function may access AWS resources. A dry run only reads them. */
export function getAwsIdentity(id: FunctionId): 'reader' | 'executor' | undefined {
  if (!getFunctionPorts(id).includes('aws') || functionSpecs[id].aws === 'alarms') return undefined;
  return functionSpecs[id].clusterIdentity === 'executor' ? 'executor' : 'reader';
}

/**
 * Returns the permissions to assume the function's roles and read its kubeconfig secrets. The secrets use the
 * AWS managed key, so no KMS permission is needed.
 */
export function getClusterPermissions(id: FunctionId): FunctionPermission[] {
  const identity = functionSpecs[id].clusterIdentity;
  if (identity === undefined) return [];
  const [role, kubeconfigs] = credentialsByIdentity[identity];
  const roles: StackResource[] = [role];
  const awsIdentity = getAwsIdentity(id);
  if (awsIdentity !== undefined) roles.push(awsIdentity === 'executor' ? 'AwsExecutorRole' : 'AwsReaderRole');
  return [
    ...roles.map((resource) => ({ actions: ['sts:AssumeRole', 'sts:SetSourceIdentity'], resource })),
    { actions: ['secretsmanager:GetSecretValue'], resource: kubeconfigs },
    ...(identity === 'reader' ? [redactionKeyPermission] : []),
  ];
}

/** Combines the actions of permissions that have the same resource and restrictions. */
function mergePermissions(permissions: readonly FunctionPermission[]): FunctionPermission[] {
  const byTarget = new Map<string, FunctionPermission>();
  for (const permission of permissions) {
    const { actions, ...target } = permission;
    const key = JSON.stringify(target);
    const mergedActions = new Set([...(byTarget.get(key)?.actions ?? []), ...actions]);
    byTarget.set(key, { ...permission, actions: [...mergedActions].toSorted() });
  }
  return [...byTarget.values()];
}
