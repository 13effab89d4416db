import * as z from 'zod';
import type { PortName } from './wiring.ts';

/**
 * The environment variables of the Lambda functions. The stack and the functions share this schema, so a missing
 * variable fails at synthesis.
 */
export const Environment = z.object({
  MENDGATE_TENANT: z.string().min(1),
  INCIDENTS_TABLE: z.string().min(1),
  OBJECTS_BUCKET: z.string().min(1),
  ALERTS_QUEUE_URL: z.url(),
  INVESTIGATION_ARN: z.string().min(1),
  REMEDIATION_ARN: z.string().min(1),
  ENCRYPTION_KEY_ID: z.string().min(1),
  /** The keys that sign authorizations and the heads of audit logs. */
  APPROVAL_KEY_ID: z.string().min(1),
  AUDIT_KEY_ID: z.string().min(1),
  /** Prefix of secret names in Secrets Manager: `<prefix>/<name>`. */
  SECRETS_PREFIX: z.string().min(1),
  /** The path of a JSON array of `DeployedCluster`, which can exceed Lambda's limit of 4 KB for all variables. */
  CLUSTERS_FILE: z.string().min(1),
  /** The path of the configuration document, if the stack has one. Only `provisioner` has it. */
  CONFIGURATION_FILE: z.string().min(1).optional(),
  /** A JSON object with the EKS names that the file lacks, by cluster ID. They were unknown during synthesis. */
  CLUSTER_NAMES: z.string().min(1).optional(),
  /** Node.js reads it itself. Unset if the deployment has no private certificate authority. */
  NODE_EXTRA_CA_CERTS: z.string().min(1).optional(),
  DEFAULT_CLUSTER: z.string().min(1).optional(),
  ACCOUNT_ID: z.string().min(1),
  /** Powertools reads these two itself. */
  POWERTOOLS_LOG_LEVEL: z.string().optional(),
  POWERTOOLS_METRICS_NAMESPACE: z.string().optional(),
  /** The namespace of the metrics that an alarm watches. It is also set if metrics are off. */
  ALARM_METRICS_NAMESPACE: z.string().optional(),
  MULTI_TENANT: z.literal('true').optional(),
  /** Set if no rule forwards the account's CloudWatch alarms. */
  RECEIVES_ALARMS: z.literal('false').optional(),
  /** Common prefix of the ARNs of the EKS access roles. The identity is appended to it. */
  CLUSTER_ROLES: z.string().min(1),
  /** The Regions whose resources may be read, and the enabled AWS actions. Comma-separated, and unset if empty. */
  TARGET_REGIONS: z.string().min(1).optional(),
  TARGET_ACTIONS: z.string().min(1).optional(),
  /** Set if the errors of Step Functions executions must not be read. */
  EXECUTION_ERRORS: z.literal('false').optional(),
  /** The resources of this stack are never read. */
  STACK_NAME: z.string().min(1),
  /** The directory of the default configuration. On AWS, this is the path of the layer. */
  DEFAULT_CONFIG: z.string().min(1),
  /** The OIDC issuer. `CLIENT_ID` is the console's client. */
  ISSUER: z.url(),
  CLIENT_ID: z.string().min(1),
  /** The console URL. Not set for functions behind API Gateway, because the CloudFront distribution depends on them. */
  SITE_URL: z.url().optional(),
  /** The URL of the WebSocket API stage, without a trailing slash. */
  WEBSOCKET_ENDPOINT: z.url(),
  /** The name of the function that tests connections. */
  CONNECTION_TESTER: z.string().min(1),
  /** The name of the function that repeats diagnoses. */
  CLUSTER_READER: z.string().min(1),
  /** The name of the function that runs Helm and Kustomize. */
  RENDERER: z.string().min(1),
  /** Without it, callers are not rate limited. */
  REQUEST_COUNTS_TABLE: z.string().min(1).optional(),
  AUDIT_TABLE: z.string().min(1),
  /** The sender address. This and the SES configuration set are unset if email is disabled. */
  EMAIL_FROM: z.email().optional(),
  SES_CONFIGURATION_SET: z.string().min(1).optional(),
  /** Tells the functions that send no email whether others do. */
  EMAIL_ENABLED: z.literal('true').optional(),
  /** These four are set on LocalStack only. The AWS SDK reads them itself. */
  AWS_ENDPOINT_URL_SESV2: z.url().optional(),
  AWS_ENDPOINT_URL_BEDROCK_RUNTIME: z.url().optional(),
  AWS_ENDPOINT_URL_EKS: z.url().optional(),
  AWS_ENDPOINT_URL_STS: z.url().optional(),
  UPLOADS_BUCKET: z.string().min(1),
  KNOWLEDGE_QUEUE_URL: z.url(),
  LLM_QUEUE_URL: z.url(),
  CHANNEL_QUEUE_URL: z.url(),
  PROBE_QUEUE_URL: z.url(),
  REPORTS_BUCKET: z.string().min(1),
  /** This and the next three are unset if the knowledge base is off. */
  OPENSEARCH_ENDPOINT: z.url().optional(),
  /** The SigV4 service name: `aoss` for a Serverless collection, `es` for a managed domain. */
  OPENSEARCH_SERVICE: z.enum(['aoss', 'es']).optional(),
  OPENSEARCH_REGION: z.string().min(1).optional(),
  OPENSEARCH_INDEX_PREFIX: z.string().min(1).optional(),
  /** Unset if embeddings are disabled. */
  EMBEDDING_MODEL: z.string().min(1).optional(),
  /** The OpenAI-compatible API that serves the embedding model. Unset for Bedrock. */
  EMBEDDING_BASE_URL: z.url().optional(),
  /** This and the models are unset if the LLM is disabled. */
  LLM_PROVIDER: z.enum(['bedrock', 'openai', 'anthropic']).optional(),
  LLM_MODEL: z.string().min(1).optional(),
  LLM_CHEAP_MODEL: z.string().min(1).optional(),
  LLM_BASE_URL: z.url().optional(),
});
export type Environment = z.infer<typeof Environment>;
export type EnvironmentName = keyof Environment;

/** A secret that the configuration document names is `<SECRETS_PREFIX>/configuration/<NAME>`. */
export const configurationSecretPrefix = 'configuration/';

/** Variables that are set only for functions that use a given port. All other variables are set for every function. */
export const environmentByPort: Readonly<Partial<Record<PortName, readonly EnvironmentName[]>>> = {
  clusters: ['CLUSTERS_FILE', 'CLUSTER_NAMES', 'CLUSTER_ROLES'],
  inventory: ['CLUSTERS_FILE', 'CLUSTER_NAMES', 'DEFAULT_CLUSTER', 'ACCOUNT_ID', 'MULTI_TENANT', 'TARGET_REGIONS'],
  aws: ['TARGET_REGIONS', 'TARGET_ACTIONS', 'EXECUTION_ERRORS', 'STACK_NAME', 'CLUSTER_ROLES'],
  evidence: [
    'CLUSTERS_FILE',
    'CLUSTER_NAMES',
    'TARGET_REGIONS',
    'TARGET_ACTIONS',
    'EXECUTION_ERRORS',
    'STACK_NAME',
    'CLUSTER_ROLES',
  ],
  site: ['ISSUER', 'CLIENT_ID', 'SITE_URL', 'LLM_PROVIDER', 'LLM_MODEL', 'EMAIL_ENABLED', 'RECEIVES_ALARMS'],
  alerts: ['ALERTS_QUEUE_URL'],
  workflows: ['INVESTIGATION_ARN', 'REMEDIATION_ARN'],
  encryptor: ['ENCRYPTION_KEY_ID'],
  signer: ['APPROVAL_KEY_ID'],
  approvalKey: ['APPROVAL_KEY_ID'],
  auditSigner: ['AUDIT_KEY_ID'],
  uploads: ['UPLOADS_BUCKET'],
  knowledgeJobs: ['KNOWLEDGE_QUEUE_URL'],
  channelJobs: ['CHANNEL_QUEUE_URL'],
  probeJobs: ['PROBE_QUEUE_URL'],
  checkJobs: ['CLUSTER_READER'],
  reportFiles: ['REPORTS_BUCKET'],
  reportReader: ['REPORTS_BUCKET'],
  llmJobs: ['LLM_QUEUE_URL'],
  knowledge: ['OPENSEARCH_ENDPOINT', 'OPENSEARCH_SERVICE', 'OPENSEARCH_REGION', 'OPENSEARCH_INDEX_PREFIX'],
  embedder: ['EMBEDDING_MODEL', 'EMBEDDING_BASE_URL'],
  llm: ['LLM_PROVIDER', 'LLM_MODEL', 'LLM_CHEAP_MODEL', 'LLM_BASE_URL'],
  models: ['LLM_PROVIDER', 'LLM_MODEL'],
  websockets: ['WEBSOCKET_ENDPOINT'],
  connectionTester: ['CONNECTION_TESTER'],
  connectors: ['CONNECTION_TESTER'],
  renderer: ['RENDERER'],
  audit: ['AUDIT_TABLE'],
  email: ['EMAIL_FROM', 'SES_CONFIGURATION_SET', 'AWS_ENDPOINT_URL_SESV2'],
};
