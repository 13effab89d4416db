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
import { type DeployContext, InvalidContextError, localStackAccount, stackDescription } from './context.ts';
import { OperatorDashboard } from './dashboard.ts';
import { EmailSender } from './email.ts';
import type { CloudWatchAlarmRule } from './events/cloudwatch-alarm-rule.ts';
import { addTriggers } from './events/triggers.ts';
import { AwsRoles } from './iam/aws-access.ts';
import { grantClusterAccess } from './iam/cluster-access.ts';
import { buildFunctionProps } from './lambda/function-props.ts';
import { type FunctionId, functionIds } from './lambda/function-specs.ts';
import { DefaultConfigLayer, Functions } from './lambda/functions.ts';
import { importSite, restrictToLocalStack } from './localstack.ts';
import { OperatorAlarms, type OperatorAlarmsProps, OperatorTopic } from './monitoring.ts';
import { digestRecord, recordKey, recordOutput } from './option-record.ts';
import { assetPaths } from './paths.ts';
import { type MendgateProps, resolveProps } from './props.ts';
import { Provisioning } from './provisioning.ts';
import { DeploymentKey, HashKey, KeyLock, LinkSigningKey, RedactionKey } from './storage/keys.ts';
import { TableMigration } from './storage/migration.ts';
import { createStorage, getStorageOutputs, type Storage } from './storage/storage.ts';
import { attachToVpc } from './vpc.ts';
import { Authentication } from './web/authentication.ts';
import { createSite } from './web/site.ts';
import { getStartArn, Workflow } from './workflows/state-machine.ts';

/**
 * A complete Mendgate deployment. It needs a stack of its own, because it can have over 400 resources, and names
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
    this.assertOwnStack(stack);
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
    const storage = createStorage(this, context, { key, removalPolicy });
    const layers = localStack ? [] : [new DefaultConfigLayer(this, 'DefaultConfig').layer];
    const authentication = new Authentication(this, 'Authentication', { context, removalPolicy });
    const site = localStack
      ? importSite(stack, localStack)
      : createSite(this, { context, authentication, console: code.console });
    const functionProps = buildFunctionProps(this, { context, code, layers, storage, authentication, site });
    const functions = new Functions(this, 'Functions', functionProps);
    const stateMachines = this.addWorkflows({ functions, alias: context.start === 'alias', key });
    const { gateway, outputs: siteOutputs } = site.connect(functions);
    functions.setSiteUrl(siteOutputs.Url);
    authentication.setRedirectUrls(siteOutputs.Url);

    storage.knowledge.grantDataAccess(functions);
    this.alarmRule = addTriggers(this, context, storage, functions).alarmRule;
    this.clusterRoles = grantClusterAccess(this, context, functions);
    this.awsRoles =
      context.awsRegions.length > 0 ? new AwsRoles(this, 'AwsResources', { context, functions }).roles : {};
    if (context.vpc) attachToVpc(this, functions, context.vpc, storage.undeliveredEvents);
    const operator = new OperatorTopic(this, 'Operator', { key, email: context.operator });
    new RedactionKey(this, 'RedactionKey', { prefix: stack.stackName });
    new LinkSigningKey(this, 'LinkSigningKey', { prefix: stack.stackName });
    const hashKey = new HashKey(this, 'HashKey', { prefix: stack.stackName });
    const { emailFrom: from, emailIdentity: identity } = context;
    const email =
      from === undefined || localStack
        ? undefined
        : new EmailSender(this, 'Email', { from, identity, operator, removalPolicy });
    this.addMonitoring(context, storage, { functions, stateMachines, gateway, topic: operator.topic });
    new KeyLock(this, 'KeyLock', { key, isOwn: props.key === undefined });
    // LocalStack's open source edition has no custom resources, so `npm run emulator` invokes their functions.
    const deploymentOutputs = localStack ? {} : this.addCustomResources(context, functions, hashKey);

    this.url = siteOutputs.Url;
    this.apiUrl = siteOutputs.ApiUrl;
    this.webSocketUrl = siteOutputs.WebSocketUrl;
    this.operatorTopic = operator.topic as ITopic;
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
      ...getStorageOutputs(storage),
      InvestigationArn: getStartArn(stack, 'investigation', context),
      RemediationArn: getStartArn(stack, 'remediation', context),
      ...(props.key === undefined && { KeyArn: key.keyArn }),
      ...email?.outputs,
      ...deploymentOutputs,
      SecretsPrefix: stack.stackName,
      OperatorTopicArn: operator.topic.topicArn,
      SelfTestSource: getSelfTestSource(stack.stackName),
      [recordOutput]: digestRecord(record),
      Region: Aws.REGION,
    });
  }

  /**
   * Lets an alarm open incidents, even if `alarmPrefixes` does not match it. For such an alarm in another stack, this
   * stack then depends on that one.
   *
   * @throws Error if the alarm is in another account or Region.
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
    this.alarmRule.addAlarm(alarm);
  }

  private assertOwnStack(stack: Stack): void {
    if (stack.nested || stack.node.findAll().some((other) => other instanceof Mendgate && other !== this))
      throw new InvalidContextError(
        `${this.node.path} is in a nested stack, or in one that already has Mendgate. Give it a top-level stack of its own.`,
      );
  }

  private addWorkflows(props: { functions: Functions; alias: boolean; key: IKey }) {
    return {
      investigation: new Workflow(this, 'Investigation', { name: 'investigation', ...props }).stateMachine,
      remediation: new Workflow(this, 'Remediation', { name: 'remediation', ...props }).stateMachine,
    };
  }

  /** Migrates the table, and then applies the configuration document, which needs the new format. Returns their outputs. */
  private addCustomResources(
    { configuration: file }: DeployContext,
    functions: Functions,
    hashKey: HashKey,
  ): Record<string, string> {
    const migration = new TableMigration(this, 'Migration', { migrator: functions.get('migrator') });
    if (file === undefined) return {};
    const provisioning = new Provisioning(this, 'Provisioning', { provisioner: functions.get('provisioner'), file });
    provisioning.node.addDependency(migration, hashKey);
    return { ConfigurationResult: provisioning.result };
  }

  private addMonitoring(
    context: DeployContext,
    { alerts, jobQueues, undeliveredOutbox, undeliveredEvents }: Storage,
    props: Pick<OperatorAlarmsProps, 'functions' | 'stateMachines' | 'gateway' | 'topic'>,
  ): void {
    const { alarms } = new OperatorAlarms(this, 'Alarms', {
      ...props,
      alerts: alerts.queue,
      deadLetters: alerts.deadLetterQueue,
      undeliveredOutbox,
      undeliveredEvents,
      jobQueues,
    });
    if (context.metrics && props.gateway)
      new OperatorDashboard(this, 'Dashboard', { alarms, alerts: alerts.queue, api: props.gateway.api });
  }

  /** Commands find the outputs by name, so their keys do not include the construct's ID. */
  private addOutputs(outputs: Readonly<Record<string, string>>): void {
    for (const [name, value] of Object.entries(outputs)) new CfnOutput(this, name, { key: name, value });
  }
}

const listBundles = (): string[] =>
  readdirSync(assetPaths.functions).flatMap((name) => /^(.+)\.mjs$/.exec(name)?.[1] ?? []);
