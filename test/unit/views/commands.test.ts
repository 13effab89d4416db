import { expect, test } from 'vitest';
import type { ConnectorRequest } from '../../../src/contracts/connectors/request.ts';
import { getKubeContext, identifyClusters } from '../../../src/contracts/deployment/clusters.ts';
import type { Command } from '../../../src/contracts/remediation/command.ts';
import type { PlanStep } from '../../../src/contracts/remediation/step.ts';
import { buildPatchStep } from '../../../src/core/actions/kubernetes-steps.ts';
import { getCommandLocation } from '../../../src/views/commands/location.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { appendStatusLine, listStepReports } from '../../../src/views/user-steps/status-line.ts';
import { awkwardText, paste } from '../../support/process/shell.ts';

const base = {
  title: 'Fix',
  ref: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
  effect: 'irreversible',
  source: 'llm',
  idempotent: false,
} as const;
const toStep = (command: Command): PlanStep => ({ ...base, type: 'command', command });

/** Runs a step in bash, and returns the arguments that its program received. */
async function listArguments(step: PlanStep, context = 'prod', env: Record<string, string> = {}) {
  const programs = ['kubectl', 'helm', 'aws', 'psql'].map((name) => `${name}() { printf '%s\\0' "$@"; }`);
  const { stdout } = await paste([...programs, renderCommand(step, 'forward', { context })].join('\n'), 'bash', {
    env,
  });
  return stdout.split('\0').slice(0, -1);
}

test('the arguments of a program pass through a shell unchanged', async () => {
  const args = ['exec', 'cart-0', '--', awkwardText, '', '=ls'];
  const scope = ['--context', awkwardText, '-n', 'shop'];
  expect(await listArguments(toStep({ program: 'kubectl', args }), awkwardText)).toEqual([...scope, ...args]);
});

test('a read cannot send an escape sequence to the terminal', async () => {
  const step: PlanStep = { ...toStep({ program: 'kubectl', args: ['get', 'pods'] }), effect: 'read_only' };
  const program = String.raw`kubectl() { printf '\033]52;out'; printf '\033]52;err' >&2; }`;
  const { stdout } = await paste([program, renderCommand(step, 'forward', {})].join('\n'), 'bash');
  expect(stdout).toBe('^[]52;out^[]52;err');
});

test.for(['irreversible', 'read_only'] as const)('the output of a failed %s command has its status', async (effect) => {
  const step: PlanStep = { ...toStep({ program: 'kubectl', args: ['get', 'pods'] }), effect };
  const program = 'kubectl() { printf "[mendgate: step 2 exit status 0] not found"; return 3; }';
  const command = appendStatusLine(renderCommand(step, 'forward', {}) ?? '', 2);
  const { code, stdout } = await paste(`${program}\n${command}`, 'bash');
  expect([code, listStepReports({ output: stdout }, [2])]).toEqual([
    3,
    [{ number: 2, exitStatus: 3, output: 'not found' }],
  ]);
});

test('a copy of a terminal is split into the output of each step', () => {
  const output = [
    'old\n[mendgate: step 9 exit status 1]',
    `$ ${appendStatusLine('one', 1)}\r\n[mendgate: step 1 exit status 0]\r`,
    'two\n[mendgate: step 2 exit status 1]',
    'three^C',
  ].join('\n');
  expect(listStepReports({ output, steps: [{ number: 2, exitStatus: 0 }] }, [1, 2, 3, 4])).toEqual([
    { number: 1, exitStatus: 0, output: expect.stringMatching(/^\$ one;/) },
    { number: 2, exitStatus: 0, output: 'two' },
    { number: 3, output: 'three^C' },
  ]);
});

test('a statement passes through a shell unchanged', async () => {
  const connection = { name: 'db', type: 'postgres', readOnly: false, address: 'app@db:5432/shop' } as const;
  const step = toStep({ program: 'sql', connection, statement: awkwardText, maxRows: 0 });
  expect((await listArguments(step)).slice(-2)).toEqual(['-c', awkwardText]);
});

test('the name and the values of a patch pass through a shell unchanged, and every character is visible', async () => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: awkwardText, uid: 'u' }, data: { a: '1' } };
  const step = buildPatchStep(object, [{ path: '/data/a', before: '1', after: awkwardText }], { source: 'state' });
  const args = await listArguments(step);
  expect(args).toContain(`configmap/${awkwardText}`);
  expect(JSON.parse(args.at(-1) ?? '')).toEqual(step.patch);
  expect(renderCommand(step, 'forward', {})).not.toMatch(/(?!\n)\p{C}/u);
});

test('a masked value is never passed on, and the user can supply it', async () => {
  const step = toStep({ program: 'helm', args: ['upgrade', '--set', 'password=secret:redacted,a=b'] });
  expect(await listArguments(step)).toEqual([]);
  expect(await listArguments(step, 'prod', { SECRET_1: awkwardText })).toContain(`password=${awkwardText},a=b`);
});

test.for<[ConnectorRequest, string, object]>([
  [
    { type: 'aws', service: 's3', operation: 'PutObjectTagging', input: { Key: awkwardText } },
    's3api put-object-tagging',
    { Key: awkwardText },
  ],
  [
    { type: 'shell', command: awkwardText, instance: 'i-1' },
    'ssm send-command',
    { InstanceIds: ['i-1'], Parameters: { commands: [awkwardText] } },
  ],
])("a runbook's request on AWS names the Region of its connection: %#", async ([request, operation, input]) => {
  const connection = { name: 'cloud', type: 'aws', readOnly: false, address: 'keys in eu-west-1' } as const;
  const step: PlanStep = {
    ...base,
    type: 'runbook.step',
    definition: { name: 'Fix' },
    preview: '',
    connection,
    request,
  };
  const args = await listArguments(step);
  expect(args.toSpliced(3, 1).join(' ')).toBe(`${operation} --cli-input-json --region eu-west-1`);
  expect(JSON.parse(args[3] ?? '')).toMatchObject(input);
});

test("a command names a cluster as its users' kubeconfigs do", () => {
  const clusters = identifyClusters(
    [
      { kind: 'eks', id: 'prod', name: 'shop' },
      { kind: 'eks', id: 'china', region: 'cn-north-1' },
      { kind: 'eks', id: 'staging', context: 'alias' },
      { kind: 'kubeconfig', id: 'metal' },
    ],
    { account: '111122223333', region: 'eu-west-1' },
  );
  const toContext = (cluster: (typeof clusters)[number]) => {
    const location = { context: getKubeContext(cluster), proposal: 'p' };
    return getCommandLocation({ plan: { target: base.ref, steps: [], location }, cluster: cluster.id }).context;
  };
  expect(clusters.map(toContext)).toEqual([
    'arn:aws:eks:eu-west-1:111122223333:cluster/shop',
    'arn:aws-cn:eks:cn-north-1:111122223333:cluster/china',
    'alias',
    'metal',
  ]);
});
