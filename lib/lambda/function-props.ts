import { ArnFormat, Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { getConnectionAccess } from '../connections.ts';
import type { DeployContext } from '../context.ts';
import { getMetricNamespace } from '../dashboard.ts';
import { configurationSetName, getEmailArns } from '../email.ts';
import { getAwsAccess } from '../iam/aws-access.ts';
import { clusterRoleArnPrefix, getClusterCredentialArns } from '../iam/cluster-access.ts';
import { adaptFunctions } from '../localstack.ts';
import { resolveModels } from '../models.ts';
import type { Storage } from '../storage/storage.ts';
import type { Authentication } from '../web/authentication.ts';
import type { Site } from '../web/site.ts';
import { executionsArn, getStartArn, stateMachineArn } from '../workflows/state-machine.ts';
import { type FunctionsProps, getFunctionArn } from './functions.ts';
import { getRendererAccess } from './renderer.ts';
import { packageStackFiles } from './stack-files.ts';

/** The parts of a deployment that the functions use. */
interface Dependencies extends Pick<FunctionsProps, 'code' | 'layers'> {
  context: DeployContext;
  storage: Storage;
  authentication: Authentication;
  site: Site;
}

/** Builds what the functions are created from: their code, their environment and the ARNs for their IAM policies. */
export function buildFunctionProps(scope: Construct, dependencies: Dependencies): FunctionsProps {
  const { context, code, layers, storage } = dependencies;
  const stack = Stack.of(scope);
  const models = resolveModels(stack, stack.stackName, context);
  const connections = getConnectionAccess(stack, stack.stackName, context);
  const renderer = getRendererAccess(scope, context);
  const awsAccess = getAwsAccess(stack, context);
  const files = packageStackFiles(scope, context, code);
  const props: FunctionsProps = {
    code: files.code,
    layers: [...layers, ...files.layers],
    provisionerLayers: files.provisionerLayers,
    memory: context.memory,
    rendererLayers: renderer.layers,
    reservedConcurrency: context.reservedConcurrency,
    environment: {
      ...buildEnvironment(stack, dependencies),
      ...files.environment,
      ...connections.environment,
      ...renderer.environment,
      ...storage.knowledge.environment,
      ...models.environment,
      ...awsAccess.environment,
    },
    arns: {
      ...buildArns(stack, dependencies),
      ...connections.arns,
      ...renderer.arns,
      ...storage.knowledge.arns,
      ...models.arns,
      ...awsAccess.arns,
    },
  };
  return context.localStack ? adaptFunctions(props, context.localStack) : props;
}

function buildEnvironment(stack: Stack, { context, storage, authentication, site }: Dependencies) {
  const { key, incidents, audit, requestCounts, objects, alerts, uploads, reports, jobQueues } = storage;
  return {
    MENDGATE_TENANT: context.tenant,
    INCIDENTS_TABLE: incidents.table.tableName,
    OBJECTS_BUCKET: objects.bucketName,
    ALERTS_QUEUE_URL: alerts.queue.queueUrl,
    INVESTIGATION_ARN: getStartArn(stack, 'investigation', context),
    REMEDIATION_ARN: getStartArn(stack, 'remediation', context),
    ENCRYPTION_KEY_ID: key.keyArn,
    APPROVAL_KEY_ID: storage.signingKeys.approvals.keyArn,
    AUDIT_KEY_ID: storage.signingKeys.audit.keyArn,
    SECRETS_PREFIX: stack.stackName,
    ...(context.defaultCluster && { DEFAULT_CLUSTER: context.defaultCluster }),
    ACCOUNT_ID: stack.account,
    ...(context.multiTenant && { MULTI_TENANT: 'true' as const }),
    ...(context.alarmPrefixes?.length === 0 && { RECEIVES_ALARMS: 'false' as const }),
    POWERTOOLS_LOG_LEVEL: context.logLevel.toUpperCase(),
    ...(context.metrics && { POWERTOOLS_METRICS_NAMESPACE: getMetricNamespace(stack) }),
    ALARM_METRICS_NAMESPACE: getMetricNamespace(stack),
    CLUSTER_ROLES: clusterRoleArnPrefix(stack),
    DEFAULT_CONFIG: context.defaultConfig,
    ISSUER: authentication.issuer,
    CLIENT_ID: authentication.audience,
    WEBSOCKET_ENDPOINT: site.webSocketEndpoint,
    REQUEST_COUNTS_TABLE: requestCounts.tableName,
    AUDIT_TABLE: audit.table.tableName,
    UPLOADS_BUCKET: uploads.bucketName,
    KNOWLEDGE_QUEUE_URL: jobQueues.knowledge.queue.queueUrl,
    CHANNEL_QUEUE_URL: jobQueues.channels.queue.queueUrl,
    PROBE_QUEUE_URL: jobQueues.probes.queue.queueUrl,
    REPORTS_BUCKET: reports.bucketName,
    LLM_QUEUE_URL: jobQueues.llm.queue.queueUrl,
    CLUSTER_READER: `${stack.stackName}-cluster-reader`,
    ...(context.emailFrom !== undefined && {
      EMAIL_ENABLED: 'true' as const,
      EMAIL_FROM: context.emailFrom,
      SES_CONFIGURATION_SET: configurationSetName(stack),
    }),
  };
}

function buildArns(stack: Stack, { context, storage, site }: Dependencies) {
  const { key, incidents, audit, requestCounts, objects, alerts, uploads, reports, jobQueues } = storage;
  const { undeliveredOutbox, undeliveredEvents } = storage;
  return {
    IncidentsTable: incidents.table.tableArn,
    OutboxStream: incidents.streamArn,
    ObjectsBucket: objects.bucketArn,
    AlertsQueue: alerts.queue.queueArn,
    UndeliveredOutbox: undeliveredOutbox.queueArn,
    UndeliveredEvents: undeliveredEvents.queueArn,
    InvestigationMachine: stateMachineArn(stack, 'investigation'),
    RemediationMachine: stateMachineArn(stack, 'remediation'),
    executions: {
      InvestigationMachine: executionsArn(stack, 'investigation'),
      RemediationMachine: executionsArn(stack, 'remediation'),
    },
    Secrets: stack.formatArn({
      service: 'secretsmanager',
      resource: 'secret',
      resourceName: stack.stackName,
      arnFormat: ArnFormat.COLON_RESOURCE_NAME,
    }),
    EncryptionKey: key.keyArn,
    ApprovalKey: storage.signingKeys.approvals.keyArn,
    AuditKey: storage.signingKeys.audit.keyArn,
    ...getEmailArns(stack, context),
    DeploymentKey: key.keyArn,
    WebSocketStage: site.webSocketStageArn,
    RequestCountsTable: requestCounts.tableArn,
    AuditTable: audit.table.tableArn,
    ...getClusterCredentialArns(stack, stack.stackName, context.clusters),
    Alarms: '*',
    ChangeRecorder: getFunctionArn(stack, 'change-recorder'),
    Migrator: getFunctionArn(stack, 'migrator'),
    ClusterReader: getFunctionArn(stack, 'cluster-reader'),
    UploadsBucket: uploads.bucketArn,
    KnowledgeQueue: jobQueues.knowledge.queue.queueArn,
    ChannelQueue: jobQueues.channels.queue.queueArn,
    ProbeQueue: jobQueues.probes.queue.queueArn,
    ReportsBucket: reports.bucketArn,
    LlmQueue: jobQueues.llm.queue.queueArn,
    region: stack.region,
    tenant: context.multiTenant ? '*' : context.tenant,
  };
}
