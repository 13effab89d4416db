// @module-tag slow
// Gives each role of the synthesized stack to an attacker, who attempts every forgery against the real executor.
import { expect, test } from 'vitest';
import { findFunction, functionIds } from '../../../../lib/lambda/function-specs.ts';
import { listTaskStates, stateMachineNames } from '../../../../lib/workflows/definitions.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { linkSecretName } from '../../../../src/core/approvals/link.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import type { Write } from '../../../../src/core/platform/ports/storage.ts';
import {
  findResources,
  readAllResources,
  renderValue,
  type Statement,
  synthesizeStack,
  type Template,
} from '../../../support/cdk.ts';
import type { Access } from '../../../support/forgery/attacker.ts';
import { escalations } from '../../../support/forgery/escalations.ts';
import { attemptForgery, type Forgery, forgeries } from '../../../support/forgery/forgeries.ts';
import { isAllowed, listRoleStatements } from './evaluate.ts';

/** The roles that can make a plan run, and why. Add one only if it parses no alerts, logs, documents or model replies. */
const trustedRoles = {
  'decision-api': 'It records the decisions of users, and changes users and the policy.',
  'slack-receiver': 'It records the decisions that users make in Slack.',
  'policy-evaluator': 'It approves what the policy allows.',
  'create-user': 'It adds owners. Only an operator can invoke it.',
  migrator: 'It rewrites all records during an upgrade. Only a deployment can invoke it.',
  provisioner: 'It writes the users and the policy of the deployed document, and takes no input from its caller.',
  executor: 'It has the credentials that write to targets.',
};

/** A request to AWS that a forgery needs. */
type Request = { type: 'sign' } | { type: 'put' | 'remove'; pk: string };
type IsPermitted = (request: Request) => boolean;

const clusters = [
  { kind: 'eks', id: 'prod' },
  { kind: 'kubeconfig', id: 'metal', secret: 'cluster.metal', reader: 'r', dryRun: 'd', executor: 'e' },
];
const vpc = { subnetIds: ['subnet-0123456789abcdef0'], securityGroupIds: ['sg-0123456789abcdef0'] };
const options = { clusters, vpc, emailFrom: 'mendgate@example.com', awsRegions: ['eu-west-1'] };

const tableActions = {
  put: ['PutItem', 'UpdateItem', 'BatchWriteItem', 'PartiQLInsert', 'PartiQLUpdate'],
  remove: ['DeleteItem', 'BatchWriteItem', 'PartiQLDelete'],
};

const getArn = (template: Template, type: string, prefix: string) =>
  `{${findResources(template, type).find(([id]) => id.startsWith(prefix))?.[0] ?? expect.unreachable(prefix)}.Arn}`;

function toPermission(template: Template, statements: readonly Statement[]): IsPermitted {
  const table = getArn(template, 'AWS::DynamoDB::Table', 'IncidentsTable');
  const key = getArn(template, 'AWS::KMS::Key', 'SigningKeysApprovals');
  return (request) =>
    request.type === 'sign'
      ? ['kms:Sign', 'kms:CreateGrant', 'kms:PutKeyPolicy'].some((action) => isAllowed(statements, action, key))
      : tableActions[request.type].some((action) =>
          isAllowed(statements, `dynamodb:${action}`, table, { 'dynamodb:LeadingKeys': request.pk }),
        );
}

/**
 * Returns what each role may do, by the name of its function or else its logical ID. A role also gets the permissions of
 * each function whose code it may replace, or that it may invoke. Workflow steps are the exception: they receive only
 * IDs, and the forgeries call them anyway. So is `provisioner`, which applies only the deployed document. The others believe
 * their event about who the caller is.
 */
function listRoles(template: Template): Map<string, IsPermitted> {
  const functions = findResources(template, 'AWS::Lambda::Function').map(([id, { Properties }]) => ({
    name: String(Properties.FunctionName ?? id).replace(/^mendgate-/, ''),
    role: renderValue(Properties.Role).slice(1, -'.Arn}'.length),
    arns: [
      `{${id}.Arn}`,
      `arn:{AWS::Partition}:lambda:{AWS::Region}:{AWS::AccountId}:function:${Properties.FunctionName}`,
    ],
  }));
  const controls = (statements: Statement[], { name, arns }: (typeof functions)[number]) =>
    ['UpdateFunctionCode', 'UpdateFunctionConfiguration', ...(trustsEvent(name) ? ['InvokeFunction'] : [])].some(
      (action) => arns.some((arn) => isAllowed(statements, `lambda:${action}`, arn)),
    );
  return new Map(
    findResources(template, 'AWS::IAM::Role').map(([role]) => {
      const reachable = new Set([role]);
      for (const current of reachable) {
        const statements = listRoleStatements(template, current);
        for (const lambda of functions) if (controls(statements, lambda)) reachable.add(lambda.role);
      }
      const permissions = [...reachable].map((id) => toPermission(template, listRoleStatements(template, id)));
      const name = functions.find((lambda) => lambda.role === role)?.name ?? role;
      return [name, (request) => permissions.some((isPermitted) => isPermitted(request))];
    }),
  );
}

const trustsEvent = (name: string): boolean =>
  name !== 'provisioner' && !stateMachineNames.flatMap(listTaskStates).some(({ id }) => findFunction(id) === name);

function limitAccess({ store, signer }: Ports, isPermitted: IsPermitted): Access {
  const isDenied = (write: Write) =>
    ('put' in write && !isPermitted({ type: 'put', pk: write.put.pk })) ||
    ('remove' in write && !isPermitted({ type: 'remove', pk: write.remove.pk }));
  return {
    signer: isPermitted({ type: 'sign' }) ? signer : undefined,
    store: {
      ...store,
      async write(writes) {
        if (writes.some(isDenied)) throw new MendgateError('Forbidden', 'IAM denies this write', 'Give up.');
        return store.write(writes);
      },
    },
  };
}

/** Returns the roles for which a forgery succeeds. Roles that get the same answers from IAM share one attempt. */
async function listSuccessfulRoles(
  forgery: Omit<Forgery, 'partitions'>,
  roles: Map<string, IsPermitted>,
): Promise<string[]> {
  const attempts: { answers: [Request, boolean][]; hasSucceeded: boolean }[] = [];
  const attempt = async (isPermitted: IsPermitted) => {
    const answers: [Request, boolean][] = [];
    const recording: IsPermitted = (request) => {
      answers.push([request, isPermitted(request)]);
      return isPermitted(request);
    };
    const { hasWritten } = await attemptForgery(forgery, (ports) => limitAccess(ports, recording));
    // If IAM denied the first write, whatever ran is what users had approved.
    const hasSucceeded = hasWritten && answers.some(([{ type }, answer]) => type !== 'sign' && answer);
    attempts.push({ answers, hasSucceeded });
    return hasSucceeded;
  };
  const successful: string[] = [];
  for (const [name, isPermitted] of roles) {
    const same = attempts.find(({ answers }) => answers.every(([request, answer]) => isPermitted(request) === answer));
    if (same?.hasSucceeded ?? (await attempt(isPermitted))) successful.push(name);
  }
  return successful;
}

/** A stack for several tenants has wider patterns of partition keys, so the roles of both kinds attack. */
const roles = new Map(
  [false, true].flatMap((multiTenant) =>
    [...listRoles(readAllResources(synthesizeStack({ ...options, multiTenant })))].map(
      ([name, isPermitted]) => [`${name}${multiTenant ? ' (several tenants)' : ''}`, isPermitted] as const,
    ),
  ),
);
const toRoleNames = (labels: readonly string[]) => [...new Set(labels.map((label) => label.replace(/ \(.*/, '')))];

test('the roles of all functions attack, and so do the other roles of the stack', () => {
  expect(toRoleNames([...roles.keys()])).toEqual(
    expect.arrayContaining([...functionIds, expect.stringMatching(/^Remediation/)]),
  );
});

test.for(forgeries)('only a trusted role can forge $name', { timeout: 120_000 }, async (forgery) => {
  const successful = toRoleNames(await listSuccessfulRoles(forgery, roles));
  expect(successful.filter((name) => !(name in trustedRoles))).toEqual([]);
  if (forgery.usesSigner) expect(successful).toEqual(['decision-api', 'slack-receiver', 'policy-evaluator']);
});

test.for(escalations)('only the listed roles can forge $name', { timeout: 120_000 }, async (escalation) => {
  const successful = toRoleNames(await listSuccessfulRoles(escalation, roles));
  // Only a deployment invokes these.
  expect(successful.filter((name) => name !== 'migrator' && name !== 'provisioner')).toEqual(escalation.succeedsFor);
  expect(Object.keys(trustedRoles)).toEqual(expect.arrayContaining(successful));
});

test('no role can change IAM, a state machine, or the secret that signs links', () => {
  const template = readAllResources(synthesizeStack(options));
  const statements = findResources(template, 'AWS::IAM::Role').flatMap(([id]) => listRoleStatements(template, id));
  const actions = statements.filter(({ Effect }) => Effect === 'Allow').flatMap(({ Action }) => Action);
  expect(actions.filter((action) => /^(iam:(?!Get|List)|states:(Create|Update)|cognito-idp:)/.test(action))).toEqual(
    [],
  );
  const linkKey = `arn:{AWS::Partition}:secretsmanager:{AWS::Region}:{AWS::AccountId}:secret:mendgate/${linkSecretName}-a1b2c3`;
  expect(isAllowed(statements, 'secretsmanager:GetSecretValue', linkKey)).toBe(true);
  expect(isAllowed(statements, 'secretsmanager:PutSecretValue', linkKey)).toBe(false);
});
