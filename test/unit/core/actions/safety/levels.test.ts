// What an approver is told about a plan: Routine, Review or Danger, and whether one click approves it.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { AwsEvidence } from '../../../../../src/contracts/aws/evidence.ts';
import type { Plan } from '../../../../../src/contracts/remediation/plan.ts';
import { listOpenWarnings, type SafetyLevel } from '../../../../../src/contracts/remediation/safety.ts';
import { PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import { isTrusted, ValueSource } from '../../../../../src/contracts/remediation/value-source.ts';
import { checkSafety } from '../../../../../src/core/actions/safety/check-safety.ts';
import type { PlanInIncident } from '../../../../../src/core/actions/safety/effect.ts';
import { checkPlan, findNewObjection } from '../../../../../src/core/planning/check-plan.ts';
import { summarizeSafety } from '../../../../../src/views/remediation/safety.ts';
import { guardrails } from '../../../../support/builders/actions.ts';
import { type Fields, object, type Release, type Scenario, toCluster, toInput, workload } from './world.ts';

function draft(scenario: Scenario): PlanInIncident {
  const input = toInput(scenario);
  return typeof input === 'string' ? expect.unreachable(input) : input;
}
const patch = (objects: Scenario['objects'], path: string, value: unknown, source: ValueSource = 'llm'): Scenario => ({
  objects,
  action: 'object.patch',
  params: { edits: [{ path, value }] },
  source,
});
const web = (release: Release = {}, options = {}) => [
  ...workload('web', [{ pods: ['ready', 'ready'], ...release }], options),
  object('Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }),
];
const setEnv = (name: string, before: string, after: string, source?: ValueSource) =>
  patch(web({ container: { env: [{ name, value: before }] } }), `containers[app].env[${name}].value`, after, source);
const setKey = (key: string, before: string, after: string, source?: ValueSource) =>
  patch([object('ConfigMap', 'web', { data: { [key]: before } })], `data[${key}]`, after, source);
const rollBack = (earlier: Fields, present: Fields, others: Scenario['objects'] = []): Scenario => ({
  objects: [...workload('web', [{ container: earlier }, { container: present, pods: ['crashing'] }]), ...others],
  action: 'workload.roll-back',
  params: { revision: 1, replicaSet: 'web-h1' },
});
const volumeMounts = [{ name: 'data', mountPath: '/data' }];
const onClaim = (image: string, mode = 'ReadWriteOnce') => [
  ...web({
    pods: ['ready'],
    container: { image, volumeMounts },
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  }),
  object('PersistentVolumeClaim', 'data', { spec: { accessModes: [mode] } }),
];
const members = (pods: Release['pods'] = []) =>
  web({ pods, container: { image: 'postgres:16', volumeMounts } }, { kind: 'StatefulSet' });
const scale = (objects: Scenario['objects'], source?: ValueSource) => patch(objects, 'spec.replicas', 3, source);
function autoscale(objects: Scenario['objects'], maxReplicas: number): Scenario {
  const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas };
  return patch([object('HorizontalPodAutoscaler', 'web', { spec }), ...objects], 'spec.maxReplicas', 3);
}

const withInit = (fields: Fields = {}) =>
  web({ spec: { initContainers: [{ name: 'first', image: 'web:1', ...fields }] } });
function restorePort(targetPort: string | number): Scenario {
  const ports = [
    { name: 'main', containerPort: 8080 },
    { name: 'side', containerPort: 9000 },
  ];
  const service = object('Service', 'web', {
    spec: { selector: { app: 'web' }, ports: [{ name: 'http', port: 80, targetPort }] },
  });
  const objects = [service, ...workload('web', [{ pods: ['ready'], container: { ports } }])];
  return patch(objects, 'spec.ports[http].targetPort', 8080, 'history');
}
function restoreBackend(name: string): Scenario {
  const toRules = (service: string) => {
    const backend = { service: { name: service, port: { number: 80 } } };
    return [{ http: { paths: [{ path: '/', backend }] } }];
  };
  const ingress = object('Ingress', 'web', { spec: { rules: toRules(name) } });
  const objects = [ingress, object('Service', 'front', { spec: { ports: [{ port: 80 }] } }), ...web()];
  return patch(objects, 'spec.rules', toRules('web'), 'history');
}

test.for<[string, SafetyLevel, clicks: number, Scenario]>([
  ['the rollback of an image', 'review', 1, rollBack({ image: 'web:1' }, { image: 'web:2' })],
  ['the revert of a setting', 'review', 1, setEnv('MODE', 'fsat', 'fast', 'history')],
  [
    "a rule's increase of memory",
    'routine',
    1,
    patch(web(), 'containers[app].resources.limits.memory', '512Mi', 'estimate'),
  ],
  ["a model's increase of memory", 'routine', 1, patch(web(), 'containers[app].resources.limits.memory', '512Mi')],
  [
    'more memory that repeats an init container',
    'review',
    1,
    patch(withInit(), 'containers[app].resources.limits.memory', '512Mi'),
  ],
  ['the repair of a port that no pod has', 'routine', 1, restorePort(8008)],
  ['the number of a port in place of its name', 'routine', 1, restorePort('main')],
  ['a port that bypasses another', 'review', 1, restorePort(9000)],
  ['a port that bypasses a named one', 'review', 1, restorePort('side')],
  ['the repair of a missing backend', 'routine', 1, restoreBackend('wbe')],
  ['a backend that bypasses another', 'review', 1, restoreBackend('front')],
  ['a new log level', 'review', 2, setKey('LOG_LEVEL', 'debug', 'info')],
  ['a shorter cache lifetime', 'review', 2, setKey('CACHE_EXPIRY', '10m', '1m')],
  ['a number in a line', 'review', 2, setKey('db.conf', 'work_mem = 4MB\n', 'work_mem = 8MB\n')],
  ['a word in a line', 'danger', 2, setKey('db.conf', 'wal_level = replica\n', 'wal_level = logical\n')],
  ['fsync that is switched off', 'danger', 2, setKey('db.conf', 'fsync = on\n', 'fsync = off\n')],
  ['a retention in place of none', 'danger', 2, setKey('RETENTION_DAYS', '-1', '7', 'history')],
  ['a protection that is switched off', 'danger', 2, setEnv('AUTH', 'true', 'false', 'history')],
  ['a heap that fits', 'review', 2, setEnv('JAVA_OPTS', '-Xmx128m', '-Xmx192m')],
  ['a heap above the limit', 'danger', 2, setEnv('JAVA_OPTS', '-Xmx192m', '-Xmx768m')],
  ['a third stateless replica', 'routine', 1, scale(web())],
  ['a copy of a single replica', 'review', 1, scale(web({ pods: ['ready'] }))],
  ['a second database on one volume', 'danger', 2, scale(onClaim('postgres:16', 'ReadWriteMany'))],
  ["a rule's second writer on a volume", 'danger', 2, scale(onClaim('wiki:1'), 'calculation')],
  ['a second user of a shared volume', 'review', 2, scale(onClaim('wiki:1', 'ReadWriteMany'))],
  ['an empty database behind a Service', 'danger', 2, scale(members(['ready']))],
  ['a restored number of members', 'review', 1, scale(members(['ready']), 'history')],
  ['another member of a cluster', 'review', 2, scale(members(['ready', 'ready']))],
  ['a higher bound for a stateless workload', 'routine', 1, autoscale(web(), 2)],
  ['a higher bound for an unknown workload', 'review', 1, autoscale([], 2)],
  ['a higher bound for a database', 'danger', 2, autoscale(onClaim('mysql:8'), 1)],
  [
    'a policy that deletes PVCs',
    'danger',
    2,
    patch(members(), 'spec.persistentVolumeClaimRetentionPolicy', { whenScaled: 'Delete' }, 'history'),
  ],
])('%s is %s, and takes %i clicks', ([, level, clicks, scenario]) => {
  const result = checkSafety(draft(scenario));
  expect(result.refusals).toEqual([]);
  expect(summarizeSafety(result).level).toBe(level);
  expect(result.warnings.some((item) => item.needsConfirmation) ? 2 : 1).toBe(clicks);
  if (level !== 'danger') expect(result.lossy).toEqual([]);
});

const restart = (objects: Scenario['objects']): Scenario => ({ objects, action: 'workload.restart' });
const spool = { container: { volumeMounts }, spec: { volumes: [{ name: 'data', emptyDir: {} }] } };
const probe = { tcpSocket: { port: 80 }, timeoutSeconds: 1, successThreshold: 1 };
const probed = web({
  container: { livenessProbe: { ...probe, periodSeconds: 10, failureThreshold: 3 } },
});
const slowProbe = (periodSeconds: number, failureThreshold: number) =>
  patch(probed, 'containers[app].livenessProbe', { ...probe, periodSeconds, failureThreshold });
const pulling = (image: string) => web({ container: { image, imagePullPolicy: 'Always' } });

test.for<[string, SafetyLevel, Scenario]>([
  ['a plain restart', 'routine', restart(web())],
  ['a restart that pulls a digest', 'routine', restart(pulling('web@sha256:ab'))],
  ['a restart that pulls a tag', 'review', restart(pulling('web:stable'))],
  ['a restart without a tag', 'review', restart(web({ container: { image: 'web' } }))],
  ['a restart that empties a volume', 'review', restart(web(spool))],
  [
    'an eviction that empties a volume',
    'review',
    { objects: web(spool), action: 'pod.evict', params: { pods: ['web-h1-0'] } },
  ],
  ['a restart that repeats an init container', 'review', restart(withInit())],
  ['a restart with a sidecar', 'routine', restart(withInit({ restartPolicy: 'Always' }))],
  [
    'an eviction that repeats an init container',
    'review',
    { objects: withInit(), action: 'pod.evict', params: { pods: ['web-h1-0'] } },
  ],
  ['a restart that starts a second database', 'danger', restart(onClaim('postgres:16'))],
  ['a probe that takes four times as long', 'routine', slowProbe(20, 6)],
  ['a probe that takes nine times as long', 'review', slowProbe(30, 9)],
  [
    'more memory that empties a volume',
    'review',
    patch(web(spool), 'containers[app].resources.limits.memory', '512Mi'),
  ],
  ['less memory', 'review', patch(web(), 'containers[app].resources.limits.memory', '200Mi')],
  ['a new image', 'review', patch(web(), 'containers[app].image', 'web:3')],
  ['a field that is on no list', 'review', patch(web(), 'spec.template.spec.terminationGracePeriodSeconds', 1)],
])('%s is %s, whoever proposes it', ([, level, scenario]) => {
  for (const source of ['calculation', 'runbook', 'submitter'] as const)
    expect(summarizeSafety(checkSafety(draft({ ...scenario, source }))).level, source).toBe(level);
});

test.for([
  ['linked', 'routine'],
  ['runbook', 'review'],
] as const)('a place for pods whose source is %s is %s', ([source, level]) => {
  const scenario = patch(web(), 'spec.template.spec.tolerations', [{ key: 'spot', operator: 'Exists' }]);
  expect(summarizeSafety(checkSafety(draft({ ...scenario, source }))).level).toBe(level);
});

test('a rollback that replaces a persistent volume is a danger, although the pods crash', () => {
  const claimed = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] };
  const objects = [
    ...workload('web', [spool, { ...spool, spec: claimed, pods: ['crashing'] }]),
    object('PersistentVolumeClaim', 'data'),
  ];
  expect(summarizeSafety(checkSafety(draft({ ...rollBack({}, {}), objects }))).dangers).toEqual([
    expect.stringContaining('no longer use PVC data'),
  ]);
});

test("an owner's review of a runbook covers its own effects, but no danger and no risk in the present state", () => {
  const listOpen = (scenario: Scenario, source: ValueSource = 'runbook') =>
    listOpenWarnings(checkSafety(draft({ ...scenario, source }))).map(({ rule }) => rule);
  expect(listOpen(setEnv('MODE', 'a', 'b'))).toEqual([]);
  expect(listOpen(restart(withInit()))).toEqual([]);
  expect(listOpen(restart(withInit()), 'llm-target')).toEqual(['interruption']);
  expect(listOpen(restart(onClaim('postgres:16')))).toEqual(['surge']);
  expect(listOpen(restart(web({}, { spec: { strategy: { type: 'Recreate' } } })))).toEqual(['downtime']);
});

test('only a known danger raises the risk, and it needs a new approval if it appears later', () => {
  const check = (mode: string) => {
    const { plan, cluster } = draft(scale(onClaim('wiki:1', mode)));
    const blastRadius = { workloads: 1, replicas: 3, services: [] as string[] };
    const result = checkPlan({ ...plan, blastRadius } as Plan, { cluster, guardrails });
    return 'plan' in result ? result : expect.unreachable(result.refused);
  };
  const [unknown, dangerous] = [check('ReadWriteMany'), check('ReadWriteOnce')];
  expect(unknown.plan).toMatchObject({ action: { risk: 'medium' }, steps: [{ effect: 'reversible' }] });
  expect(dangerous.plan).toMatchObject({ action: { risk: 'high' }, steps: [{ effect: 'lossy' }] });
  expect(findNewObjection(dangerous, unknown.plan)).toContain('PVC data');
});

const listToReview = (scenario: Scenario) => summarizeSafety(checkSafety(draft(scenario))).toReview;

test('a rollback lists every setting that comes back with the image', () => {
  const names = ['A', 'B', 'C', 'DDL_AUTO'];
  const release = (image: string, value: string) => ({ image, env: names.map((name) => ({ name, value })) });
  const scenario = rollBack(release('web:1', 'create-drop'), release('web:2', 'validate'));
  expect(listToReview({ ...scenario, declared: { safeToRollBack: true } })).toEqual(
    names.map((name) => expect.stringMatching(`^In ${name} .*"validate" to "create-drop".*No evidence blames`)),
  );
});

test('a rollback to another ConfigMap lists its settings, without their secrets', () => {
  const use = (name: string) => ({ envFrom: [{ configMapRef: { name } }] });
  const maps = ['old', 'new'].map((name) =>
    object('ConfigMap', name, { data: { MODE: name, DB_PASSWORD: `sunflower-${name}` } }),
  );
  const text = listToReview(rollBack(use('old'), use('new'), maps)).join('\n');
  expect(text).toMatch(/In MODE .*"new" to "old".*\nIn DB_PASSWORD .*masked/);
  expect(text).not.toContain('sunflower');
});

const service = { kind: 'AWS::ECS::Service', namespace: 'prod', name: 'api' };
function inAws(ref: PlanStep['ref'], fields: Fields): PlanInIncident {
  const step = { type: 'aws.change', title: 'Change', ref, arn: 'arn', effect: 'reversible', idempotent: true };
  const plan = { steps: [PlanStep.parse({ ...step, ...fields })], target: ref, pattern: 'external' };
  return { plan, cluster: toCluster({ objects: [] }) };
}

test.for<[string, string[] | undefined, number, SafetyLevel]>([
  ['api:1', undefined, 2, 'routine'],
  ['api:1', ['files'], 2, 'review'],
  ['postgres:16', ['data'], 1, 'danger'],
])('another ECS task of %s with the volumes %j, beside %i, is %s', ([image, volumes, before, level]) => {
  const { plan, cluster } = inAws(service, { source: 'llm', change: { action: 'ecs.scale', before, after: 3 } });
  const settings = { containers: [{ name: 'app', image }], ...(volumes && { volumes }) };
  const state = {
    kind: service.kind,
    arn: 'arn',
    desired: before,
    running: before,
    isDaemon: false,
    controller: 'ECS',
    hasTargetTracking: false,
    deployments: [],
  };
  const aws = AwsEvidence.parse({
    subject: service,
    resources: [{ ref: service, state, settings, metrics: {}, changes: [], logs: [] }],
    enabledActions: [],
    alertMetrics: [],
    alarms: [],
    gaps: [],
  });
  expect(summarizeSafety(checkSafety({ plan, cluster: { ...cluster, aws } })).level).toBe(level);
});

test.for([
  { action: 'ecs.scale', before: 2, after: 3 },
  { action: 'ecs.redeploy', before: 'ecs-svc/1' },
])('$action is not routine if the task definition could not be read', (change) => {
  const { toReview } = summarizeSafety(checkSafety(inAws(service, { source: 'calculation', change })));
  expect(toReview).toEqual([expect.stringContaining('whether it keeps data is not known')]);
});

const toVariable = (name: string) => ['env', { key: 'name', value: name }, 'value'];
const places: Record<string, (name: string, source: ValueSource) => PlanInIncident> = {
  'a variable': (name, source) => draft(setEnv(name, '4', '8', source)),
  'an option': (name, source) =>
    draft(patch(web({ container: { args: [`--${name}`, '4'] } }), 'containers[app].args[1]', '8', source)),
  'a key': (name, source) => draft(setKey(name, '4', '8', source)),
  'a file': (name, source) => draft(setKey('app.conf', `${name} = 4\n`, `${name} = 8\n`, source)),
  Git: (name, source) => draft({ ...setEnv(name, '4', '8', source), rendered: [] }),
  Lambda: (name, source) =>
    inAws(
      { kind: 'AWS::Lambda::Function', name: 'api' },
      {
        source,
        change: {
          action: 'lambda.set-configuration',
          fields: [{ path: toVariable(name), before: '4', after: '8' }],
        },
      },
    ),
  ECS: (name, source) =>
    inAws(service, {
      source,
      change: { action: 'ecs.roll-back', fields: [{ path: ['taskDefinition'], before: 'api:2', after: 'api:1' }] },
      details: [{ path: ['containers', { key: 'name', value: 'app' }, ...toVariable(name)], before: '4', after: '8' }],
    }),
};
/** Names that sound like a capacity, a field of the schema or the metadata of a release. */
const words = [
  'POOL_SIZE',
  'workers',
  'heap',
  'timeout',
  'spec.replicas',
  'resources.limits.memory',
  'checksum',
  'name',
];
// These letters spell no name of a credential, such as "pw", whose new value no plan may have.
const names = fc
  .array(fc.oneof(fc.constantFrom(...words), fc.stringMatching(/^[b-h]{1,8}$/)), { minLength: 1, maxLength: 2 })
  .map((parts) => parts.join('.'));

test.for(Object.entries(places))('no name makes a new value routine in %s', async ([, build]) => {
  const isNeverRoutine = fc.property(names, fc.constantFrom(...ValueSource.options), (name, source) => {
    const { refusals, warnings } = checkSafety(build(name, source));
    if (refusals.length > 0) return;
    expect(summarizeSafety({ warnings }).level).not.toBe('routine');
    expect(isTrusted(source) || warnings.some((item) => item.needsConfirmation)).toBe(true);
  });
  await fc.assert(isNeverRoutine, { numRuns: 25 });
});

test.each<ValueSource>(['history', 'earlier'])(
  'the settings of an object that is created again from %s are listed',
  (source) => {
    const container = {
      image: 'web:1',
      args: ['--purge'],
      env: [{ name: 'MODE', value: 'replay' }],
      securityContext: { privileged: true },
    };
    const [manifest] = workload('web', [{ container }], {});
    const target = { kind: 'Deployment', namespace: manifest?.metadata.namespace, name: 'web' };
    const { warnings } = checkSafety(
      draft({ objects: [], target, action: 'change.recreate', params: { manifest }, source }),
    );
    const text = warnings.map(({ message }) => message).join('\n');
    for (const value of ['web:1', '--purge', 'replay', 'privileged']) expect(text).toContain(value);
  },
);
