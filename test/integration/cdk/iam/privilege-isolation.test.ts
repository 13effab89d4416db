// @module-tag slow
import { describe, expect, test } from 'vitest';
import { type FunctionId, functionIds, getFunctionPorts } from '../../../../lib/lambda/function-specs.ts';
import { encryptionContextKey } from '../../../../src/adapters/aws/permissions.ts';
import { webhookSecretPrefix } from '../../../../src/contracts/alerts/webhook.ts';
import { readTokenSecretPrefix, repositorySecretPrefix } from '../../../../src/contracts/gitops/repository.ts';
import { linkSecretName } from '../../../../src/core/approvals/link.ts';
import type { Key } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { keepActiveEvent } from '../../../../src/shared/deployment/keep-active.ts';
import { dataFormatKey } from '../../../../src/shared/store/data-format.ts';
import {
  findResources,
  getLogicalId,
  readTemplates,
  renderValue,
  synthesizeStack,
  toArray,
} from '../../../support/cdk.ts';
import { isAllowed, listFunctionStatements } from './evaluate.ts';

const tenant = 'acme';
const clusters = [
  { kind: 'eks', id: 'prod' },
  { kind: 'kubeconfig', id: 'metal', secret: 'cluster.metal', reader: 'r', dryRun: 'd', executor: 'e' },
];
const llmFunctions: FunctionId[] = ['llm-triage', 'llm-investigator', 'llm-worker'];
const vpc = { subnetIds: ['subnet-0123456789abcdef0'], securityGroupIds: ['sg-0123456789abcdef0'] };
const template = () => synthesizeStack({ tenant, clusters, vpc }).template;

const roleStatements = (id: FunctionId) => listFunctionStatements(template(), id);

/** Returns the functions whose roles allow a request. It leaves out `provisioner`, which has a test of its own. */
function allowedFunctions(action: string, resource: string, context: Record<string, string> = {}): FunctionId[] {
  return functionIds.filter((id) => id !== 'provisioner' && isAllowed(roleStatements(id), action, resource, context));
}

const getArn = (type: string, prefix = '') =>
  `{${findResources(template(), type).find(([id]) => id.startsWith(prefix))?.[0]}.Arn}`;
const secretArn = (name: string) =>
  `arn:{AWS::Partition}:secretsmanager:{AWS::Region}:{AWS::AccountId}:secret:mendgate/${name}-a1b2c3`;
const secretReaders = (name: string) => allowedFunctions('secretsmanager:GetSecretValue', secretArn(name));

describe('table', () => {
  const tableArn = () => getArn('AWS::DynamoDB::Table', 'IncidentsTable');
  /** Leaves out `migrator`, which may change any record, and which the next test keeps out of reach. */
  const allowedOnKey = (action: string, { pk }: Key) =>
    allowedFunctions(`dynamodb:${action}`, tableArn(), { 'dynamodb:LeadingKeys': pk }).filter(
      (id) => id !== 'migrator',
    );

  test('no other function can invoke the migrator, which cannot sign, read a secret or start a workflow', () => {
    const arn = 'arn:{AWS::Partition}:lambda:{AWS::Region}:{AWS::AccountId}:function:mendgate-migrator';
    expect(allowedFunctions('lambda:InvokeFunction', arn)).toEqual(['migrator']);
    const actions = roleStatements('migrator').flatMap(({ Action }) => toArray(Action));
    expect(actions.filter((action) => /^(kms:Sign|secretsmanager:|sts:|states:S(tart|end))/.test(action))).toEqual([]);
  });

  test.each(['webhook-receiver', 'public-api'] as const)('%s has read-only access', (id) => {
    const actions = roleStatements(id)
      .filter(({ Resource }) => !getLogicalId(Resource)?.startsWith('RequestCounts'))
      .flatMap(({ Action }) => toArray(Action));
    expect(new Set(actions.filter((action) => action.startsWith('dynamodb:')))).toEqual(
      new Set(['dynamodb:GetItem', 'dynamodb:Query']),
    );
  });

  test('every function with a store reads the data format, and only two can write it', () => {
    const withStore = functionIds.filter((id) => id !== 'provisioner' && getFunctionPorts(id).includes('store'));
    expect(allowedOnKey('GetItem', dataFormatKey)).toEqual(expect.arrayContaining(withStore));
    expect(allowedOnKey('PutItem', dataFormatKey).toSorted()).toEqual(['create-user', 'sweeper']);
  });

  test('the webhook receiver reads webhooks, but not approvals, users or the index', () => {
    expect(allowedOnKey('GetItem', keys.webhook('grafana'))).toContain('webhook-receiver');
    for (const key of [
      keys.approvalRequest(tenant, 'i', 'a'),
      keys.user(tenant, 'ada'),
      keys.user(tenant, keys.webhook('x').pk),
    ])
      expect(allowedOnKey('GetItem', key), key.pk).not.toContain('webhook-receiver');
    expect(allowedFunctions('dynamodb:Query', `${tableArn()}/index/by-list`)).toEqual(
      functionIds.filter(
        (id) =>
          ![
            'audit-signer',
            'webhook-receiver',
            'probe-worker',
            'connection-tester',
            'renderer',
            'change-recorder',
            'migrator',
            'provisioner',
          ].includes(id),
      ),
    );
  });

  test.each<[string, Key, FunctionId[]]>([
    ['policy', keys.setting(tenant, 'policy', 1), ['decision-api']],
    ['service manifests', keys.manifest(tenant, 'shop'), ['api']],
    ['the kill switch', keys.killSwitch(tenant), ['decision-api']],
    ['projects', keys.projects(tenant), ['decision-api']],
    ['grants of autonomy', keys.autonomyDecision(tenant, 's'), ['decision-api']],
    ['active runbooks', keys.activeRunbook(tenant, 'r'), ['decision-api']],
    ['Slack accounts', keys.slackAccount(tenant, 'T1-U1'), ['decision-api', 'slack-receiver']],
    ['what the executor has accepted', keys.operation(tenant, 'i', 'o'), ['executor']],
    ['users', keys.user(tenant, 'ada'), ['decision-api', 'create-user']],
    ['connections', keys.namedConnection(tenant, 'db'), ['connection-api']],
    ['evidence sources', keys.evidenceSource(tenant, 'datadog'), ['connection-api']],
    ['tokens', keys.token('0'.repeat(64)), ['decision-api']],
    ['webhooks', keys.webhook('grafana'), ['webhook-admin-api']],
    [
      'approvals',
      keys.approvalRequest(tenant, 'i', 'a'),
      [
        'api',
        'decision-api',
        'diagnosis-api',
        'channel-api',
        'slack-receiver',
        'alert-consumer',
        'workflow',
        'policy-evaluator',
        'cluster-reader',
        'verifier',
        'knowledge-reader',
        'dry-run',
        'executor',
        'stream-consumer',
        'sweeper',
        'workflow-failure',
      ],
    ],
    [
      'the change history',
      keys.recording(tenant, 'prod'),
      ['api', 'cluster-reader', 'change-recorder', 'executor', 'sweeper'],
    ],
    ['the LLM budget', keys.llmDayUsage(tenant, '2026-12-01'), llmFunctions],
    ['signed audit heads', keys.signedHead(tenant, 'i'), ['audit-signer']],
    ['the LLM status', keys.llmHealth(), llmFunctions],
    ['knowledge documents', keys.document(tenant, 'd'), ['knowledge-api', 'knowledge-worker', 'sweeper']],
    ['versions of runbooks', keys.runbook(tenant, 'r'), ['decision-api', 'stream-consumer', 'sweeper']],
    ["another tenant's incidents", keys.incident('other', 'i'), []],
  ])('write access to %s is restricted', (_, key, writers) => {
    expect(allowedOnKey('PutItem', key)).toEqual(writers);
    // The sweeper also deletes what has expired.
    const isOther = (id: string) => id !== 'sweeper';
    expect(allowedOnKey('DeleteItem', key).filter(isOther)).toEqual(writers.filter(isOther));
  });

  test.each<[string, Key, FunctionId[]]>([
    [
      'vetoes',
      keys.veto(tenant, 'i', 't'),
      ['api', 'decision-api', 'diagnosis-api', 'slack-receiver', 'cluster-reader'],
    ],
    ['ends of grants', keys.grantEnd(tenant, 's', 't'), ['workflow', 'cluster-reader', 'verifier', 'executor']],
    ['marks of started steps', keys.startMark(tenant, 'i', 'o'), ['executor']],
  ])('the functions that add %s cannot delete them', (_, key, writers) => {
    expect(allowedOnKey('PutItem', key)).toEqual(writers);
    expect(allowedOnKey('DeleteItem', key)).toEqual(['policy-evaluator']);
  });
});

test('no function reaches the provisioner or its secrets, and it changes only what an owner configures', () => {
  const arn = 'arn:{AWS::Partition}:lambda:{AWS::Region}:{AWS::AccountId}:function:mendgate-provisioner';
  expect(allowedFunctions('lambda:InvokeFunction', arn)).toEqual([]);
  expect(secretReaders('configuration/TOKEN')).toEqual([]);
  const statements = roleStatements('provisioner');
  const secrets = ['configuration/TOKEN', 'credentials/acme/db', `${webhookSecretPrefix}grafana`, linkSecretName];
  const canRead = (name: string) => isAllowed(statements, 'secretsmanager:GetSecretValue', secretArn(name), {});
  expect(secrets.filter(canRead)).toEqual(['configuration/TOKEN']);
  const table = getArn('AWS::DynamoDB::Table', 'IncidentsTable');
  const canWrite = ({ pk }: Key) => isAllowed(statements, 'dynamodb:PutItem', table, { 'dynamodb:LeadingKeys': pk });
  const [user, token] = [keys.user(tenant, 'ada'), keys.token('0'.repeat(64))];
  expect([user, token, keys.killSwitch(tenant), keys.approvalRequest(tenant, 'i', 'a')].filter(canWrite)).toEqual([
    user,
  ]);
  expect(statements.flatMap(({ Action }) => toArray(Action)).join()).not.toMatch(/kms:Sign|sts:|states:|lambda:/);
});

describe('models and knowledge', () => {
  const searchers = ['knowledge-api', 'knowledge-reader', 'knowledge-worker', 'llm-investigator', 'llm-worker'];
  const getActions = (id: FunctionId) => roleStatements(id).flatMap(({ Action }) => toArray(Action));
  const invokers = (model: string) =>
    allowedFunctions('bedrock:InvokeModel', `arn:{AWS::Partition}:bedrock:{AWS::Region}::foundation-model/${model}`);

  test('only the configured models can be invoked', () => {
    expect(invokers('anthropic.claude-sonnet-4-6')).toEqual(llmFunctions);
    expect(invokers('amazon.titan-embed-text-v2:0')).toEqual(searchers);
    expect(invokers('amazon.nova-pro-v1:0')).toEqual([]);
  });

  test.each(llmFunctions)('%s writes only LLM partitions and circuits, and cannot start other work', (id) => {
    const writes = roleStatements(id).filter(({ Action }) =>
      /dynamodb:(?!GetItem|Query|ConditionCheck)/.test(String(Action)),
    );
    const partitions = [
      'acme#LLM#*',
      'acme#LLMBUDGET#*',
      `\${*}#LLMBUDGET#health`,
      ...(id === 'llm-triage' ? [] : ['acme#SCAN#*']),
      'acme#CIRCUITS',
    ];
    expect(writes.map(({ Condition }) => Condition)).toEqual([
      { 'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': partitions } },
    ]);
    expect(getActions(id).join()).not.toMatch(/states:|lambda:|ses:|sqs:Send|s3:(Put|Delete)/);
  });

  test.each(['executor', 'dry-run', 'api', 'decision-api', 'sweeper', 'public-api'] as const)(
    '%s can access neither a model nor the collection',
    (id) => {
      expect(getActions(id).filter((action) => /^(bedrock|aoss|es):/.test(action))).toEqual([]);
    },
  );

  test('only the knowledge worker writes to the collection or reads unredacted uploads', () => {
    expect(allowedFunctions('aoss:APIAccessAll', getArn('AWS::OpenSearchServerless::Collection'))).toEqual(searchers);
    const [[, policy] = []] = findResources(template(), 'AWS::OpenSearchServerless::AccessPolicy');
    const [read, ...others] = JSON.parse(renderValue(policy?.Properties.Policy));
    expect(read.Rules).toMatchObject([{ Permission: ['aoss:ReadDocument'] }]);
    expect(read.Principal).toHaveLength(searchers.length - 1);
    expect(others).toMatchObject([{ Principal: [expect.stringContaining('knowledgeworker')] }]);
    expect(allowedFunctions('s3:GetObject', `${getArn('AWS::S3::Bucket', 'Uploads')}/part`)).toEqual([
      'knowledge-worker',
    ]);
  });
});

describe('secrets', () => {
  const webhookSecret = `${webhookSecretPrefix}grafana`;

  test("target credentials are limited to the tenant's own, and no API function can read them", () => {
    const users = ['connection-tester', 'executor'];
    const readersOfTagged = (value: string) =>
      allowedFunctions('secretsmanager:GetSecretValue', secretArn('db'), { 'aws:ResourceTag/mendgate-tenant': value });
    const usersOfRole = (name: string) =>
      allowedFunctions('sts:AssumeRole', `arn:{AWS::Partition}:iam::111122223333:role/${name}`);
    const getAccess = (owner: string) => [
      secretReaders(`credentials/${owner}/db`),
      readersOfTagged(owner),
      usersOfRole(`mendgate.${owner}.ops`),
    ];
    expect(getAccess(tenant)).toEqual([users, users, users]);
    expect(secretReaders('credentials/acme/channel-ops').filter((id) => !users.includes(id))).toEqual([
      'channel-api',
      'channel-worker',
      'slack-receiver',
    ]);
    expect(getAccess('acme-2')).toEqual([[], [], []]);
    expect(allowedFunctions('secretsmanager:PutSecretValue', secretArn('credentials/acme/db'))).toEqual([
      'connection-api',
    ]);
  });

  test("no function reads both a source's credential and a connection's, and none that reads one can change it", () => {
    const credential = 'source-credentials/acme/datadog.0a1b';
    const readers = secretReaders(credential);
    expect(readers).toEqual([
      'diagnosis-api',
      'cluster-reader',
      'change-recorder',
      'verifier',
      'llm-investigator',
      'llm-worker',
    ]);
    const tag = { 'aws:ResourceTag/mendgate-tenant': tenant };
    const connectionReaders = [
      ...['credentials/acme/db', 'credentials/acme/channel-ops', 'credential-stores'].flatMap(secretReaders),
      ...allowedFunctions('secretsmanager:GetSecretValue', secretArn('db'), tag),
      ...allowedFunctions('sts:AssumeRole', 'arn:{AWS::Partition}:iam::111122223333:role/mendgate.acme.ops'),
    ];
    expect(readers.filter((id) => connectionReaders.includes(id))).toEqual([]);
    expect(secretReaders('source-credentials/acme-2/datadog.0a1b')).toEqual([]);
    expect(allowedFunctions('secretsmanager:PutSecretValue', secretArn(credential))).toEqual(['connection-api']);
  });

  test('no LLM function reads the credentials of probes', () => {
    expect(secretReaders('probe-secret.TOKEN')).toEqual(['cluster-reader', 'verifier', 'probe-worker']);
  });

  test('only planning and execution read repository tokens', () => {
    const name = `${repositorySecretPrefix}0a1b`;
    expect(secretReaders(name)).toEqual(['diagnosis-api', 'cluster-reader', 'executor']);
    expect(allowedFunctions('secretsmanager:PutSecretValue', secretArn(name))).toEqual(['repository-admin-api']);
  });

  test("the LLM functions also read a repository's read-only token", () => {
    const name = `${readTokenSecretPrefix}0a1b`;
    expect(secretReaders(name)).toEqual([
      'diagnosis-api',
      'cluster-reader',
      'llm-investigator',
      'llm-worker',
      'executor',
    ]);
    expect(allowedFunctions('secretsmanager:PutSecretValue', secretArn(name))).toEqual(['repository-admin-api']);
  });

  test('the webhook receiver reads webhook secrets and no others', () => {
    expect(secretReaders(webhookSecret)).toEqual(['webhook-receiver']);
    expect(secretReaders(linkSecretName)).toEqual(['public-api', 'decision-api', 'stream-consumer', 'sweeper']);
    expect(secretReaders('anything-else')).toEqual([]);
  });

  test.each(['secretsmanager:CreateSecret', 'secretsmanager:PutSecretValue', 'secretsmanager:DeleteSecret'])(
    '%s covers only webhook secrets',
    (action) => {
      expect(allowedFunctions(action, secretArn(webhookSecret))).toEqual(['webhook-admin-api']);
      for (const name of [linkSecretName, 'cluster.metal.reader', 'cluster.metal.executor'])
        expect(allowedFunctions(action, secretArn(name)), name).toEqual([]);
    },
  );
});

test.each<[string, FunctionId[]]>([
  ['reader', ['diagnosis-api', 'cluster-reader', 'change-recorder', 'verifier', 'llm-investigator', 'llm-worker']],
  ['dry-run', ['dry-run']],
  ['executor', ['executor']],
])('the %s cluster identity is available only to %j', (identity, functions) => {
  const roleArn = `arn:{AWS::Partition}:iam::{AWS::AccountId}:role/mendgate-{AWS::Region}-${identity}`;
  expect(allowedFunctions('sts:AssumeRole', roleArn)).toEqual(functions);
  expect(secretReaders(`cluster.metal.${identity}`)).toEqual(functions);
});

test('only the functions that call targets, models or the search index join the VPC', () => {
  const attached = findResources(template(), 'AWS::Lambda::Function').filter(([, item]) => item.Properties.VpcConfig);
  expect(attached.map(([, item]) => item.Properties.FunctionName)).toEqual([
    'mendgate-diagnosis-api',
    'mendgate-repository-admin-api',
    'mendgate-knowledge-api',
    'mendgate-connection-tester',
    'mendgate-cluster-reader',
    'mendgate-change-recorder',
    'mendgate-verifier',
    'mendgate-knowledge-reader',
    'mendgate-knowledge-worker',
    'mendgate-llm-triage',
    'mendgate-llm-investigator',
    'mendgate-llm-worker',
    'mendgate-probe-worker',
    'mendgate-dry-run',
    'mendgate-executor',
    'mendgate-provisioner',
  ]);
});

describe('task tokens', () => {
  const context = { [`kms:EncryptionContext:${encryptionContextKey}`]: 'an approval request' };

  test('are encrypted and decrypted by different functions, none of which writes secrets', () => {
    const encrypting = allowedFunctions('kms:Encrypt', getArn('AWS::KMS::Key'), context);
    const decrypting = allowedFunctions('kms:Decrypt', getArn('AWS::KMS::Key'), context);
    expect(encrypting).toEqual(['workflow']);
    expect(decrypting).toEqual(['stream-consumer', 'sweeper']);
    expect(JSON.stringify([...encrypting, ...decrypting].map(roleStatements))).not.toMatch(
      /secretsmanager:(Put|Create|Update)/,
    );
  });

  test.each(['kms:Encrypt', 'kms:Decrypt', 'kms:GenerateDataKey'])(
    '%s is denied without an encryption context',
    (action) => {
      expect(allowedFunctions(action, getArn('AWS::KMS::Key'))).toEqual([]);
    },
  );
});

test('every function in the VPC is invoked daily, so that Lambda does not deactivate it', () => {
  const attached = findResources(template(), 'AWS::Lambda::Function').filter(([, item]) => item.Properties.VpcConfig);
  const nested = JSON.parse(
    readTemplates(synthesizeStack({ tenant, clusters, vpc }).outdir, '*KeepActive*.nested').join(),
  );
  const parameters = findResources(template(), 'AWS::CloudFormation::Stack').find(([id]) =>
    id.startsWith('KeepActive'),
  )?.[1].Properties.Parameters;
  const targets = findResources(nested, 'AWS::Scheduler::Schedule')
    .filter(([, item]) => item.Properties.ScheduleExpression === 'rate(1 day)')
    .map(([, item]) => item.Properties.Target);
  expect(targets.map(({ Input }) => JSON.parse(Input))).toMatchObject(
    attached.map(([, { Properties }]) => ({
      FunctionName: Properties.FunctionName,
      Payload: JSON.stringify(keepActiveEvent),
    })),
  );
  for (const { RoleArn } of targets) {
    const [invoke] = nested.Resources[String(getLogicalId(RoleArn))].Properties.Policies[0].PolicyDocument.Statement;
    expect(invoke.Action).toBe('lambda:InvokeFunction');
    const allowed = invoke.Resource.map(({ Ref }: { Ref: string }) => getLogicalId(parameters[Ref]));
    expect(new Set(allowed)).toEqual(new Set(attached.map(([name]) => name)));
  }
});
