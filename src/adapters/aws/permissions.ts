import type { PortName } from '../../contracts/deployment/wiring.ts';

/**
 * The IAM actions that an adapter needs on one stack resource. `resource` is a logical name, not an ARN. `indexes` adds
 * table indexes, `prefix` limits access to part of a bucket or stage, and `executions` targets the executions of a
 * state machine instead of the state machine itself.
 */
export interface IamPermission {
  readonly actions: readonly string[];
  readonly resource: ResourceName;
  readonly indexes?: readonly string[];
  readonly prefix?: string;
  readonly executions?: true;
}

/** Logical names of the stack resources that adapters access. */
export type ResourceName =
  | 'IncidentsTable'
  | 'ObjectsBucket'
  | 'AlertsQueue'
  | 'InvestigationMachine'
  | 'RemediationMachine'
  | 'Secrets'
  | 'EncryptionKey'
  | 'ApprovalKey'
  | 'AuditKey'
  | 'WebSocketStage'
  | 'AuditTable'
  | 'UploadsBucket'
  | 'KnowledgeQueue'
  | 'LlmQueue'
  | 'ChannelQueue'
  | 'ChannelCredentials'
  | 'ProbeQueue'
  | 'ProbeSecrets'
  | 'ReportsBucket'
  | 'CredentialValues'
  | 'SourceCredentials'
  | 'CredentialStoreConfig'
  | 'HashKey'
  | 'TaggedSecrets'
  | 'TargetRoles'
  | 'ConnectionTester'
  | 'ClusterReader'
  | OptionalResourceName;

/** The resources that exist only in some deployments. */
export type OptionalResourceName =
  | 'Renderer'
  | 'EmailIdentity'
  | 'EmailConfiguration'
  | 'Collection'
  | 'DomainSearch'
  | 'DomainWrite'
  | 'LlmModels'
  | 'LlmApiKey'
  | 'EmbeddingModel'
  | 'EmbeddingApiKey';

/** Append only. No function reads the audit table, and its resource policy denies updates and deletes. */
const auditPermissions: readonly IamPermission[] = [{ actions: ['dynamodb:PutItem'], resource: 'AuditTable' }];

/** API Gateway assigns connection IDs at runtime, so this covers every connection of the stage. */
const webSocketPermissions: readonly IamPermission[] = ['POST', 'DELETE'].map((method) => ({
  actions: ['execute-api:ManageConnections'],
  resource: 'WebSocketStage',
  prefix: `${method}/@connections/`,
}));

/** Allows sending email from one address with one configuration set. */
export const emailPermissions: readonly IamPermission[] = [
  { actions: ['ses:SendEmail'], resource: 'EmailIdentity' },
  { actions: ['ses:SendEmail'], resource: 'EmailConfiguration' },
];

/** Without `ListBucket`, S3 returns 403 instead of 404 for a missing key (Amazon S3 API Reference, "GetObject"). */
export const objectStorePermissions: readonly IamPermission[] = [
  { actions: ['s3:GetObject', 's3:PutObject'], resource: 'ObjectsBucket', prefix: 'sha256/' },
  { actions: ['s3:ListBucket'], resource: 'ObjectsBucket' },
];

/** Only retention deletes objects. This leaves the version, which the bucket's lifecycle deletes. */
export const objectDeletionPermission: IamPermission = {
  actions: ['s3:DeleteObject'],
  resource: 'ObjectsBucket',
  prefix: 'sha256/',
};

/** Includes S3 access because oversized message bodies are stored in the bucket and sent by reference. */
export const queuePermissions: readonly IamPermission[] = [
  { actions: ['sqs:SendMessage'], resource: 'AlertsQueue' },
  { actions: ['s3:PutObject'], resource: 'ObjectsBucket', prefix: 'messages/' },
];

/**
 * `TransactWriteItems` has no IAM action of its own: it requires the actions of its items (Amazon DynamoDB Developer
 * Guide, "IAM and transactions").
 */
export const storePermissions = {
  actions: [
    'dynamodb:GetItem',
    'dynamodb:Query',
    'dynamodb:PutItem',
    'dynamodb:DeleteItem',
    'dynamodb:ConditionCheckItem',
  ],
  resource: 'IncidentsTable',
  indexes: ['by-list'],
} as const;

/** Allows encrypting and decrypting task tokens. */
export const encryptorPermissions: readonly IamPermission[] = [
  { actions: ['kms:Encrypt', 'kms:Decrypt'], resource: 'EncryptionKey' },
];

const signerActions = ['kms:GetPublicKey', 'kms:Sign'];

/** The KMS encryption context key that task tokens are encrypted with. IAM policies require it. */
export const encryptionContextKey = 'mendgate:purpose';

/** Allows reading the secrets under the deployment's prefix. */
const secretReaderPermissions: readonly IamPermission[] = [
  { actions: ['secretsmanager:GetSecretValue'], resource: 'Secrets' },
];

/** Allows creating, rotating and deleting secrets, but not reading them. */
const secretWriterPermissions: readonly IamPermission[] = [
  {
    actions: ['secretsmanager:CreateSecret', 'secretsmanager:PutSecretValue', 'secretsmanager:DeleteSecret'],
    resource: 'Secrets',
  },
];

const credentialWriteActions = [
  'secretsmanager:CreateSecret',
  'secretsmanager:PutSecretValue',
  'secretsmanager:DeleteSecret',
  'secretsmanager:RestoreSecret',
];

/** `DescribeExecution` applies to executions. The other actions apply to the state machine. */
export const workflowPermissions: readonly IamPermission[] = (
  ['InvestigationMachine', 'RemediationMachine'] as const
).flatMap((resource): IamPermission[] => [
  { actions: ['states:StartExecution', 'states:SendTaskSuccess'], resource },
  { actions: ['states:DescribeExecution'], resource, executions: true },
]);

/** The permissions for the search index in the data access policy of a Serverless collection. */
export const collectionDataActions = {
  read: ['aoss:ReadDocument'],
  write: ['aoss:ReadDocument', 'aoss:WriteDocument', 'aoss:CreateIndex', 'aoss:DescribeIndex', 'aoss:UpdateIndex'],
} as const;

/** The secrets that hold the API keys of providers other than Bedrock. */
export const modelSecretNames = { llm: 'llm-api-key', embedding: 'embedding-api-key' } as const;

/**
 * The IAM permissions that each port requires. Cluster access uses Kubernetes RBAC instead (see
 * `../kubernetes/permissions.ts`). Settings are read from the store and from the Lambda layer.
 */
export const portPermissions: Readonly<Record<PortName, readonly IamPermission[]>> = {
  clock: [],
  timer: [],
  ids: [],
  inventory: [],
  store: [storePermissions],
  objects: objectStorePermissions,
  alerts: queuePermissions,
  workflows: workflowPermissions,
  clusters: [],
  // Assumes a role, whose policy is built in shared/aws/permissions.ts.
  aws: [],
  evidence: [{ actions: ['secretsmanager:GetSecretValue'], resource: 'SourceCredentials' }],
  evidenceSetup: [{ actions: credentialWriteActions, resource: 'SourceCredentials' }],
  prober: [{ actions: ['secretsmanager:GetSecretValue'], resource: 'ProbeSecrets' }],
  channelJobs: [{ actions: ['sqs:SendMessage'], resource: 'ChannelQueue' }],
  channels: [{ actions: ['secretsmanager:GetSecretValue'], resource: 'ChannelCredentials' }],
  probeJobs: [{ actions: ['sqs:SendMessage'], resource: 'ProbeQueue' }],
  reportFiles: [
    { actions: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'], resource: 'ReportsBucket', prefix: '' },
    { actions: ['s3:ListBucket'], resource: 'ReportsBucket' },
  ],
  reportReader: [
    { actions: ['s3:GetObject'], resource: 'ReportsBucket', prefix: '' },
    { actions: ['s3:ListBucket'], resource: 'ReportsBucket' },
  ],
  docker: [],
  settings: [storePermissions],
  secrets: secretReaderPermissions,
  encryptor: encryptorPermissions,
  signer: [{ actions: signerActions, resource: 'ApprovalKey' }],
  approvalKey: [{ actions: ['kms:GetPublicKey'], resource: 'ApprovalKey' }],
  auditSigner: [{ actions: signerActions, resource: 'AuditKey' }],
  site: [],
  models: [],
  secretWriter: secretWriterPermissions,
  secretHasher: [{ actions: ['secretsmanager:GetSecretValue'], resource: 'HashKey' }],
  connectors: [
    { actions: ['secretsmanager:GetSecretValue'], resource: 'CredentialValues' },
    { actions: ['secretsmanager:GetSecretValue'], resource: 'CredentialStoreConfig' },
    { actions: ['secretsmanager:DescribeSecret', 'secretsmanager:GetSecretValue'], resource: 'TaggedSecrets' },
    { actions: ['sts:AssumeRole'], resource: 'TargetRoles' },
  ],
  checkJobs: [{ actions: ['lambda:InvokeFunction'], resource: 'ClusterReader' }],
  connectionTester: [{ actions: ['lambda:InvokeFunction'], resource: 'ConnectionTester' }],
  credentialWriter: [{ actions: credentialWriteActions, resource: 'CredentialValues' }],
  websockets: webSocketPermissions,
  audit: auditPermissions,
  email: emailPermissions,
  // Uses only public HTTPS endpoints.
  sns: [],
  git: [],
  renderer: [{ actions: ['lambda:InvokeFunction'], resource: 'Renderer' }],
  parser: [],
  uploads: [
    { actions: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'], resource: 'UploadsBucket', prefix: '' },
    { actions: ['s3:ListBucket'], resource: 'UploadsBucket' },
  ],
  knowledgeJobs: [{ actions: ['sqs:SendMessage'], resource: 'KnowledgeQueue' }],
  llmJobs: [{ actions: ['sqs:SendMessage'], resource: 'LlmQueue' }],
  knowledge: [
    { actions: ['aoss:APIAccessAll'], resource: 'Collection' },
    { actions: ['es:ESHttpPost'], resource: 'DomainSearch' },
    { actions: ['es:ESHttpGet', 'es:ESHttpPost', 'es:ESHttpPut'], resource: 'DomainWrite' },
  ],
  embedder: [
    { actions: ['bedrock:InvokeModel'], resource: 'EmbeddingModel' },
    { actions: ['secretsmanager:GetSecretValue'], resource: 'EmbeddingApiKey' },
  ],
  reranker: [],
  // Converse has no IAM action of its own.
  llm: [
    { actions: ['bedrock:GetFoundationModel', 'bedrock:InvokeModel'], resource: 'LlmModels' },
    { actions: ['secretsmanager:GetSecretValue'], resource: 'LlmApiKey' },
  ],
};
