// Older code and the loss of a volume are routine only if the team has declared them safe.
import { describe, expect, test } from 'vitest';
import { AwsEvidence } from '../../../../../src/contracts/aws/evidence.ts';
import { Declarations } from '../../../../../src/contracts/config/declarations.ts';
import { listOpenWarnings } from '../../../../../src/contracts/remediation/safety.ts';
import { PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import { checkSafety } from '../../../../../src/core/actions/safety/check-safety.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { addDeclarations } from '../../../../../src/core/planning/live-state.ts';
import { summarizeSafety } from '../../../../../src/views/remediation/safety.ts';
import { type Fields, object, type Release, type Scenario, toCluster, toInput, workload } from './world.ts';

function check(scenario: Scenario) {
  const input = toInput(scenario);
  return checkSafety(typeof input === 'string' ? expect.unreachable(input) : input);
}
const rate = (scenario: Scenario) => summarizeSafety(check(scenario)).level;
/** Lists the rules that keep a plan from running unattended. */
const listOpenRules = (result: ReturnType<typeof check>) => listOpenWarnings(result).map(({ rule }) => rule);

const image = (tag: string) => ({ image: `registry.example/web:${tag}` });
const released = (earlier: Release = {}, present: Release = {}) =>
  workload('web', [
    { container: image('1'), ...earlier },
    { pods: ['crashing'], ...present },
  ]);
const rollBack = { action: 'workload.roll-back', params: { revision: 1, replicaSet: 'web-h1' } };
const setImage = (tag: string) => ({ action: 'workload.set-image', params: { container: 'app', ...image(tag) } });
const patch = (path: string, value: unknown) => ({ action: 'object.patch', params: { edits: [{ path, value }] } });
const digest = (digit: string) => `web@sha256:${digit.repeat(64)}`;
const successor = (tag: string) => workload('next', [{ container: image(tag), pods: ['crashing'] }]);
const stopped = workload('web', [{ container: image('2') }], { spec: { replicas: 0 } });
const safeToRollBack = { safeToRollBack: true };

describe.each<[string, Scenario]>([
  ['a rollback', { objects: released(), ...rollBack }],
  ['a rollback while the older pods are ready', { objects: released({ pods: ['ready'] }), ...rollBack }],
  ['a rollback in Git', { objects: released(), ...rollBack, rendered: [] }],
  ["a runbook's rollback", { objects: released(), ...rollBack, source: 'runbook' }],
  ["a runbook's image of unknown age", { objects: released(), ...setImage('stable'), source: 'runbook' }],
  ['an earlier image with a higher tag', { objects: released({ container: image('9') }), ...setImage('9') }],
  [
    'a revert without an earlier revision',
    {
      objects: workload('web', [{ pods: ['crashing'] }]),
      action: 'change.revert',
      params: { fields: diffObjects(workload('web', [{ container: image('1') }])[0], released()[0]) },
    },
  ],
  [
    'the earlier image of an init container',
    {
      objects: workload('web', [{ spec: { initContainers: [{ name: 'first', ...image('2') }] }, pods: ['crashing'] }]),
      ...patch('initContainers[first].image', image('1').image),
    },
  ],
  [
    'the earlier image of a CronJob',
    {
      objects: [
        object('CronJob', 'web', {
          spec: {
            schedule: '0 * * * *',
            jobTemplate: { spec: { template: { spec: { containers: [{ name: 'app', ...image('2') }] } } } },
          },
        }),
      ],
      ...patch('spec.jobTemplate.spec.template.spec.containers[app].image', image('1').image),
      declared: { kind: 'CronJob' },
    },
  ],
  [
    'the earlier digest of a DaemonSet',
    {
      objects: workload('web', [{ container: { image: digest('b') }, pods: ['ready', 'ready'] }], {
        kind: 'DaemonSet',
      }),
      ...patch('containers[app].image', digest('a')),
      declared: { kind: 'DaemonSet' },
    },
  ],
  [
    'the start of a stopped workload, whose successor can have any name',
    { objects: stopped, ...patch('spec.replicas', 2) },
  ],
])('%s', (_, scenario) => {
  test('needs one click and a review without a declaration', () => {
    const result = check(scenario);
    expect(listOpenRules(result)).toEqual(['older-code']);
    expect(summarizeSafety(result).level).toBe('review');
    expect(result.warnings.filter(({ needsConfirmation }) => needsConfirmation)).toEqual([]);
  });

  test('can run unattended with one', () => {
    expect(listOpenRules(check({ ...scenario, declared: { ...scenario.declared, ...safeToRollBack } }))).toEqual([]);
  });
});

test.for<Scenario['declared']>([
  { cluster: 'Prod' },
  { namespace: 'staging' },
  { kind: 'StatefulSet' },
  { name: 'web-canary' },
  { safeToRollBack: false },
])('a declaration with %j grants nothing', (difference) => {
  expect(rate({ objects: released(), ...rollBack, declared: { ...safeToRollBack, ...difference } })).toBe('review');
});

describe('a Service that selects the earlier of two workloads again', () => {
  function switchBack(earlier: Fields): Scenario {
    const front = object('Service', 'front', { spec: { selector: { app: 'next' }, ports: [{ port: 80 }] } });
    const objects = [front, ...workload('web', [{ container: earlier, pods: ['ready'] }]), ...successor('3')];
    return { objects, ...patch('spec.selector[app]', 'web') };
  }

  test('needs the declaration of that workload', () => {
    expect(listOpenRules(check(switchBack(image('2'))))).toContain('older-code');
    expect(listOpenRules(check({ ...switchBack(image('2')), declared: safeToRollBack }))).not.toContain('older-code');
  });

  test('needs a review, whatever the images are named', () => {
    expect(rate(switchBack({ image: 'legacy:2' }))).toBe('review');
  });
});

test('a declaration does not outweigh the evidence of a migration', () => {
  const logs = { 'web-h2-0': 'Applying orders.0042_split... OK' };
  expect(rate({ objects: released(), ...rollBack, declared: safeToRollBack })).toBe('routine');
  expect(rate({ objects: released(), ...rollBack, declared: safeToRollBack, logs })).toBe('danger');
});

const mounting = (volume: Fields, mount: Fields = {}): Release => ({
  container: { volumeMounts: [{ name: 'spool', mountPath: '/spool', ...mount }] },
  spec: { volumes: [{ name: 'spool', ...volume }] },
});
const spool = mounting({ emptyDir: {} });
const web = (release: Release, pods: Release['pods'] = ['ready', 'ready']) => workload('web', [{ ...release, pods }]);
const restart = { action: 'workload.restart' };
const moreMemory = { action: 'workload.set-resources', params: { container: 'app', memoryLimit: '512Mi' } };
const autoscaler = (kind: string, bounds: Fields) =>
  object('HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind, name: 'web' }, ...bounds },
  });
const disposable = { ...safeToRollBack, disposableVolumes: ['spool'] };

describe.each<[string, Scenario]>([
  ['a restart of pods that crash', { objects: web(spool, ['crashing']), ...restart }],
  ["a runbook's restart", { objects: web(spool), ...restart, source: 'runbook' }],
  ['more memory for pods that are killed', { objects: web(spool, ['killed']), ...moreMemory }],
  [
    'a rollback',
    { objects: released({ ...spool, container: { ...spool.container, ...image('1') } }, spool), ...rollBack },
  ],
  [
    'the eviction of a pod with a generic ephemeral volume',
    {
      objects: web(mounting({ ephemeral: {} }), ['crashing', 'ready']),
      action: 'pod.evict',
      params: { pods: ['web-h1-0'] },
    },
  ],
  ['a scale-down', { objects: web(spool, ['ready', 'crashing']), action: 'workload.scale', params: { replicas: 1 } }],
  ['a restart of pods with an inline CSI volume', { objects: web(mounting({ csi: { driver: 'lvm' } })), ...restart }],
  [
    'a restart of pods with an ephemeral block device',
    {
      objects: web({
        ...mounting({ ephemeral: {} }),
        container: { volumeDevices: [{ name: 'spool', devicePath: '/dev/spool' }] },
      }),
      ...restart,
    },
  ],
  [
    'a restart of pods in which only a sidecar has the volume',
    {
      objects: web({
        spec: {
          ...spool.spec,
          initContainers: [{ name: 'queue', image: 'queue:1', restartPolicy: 'Always', ...spool.container }],
        },
      }),
      ...restart,
    },
  ],
  [
    'a toleration',
    {
      objects: web(spool),
      ...patch('spec.template.spec.tolerations', [{ key: 'spot', operator: 'Exists' }]),
      source: 'linked',
    },
  ],
  ...['minReplicas', 'maxReplicas'].map((bound): [string, Scenario] => [
    `a lower ${bound} of an autoscaler`,
    {
      objects: [
        ...web(spool, ['ready', 'ready', 'crashing']),
        autoscaler('Deployment', { maxReplicas: 6, [bound]: 3 }),
      ],
      target: { kind: 'HorizontalPodAutoscaler', namespace: 'shop', name: 'web' },
      ...patch(`spec.${bound}`, 2),
    },
  ]),
  [
    'a restart of a pod whose only persistent volume is another one',
    {
      objects: web(
        {
          container: { volumeMounts: ['spool', 'logs'].map((name) => ({ name, mountPath: `/${name}` })) },
          spec: {
            volumes: [
              { name: 'spool', emptyDir: {} },
              { name: 'logs', nfs: {} },
            ],
          },
        },
        ['crashing', 'crashing'],
      ),
      ...restart,
    },
  ],
])('%s', (_, scenario) => {
  test('needs a review if another volume is declared disposable', () => {
    const result = check({ ...scenario, declared: { ...disposable, disposableVolumes: ['tmp'] } });
    expect(listOpenRules(result)).toEqual(['ephemeral-data']);
    expect(summarizeSafety(result).level).toBe('review');
  });

  test('is routine if its volume is', () => {
    expect(rate({ ...scenario, declared: disposable })).toBe('routine');
  });
});

test("an autoscaler's lower maximum is checked as the scale-down that it forces", () => {
  const spec = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
  const members = workload('web', [{ pods: ['ready', 'ready', 'ready'] }], { kind: 'StatefulSet', spec });
  const objects = [autoscaler('StatefulSet', { maxReplicas: 6 }), ...members];
  expect(summarizeSafety(check({ objects, ...patch('spec.maxReplicas', 1) }))).toMatchObject({
    dangers: [expect.stringContaining('deletes the PVCs')],
    toReview: expect.arrayContaining([
      expect.stringContaining('no quorum'),
      expect.stringContaining('loses 2 of its 3'),
    ]),
  });
  expect(rate({ objects, ...patch('spec.maxReplicas', 3) })).toBe('routine');
});

test('a volume that nothing can have written to needs no declaration', () => {
  expect(rate({ objects: web(mounting({ emptyDir: {} }, { readOnly: true })), ...restart })).toBe('routine');
  expect(rate({ objects: web(spool, ['pulling']), ...moreMemory })).toBe('routine');
});

test("a declaration covers a cache's volume, but does not silence the warning about a database", () => {
  const store = (name: string) => web({ ...spool, container: { ...spool.container, image: name } }, ['killed']);
  expect(rate({ objects: store('redis:7'), ...moreMemory })).toBe('danger');
  expect(rate({ objects: store('redis:7'), ...moreMemory, declared: disposable })).toBe('routine');
  expect(rate({ objects: store('postgres:16'), ...moreMemory, declared: disposable })).toBe('danger');
});

const onClaim = mounting({ persistentVolumeClaim: { claimName: 'data' } });
const service = object('Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 6379 }] } });
test.for<[string, Scenario]>([
  ['keeps its data in its container', { objects: [...web({}), service], ...restart }],
  ['gets another replica', { objects: [...web({}), service], action: 'workload.scale', params: { replicas: 3 } }],
  [
    'would share its volume with a second pod',
    { objects: [...web(onClaim, ['killed']), object('PersistentVolumeClaim', 'data')], ...moreMemory },
  ],
  [
    'would lose its quorum',
    {
      objects: workload('web', [{ pods: ['ready', 'ready', 'crashing'] }], { kind: 'StatefulSet' }),
      action: 'pod.evict',
      params: { pods: ['web-0'] },
    },
  ],
])('a data store with an unknown image needs a review if it %s', ([, scenario]) => {
  expect(rate(scenario)).toBe('review');
});

describe('in AWS', () => {
  const location = { account: '111122223333', region: 'eu-west-1' };
  const ecs = {
    ref: { kind: 'AWS::ECS::Service', namespace: 'prod', name: 'api', ...location },
    arn: 'arn:aws:ecs:eu-west-1:111122223333:service/prod/api',
  };
  const lambda = {
    ref: { kind: 'AWS::Lambda::Function', name: 'api', ...location },
    arn: 'arn:aws:lambda:eu-west-1:111122223333:function:api',
  };
  const app = { key: 'name', value: 'app' };

  function checkStep(step: typeof lambda & Fields, declared: Fields, temporaryVolumes: string[] = []) {
    const common = { type: 'aws.change', title: 'Change', effect: 'reversible', idempotent: true, source: 'history' };
    const counts = { desired: 2, running: 2, isDaemon: false, controller: 'ECS', deployments: [] };
    const state = { kind: ecs.ref.kind, arn: ecs.arn, ...counts, temporaryVolumes };
    const settings = { containers: [{ name: 'app', image: 'api:2' }] };
    const aws = AwsEvidence.parse({
      subject: ecs.ref,
      resources: [{ ref: ecs.ref, state, settings, metrics: {}, changes: [], logs: [] }],
      enabledActions: [],
      alertMetrics: [],
      alarms: [],
      gaps: [],
    });
    const declarations = Declarations.parse({ awsResources: [{ arn: step.arn, ...declared }] });
    const plan = { steps: [PlanStep.parse({ ...common, ...step })], target: step.ref, pattern: 'external' };
    const cluster = addDeclarations({ ...toCluster({ objects: [] }), aws }, declarations, undefined);
    return listOpenRules(checkSafety({ plan, cluster }));
  }

  test.for([
    {
      ...ecs,
      change: { action: 'ecs.roll-back', fields: [{ path: ['taskDefinition'], before: 'api:2', after: 'api:1' }] },
      details: [{ path: ['containers', app, 'image'], before: 'api:2', after: 'api:1' }],
    },
    {
      ...lambda,
      source: 'runbook',
      change: { action: 'lambda.roll-back-alias', alias: 'live', before: '2', after: '1' },
    },
  ])('$change.action needs a declaration for its own account and Region', (step) => {
    expect(checkStep(step, {})).toEqual(['older-code']);
    expect(checkStep(step, safeToRollBack)).toEqual([]);
    for (const arn of [step.arn.replace('1111', '9999'), step.arn.replace('west-1', 'west-2')])
      expect(checkStep(step, { ...safeToRollBack, arn })).toEqual(['older-code']);
  });

  test.for([
    { ...ecs, change: { action: 'ecs.redeploy', before: 'ecs-svc/1' } },
    {
      ...ecs,
      change: { action: 'ecs.roll-back', fields: [{ path: ['taskDefinition'], before: 'api:2', after: 'api:1' }] },
      details: [{ path: ['containers', app, 'memory'], before: 256, after: 512 }],
    },
  ])("$change.action needs a declaration for a task's temporary volume", (step) => {
    expect(checkStep(step, {}, ['spool'])).toEqual(['ephemeral-data']);
    expect(checkStep(step, disposable, ['spool'])).toEqual([]);
  });
});
