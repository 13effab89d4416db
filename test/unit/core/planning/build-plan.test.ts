import { applyPatch } from 'rfc6902';
import { describe, expect, test } from 'vitest';
import type { Guardrails } from '../../../../src/contracts/config/settings.ts';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { type ActionCall, Plan } from '../../../../src/contracts/remediation/plan.ts';
import { PatchStep } from '../../../../src/contracts/remediation/step.ts';
import { buildPlan } from '../../../../src/core/planning/build-plan.ts';
import { redactPlan } from '../../../../src/core/platform/common/masking.ts';
import { hasPlaceholder } from '../../../../src/core/platform/common/redaction.ts';
import { getPatchToCommit } from '../../../../src/views/commands/render.ts';
import {
  app,
  deployment,
  guardrails,
  imageNotFound,
  missingVariable,
  outOfMemory,
  podTemplate,
  replicaSet,
  service,
  stuckRollout,
  toState,
  wrongPort,
} from '../../../support/builders/actions.ts';
import { memory, workload as runningWorkload } from '../actions/safety/world.ts';

const defaultObjects: KubeObject[] = [
  deployment(),
  replicaSet(
    1,
    podTemplate(
      app({
        env: [
          { name: 'DB_PASSWORD', value: 'hunter2' },
          { name: 'LEVEL', value: 'debug' },
        ],
      }),
    ),
  ),
  service('cart', { app: 'cart' }),
  service('all', { app: 'cart', tier: 'none' }),
  service('outside', null),
  service('cart', { app: 'cart' }, 'other'),
];
function tryBuildPlan(
  analysis: AnalysisResult,
  overrides: Partial<{ objects: KubeObject[]; guardrails: Guardrails; action: ActionCall; isSimulated: boolean }> = {},
) {
  const { container = 'app', lastGoodImage = '', expectedPort = 0 } = analysis.facts;
  const calls: Record<string, Omit<ActionCall, 'risk'>> = {
    'pod.memory-limit-exceeded': { id: 'workload.set-resources', params: { container, memoryLimit: '128Mi' } },
    'pod.image-not-found': { id: 'workload.set-image', params: { container, image: lastGoodImage } },
    'pod.probe-wrong-port': {
      id: 'workload.set-probe',
      params: { container, probe: 'readinessProbe', port: expectedPort },
    },
  };
  const call = calls[analysis.cause.id] ?? { id: 'workload.roll-back', params: { revision: 1, replicaSet: 'cart-h1' } };
  const action = overrides.action ?? { ...call, risk: 'medium' };
  return buildPlan({
    analysis,
    action: { source: 'history', ...action },
    cluster: toState(...(overrides.objects ?? defaultObjects)),
    guardrails: overrides.guardrails ?? guardrails,
    isSimulated: overrides.isSimulated,
    // No cause derives a rollback.
    ...(action.id === 'workload.roll-back' && { chosenBy: 'runbook' as const }),
  });
}
function expectPlan(...args: Parameters<typeof tryBuildPlan>): Plan {
  const result = tryBuildPlan(...args);
  if ('refused' in result) throw new Error(result.refused);
  return Plan.parse(result.plan);
}

describe('buildPlan', () => {
  test('includes the cause, change, blast radius and rollback', () => {
    const plan = expectPlan(outOfMemory());
    expect(plan).toMatchObject({
      title: 'Raise the memory limit of cart to 128Mi',
      rootCause: 'Example cause',
      evidence: [
        { id: 'e1', from: 'pod/cart-h2-a', message: 'first observation' },
        { id: 'e2', from: 'event/cart-h2-a', message: 'second observation' },
      ],
      basis: 'rule-based: pod.memory-limit-exceeded',
      confidence: 0.85,
      pattern: 'pod.memory-limit-exceeded',
      action: { id: 'workload.set-resources', params: { container: 'app', memoryLimit: '128Mi' }, risk: 'medium' },
      blastRadius: { workloads: 1, replicas: 3, services: ['cart'] },
      preconditions: [
        {
          analyzer: 'pod.memory-limit-exceeded',
          version: 1,
          object: { kind: 'Deployment', namespace: 'shop', name: 'cart', container: 'app' },
          cause: 'pod.memory-limit-exceeded',
          facts: { container: 'app', memoryLimit: '64Mi' },
        },
      ],
    });
    expect(plan.steps).toHaveLength(1);
    expect(plan.rollback).toContain('unless another client has made a conflicting edit');
    expect(plan.diff).toBe(
      [
        '--- deployment/shop/cart\tcurrent',
        '+++ deployment/shop/cart\tplanned',
        '@@ -1,8 +1,8 @@',
        ' spec:',
        '   template:',
        '     spec:',
        '       containers:',
        '         - name: app',
        '           resources:',
        '             limits:',
        '-              memory: 64Mi',
        '+              memory: 128Mi',
        '',
      ].join('\n'),
    );
  });

  test.each<[string, AnalysisResult]>([
    ['image', imageNotFound({ lastGoodImage: 'registry.example/cart:1' })],
    ['probe', wrongPort()],
    ['roll-back', missingVariable()],
  ])('%s: the patch and its inverse apply to the original object', (_, analysis) => {
    const plan = expectPlan(analysis);
    const object = structuredClone(defaultObjects[0]);
    for (const operation of PatchStep.array().min(1).parse(plan.steps)) {
      expect(applyPatch(object, operation.patch).filter((error) => error !== null)).toEqual([]);
      expect(object).not.toEqual(defaultObjects[0]);
      expect(applyPatch(object, operation.inverse).filter((error) => error !== null)).toEqual([]);
      expect(object).toEqual(defaultObjects[0]);
    }
  });

  test('changes every container that shares the image', () => {
    const image = 'registry.example/cart:1';
    const sharedImageTemplate = (sharedImage: string) =>
      podTemplate(app({ image: sharedImage }), { initContainers: [{ name: 'migrate', image: sharedImage }] });
    const objects = [
      deployment(sharedImageTemplate('registry.example/cart:2')),
      replicaSet(1, sharedImageTemplate(image)),
    ];
    const { diff } = expectPlan(imageNotFound({ lastGoodImage: image }), { objects });
    expect(diff.match(/^\+.*cart:1$/gm)).toHaveLength(2);
  });

  test('shows a request that is raised with the limit', () => {
    const resources = { limits: { memory: '64Mi' }, requests: { memory: '64Mi' } };
    const plan = expectPlan(outOfMemory(), { objects: [deployment(podTemplate(app({ resources })))] });
    expect(plan.diff).toMatch(/requests:\n-\s+memory: 64Mi\n\+\s+memory: 128Mi/);
  });

  test('shows an added secret variable in the diff without its value', () => {
    const plan = expectPlan(missingVariable());
    expect(plan.diff).not.toContain('hunter2');
    expect(plan.diff).toMatch(/\+\s+- name: DB_PASSWORD\n\+\s+value: \(hidden\)/);
    expect(plan.diff).toMatch(/-\s+value: info/);
  });

  test('hides a password in a URL', () => {
    const env = (value: string) => podTemplate(app({ env: [{ name: 'DATABASE_URL', value }] }));
    const plan = expectPlan(missingVariable(), {
      objects: [deployment(env('plain')), replicaSet(1, env('postgres://cart:hunter2@db/cart'))],
    });
    expect(plan.diff).not.toContain('hunter2');
    expect(plan.diff).toMatch(/-\s+value: plain\n\+\s+value: postgres:\/\/cart:secret:\w{8}@db\/cart/);
  });

  test.each([
    [
      'an API key with an ordinary variable name',
      { env: [{ name: 'STRIPE_SK', value: `sk_${'live'}_51h8qzabcdefgh` }] },
      '51h8qz',
    ],
    ['a random-looking value', { env: [{ name: 'SESSION', value: 'k9XbQ2mZp7Lr4TwVs8Nc1YaE' }] }, 'k9XbQ2'],
    ['a password flag', { args: ['--db-password=s3same'] }, 's3same'],
  ])('hides %s', (_, fields, secret) => {
    const plan = expectPlan(missingVariable(), { objects: [deployment(), replicaSet(1, podTemplate(app(fields)))] });
    expect(JSON.stringify(plan.steps)).toContain(secret);
    expect(plan.diff).not.toContain(secret);
  });

  test('rolls back to the real values, and shows none that has no harmless form', () => {
    const template = (gate: string) =>
      podTemplate(app({ env: [{ name: 'GATE', value: gate }], args: ['--gate', gate, '--port=80'] }));
    const plan = expectPlan(missingVariable(), {
      objects: [deployment(template('Amb3rWave5')), replicaSet(1, template('C0pperKettle'))],
    });
    expect(JSON.stringify(plan.steps)).toContain('C0pperKettle');
    expect(hasPlaceholder(plan.steps)).toBe(false);
    expect(JSON.stringify(redactPlan(plan))).not.toMatch(/Amb3r|C0pper/);
    expect(plan.diff).toMatch(/-\s+- secret:00000001\n\+\s+- secret:00000002/);
  });

  test.each(['secret:3fa91c07', 'a=1\nsecret:3fa91c07', '-psecret:3fa91c07'])('does not write %j', (value) => {
    const action = { id: 'workload.set-env', params: { container: 'app', name: 'GATE', value }, risk: 'low' } as const;
    expect(tryBuildPlan(missingVariable(), { action })).toMatchObject({ refused: expect.stringContaining('redacted') });
  });

  test('shows that a hidden value changes', () => {
    const env = (value: string) => podTemplate(app({ env: [{ name: 'DB_PASSWORD', value }] }));
    const plan = expectPlan(missingVariable(), { objects: [deployment(env('new')), replicaSet(1, env('old'))] });
    expect(plan.diff).toMatch(/-\s+value: \(hidden\)\n\+\s+value: \(hidden, changed\)/);
  });

  test.each([
    ['Argo CD (cart)', { annotations: { 'argocd.argoproj.io/tracking-id': 'cart:apps/Deployment' } }],
    [
      'Argo CD (shop)',
      { labels: { 'app.kubernetes.io/instance': 'shop' }, managedFields: [{ manager: 'argocd-controller' }] },
    ],
    ['Flux (shop)', { labels: { 'helm.toolkit.fluxcd.io/name': 'shop' } }],
    ['Config Sync', { annotations: { 'configmanagement.gke.io/managed': 'enabled' } }],
  ])('gives the patch to commit for a workload of %s', (manager, metadata) => {
    const plan = expectPlan(outOfMemory(), { objects: [deployment(undefined, metadata)] });
    expect(plan.steps).toMatchObject([{ type: 'git.change', manager, confirmRollback: true }]);
    expect(plan.steps.map(getPatchToCommit).join()).toMatch(
      /^apiVersion: apps\/v1\nkind: Deployment\n.*- name: \w+\s+resources:.*memory: \d+Mi/s,
    );
  });

  test('allows a Helm-managed workload', () => {
    const helm = {
      labels: { 'app.kubernetes.io/managed-by': 'Helm' },
      annotations: { 'meta.helm.sh/release-name': 'shop' },
    };
    const plan = expectPlan(outOfMemory(), { objects: [deployment(undefined, helm)] });
    expect(plan.basis).toContain('managed by Helm (release shop)');
    expect(plan.steps).toMatchObject([{ type: 'kubernetes.patch' }]);
  });

  test.each([
    [
      { type: 'Recreate' },
      3,
      'All 3 ready pods terminate before the first replacement starts, so cart is unavailable during the rollout.',
    ],
    [
      { type: 'Recreate' },
      1,
      'The only ready pod terminates before its replacement starts, so cart is unavailable during the rollout.',
    ],
    [
      { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%', maxSurge: 0 } },
      3,
      'All 3 ready pods terminate',
    ],
    [{ type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } }, 1, 'The only ready pod terminates'],
    [{ type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } }, 3, undefined],
    [{ type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '25%', maxSurge: '25%' } }, 1, undefined],
    [undefined, 1, undefined],
  ])('warns only if there is downtime: %j with %i replicas', (strategy, replicas, message) => {
    const pods = Array.from({ length: replicas }, () => 'ready' as const);
    const objects = runningWorkload('cart', [{ pods, container: memory('64Mi') }], { spec: { strategy } });
    const { warnings } = expectPlan(outOfMemory(), { objects });
    expect(warnings).toEqual(message && [{ rule: 'downtime', message: expect.stringContaining(message) }]);
  });

  test.each<[string, AnalysisResult, boolean]>([
    ['an earlier image', stuckRollout(), true],
    [
      'an earlier image, and the later one never ran',
      imageNotFound({ lastGoodImage: 'registry.example/cart:1' }),
      false,
    ],
    ['the same image with more memory', outOfMemory(), false],
  ])('warns about data compatibility only for a downgrade: %s', (_, analysis, expectsWarning) => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'cart' } }];
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    const old = replicaSet(1, podTemplate(app({ image: 'registry.example/cart:1', volumeMounts }), { volumes }));
    const plan = expectPlan(analysis, { objects: [deployment(podTemplate(app({ volumeMounts }), { volumes })), old] });
    expect(JSON.stringify(plan.warnings ?? []).includes('cart:1 can read')).toBe(expectsWarning);
    expect(JSON.stringify(expectPlan(analysis))).not.toContain('stores data');
  });

  test('mentions the demo cluster in the basis', () => {
    expect(expectPlan(outOfMemory(), { isSimulated: true }).basis).toContain('demo cluster');
  });

  test("ignores the caller's risk level", () => {
    const action: ActionCall = {
      id: 'workload.set-resources',
      params: { container: 'app', memoryLimit: '128Mi' },
      risk: 'low',
    };
    expect(expectPlan(outOfMemory(), { action }).action.risk).toBe('medium');
  });

  const raise = (memoryLimit: string): ActionCall => ({
    id: 'workload.set-resources',
    params: { container: 'app', memoryLimit },
    risk: 'medium',
  });
  test.each<[string, Parameters<typeof tryBuildPlan>, RegExp]>([
    ['an unknown action', [outOfMemory(), { action: { id: 'shell.run', params: {}, risk: 'low' } }], /unknown action/],
    ['an action for another cause', [wrongPort(), { action: raise('128Mi') }], /does not apply to the cause/],
    [
      'invalid parameters',
      [outOfMemory(), { action: { ...raise('128Mi'), params: { memoryLimit: 128 } } }],
      /parameters .* are invalid/,
    ],
    [
      'an unknown parameter',
      [
        outOfMemory(),
        { action: { ...raise('128Mi'), params: { container: 'app', memoryLimit: '1Gi', command: 'x' } } },
      ],
      /parameters .* are invalid/,
    ],
    [
      'a requested limit above the guardrail',
      [outOfMemory(), { action: raise('9Gi') }],
      /memory limit is 9Gi; the guardrail allows 8Gi/,
    ],
    ['a missing workload', [outOfMemory(), { objects: [] }], /no longer exists/],
    [
      'a workload of an operator, even with GitOps labels',
      [
        outOfMemory(),
        {
          objects: [
            deployment(undefined, {
              labels: { 'argocd.argoproj.io/instance': 'shop' },
              ownerReferences: [{ kind: 'Shop', name: 'shop', controller: true }],
            }),
          ],
        },
      ],
      /would revert/,
    ],
  ])('refuses %s', (_, args, message) => {
    const result = tryBuildPlan(...args);
    expect('refused' in result && result.refused).toMatch(message);
  });
});

test.each(['secret:3fa91c07', 'registry.example/secret:redacted'])('refuses the redacted image %s', (image) => {
  const action = { id: 'workload.set-image', params: { container: 'app', image }, risk: 'low' } as const;
  expect(tryBuildPlan(imageNotFound(), { action })).toEqual({ refused: expect.stringContaining('was redacted') });
});
