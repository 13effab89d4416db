// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { findFunction, functionIds, functionSpecs, getFunctionPorts } from '../../../lib/lambda/function-specs.ts';
import { auditDeniedActions } from '../../../lib/storage/tables.ts';
import { listTaskStates, stateMachineNames } from '../../../lib/workflows/definitions.ts';
import { incidentsTable } from '../../../src/adapters/store/dynamodb/table.ts';
import { Environment, environmentByPort } from '../../../src/contracts/deployment/environment.ts';
import type { PortName } from '../../../src/contracts/deployment/wiring.ts';
import {
  findResources,
  getLogicalId,
  listStatements,
  type Resource,
  renderValue,
  synthesizeStack,
  type Template,
} from '../../support/cdk.ts';
import { auditTableDefinition } from '../../support/fakes/audit-table.ts';
import { readText } from '../../support/source-files.ts';

let template: Template;
let outdir: string;
let secondTemplate: Template;
const rendererLayer = 'arn:aws:lambda:eu-west-1:111122223333:layer:renderers:1';
const secondOptions = {
  stack: 'second',
  issuer: 'https://login.example.com',
  audience: 'mendgate',
  webSocketLogs: 'on',
  webSocketEndpoint: 'http://127.0.0.1:4566/_aws/execute-api/{api}/live',
  emailFrom: 'ops@mail.example.com',
  emailIdentity: 'example.com',
  rendererLayer,
};
beforeAll(() => {
  ({ template, outdir } = synthesizeStack());
  secondTemplate = synthesizeStack(secondOptions).template;
});
const getOnlyResource = (type: string): Resource => {
  const found = findResources(template, type);
  expect(found.map(([id]) => id)).toHaveLength(1);
  return (found[0] as [string, Resource])[1];
};
const getBucketResource = (type: string): Resource =>
  (findResources(template, type).find(([id]) => id.startsWith('ObjectsBucket')) as [string, Resource])[1];
const getFunction = (id: string): [string, Resource] => {
  const found = findResources(template, 'AWS::Lambda::Function').find(
    ([, item]) => item.Properties.FunctionName === `mendgate-${id}`,
  );
  if (found === undefined) throw new Error(`no function ${id}`);
  return found;
};

const tableIds = () => findResources(template, 'AWS::DynamoDB::Table').map(([id]) => id);

describe('storage', () => {
  const tables = () =>
    findResources(template, 'AWS::DynamoDB::Table').filter(([id]) => !id.startsWith('RequestCounts'));
  test("the incidents table matches the adapter's schema and has a stream", () => {
    const [, table] = tables().find(([id]) => id.startsWith('IncidentsTable')) ?? [];
    const shape = Object.fromEntries(Object.entries(incidentsTable).filter(([name]) => name !== 'StreamSpecification'));
    expect(table?.Properties).toMatchObject(shape);
    expect(table?.Properties.StreamSpecification).toEqual({ StreamViewType: 'NEW_IMAGE' });
  });

  test('tables are retained, recoverable and encrypted with the deployment key', () => {
    expect(tables()).toHaveLength(2);
    for (const [, table] of tables()) {
      expect(table).toMatchObject({ DeletionPolicy: 'RetainExceptOnCreate', UpdateReplacePolicy: 'Retain' });
      expect(table.Properties).toMatchObject({
        PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
        SSESpecification: { SSEEnabled: true, SSEType: 'KMS' },
      });
      expect(getLogicalId(table.Properties.SSESpecification.KMSMasterKeyId)).toMatch(/^DeploymentKey/);
    }
  });

  test('the audit table denies updates and deletes', () => {
    const [, table] = tables().find(([id]) => id.startsWith('AuditTable')) ?? [];
    expect(table?.Properties).toMatchObject(auditTableDefinition);
    expect(table?.Properties.ResourcePolicy.PolicyDocument.Statement).toEqual([
      {
        Sid: 'AppendOnly',
        Effect: 'Deny',
        Principal: { AWS: '*' },
        Action: [...auditDeniedActions].toSorted(),
        Resource: '*',
      },
    ]);
  });

  test('the bucket is private, versioned and requires TLS', () => {
    const bucket = getBucketResource('AWS::S3::Bucket');
    expect(bucket.Properties).toMatchObject({
      PublicAccessBlockConfiguration: {
        BlockPublicAcls: true,
        BlockPublicPolicy: true,
        IgnorePublicAcls: true,
        RestrictPublicBuckets: true,
      },
      VersioningConfiguration: { Status: 'Enabled' },
    });
    const denied = JSON.stringify(getBucketResource('AWS::S3::BucketPolicy').Properties);
    expect(denied).toContain('"aws:SecureTransport":"false"');
  });
});

describe('queues', () => {
  test('the visibility timeout of alerts is six times the function timeout', () => {
    const [, lambda] = getFunction('alert-consumer');
    const [, queue] =
      findResources(template, 'AWS::SQS::Queue').find(([, item]) => item.Properties.RedrivePolicy) ?? [];
    expect(queue?.Properties.VisibilityTimeout).toBe(6 * lambda.Properties.Timeout);
  });
});

describe('functions', () => {
  test('there is one per function spec', () => {
    const names = findResources(template, 'AWS::Lambda::Function').map(([, item]) => item.Properties.FunctionName);
    // The console uploader has no spec.
    expect(names.toSorted()).toEqual([...functionIds, 'console-uploader'].map((id) => `mendgate-${id}`).toSorted());
  });

  test.each(functionIds)('%s has the shared bundle, its own handler and the variables it needs', (id) => {
    const [, { Properties }] = getFunction(id);
    const Architectures = [id === 'renderer' ? 'x86_64' : 'arm64'];
    expect(Properties).toMatchObject({ Handler: `${id}.handler`, Runtime: 'nodejs26.x', Architectures });
    expect(Properties.Code).toEqual(getFunction('sweeper')[1].Properties.Code);
    const ports = getFunctionPorts(id);
    const portVariables = (Object.entries(environmentByPort) as [PortName, readonly string[]][]).flatMap(
      ([port, names]) => names.map((name) => [port, name] as const),
    );
    const configured = Object.keys(Environment.shape).filter((name) => {
      const rows = portVariables.filter(([, configured]) => configured === name);
      const behindGateway = functionSpecs[id].routes !== undefined;
      return (
        rows.length === 0 || (rows.some(([port]) => ports.includes(port)) && !(behindGateway && name === 'SITE_URL'))
      );
    });
    // Email, AWS targets and custom model endpoints are not configured in this template, and no read is turned off.
    const expected = configured.filter(
      (name) =>
        !/^EMAIL_|^SES_|^AWS_ENDPOINT_|^TARGET_|^NODE_EXTRA|^DEFAULT_CLUSTER|^CLUSTER_NAMES|^CONFIGURATION_|^MULTI_|_BASE_URL$|^EXECUTION_ERRORS$|^RECEIVES_ALARMS$/.test(
          name,
        ),
    );
    expect(Object.keys(Properties.Environment.Variables).toSorted()).toEqual(expected.toSorted());
  });

  test('only the renderer gets the layer with Helm, and it may only write its log', () => {
    const [layer] = findResources(template, 'AWS::Lambda::LayerVersion')
      .filter(([, { Properties }]) => Properties.Description.includes('helm'))
      .map(([id]) => id);
    const functions = findResources(template, 'AWS::Lambda::Function').map(([, item]) => item.Properties);
    const [renderer, ...others] = functions.filter(({ Layers }) => Layers?.map(getLogicalId).includes(layer));
    expect([renderer?.FunctionName, others]).toEqual(['mendgate-renderer', []]);
    const role = template.Resources[getLogicalId(renderer?.Role) ?? ''] as Resource;
    const actions = listStatements({ ...template, Resources: { role } }).flatMap(({ statement }) => statement.Action);
    // The trust policy has the only other action.
    expect(actions.filter((action) => !String(action).startsWith('logs:'))).toEqual(['sts:AssumeRole']);
    const callers = functions.filter(({ Environment }) => Environment?.Variables.RENDERER === 'mendgate-renderer');
    expect(callers.map(({ FunctionName }) => FunctionName)).toEqual([
      'mendgate-diagnosis-api',
      'mendgate-cluster-reader',
    ]);
  });

  test.each([
    ['rendererLayer', secondOptions, [rendererLayer]],
    ['defaultConfig', { defaultConfig: '/emulator/default-config' }, undefined],
  ])('the included layer with Helm is left out with %s', (_, context, layers) => {
    const other = synthesizeStack(context).template;
    const functions = findResources(other, 'AWS::Lambda::Function').map(([, item]) => item.Properties);
    expect(functions.find(({ FunctionName }) => FunctionName.endsWith('-renderer'))?.Layers).toEqual(layers);
    expect(JSON.stringify(findResources(other, 'AWS::Lambda::LayerVersion'))).not.toContain('helm');
  });

  test('reports functions with no bundle', () => {
    const rest = functionIds.filter((id) => id !== 'sweeper' && id !== 'api');
    expect(() => synthesizeStack({}, rest)).toThrow(/Missing bundles for api, sweeper\. .*functions\/NAME\.ts/);
  });
});

describe.each(stateMachineNames)('state machine %s', (name) => {
  const getStateMachine = () =>
    findResources(template, 'AWS::StepFunctions::StateMachine').find(
      ([, item]) => item.Properties.StateMachineName === `mendgate-${name}`,
    ) ??
    (() => {
      throw new Error(`no machine ${name}`);
    })();

  test('deploys the ASL file unchanged', () => {
    const key = renderValue(getStateMachine()[1].Properties.DefinitionS3Location.Key).replace(/\.json$/, '');
    const asset = readdirSync(outdir).find((file) => file.startsWith(`asset.${key}`));
    expect(readFileSync(join(outdir, asset ?? ''), 'utf8')).toBe(readText(`statemachines/${name}.asl.json`));
  });

  test('substitutes each placeholder with the function for that state', () => {
    const substitutions = getStateMachine()[1].Properties.DefinitionSubstitutions as Record<string, unknown>;
    const placeholders = [...readText(`statemachines/${name}.asl.json`).matchAll(/\$\{(\w+)\}/g)].map(
      (match) => match[1] ?? '',
    );
    expect(Object.keys(substitutions).toSorted()).toEqual([...new Set(placeholders)].toSorted());
    for (const { placeholder, id } of listTaskStates(name))
      expect(getLogicalId(substitutions[placeholder])).toBe(getFunction(findFunction(id))[0]);
  });

  test('functions time out before their states', () => {
    for (const { id, state } of listTaskStates(name)) {
      const { Timeout } = getFunction(findFunction(id))[1].Properties;
      expect(Timeout, id).toBeLessThan(state.TimeoutSeconds ?? Number.POSITIVE_INFINITY);
    }
  });

  test('logs no execution data, is encrypted and can invoke only its own functions', () => {
    const [, { Properties }] = getStateMachine();
    expect(Properties.LoggingConfiguration).toMatchObject({ IncludeExecutionData: false, Level: 'ALL' });
    expect(getLogicalId(Properties.EncryptionConfiguration.KmsKeyId)).toMatch(/^DeploymentKey/);
    const role = template.Resources[getLogicalId(Properties.RoleArn) ?? ''];
    const [invoke] = role?.Properties.Policies[0].PolicyDocument.Statement ?? [];
    expect(invoke.Action).toBe('lambda:InvokeFunction');
    expect(new Set(invoke.Resource.map(getLogicalId))).toEqual(
      new Set(listTaskStates(name).map(({ id }) => getFunction(findFunction(id))[0])),
    );
  });

  test('is started through its alias', () => {
    const [id] = getStateMachine();
    const [, version] =
      findResources(template, 'AWS::StepFunctions::StateMachineVersion').find(
        ([, item]) => getLogicalId(item.Properties.StateMachineArn) === id,
      ) ?? [];
    expect(version).toMatchObject({ UpdateReplacePolicy: 'Retain' });
    const configured = getFunction('stream-consumer')[1].Properties.Environment.Variables[`${name.toUpperCase()}_ARN`];
    expect(renderValue(configured)).toMatch(new RegExp(`:stateMachine:mendgate-${name}:live$`));
  });
});

const getStage = (source: Template, name: string) => {
  const [, found] =
    findResources(source, 'AWS::ApiGatewayV2::Stage').find(([, item]) => item.Properties.StageName === name) ?? [];
  if (found === undefined) throw new Error(`no stage ${name}`);
  return found.Properties;
};
const sensitiveLogFields = /\$context\.path|header|query/i;

test('create-user has no trigger', () => {
  const [logicalId] = getFunction('create-user');
  const references = Object.entries(template.Resources).filter(
    ([, { Type, Properties }]) =>
      Type !== 'AWS::Lambda::Function' && JSON.stringify(Properties ?? {}).includes(`"${logicalId}"`),
  );
  expect(references.map(([name]) => name)).toEqual([]);
  // Control: the same search finds a function that has a trigger.
  expect(JSON.stringify(template.Resources)).toContain(`"${getFunction('sweeper')[0]}"`);
});

describe('HTTP API', () => {
  test('omits paths, headers and query strings from access logs', () => {
    const { Format } = getStage(template, '$default').AccessLogSettings;
    expect(Object.keys(JSON.parse(Format))).toContain('route');
    expect(Format).not.toMatch(sensitiveLogFields);
  });

  test('uses Cognito with MFA and a public client that redirects to CloudFront', () => {
    const pool = getLogicalId(getOnlyResource('AWS::Cognito::UserPoolDomain').Properties.UserPoolId);
    expect(template.Resources[pool ?? '']?.Properties).toMatchObject({
      MfaConfiguration: 'ON',
      AdminCreateUserConfig: { AllowAdminCreateUserOnly: true },
    });
    const client = getOnlyResource('AWS::Cognito::UserPoolClient').Properties;
    expect(client).toMatchObject({
      AllowedOAuthFlows: ['code'],
      AllowedOAuthScopes: ['openid', 'email', 'profile'],
      GenerateSecret: false,
      // Invitations are matched by email address, so it must be read-only.
      WriteAttributes: ['name'],
      SupportedIdentityProviders: ['COGNITO'],
    });
    for (const urls of [client.CallbackURLs, client.LogoutURLs]) {
      expect(urls).toHaveLength(1);
      expect(getLogicalId(urls[0])).toMatch(/^CdnDistribution/);
    }
    expect(renderValue(client.CallbackURLs[0])).toMatch(/^https:\/\/\{Cdn\w+\.DomainName\}\/sign-in$/);
  });

  test('creates no user pool when an external issuer is configured', () => {
    const other = secondTemplate;
    expect(findResources(other, 'AWS::Cognito::UserPool')).toEqual([]);
    expect(findResources(other, 'AWS::ApiGatewayV2::Authorizer')[0]?.[1].Properties.JwtConfiguration).toEqual({
      Issuer: 'https://login.example.com',
      Audience: ['mendgate'],
    });
  });
});

describe('WebSocket API', () => {
  const socketApi = () =>
    findResources(template, 'AWS::ApiGatewayV2::Api').find(
      ([, item]) => item.Properties.ProtocolType === 'WEBSOCKET',
    )?.[0];

  test.each(['$connect', '$disconnect', '$default'])('%s invokes the WebSocket function', (key) => {
    const [, route] =
      findResources(template, 'AWS::ApiGatewayV2::Route').find(
        ([, item]) => item.Properties.RouteKey === key && getLogicalId(item.Properties.ApiId) === socketApi(),
      ) ?? [];
    expect(getLogicalId(route?.Properties.ApiId)).toBe(socketApi());
    const integration = template.Resources[getLogicalId(route?.Properties.Target) ?? ''];
    expect(JSON.stringify(integration?.Properties.IntegrationUri)).toContain(`"${getFunction('websocket')[0]}"`);
    // Messages are sent only with PostToConnection.
    expect(route?.Properties.RouteResponseSelectionExpression).toBeUndefined();
  });

  test('is throttled and served by CloudFront at the stage path', () => {
    const { ApiId, DefaultRouteSettings, AccessLogSettings } = getStage(template, 'live');
    expect(getLogicalId(ApiId)).toBe(socketApi());
    expect(DefaultRouteSettings).toEqual({ ThrottlingBurstLimit: 100, ThrottlingRateLimit: 50 });
    expect(AccessLogSettings, 'logging requires an account-level role').toBeUndefined();
    const { CacheBehaviors, Origins } = getOnlyResource('AWS::CloudFront::Distribution').Properties.DistributionConfig;
    const [behavior] = CacheBehaviors.filter(({ PathPattern }: { PathPattern: string }) => PathPattern === '/live');
    const origin = Origins.find(({ Id }: { Id: string }) => Id === behavior.TargetOriginId);
    expect(JSON.stringify(origin.DomainName)).toContain(`"${socketApi()}"`);
    expect(origin.OriginPath).toBeUndefined();
    expect(behavior.ViewerProtocolPolicy).toBe('https-only');
  });

  test('omits the ticket URL from access logs', () => {
    const { Format } = getStage(secondTemplate, 'live').AccessLogSettings;
    expect(Object.keys(JSON.parse(Format))).toContain('event');
    expect(Format).not.toMatch(sensitiveLogFields);
  });

  test('passes the stage endpoint or its override to the functions', () => {
    const configured = (source: Template) =>
      findResources(source, 'AWS::Lambda::Function').flatMap(
        ([, item]) =>
          (item.Properties.Environment?.Variables as Record<string, unknown> | undefined)?.WEBSOCKET_ENDPOINT ?? [],
      );
    expect(configured(template).map(renderValue)).toEqual(
      Array(2).fill(`https://{${socketApi()}}.execute-api.{AWS::Region}.{AWS::URLSuffix}/live`),
    );
    expect(configured(secondTemplate).map(renderValue)[0]).toMatch(
      /^http:\/\/127\.0\.0\.1:4566\/_aws\/execute-api\/\{EventStreamWebSocket\w+\}\/live$/,
    );
  });

  test('limits audit table access to PutItem by the stream consumer and sweeper', () => {
    const audit = tableIds().find((id) => id.startsWith('AuditTable')) ?? '';
    const permissions = functionIds.flatMap((id) => {
      const role = template.Resources[getLogicalId(getFunction(id)[1].Properties.Role) ?? ''];
      return listStatements({ ...template, Resources: { role: role as Resource } })
        .filter(({ statement }) => JSON.stringify(statement.Resource ?? '').includes(`"${audit}"`))
        .map(({ statement }) => [id, statement.Action]);
    });
    expect(permissions).toEqual([
      ['stream-consumer', 'dynamodb:PutItem'],
      ['sweeper', 'dynamodb:PutItem'],
    ]);
  });
});

describe('events', () => {
  const findRule = (source: string) =>
    findResources(template, 'AWS::Events::Rule').find(([, item]) =>
      item.Properties.EventPattern.source.includes(source),
    )?.[1].Properties;

  test("forwards CloudWatch alarms unchanged, except Mendgate's own", () => {
    const rule = findRule('aws.cloudwatch');
    expect(JSON.stringify(rule?.EventPattern.detail)).toContain(
      '{"anything-but":{"prefix":"Mendgate stack mendgate: "}}',
    );
    for (const [, { Properties }] of findResources(template, 'AWS::CloudWatch::Alarm'))
      expect(Properties).toMatchObject({
        AlarmName: expect.stringMatching(/^mendgate-/),
        AlarmDescription: expect.stringMatching(/^Mendgate stack mendgate: /),
      });
    expect(rule?.Targets).toEqual([expect.objectContaining({ SqsParameters: { MessageGroupId: 'default' } })]);
    expect(rule?.Targets[0]).not.toHaveProperty('InputTransformer');
    for (const [, alarm] of findResources(template, 'AWS::CloudWatch::Alarm'))
      expect(alarm.Properties.AlarmName).toMatch(/^mendgate-/);
  });

  test('routes failed executions to the failure handler', () => {
    const rule = findRule('aws.states');
    expect(rule?.EventPattern.detail.status).toEqual(['FAILED', 'TIMED_OUT', 'ABORTED']);
    expect(getLogicalId(rule?.Targets[0].Arn)).toBe(getFunction('workflow-failure')[0]);
  });

  test('has a stream consumer with a failure destination, and no other reader but the audit signer', () => {
    const readers = findResources(template, 'AWS::Lambda::EventSourceMapping').filter(
      ([, item]) => item.Properties.StartingPosition,
    );
    expect(readers.map(([, item]) => getLogicalId(item.Properties.FunctionName))).toEqual([
      getFunction('stream-consumer')[0],
      getFunction('audit-signer')[0],
    ]);
    expect(readers[0]?.[1].Properties).toMatchObject({
      BisectBatchOnFunctionError: true,
      FunctionResponseTypes: ['ReportBatchItemFailures'],
      MaximumRetryAttempts: 5,
    });
    expect(getLogicalId(readers[0]?.[1].Properties.DestinationConfig.OnFailure.Destination)).toMatch(
      /^UndeliveredOutbox/,
    );
  });
});

describe('email', () => {
  const synthesizeWithEmail = () => synthesizeStack({ emailFrom: 'mendgate@example.com' }).template;

  test('creates the link signing key but no SES resources by default', () => {
    expect(Object.values(template.Resources).filter(({ Type }) => Type.startsWith('AWS::SES::'))).toEqual([]);
    const secrets = findResources(template, 'AWS::SecretsManager::Secret').map(([, item]) => item.Properties);
    expect(secrets).toEqual([
      expect.objectContaining({ Name: 'mendgate/redaction' }),
      expect.objectContaining({
        Name: 'mendgate/links',
        GenerateSecretString: { ExcludePunctuation: true, PasswordLength: 48 },
      }),
      expect.objectContaining({ Name: 'mendgate/hash-key' }),
    ]);
  });

  test('verifies the domain of the sender, requires TLS and sends bounces to the operator', () => {
    const emailTemplate = synthesizeWithEmail();
    expect(findResources(emailTemplate, 'AWS::SES::EmailIdentity')[0]?.[1].Properties).toMatchObject({
      EmailIdentity: 'example.com',
    });
    expect(renderValue((emailTemplate.Outputs.DkimRecord3 as { Value: unknown }).Value)).toMatch(
      /^\{\w+\.DkimDNSTokenName3\} CNAME \{\w+\.DkimDNSTokenValue3\}$/,
    );
    const [set] = findResources(emailTemplate, 'AWS::SES::ConfigurationSet');
    expect(set?.[1].Properties).toMatchObject({ Name: 'mendgate', DeliveryOptions: { TlsPolicy: 'REQUIRE' } });
    const [bounces] = findResources(emailTemplate, 'AWS::SES::ConfigurationSetEventDestination');
    const { EventDestination, ConfigurationSetName } = bounces?.[1].Properties ?? {};
    expect(getLogicalId(ConfigurationSetName)).toBe(set?.[0]);
    expect(getLogicalId(EventDestination.SnsDestination.TopicARN)).toMatch(/^OperatorTopic/);
    const configured =
      JSON.stringify(findResources(emailTemplate, 'AWS::SNS::TopicPolicy')) +
      JSON.stringify(findResources(emailTemplate, 'AWS::KMS::Key'));
    expect(configured.split('ses.amazonaws.com').length - 1, 'the topic and key policies allow SES').toBe(2);
  });

  test('passes the sender and site URL only to functions that send email', () => {
    const emailTemplate = synthesizeWithEmail();
    const configured = functionIds.filter((id) => {
      const [, lambda] =
        findResources(emailTemplate, 'AWS::Lambda::Function').find(
          ([, item]) => item.Properties.FunctionName === `mendgate-${id}`,
        ) ?? [];
      const variables = lambda?.Properties.Environment.Variables;
      return variables.EMAIL_FROM === 'mendgate@example.com' && renderValue(variables.SITE_URL).startsWith('https://{');
    });
    expect(configured).toEqual(['stream-consumer', 'sweeper']);
  });

  test('reuses an existing SES identity', () => {
    expect(findResources(secondTemplate, 'AWS::SES::EmailIdentity')).toEqual([]);
    expect(JSON.stringify(findResources(secondTemplate, 'AWS::IAM::Role'))).toContain(
      '"ses:FromAddress":"ops@mail.example.com"',
    );
  });
});

test('every alarm has a runbook section and notifies the operator', () => {
  const guide = readText('docs/guides/aws-alarms.md');
  const alarms = findResources(template, 'AWS::CloudWatch::Alarm').map(([, item]) => item.Properties);
  expect(alarms.length).toBeGreaterThan(10);
  for (const { AlarmDescription, AlarmActions } of alarms) {
    const section = / Runbook: mendgate\/docs\/guides\/aws-alarms\.md#([\w-]+)$/.exec(AlarmDescription)?.[1];
    expect(guide.split('\n')).toContain(`### ${section}`);
    expect(getLogicalId(AlarmActions[0])).toMatch(/^OperatorTopic/);
  }
});

/** The physical name property of each resource type. */
const nameFields: Readonly<Record<string, string>> = {
  'AWS::Lambda::Function': 'FunctionName',
  'AWS::Logs::LogGroup': 'LogGroupName',
  'AWS::StepFunctions::StateMachine': 'StateMachineName',
  'AWS::CloudWatch::Alarm': 'AlarmName',
  'AWS::Scheduler::Schedule': 'Name',
  'AWS::IAM::Role': 'RoleName',
  'AWS::DynamoDB::Table': 'TableName',
  'AWS::S3::Bucket': 'BucketName',
  'AWS::SQS::Queue': 'QueueName',
  'AWS::SNS::Topic': 'TopicName',
  'AWS::Cognito::UserPool': 'UserPoolName',
};

test('two deployments share no name', () => {
  const listPhysicalNames = (source: Template): string[] =>
    Object.values(source.Resources)
      .map(({ Type, Properties }) => Properties?.[nameFields[Type] ?? ''])
      .filter((name) => name !== undefined)
      .map(renderValue);
  expect(listPhysicalNames(template).length).toBeGreaterThan(2 * functionIds.length);
  expect(listPhysicalNames(secondTemplate).filter((name) => listPhysicalNames(template).includes(name))).toEqual([]);
});

// CloudFormation replaces a resource whose logical ID changes. Do not update this list after a release.
test('keeps the logical IDs of the resources that pending approvals depend on', () => {
  const types = ['DynamoDB::Table', 'KMS::Key', 'S3::Bucket', 'SecretsManager::Secret', 'StepFunctions::StateMachine'];
  const ids = types.flatMap((type) => findResources(template, `AWS::${type}`).map(([id]) => id));
  expect(ids).toEqual(
    expect.arrayContaining([
      'DeploymentKey97DF1AA6',
      'IncidentsTable7E00C771',
      'AuditTable6B25623D',
      'ObjectsBucket1A76838C',
      'InvestigationStateMachine6FB2B42A',
      'RemediationStateMachineF6399E87',
      'RedactionKeySecret787DCAD4',
      'LinkSigningKeySecret14C9EAC7',
    ]),
  );
});
