import { readdirSync } from 'node:fs';
import { ArnFormat, Aws, CfnOutput, RemovalPolicy, Stack, Token, TokenComparison, Validations } from 'aws-cdk-lib';
import type { IAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import type { ISecurityGroup } from 'aws-cdk-lib/aws-ec2';
import type { IRole } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { ITopic } from 'aws-cdk-lib/aws-sns';
import { Construct } from 'constructs';
import { getSelfTestSource } from '../src/contracts/deployment/self-test.ts';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { getConnectionAccess } from './connections.ts';
import { InvalidContextError, localStackAccount, stackDescription } from './context.ts';
import { getMetricNamespace, OperatorDashboard } from './dashboard.ts';
import { configurationSetName, EmailSender, getEmailArns } from './email.ts';
import { CloudWatchAlarmRule } from './events/cloudwatch-alarm-rule.ts';
import { MinuteSchedule } from './events/minute-schedule.ts';
import { OutboxStream } from './events/outbox-stream.ts';
import { AlertsEventSource, AlertsQueue, DeadLetterQueue, JobQueue } from './events/queues.ts';
import { AwsRoles, getAwsAccess } from './iam/aws-access.ts';
import { clusterRoleArnPrefix, getClusterCredentialArns, grantClusterAccess } from './iam/cluster-access.ts';
import { type FunctionId, functionIds } from './lambda/function-specs.ts';
import { DefaultConfigLayer, Functions, type FunctionsProps, getFunctionArn } from './lambda/functions.ts';
import { getRendererAccess } from './lambda/renderer.ts';
import { packageStackFiles } from './lambda/stack-files.ts';
import { adaptFunctions, importSite, restrictToLocalStack } from './localstack.ts';
import { resolveModels } from './models.ts';
import { OperatorAlarms, OperatorTopic } from './monitoring.ts';
import { digestRecord, recordKey, recordOutput } from './option-record.ts';
import { assetPaths } from './paths.ts';
import { type MendgateProps, resolveProps } from './props.ts';
import { ObjectsBucket, ReportsBucket, UploadsBucket } from './storage/buckets.ts';
import { DeploymentKey, LinkSigningKey, RedactionKey } from './storage/keys.ts';
import { KnowledgeIndex } from './storage/knowledge-index.ts';
import { AuditTable, IncidentsTable, RequestCountsTable } from './storage/tables.ts';
import { attachToVpc } from './vpc.ts';
import { Authentication } from './web/authentication.ts';
import { createSite } from './web/site.ts';
import { FailedExecutionRule } from './workflows/failed-execution-rule.ts';
import { aliasName, executionsArn, stateMachineArn, Workflow } from './workflows/state-machine.ts';

/**
 * A complete Mendgate deployment. It needs a stack of its own, because it can have nearly 500 resources, and names
 * them after the stack. Synthesis makes no network call. See docs/guides/cdk-construct.md.
 */
export class Mendgate extends Construct {
  /** The URL of the console, the API and the webhooks. */
  readonly url: string;
  /** The URL of the API without CloudFront. It works before a custom domain resolves. */
  readonly apiUrl: string;
  /** The URL of the event stream without CloudFront. */
  readonly webSocketUrl: string;
  /** The topic that receives Mendgate's own alarms and the bounces of its emails. */
  readonly operatorTopic: ITopic;
  /** The key that encrypts the data. */
  readonly key: IKey;
  /** The execution role of each Lambda function. */
  readonly functionRoles: Readonly<Record<FunctionId, IRole>>;
  /** The roles for the EKS clusters in the stack's account and Region, if there are any. */
  readonly clusterRoles: { readonly reader?: IRole; readonly dryRun?: IRole; readonly executor?: IRole };
  /** The role that reads AWS resources if `awsRegions` is set, and the one that changes them if `awsActions` is. */
  readonly awsRoles: { readonly reader?: IRole; readonly executor?: IRole };
  /** The security groups of the functions, if `vpc` is an `IVpc`. Allow them to reach your targets. */
  readonly securityGroups: readonly ISecurityGroup[];
  private readonly alarmRule: CloudWatchAlarmRule;

  /**
   * @param id - Is part of the logical IDs, so it cannot change later. Use `Default` to take over a stack that was
   *   deployed from Mendgate's repository.
   * @throws Error that names each invalid prop, or says why the stack cannot be used.
   */
  constructor(scope: Construct, id: string, props: MendgateProps = {}) {
    super(scope, id);
    const stack = Stack.of(this);
    if (stack.nested || stack.node.findAll().some((other) => other instanceof Mendgate && other !== this))
      throw new InvalidContextError(
        `${this.node.path} is in a nested stack, or in one that already has Mendgate. Give it a top-level stack of its own.`,
      );
    const { context, record, securityGroups } = resolveProps(this, props);
    const code = props.code ?? { folder: assetPaths.functions, built: listBundles(), console: assetPaths.console };
    stack.templateOptions.description ??= stackDescription;
    stack.addMetadata(recordKey, record);
    Validations.of(this).acknowledge({
      id: 'AwsSolutions-L1',
      reason: "The functions use the runtime that they were tested on. The app's CDK may know a newer one.",
    });
    const { localStack } = context;
    if (context.account === localStackAccount) restrictToLocalStack(stack);
    const removalPolicy =
      context.removal === 'destroy' ? RemovalPolicy.DESTROY : RemovalPolicy.RETAIN_ON_UPDATE_OR_DELETE;
    const { key } = new DeploymentKey(this, 'DeploymentKey', { key: props.key, removalPolicy });
    const storageProps = { key, removalPolicy };
    const incidents = new IncidentsTable(this, 'IncidentsTable', storageProps);
    const audit = new AuditTable(this, 'AuditTable', storageProps);
    const requestCounts = new RequestCountsTable(this, 'RequestCountsTable').table;
    const { bucket } = new ObjectsBucket(this, 'ObjectsBucket', storageProps);
    const alerts = new AlertsQueue(this, 'AlertsQueue', { key });
    const uploads = new UploadsBucket(this, 'UploadsBucket', storageProps).bucket;
    const reports = new ReportsBucket(this, 'ReportsBucket', storageProps).bucket;
    const knowledge = new KnowledgeIndex(this, 'KnowledgeIndex', { context, removalPolicy });
    const jobQueues = {
      knowledge: new JobQueue(this, 'KnowledgeQueue', { key, consumer: 'knowledge-worker' }),
      llm: new JobQueue(this, 'LlmQueue', { key, consumer: 'llm-worker' }),
      channels: new JobQueue(this, 'ChannelQueue', { key, consumer: 'channel-worker' }),
      probes: new JobQueue(this, 'ProbeQueue', { key, consumer: 'probe-worker' }),
    };
    const undeliveredOutbox = new DeadLetterQueue(this, 'UndeliveredOutbox', { key }).queue;
    const undeliveredEvents = new DeadLetterQueue(this, 'UndeliveredEvents', { key }).queue;
    const layers = localStack ? [] : [new DefaultConfigLayer(this, 'DefaultConfig').layer];
    const investigation = stateMachineArn(stack, 'investigation');
    const remediation = stateMachineArn(stack, 'remediation');
    const secretsPrefix = stack.stackName;
    const models = resolveModels(stack, secretsPrefix, context);
    const aliasSuffix = context.start === 'alias' ? `:${aliasName}` : '';

    const authentication = new Authentication(this, 'Authentication', { context, removalPolicy });
    const site = localStack
      ? importSite(stack, localStack)
      : createSite(this, { context, authentication, console: code.console });
    const connections = getConnectionAccess(stack, secretsPrefix, context);
    const renderer = getRendererAccess(this, context);
    const awsAccess = getAwsAccess(stack, context);
    const files = packageStackFiles(this, context, code);
    const functionProps: FunctionsProps = {
      code: files.code,
      layers: [...layers, ...files.layers],
      memory: context.memory,
      rendererLayers: renderer.layers,
      reservedConcurrency: context.reservedConcurrency,
      environment: {
        MENDGATE_TENANT: context.tenant,
        INCIDENTS_TABLE: incidents.table.tableName,
        OBJECTS_BUCKET: bucket.bucketName,
        ALERTS_QUEUE_URL: alerts.queue.queueUrl,
        INVESTIGATION_ARN: `${investigation}${aliasSuffix}`,
        REMEDIATION_ARN: `${remediation}${aliasSuffix}`,
        ENCRYPTION_KEY_ID: key.keyArn,
        SECRETS_PREFIX: secretsPrefix,
        ...files.environment,
        ...(context.defaultCluster && { DEFAULT_CLUSTER: context.defaultCluster }),
        ACCOUNT_ID: stack.account,
        ...(context.alarmPrefixes === undefined && { ALL_ALARMS: 'true' }),
        ...(context.multiTenant && { MULTI_TENANT: 'true' }),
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
        ...connections.environment,
        ...renderer.environment,
        ...knowledge.environment,
        ...models.environment,
        ...awsAccess.environment,
        ...(context.emailFrom !== undefined && {
          EMAIL_FROM: context.emailFrom,
          SES_CONFIGURATION_SET: configurationSetName(stack),
        }),
      },
      arns: {
        IncidentsTable: incidents.table.tableArn,
        OutboxStream: incidents.streamArn,
        ObjectsBucket: bucket.bucketArn,
        AlertsQueue: alerts.queue.queueArn,
        UndeliveredOutbox: undeliveredOutbox.queueArn,
        UndeliveredEvents: undeliveredEvents.queueArn,
        InvestigationMachine: investigation,
        RemediationMachine: remediation,
        executions: {
          InvestigationMachine: executionsArn(stack, 'investigation'),
          RemediationMachine: executionsArn(stack, 'remediation'),
        },
        Secrets: stack.formatArn({
          service: 'secretsmanager',
          resource: 'secret',
          resourceName: secretsPrefix,
          arnFormat: ArnFormat.COLON_RESOURCE_NAME,
        }),
        EncryptionKey: key.keyArn,
        ...getEmailArns(stack, context),
        DeploymentKey: key.keyArn,
        WebSocketStage: site.webSocketStageArn,
        RequestCountsTable: requestCounts.tableArn,
        AuditTable: audit.table.tableArn,
        ...getClusterCredentialArns(stack, secretsPrefix, context.clusters),
        ChangeRecorder: getFunctionArn(stack, 'change-recorder'),
        ClusterReader: getFunctionArn(stack, 'cluster-reader'),
        UploadsBucket: uploads.bucketArn,
        KnowledgeQueue: jobQueues.knowledge.queue.queueArn,
        ChannelQueue: jobQueues.channels.queue.queueArn,
        ProbeQueue: jobQueues.probes.queue.queueArn,
        ReportsBucket: reports.bucketArn,
        LlmQueue: jobQueues.llm.queue.queueArn,
        ...connections.arns,
        ...renderer.arns,
        ...knowledge.arns,
        ...models.arns,
        ...awsAccess.arns,
        region: stack.region,
        tenant: context.multiTenant ? '*' : context.tenant,
      },
    };
    const functions = new Functions(
      this,
      'Functions',
      localStack ? adaptFunctions(functionProps, localStack) : functionProps,
    );
    const workflowProps = { functions, alias: context.start === 'alias', key };
    const stateMachines = {
      investigation: new Workflow(this, 'Investigation', { name: 'investigation', ...workflowProps }).stateMachine,
      remediation: new Workflow(this, 'Remediation', { name: 'remediation', ...workflowProps }).stateMachine,
    };
    const { gateway, outputs: siteOutputs } = site.connect(functions);
    functions.setSiteUrl(siteOutputs.Url);
    authentication.setRedirectUrls(siteOutputs.Url);

    knowledge.grantDataAccess(functions);
    for (const jobs of Object.values(jobQueues)) jobs.addEventSource(functions, context.jobConcurrency);
    new AlertsEventSource(this, 'AlertsEventSource', {
      alerts: alerts.queue,
      handler: functions.get('alert-consumer'),
      maxConcurrency: context.alertConcurrency,
    });
    this.alarmRule = new CloudWatchAlarmRule(this, 'CloudWatchAlarms', {
      prefixes: context.alarmPrefixes,
      alerts: alerts.queue,
      deadLetterQueue: undeliveredEvents,
      tenant: context.tenant,
    });
    new OutboxStream(this, 'OutboxStream', {
      streamArn: incidents.streamArn,
      handler: functions.get('stream-consumer'),
      deadLetterQueue: undeliveredOutbox,
    });
    new FailedExecutionRule(this, 'FailedExecutions', {
      stateMachineArns: [investigation, remediation],
      handler: functions.get('workflow-failure'),
      deadLetterQueue: undeliveredEvents,
    });
    new MinuteSchedule(this, 'ChangeHistory', {
      name: 'history',
      description: 'Records the changes in connected clusters',
      handler: functions.get('change-recorder'),
      tenant: context.tenant,
      deadLetterQueue: undeliveredEvents,
    });
    // Its invocations also serve as the deployment's heartbeat.
    new MinuteSchedule(this, 'Sweep', {
      name: 'sweep',
      description:
        'Queues service probes, retries undelivered outbox rows and escalates incidents with no running execution',
      handler: functions.get('sweeper'),
      tenant: context.tenant,
      deadLetterQueue: undeliveredEvents,
    });
    this.clusterRoles = grantClusterAccess(this, context, functions);
    this.awsRoles =
      context.awsRegions.length > 0 ? new AwsRoles(this, 'AwsResources', { context, functions }).roles : {};
    if (context.vpc) attachToVpc(this, functions, context.vpc);
    const operator = new OperatorTopic(this, 'Operator', { key, email: context.operator });
    const { topic } = operator;
    new RedactionKey(this, 'RedactionKey', { prefix: secretsPrefix });
    new LinkSigningKey(this, 'LinkSigningKey', { prefix: secretsPrefix });
    if (context.emailFrom !== undefined && !localStack)
      new EmailSender(this, 'Email', { from: context.emailFrom, identity: context.emailIdentity, operator });
    const { alarms } = new OperatorAlarms(this, 'Alarms', {
      functions,
      stateMachines,
      alerts: alerts.queue,
      deadLetters: alerts.deadLetterQueue,
      undeliveredOutbox,
      undeliveredEvents,
      jobQueues,
      gateway,
      topic,
    });
    if (context.metrics && gateway)
      new OperatorDashboard(this, 'Dashboard', { alarms, alerts: alerts.queue, api: gateway.api });

    this.url = siteOutputs.Url;
    this.apiUrl = siteOutputs.ApiUrl;
    this.webSocketUrl = siteOutputs.WebSocketUrl;
    this.operatorTopic = topic as ITopic;
    this.key = key;
    this.functionRoles = Object.fromEntries(functionIds.map((name) => [name, functions.getRole(name)])) as Record<
      FunctionId,
      IRole
    >;
    this.securityGroups = securityGroups;
    this.addOutputs({
      ...siteOutputs,
      Issuer: authentication.issuer,
      Audience: authentication.audience,
      IncidentsTableName: incidents.table.tableName,
      AuditTableName: audit.table.tableName,
      ObjectsBucketName: bucket.bucketName,
      AlertsQueueUrl: alerts.queue.queueUrl,
      DeadLetterQueueUrl: alerts.deadLetterQueue.queueUrl,
      UndeliveredOutboxUrl: undeliveredOutbox.queueUrl,
      UndeliveredEventsUrl: undeliveredEvents.queueUrl,
      KnowledgeQueueUrl: jobQueues.knowledge.queue.queueUrl,
      FailedKnowledgeJobsUrl: jobQueues.knowledge.deadLetterQueue.queueUrl,
      FailedLlmJobsUrl: jobQueues.llm.deadLetterQueue.queueUrl,
      FailedChannelJobsUrl: jobQueues.channels.deadLetterQueue.queueUrl,
      FailedProbeJobsUrl: jobQueues.probes.deadLetterQueue.queueUrl,
      ReportsBucketName: reports.bucketName,
      UploadsBucketName: uploads.bucketName,
      ...knowledge.outputs,
      InvestigationArn: `${investigation}${aliasSuffix}`,
      RemediationArn: `${remediation}${aliasSuffix}`,
      ...(props.key === undefined && { KeyArn: key.keyArn }),
      SecretsPrefix: secretsPrefix,
      OperatorTopicArn: topic.topicArn,
      SelfTestSource: getSelfTestSource(stack.stackName),
      [recordOutput]: digestRecord(record),
      Region: Aws.REGION,
    });
  }

  /**
   * Lets an alarm open incidents, even if `alarmPrefixes` does not match it. For an alarm in another stack, this stack
   * then depends on that one.
   *
   * @throws Error if the alarm is in another account or Region, or too many alarms were added.
   */
  addAlarm(alarm: IAlarm): void {
    const stack = Stack.of(this);
    const differs = (own: string, other = own) => Token.compareStrings(own, other) === TokenComparison.DIFFERENT;
    // The ARN of a new alarm is a token, and the environment of an imported one is that of the importing stack.
    const locations = [alarm.env, stack.splitArn(alarm.alarmArn, ArnFormat.COLON_RESOURCE_NAME)];
    if (locations.some(({ account, region }) => differs(stack.account, account) || differs(stack.region, region)))
      throw new InvalidContextError(
        `addAlarm: ${alarm.node.path} is in another account or Region. Send it to a webhook instead. See ${locateDocs('docs/guides/connect-alert-sources.md')}.`,
      );
    this.alarmRule.addAlarmName(alarm.alarmName);
  }

  /** Commands find the outputs by name, so their keys do not include the construct's ID. */
  private addOutputs(outputs: Readonly<Record<string, string>>): void {
    for (const [name, value] of Object.entries(outputs)) new CfnOutput(this, name, { key: name, value });
  }
}

const listBundles = (): string[] =>
  readdirSync(assetPaths.functions).flatMap((name) => /^(.+)\.mjs$/.exec(name)?.[1] ?? []);
