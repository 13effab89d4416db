// @module-tag slow
import { beforeAll, describe, expect, test } from 'vitest';
import { leadingKeyPattern } from '../../../../lib/iam/partitions.ts';
import { renderIamReference } from '../../../../lib/iam/reference-document.ts';
import {
  type FunctionId,
  functionIds,
  functionSpecs,
  getFunctionPorts,
} from '../../../../lib/lambda/function-specs.ts';
import { portPermissions } from '../../../../src/adapters/aws/permissions.ts';
import { buildManifests } from '../../../../src/adapters/kubernetes/manifests.ts';
import { getIdentityName } from '../../../../src/contracts/deployment/clusters.ts';
import {
  findResources,
  listStatements,
  renderValue,
  type Statement,
  synthesizeStack,
  type Template,
  toArray,
} from '../../../support/cdk.ts';
import { readText } from '../../../support/source-files.ts';

let template: Template;
let eksTemplate: Template;
let kubeconfigTemplate: Template;
let emailTemplate: Template;
beforeAll(() => {
  template = synthesizeStack().template;
  eksTemplate = synthesizeStack({ clusters: [{ kind: 'eks', id: 'prod-eu' }] }).template;
  kubeconfigTemplate = synthesizeStack({
    clusters: [
      { kind: 'kubeconfig', id: 'metal', secret: 'cluster.metal', reader: 'r', dryRun: 'd', executor: 'e' },
      { kind: 'kubeconfig', id: 'edge', secret: 'cluster.edge', reader: 'r' },
      { kind: 'kubeconfig', id: 'emulated', path: '/a/config', reader: 'r', executor: 'e' },
    ],
  }).template;
  emailTemplate = synthesizeStack({ emailFrom: 'mendgate@example.com' }).template;
});

const readStream = [
  ...['DescribeStream', 'GetRecords', 'GetShardIterator', 'ListStreams'].map(
    (a) => `dynamodb:${a} IncidentsTable stream`,
  ),
  'sqs:SendMessage UndeliveredOutbox',
];

const consume = (queue: string) =>
  ['DeleteMessage', 'GetQueueAttributes', 'ReceiveMessage'].map((action) => `sqs:${action} ${queue}`);
/** Event source permissions, written out independently of the implementation. */
const triggerPermissions: Readonly<Record<string, readonly string[]>> = {
  'alert-consumer': [
    ...consume('AlertsQueue'),
    'sqs:ChangeMessageVisibility AlertsQueue',
    's3:GetObject ObjectsBucket messages/',
  ],
  'knowledge-worker': consume('KnowledgeQueue'),
  'channel-worker': consume('ChannelQueue'),
  'probe-worker': consume('ProbeQueue'),
  'llm-worker': consume('LlmQueue'),
  'stream-consumer': readStream,
  'audit-signer': readStream,
  'workflow-failure': ['sqs:SendMessage UndeliveredEvents'],
  'cluster-reader': ['sqs:SendMessage UndeliveredEvents'],
  'change-recorder': ['lambda:InvokeFunction ChangeRecorder', 'sqs:SendMessage UndeliveredEvents'],
  provisioner: ['secretsmanager:GetSecretValue Secrets configuration', 'sqs:SendMessage UndeliveredEvents'],
  migrator: [
    ...['GetItem', 'Query', 'Scan', 'PutItem', 'DeleteItem', 'ConditionCheckItem'].map(
      (action) => `dynamodb:${action} IncidentsTable`,
    ),
    'states:StopExecution InvestigationMachine executions',
    'states:StopExecution RemediationMachine executions',
    'lambda:InvokeFunction Migrator',
    'sqs:SendMessage UndeliveredEvents',
  ],
  sweeper: ['sqs:SendMessage UndeliveredEvents', 's3:DeleteObject ObjectsBucket sha256/'],
};

/** Returns `action resource[ part]` for each permission that a function's ports and spec imply. */
function getExpectedPermissions(id: FunctionId, emailEnabled = false): string[] {
  const { reads, writes, secrets, taskTokens, connections, unusedActions = [] } = functionSpecs[id];
  const withheld = [
    ...unusedActions,
    taskTokens === 'encrypt' ? 'kms:Decrypt' : 'kms:Encrypt',
    ...(writes.length === 0 ? ['dynamodb:PutItem', 'dynamodb:DeleteItem', 'dynamodb:ConditionCheckItem'] : []),
  ];
  const permissions = getFunctionPorts(id)
    .map((port) => (port === 'connectors' && connections === 'forwarded' ? 'connectionTester' : port))
    .filter((port) => port !== 'connectors' || connections === 'direct')
    .flatMap((port) => portPermissions[port])
    .flatMap((grant) => {
      if (!emailEnabled && grant.resource.startsWith('Email')) return [];
      // The default deployment uses a collection and Bedrock.
      if (/^Domain|ApiKey$/.test(grant.resource)) return [];
      const actions = grant.actions.filter((action) => !withheld.includes(action));
      if (grant.resource === 'Secrets')
        return actions.flatMap((action) => [secrets].flat().map((scope) => `${action} Secrets ${scope}`));
      const part = grant.prefix ? ` ${grant.prefix}` : grant.executions ? ' executions' : '';
      const indexes = reads === undefined ? (grant.indexes ?? []) : [];
      return [
        ...actions.map((action) => `${action} ${grant.resource}${part}`),
        ...indexes.map((index) => `dynamodb:Query ${grant.resource} ${index}`),
      ];
    });
  if (functionSpecs[id].clusterIdentity === 'reader')
    permissions.push('secretsmanager:GetSecretValue Secrets redaction');
  if (functionSpecs[id].routes && id !== 'public-api' && id !== 'slack-receiver')
    permissions.push('dynamodb:UpdateItem RequestCountsTable');
  if (id === 'alert-consumer' || id === 'sweeper')
    for (const action of ['DescribeAlarms', 'DescribeAlarmContributors', 'ListAlarmMuteRules'])
      permissions.push(`cloudwatch:${action} Alarms`);
  if (['sweeper', 'create-user', 'provisioner'].includes(id)) permissions.push('dynamodb:Scan IncidentsTable');
  return [...new Set([...permissions, ...(triggerPermissions[id] ?? [])])].toSorted();
}

const getRole = (source: Template, id: string) => {
  const [, lambda] =
    findResources(source, 'AWS::Lambda::Function').find(
      ([, item]) => item.Properties.FunctionName === `mendgate-${id}`,
    ) ?? [];
  const role = source.Resources[renderValue(lambda?.Properties.Role).slice(1, -'.Arn}'.length)];
  if (role === undefined) throw new Error(`${id} has no role`);
  return role;
};
const getStatements = (source: Template, id: string): Statement[] => {
  const role = getRole(source, id);
  expect(role.Properties.ManagedPolicyArns).toBeUndefined();
  return (role.Properties.Policies as { PolicyDocument: { Statement: Statement[] } }[]).flatMap(
    ({ PolicyDocument }) => PolicyDocument.Statement,
  );
};

/** Maps an ARN in the template to its logical resource name. */
function getResourceName(resource: unknown): string {
  const text = renderValue(resource);
  const patterns: readonly [RegExp, string][] = [
    [/^\{IncidentsTable\w+\.Arn\}$/, 'IncidentsTable'],
    [/^\{IncidentsTable\w+\.Arn\}\/index\/(.+)$/, 'IncidentsTable $1'],
    [/^\{IncidentsTable\w+\.StreamArn\}$/, 'IncidentsTable stream'],
    [/^\{RequestCountsTable\w+\.Arn\}$/, 'RequestCountsTable'],
    [/^\{ObjectsBucket\w+\.Arn\}$/, 'ObjectsBucket'],
    [/^\{ObjectsBucket\w+\.Arn\}\/(.+\/)\*$/, 'ObjectsBucket $1'],
    [/^\{((?:Alerts|Knowledge|Llm)Queue)(?!DeadLetters)\w+\.Arn\}$/, '$1'],
    [/^\{ReportsBucket\w+\.Arn\}(\/\*)?$/, 'ReportsBucket'],
    [/^\{ChannelQueue\w+\.Arn\}$/, 'ChannelQueue'],
    [/:secret:mendgate\/credentials\/default\/channel-\*$/, 'ChannelCredentials'],
    [/^\{ProbeQueue\w+\.Arn\}$/, 'ProbeQueue'],
    [/\/probe-\*$/, 'ProbeSecrets'],
    [/^\{UploadsBucket\w+\.Arn\}(\/\*)?$/, 'UploadsBucket'],
    [/^\{KnowledgeIndexCollection\w+\.Arn\}$/, 'Collection'],
    [/:bedrock:.*anthropic\.claude/, 'LlmModels'],
    [/:bedrock:.*amazon\.titan-embed/, 'EmbeddingModel'],
    [/^\{(UndeliveredOutbox|UndeliveredEvents)Queue\w+\.Arn\}$/, '$1'],
    [/:stateMachine:mendgate-investigation$/, 'InvestigationMachine'],
    [/:stateMachine:mendgate-remediation$/, 'RemediationMachine'],
    [/:execution:mendgate-investigation:\*$/, 'InvestigationMachine executions'],
    [/:execution:mendgate-remediation:\*$/, 'RemediationMachine executions'],
    [/:secret:mendgate\/\w+\.\*$/, 'Secrets webhooks'],
    [/:secret:mendgate\/configuration\/\*$/, 'Secrets configuration'],
    [/:secret:mendgate\/links-\?{6}$/, 'Secrets link-key'],
    [/:secret:mendgate\/redaction-\?{6}$/, 'Secrets redaction'],
    [/:secret:mendgate\/repository-\*$/, 'Secrets repositories'],
    [/:secret:mendgate\/repository-read-\*$/, 'Secrets read-tokens'],
    [/:secret:mendgate\/credentials\/default\/\*$/, 'CredentialValues'],
    [/:secret:mendgate\/source-credentials\/default\/\*$/, 'SourceCredentials'],
    [/:secret:mendgate\/credential-stores-\?{6}$/, 'CredentialStoreConfig'],
    [/:secret:mendgate\/hash-key-\?{6}$/, 'HashKey'],
    [/:secret:\*$/, 'TaggedSecrets'],
    [/:role\/mendgate\.default\.\*$/, 'TargetRoles'],
    [/:function:mendgate-connection-tester$/, 'ConnectionTester'],
    [/:function:mendgate-cluster-reader$/, 'ClusterReader'],
    [/:function:mendgate-change-recorder$/, 'ChangeRecorder'],
    [/:function:mendgate-migrator$/, 'Migrator'],
    [/^\*$/, 'Alarms'],
    [/:function:mendgate-renderer$/, 'Renderer'],
    [/:ses:.*:identity\/\*$/, 'EmailIdentity'],
    [/:ses:.*:configuration-set\/mendgate$/, 'EmailConfiguration'],
    [/^\{DeploymentKey\w+\.Arn\}$/, 'EncryptionKey'],
    [/^\{SigningKeys(Approval|Audit)\w+\.Arn\}$/, '$1Key'],
    [/:execute-api:.*:\{EventStreamWebSocket\w+\}\/live\/((?:POST|DELETE)\/@connections\/)\*$/, 'WebSocketStage $1'],
    [/^\{AuditTable\w+\.Arn\}$/, 'AuditTable'],
  ];
  for (const [pattern, name] of patterns) {
    const match = pattern.exec(text);
    if (match !== null) return name.replace('$1', match[1] ?? '');
  }
  return text;
}

describe('function policies match their declared ports', () => {
  const getActualPermissions = (source: Template, id: string): string[] =>
    getStatements(source, id)
      .flatMap((statement) =>
        // Skip the KMS permissions that only serve another service's encryption at rest.
        /kms:ViaService|aws:states:/.test(JSON.stringify(statement.Condition ?? {}))
          ? []
          : toArray(statement.Resource).flatMap((resource) =>
              toArray(statement.Action)
                .filter((action) => !action.startsWith('logs:'))
                .map((action) => `${action} ${getResourceName(resource)}`),
            ),
      )
      .filter((permission, index, all) => all.indexOf(permission) === index)
      .toSorted();

  test.each(functionIds)('%s', (id) => {
    expect(getActualPermissions(template, id)).toEqual(getExpectedPermissions(id));
  });

  test('only the stream consumer and sweeper can send email, and only if it is enabled', () => {
    for (const id of functionIds)
      expect(getActualPermissions(emailTemplate, id), id).toEqual(getExpectedPermissions(id, true));
    const senders = functionIds.filter((id) =>
      getActualPermissions(emailTemplate, id).some((permission) => permission.startsWith('ses:')),
    );
    expect(senders).toEqual(['stream-consumer', 'sweeper']);
  });

  test.each(['stream-consumer', 'sweeper'])('%s can email any sandbox recipient, from one address only', (id) => {
    const statements = getStatements(emailTemplate, id).filter(({ Resource }) =>
      JSON.stringify(Resource).includes(':identity/'),
    );
    expect(statements.map(({ Resource, Condition }) => [renderValue(Resource), Condition])).toEqual([
      [expect.stringMatching(/:identity\/\*$/), { StringEquals: { 'ses:FromAddress': 'mendgate@example.com' } }],
    ]);
  });

  test.each(functionIds)('%s writes only to its own log group', (id) => {
    const logs = getStatements(template, id).filter((item) =>
      toArray(item.Action).some((action) => action.startsWith('logs:')),
    );
    expect(logs).toHaveLength(1);
    const [group] = /^\{(\w+)\.Arn\}$/.exec(renderValue(logs[0]?.Resource))?.slice(1) ?? [];
    expect(template.Resources[group ?? '']?.Properties).toMatchObject({
      LogGroupName: `/aws/lambda/mendgate-${id}`,
      RetentionInDays: 30,
    });
  });
});

/** Returns all allowed actions that contain a wildcard. */
const findWildcardActions = (source: Template): string[] =>
  listStatements(source)
    .filter(({ statement }) => statement.Effect === 'Allow')
    // The account root needs kms:* to keep the key manageable (AWS KMS, "Default key policy").
    .filter(
      ({ logicalId, statement }) =>
        !(
          source.Resources[logicalId]?.Type === 'AWS::KMS::Key' && JSON.stringify(statement.Principal).includes(':root')
        ),
    )
    .flatMap(({ logicalId, statement }) =>
      toArray(statement.Action)
        .filter((item) => item.includes('*'))
        .map((item) => `${logicalId} ${item}`),
    );

test('no action has a wildcard', () => {
  expect(listStatements(template).length).toBeGreaterThan(100);
  expect(findWildcardActions(template)).toEqual([]);
  expect(findWildcardActions(eksTemplate)).toEqual([]);
});

test('the wildcard check detects a violation', () => {
  const statement = { Effect: 'Allow', Action: ['s3:GetObject', 's3:*'], Resource: 'x' };
  const Properties = { Policies: [{ PolicyDocument: { Statement: [statement] } }] };
  expect(findWildcardActions({ Resources: { Bad: { Type: 'AWS::IAM::Role', Properties } }, Outputs: {} })).toEqual([
    'Bad s3:*',
  ]);
});

test('only log delivery and the reads of alarms apply to all resources', () => {
  const unscoped = listStatements(template).filter(
    ({ logicalId, statement }) =>
      statement.Effect === 'Allow' &&
      statement.Principal === undefined &&
      toArray(statement.Resource).includes('*') &&
      logicalId !== '',
  );
  const actions = unscoped.flatMap(({ statement }) => toArray(statement.Action));
  expect(actions.length).toBeGreaterThan(0);
  const allowed = /^logs:\w*(LogDeliver|ResourcePolic|LogGroups)|^cloudwatch:(Describe|List)Alarm/;
  expect(actions.filter((action) => !allowed.test(action))).toEqual([]);
});

describe('clusters', () => {
  // privilege-isolation.test.ts checks the access to other targets.
  const otherTargets = /^(Credential|TaggedSecrets|TargetRoles|Secrets (repositories|read-tokens))/;
  const getClusterStatements = (source: Template, id: string) =>
    getStatements(source, id)
      .map((item) => ({
        ...item,
        Resource: toArray(item.Resource).filter((arn) => !otherTargets.test(getResourceName(arn))),
      }))
      .filter(({ Resource }) => Resource.length > 0);
  const identities = functionIds.flatMap((id) => {
    const identity = functionSpecs[id].clusterIdentity;
    return identity === undefined ? [] : [[id, identity] as const];
  });

  test.each(identities)('%s can assume only the %s role', (id, identity) => {
    const assumeStatements = getClusterStatements(eksTemplate, id).filter((item) =>
      toArray(item.Action).includes('sts:AssumeRole'),
    );
    expect(assumeStatements.flatMap((item) => toArray(item.Resource)).map(renderValue)).toEqual([
      expect.stringMatching(new RegExp(`role/mendgate-\\{AWS::Region\\}-${getIdentityName(identity)}$`)),
    ]);
    const [, role] =
      findResources(eksTemplate, 'AWS::IAM::Role').find(([, item]) =>
        renderValue(item.Properties.RoleName ?? '').endsWith(`-${getIdentityName(identity)}`),
      ) ?? [];
    const trust = JSON.stringify(role?.Properties.AssumeRolePolicyDocument);
    expect(trust).toContain(`Functions${id.replaceAll('-', '')}Role`);
  });

  test('access entry groups match the RBAC bindings', () => {
    const groups = findResources(eksTemplate, 'AWS::EKS::AccessEntry').map(
      ([, item]) => item.Properties.KubernetesGroups,
    );
    expect(groups).toEqual([['mendgate:readers'], ['mendgate:dry-run'], ['mendgate:executors']]);
    const boundSubjects = buildManifests().flatMap(
      ({ subjects }) => (subjects as { name: string }[] | undefined) ?? [],
    );
    expect(boundSubjects.map(({ name }) => name)).toEqual(groups.flat());
  });

  test.each(identities)('%s can read only the kubeconfig secrets that the %s needs', (id, identity) => {
    const read = getClusterStatements(kubeconfigTemplate, id).filter((item) =>
      toArray(item.Action).includes('secretsmanager:GetSecretValue'),
    );
    const names = read
      .flatMap((item) => toArray(item.Resource))
      .map((item) => renderValue(item).replace(/^.*:secret:/, ''));
    expect(names.includes('mendgate/redaction-??????')).toBe(identity === 'reader');
    // The executor follows a pull request as the reader of a cluster that has no other identity.
    const granted = [...(identity === 'dryRun' ? [] : ['edge.reader']), `metal.${getIdentityName(identity)}`];
    expect(names.filter((name) => !/\/(redaction-|probe-|source-credentials\/)/.test(name))).toEqual(
      granted.map((secret) => `mendgate/cluster.${secret}-??????`),
    );
    expect(JSON.stringify(getClusterStatements(kubeconfigTemplate, id))).not.toContain('sts:');
  });

  test('grants no role or kubeconfig access when no cluster is configured', () => {
    const all = JSON.stringify(functionIds.map((id) => getClusterStatements(template, id)));
    expect(all).not.toContain('sts:');
    expect(all.replaceAll(/mendgate\/(links|redaction|hash-key)-\?{6}/g, '')).not.toContain('??????');
  });
});

test('the IAM reference is up to date', () => {
  expect(readText('docs/reference/iam-permissions.md')).toBe(renderIamReference());
});

test('a multi-tenant stack grants the same kinds of partition for every tenant', () => {
  expect(leadingKeyPattern('incidents', '*')).toBe('*#INC#*');
  expect(leadingKeyPattern('projects', '*')).toBe('*#PROJECTS');
  expect(leadingKeyPattern('webhooks', '*')).toBe(leadingKeyPattern('webhooks', 'default'));
});
