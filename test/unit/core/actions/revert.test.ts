import { applyPatch } from 'rfc6902';
import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import type { CreateStep, PatchStep } from '../../../../src/contracts/remediation/step.ts';
import type { ActionDraft } from '../../../../src/core/actions/action.ts';
import { restoreCredentials } from '../../../../src/core/actions/credentials.ts';
import { canRollBack } from '../../../../src/core/actions/patch.ts';
import { findAction } from '../../../../src/core/actions/registry.ts';
import { checkEdit } from '../../../../src/core/approvals/edits.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import { canEarnAutonomy } from '../../../../src/core/learning/fixes.ts';
import { buildPlan, createEmptyAnalysis, toSteps } from '../../../../src/core/planning/build-plan.ts';
import { adaptToManagers } from '../../../../src/core/planning/managed-objects.ts';
import { createEvidenceRedactor } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Store } from '../../../../src/core/platform/ports/storage.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { type Fields, object, type Scenario, toCluster, toInput, toTarget, workload } from './safety/world.ts';

const redact = <T>(value: T): T => createEvidenceRedactor('key').json(value);
const record = (before: KubeObject, after: KubeObject) => diffObjects(redact(before), redact(after));

/** Returns the steps or the refusal. */
function plan(scenario: Scenario) {
  const input = toInput(scenario);
  return typeof input === 'string' ? input : input.plan.steps;
}
const revert = (before: KubeObject, after: KubeObject, others: KubeObject[] = [], params: Fields = {}) =>
  plan({ objects: [after, ...others], action: 'change.revert', params: { fields: record(before, after), ...params } });
const recreate = (manifest: KubeObject, objects: KubeObject[] = []) =>
  plan({ objects, target: toTarget(manifest), action: 'change.recreate', params: { manifest: redact(manifest) } });
const listSteps = (steps: ReturnType<typeof plan>) =>
  typeof steps === 'string' ? steps : steps.map(({ type, ref }) => `${type.split('.')[1]} ${ref.name}`);

/** Applies the first step as the executor does. */
function run(steps: ReturnType<typeof plan>, live: KubeObject, direction: 'patch' | 'inverse' = 'patch') {
  if (typeof steps === 'string') throw new Error(steps);
  const copy = structuredClone(live);
  const errors = applyPatch(copy, restoreCredentials(steps[0] as PatchStep, live)[direction]);
  return errors.some(Boolean) ? 'rejected' : copy;
}

const web = (container: Fields, options = {}) => workload('web', [{ container }], options)[0] as KubeObject;
const settings = (data: Fields, fields: Fields = {}, metadata: Fields = {}) =>
  object('ConfigMap', 'settings', { data, ...fields }, metadata);
const reading = (key: string, optional = false) => ({
  env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key, optional } } }],
});

describe('change.revert', () => {
  test('tells the approver what it undoes', () => {
    const [before, after] = [web({ image: 'web:1' }), web({ image: 'web:2' })];
    const params = { fields: record(before, after) };
    const context = { target: toTarget(after), cluster: toCluster({ objects: [after] }), guardrails };
    expect(findAction('change.revert')?.build(params, context)).toMatchObject({
      title: 'Revert the image of Deployment web',
      solution: '',
    });
  });

  test('refuses to overwrite a newer edit', () => {
    const params = { fields: record(web({ image: 'web:1' }), web({ image: 'web:2' })) };
    expect(plan({ objects: [web({ image: 'web:3' })], action: 'change.revert', params })).toMatch(
      /image .* was edited again/,
    );
  });

  test('replaces the unready pod of a StatefulSet, and only for a change to its template', () => {
    const [after, ...pods] = workload('web', [{ pods: ['ready', 'crashing'] }], { kind: 'StatefulSet' }) as [
      KubeObject,
    ];
    const spec = after.spec as Fields;
    const before = web({ image: 'web:1' }, { kind: 'StatefulSet', spec: { replicas: 2 } });
    expect(listSteps(revert(before, after, pods))).toEqual(['patch web', 'delete web-1']);
    expect(listSteps(revert({ ...after, spec: { ...spec, replicas: 3 } }, after, pods))).toEqual(['patch web']);
  });

  test('changes the template of a paused Deployment only if it also resumes it', () => {
    const paused = (image: string) => web({ image }, { spec: { paused: true } });
    expect(revert(paused('web:1'), paused('web:2'))).toMatch(/is paused/);
    expect(listSteps(revert(web({ image: 'web:1' }), paused('web:2')))).toEqual(['patch web']);
  });

  test.each([
    [web({}, { spec: { selector: { matchLabels: { app: 'old' } } } }), web({})],
    [
      web({}, { kind: 'StatefulSet', spec: { serviceName: 'a' } }),
      web({}, { kind: 'StatefulSet', spec: { serviceName: 'b' } }),
    ],
    [object('Service', 'web', { spec: { clusterIP: 'None' } }), object('Service', 'web', { spec: {} })],
    [settings({ a: '1' }), settings({ a: '2' }, { immutable: true })],
  ])('has a user replace an object with an immutable field (%#)', (before, after) => {
    expect(revert(before, after)).toMatchObject([{ isReplacement: true, byUser: {} }]);
  });

  test('does not replace a StatefulSet whose PVCs would be deleted with it', () => {
    const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete' };
    const named = (serviceName: string) =>
      web({}, { kind: 'StatefulSet', spec: { serviceName, persistentVolumeClaimRetentionPolicy } });
    expect(revert(named('a'), named('b'))).toMatch(/its PVCs would be deleted/);
  });

  test('restarts the consumers of the changed keys, and replaces their stuck pods', () => {
    const consumers = [
      ...workload('db', [{ container: reading('a'), pods: ['crashing'] }], { kind: 'StatefulSet' }),
      ...workload('api', [{ container: { envFrom: [{ configMapRef: { name: 'settings' } }] } }]),
      ...workload('other', [{ container: reading('b') }]),
    ];
    expect(listSteps(revert(settings({ a: '1', b: '1' }), settings({ a: '2', b: '1' }), consumers))).toEqual([
      'patch settings',
      'patch api',
      'patch db',
      'delete db-0',
    ]);
  });

  test('does not roll back over a label that was set again', () => {
    const service = (labels?: Fields) =>
      object('Service', 'web', { spec: {} }, { resourceVersion: '1', ...(labels && { labels }) });
    const [step] = revert(service(), service({ a: 'b' })) as [PatchStep];
    const { metadata, ...rest } = service();
    expect(canRollBack({ ...rest, metadata: { ...metadata, resourceVersion: '2' } }, step)).toBe(true);
    expect(canRollBack(service({ c: 'd' }), step)).toBe(false);
  });

  test('changes an object that Argo CD manages in Git', () => {
    const managed = (image: string) =>
      web({ image }, { metadata: { labels: { 'argocd.argoproj.io/instance': 'shop' } } });
    const [before, after] = [managed('web:1'), managed('web:2')];
    const context = { target: toTarget(after), cluster: toCluster({ objects: [after] }), guardrails };
    const { writes } = (findAction('change.revert')?.build({ fields: record(before, after) }, context) ??
      {}) as ActionDraft;
    expect(adaptToManagers({ steps: toSteps({ writes }, 'history') } as Plan, writes).steps).toMatchObject([
      { type: 'git.change', changes: [{ before: 'web:2', after: 'web:1' }] },
    ]);
  });
});

describe('a change near a credential', () => {
  const password = 'hunter2-Zq81x';
  const files: [string, (value: string, secret?: string) => Fields][] = [
    ['properties', (value, secret = password) => ({ 'app.properties': `db.password=${secret}\ndb.port=${value}\n` })],
    [
      'YAML',
      (value, secret = password) => ({
        'app.yaml': `pool: ${value}\nurl: postgres://app:${secret}@db/app\ntoken: "${secret}9"\n`,
      }),
    ],
    ['another key', (value, secret = password) => ({ DB_PASSWORD: secret, ...(value === '1' && { PORT: value }) })],
  ];

  test.each(files)('is reverted and rolled back without storing it: %s', (_, data) => {
    const steps = revert(settings(data('1')), settings(data('2')));
    expect(JSON.stringify(steps)).not.toContain(password);
    expect(run(steps, settings(data('2')))).toEqual(settings(data('1')));
    expect(run(steps, settings(data('1')), 'inverse')).toEqual(settings(data('2')));
    expect(run(steps, settings(data('2', 'rotated-Pw77a')))).toEqual(settings(data('1', 'rotated-Pw77a')));
  });

  test('is rejected if the file was edited after the plan was made', () => {
    const file = (port: number) => settings({ file: `password=${password}\nport=${port}\n` });
    expect(run(revert(file(1), file(2)), file(3))).toBe('rejected');
  });

  test('names the lines if the plan would have to contain it', () => {
    const [before, after] = [settings({ file: 'a=1\n' }), settings({ file: `a=1\npassword=${password}\n` })];
    expect(revert(before, after)).toMatch(
      /must not store: edit ConfigMap shop\/settings, and in data.file, remove "password=secret:\w{8}"$/,
    );
    expect(revert(after, before)).toMatch(/was redacted.*add "password=secret:\w{8}" below "a=1"$/);
  });

  test('tells a user who commits it not to write the placeholder', () => {
    const inGit = (port: number) =>
      settings(
        { file: `url=postgres://app:${password}@db:${port}/app\n` },
        {},
        { labels: { 'argocd.argoproj.io/instance': 'shop' } },
      );
    const context = { target: toTarget(inGit(2)), cluster: toCluster({ objects: [inGit(2)] }), guardrails };
    const { writes } = (findAction('change.revert')?.build({ fields: record(inGit(1), inGit(2)) }, context) ??
      {}) as ActionDraft;
    const planned = JSON.stringify(adaptToManagers({ steps: toSteps({ writes }, 'history') } as Plan, writes));
    expect(planned).toContain('the present value in place of each masked one');
    expect(planned).not.toContain(password);
  });

  test('names the lines if the credential is repeated without its name, or the file is very large', () => {
    const file = (port: number, rest: string) => settings({ file: `port=${port}\npassword=${password}\n${rest}` });
    const [repeated, large] = [`# was ${password}\n`, '# a comment\n'.repeat(2500)];
    expect(revert(file(1, repeated), file(2, repeated))).toMatch(/must not store.*replace "port=2" with "port=1"$/);
    expect(revert(file(1, large), file(2, large))).toMatch(/too large.*replace "port=2" with "port=1"$/);
  });

  test('keeps a credential among reverted arguments, and removes one that was added', () => {
    const withArgs = (port: string) => web({ args: [`--password=${password}`, port] });
    expect(run(revert(withArgs('--port=1'), withArgs('--port=2')), withArgs('--port=2'))).toEqual(withArgs('--port=1'));
    const added = web({ env: [{ name: 'DB_PASSWORD', value: password }] });
    expect(run(revert(web({}), added), added)).toEqual(web({}));
  });

  test('asks for a value that was masked for its form, but never for a credential', () => {
    const withVariable = (name: string, value: string) => web({ env: [{ name, value }] });
    const listInputs = (name: string, value: string) =>
      findAction('change.revert')?.listInputs?.({
        fields: record(withVariable(name, value), withVariable(name, 'none')),
      });
    const [before, after] = [withVariable('ADMIN', 'ana@shop-mail.com'), withVariable('ADMIN', 'none')];
    expect(listInputs('ADMIN', 'ana@shop-mail.com')).toMatchObject([{ name: 'value' }]);
    expect(revert(before, after)).toMatch(/was redacted/);
    expect(run(revert(before, after, [], { value: 'ana@shop-mail.com' }), after)).toEqual(before);
    expect(listInputs('DB_PASSWORD', password)).toBeUndefined();
    expect(listInputs('DATABASE', `postgres://app:${password}@db/app`)).toBeUndefined();
  });
});

describe('change.recreate', () => {
  test('leaves out what the API server assigned, except the addresses of a Service', () => {
    const spec = { clusterIP: '34.118.224.9', clusterIPs: ['34.118.224.9', 'fd00:10:96::a3f1'], ports: [{ port: 80 }] };
    const service = object('Service', 'web', { spec, status: {} });
    expect((recreate(service) as CreateStep[])[0]?.manifest).toEqual({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace: 'shop' },
      spec,
    });
  });

  test('restarts the consumers that run without the ConfigMap', () => {
    const consumers = [
      ...workload('failing', [{ container: reading('a'), pods: ['ready', 'crashing'] }]),
      ...workload('optional', [{ container: reading('a', true), pods: ['ready'] }]),
      ...workload('unaffected', [{ container: reading('a'), pods: ['ready'] }]),
    ];
    expect(listSteps(recreate(settings({ a: '1' }), consumers))).toEqual([
      'create settings',
      'patch failing',
      'patch optional',
    ]);
  });

  test.each([
    [settings({}), [settings({})], /exists again/],
    [
      settings({ DB_PASSWORD: 'hunter2-Zq81x' }, {}, { labels: { 'argocd.argoproj.io/instance': 'shop' } }),
      [],
      /Argo CD.*at the source/,
    ],
    [object('PersistentVolumeClaim', 'data'), [], /would not have the data/],
  ])('refuses with a reason (%#)', (manifest, objects, reason) => {
    expect(recreate(manifest, objects)).toMatch(reason);
  });

  test('leaves an object with a masked value to a user', () => {
    expect(recreate(settings({ DB_PASSWORD: 'hunter2-Zq81x' }))).toMatchObject([
      { type: 'kubernetes.create', byUser: { reason: expect.stringContaining('look like secrets') } },
    ]);
  });

  test('creates only its target', () => {
    const params = { manifest: object('Service', 'other') };
    expect(
      plan({ objects: [], target: toTarget(object('Service', 'web')), action: 'change.recreate', params }),
    ).toMatch(/is not that of/);
  });
});

describe.each([
  ['change.revert', { fields: record(web({ image: 'evil:1' }), web({})) }],
  ['change.recreate', { manifest: web({ image: 'evil:1' }) }],
])('the values of %s', (id, params) => {
  const target = toTarget(web({}));
  const analysis = createEmptyAnalysis(target, { id: 'any', title: 'Any' });
  const action = { id, params: params as Record<string, Json>, risk: 'high', source: 'history' } as const;
  const options = { analysis, action, cluster: toCluster({ objects: [web({})] }), guardrails };

  test('cannot be edited, and earn no autonomy unless they are routine', async () => {
    const toProposal = (actionId: string, rule = 'setting') =>
      ({
        alternative: 0,
        plan: {
          action: { ...action, id: actionId },
          strategy: { reason: 'default' },
          preconditions: [],
          steps: [],
          warnings: [{ rule }],
        },
      }) as unknown as Proposal;
    await expect(checkEdit({} as Store, toProposal(id), { by: 'x' })).rejects.toThrow('no editable parameters');
    expect([id, 'workload.set-image'].map((item) => canEarnAutonomy(toProposal(item)))).toEqual([false, true]);
    expect(canEarnAutonomy(toProposal('workload.set-image', 'older-code'))).toBe(false);
  });

  test.each([
    { chosenBy: 'submitter' },
    { chosenBy: 'editor' },
    { chosenBy: 'runbook' },
    { analysis: { ...analysis, analyzer: 'llm' } },
  ] as const)('are not accepted as history from %j', (caller) => {
    expect(buildPlan({ ...options, ...caller })).toEqual({ refused: expect.stringContaining('only a diagnosis') });
  });
});
