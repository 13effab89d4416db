// Plans recorded incidents, some with altered objects, and compares the steps with the injected fault.
import { applyPatch } from 'rfc6902';
import { describe, expect, test } from 'vitest';
import { Guardrails } from '../../../../src/contracts/config/settings.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { canRollBack } from '../../../../src/core/actions/patch.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { validateRollback } from '../../../../src/core/planning/dry-run.ts';
import { checkGuardrails } from '../../../../src/core/planning/guardrails.ts';
import { suggestFixes } from '../../../../src/core/planning/suggestions.ts';
import { evaluatePolicy } from '../../../../src/core/policy/evaluate.ts';
import { buildPolicyFacts } from '../../../../src/core/policy/facts.ts';
import { incidentsFolder, listRecordedIncidents } from '../../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../../tools/score/diagnosis/replay.ts';
import { planReplay } from '../../../../tools/score/plans/plan.ts';
import { app, cluster, object } from '../../../support/builders/network.ts';
import { ago, service } from '../../../support/builders/objects.ts';
import { readText } from '../../../support/source-files.ts';

/** Sets a field on every object whose `Kind/name` starts with the prefix. */
type Edit = [prefix: string, path: string, value: unknown];
const incidents = listRecordedIncidents();
const readDefault = (name: string): unknown => JSON.parse(readText(`layers/default-config/${name}.json`));

function planIncident(number: string, ...edits: Edit[]) {
  const replay = loadIncident(incidentsFolder, incidents.find((name) => name.startsWith(number)) ?? number);
  const alter = (object: KubeObject): KubeObject => {
    const matching = edits.filter(([prefix]) => `${object.kind}/${object.metadata.name}`.startsWith(prefix));
    const copy = matching.length === 0 ? object : structuredClone(object);
    applyPatch(
      copy,
      matching.map(([, path, value]) => ({ op: 'add', path, value })),
    );
    return copy;
  };
  const list: typeof replay.cluster.list = async (kind, namespace) =>
    (await replay.cluster.list(kind, namespace)).map(alter);
  return planReplay({ ...replay, cluster: { ...replay.cluster, list } });
}

async function requirePlan(number: string, ...edits: Edit[]): Promise<Plan> {
  const { plans, unplanned } = await planIncident(number, ...edits);
  if (plans[0] === undefined) throw new Error(JSON.stringify(unplanned));
  return plans[0].plan;
}

test('a ConfigMap fix replaces only the address, then restarts the consumer', async () => {
  const config = (host: string) => `location /bookings {\n proxy_pass http://${host}:8080/bookings;\n}`;
  const { steps } = await requirePlan('066', ['ConfigMap/gateway-routes', '/data/routes.conf', config('bookings')]);
  expect(steps).toMatchObject([
    { changes: [{ after: config('booking') }] },
    { ref: { kind: 'Deployment', name: 'gateway' }, rollBackLast: true },
  ]);
});

test('a policy that selects the whole namespace is not widened', async () => {
  const { steps, blastRadius } = await requirePlan('232', ['NetworkPolicy/pooler-callers', '/spec/podSelector', {}]);
  const seats = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ticketing' } },
    podSelector: { matchLabels: { app: 'seats' } },
  };
  expect(steps.map((step) => step.type === 'kubernetes.create' && step.manifest.spec)).toContainEqual({
    podSelector: { matchLabels: { app: 'pooler' } },
    policyTypes: ['Ingress'],
    ingress: [{ from: [seats], ports: [{ protocol: 'TCP', port: 6432 }] }],
  });
  expect(steps.filter(({ type }) => type === 'kubernetes.patch')).toEqual([]);
  expect(blastRadius.services).toContain('pooler');
});

test('a policy is not opened for a healthy client that has the same name in another namespace', async () => {
  const client = (options: Parameters<typeof app>[1] = {}) =>
    app('web', { env: { CART_URL: 'http://cart.NAMESPACE.svc.cluster.local' }, ...options });
  const place = (objects: object[], namespace: string) =>
    JSON.parse(
      JSON.stringify(objects)
        .replaceAll('shop', namespace)
        .replaceAll('NAMESPACE', 'shop')
        .replaceAll('"uid":"', `"uid":"${namespace}`),
    );
  const record = cluster([
    ...app('cart'),
    service('cart'),
    ...place(client({ pod: 'unhealthy' }), 'shop'),
    ...place(client(), 'staging'),
    object('NetworkPolicy', 'cart', {
      metadata: { creationTimestamp: ago(30 * 86_400) },
      spec: { podSelector: {}, policyTypes: ['Ingress'] },
    }),
  ]);
  const guardrails = Guardrails.parse(readDefault('guardrails'));
  const { findings } = suggestFixes(diagnose(record, {}), record, guardrails);
  expect(findings[0]?.actions[0]).toMatchObject({
    params: { allow: [{ peer: { namespace: 'shop' } }] },
    reason: expect.stringContaining('stay blocked: web'),
  });
});

test('a quota grows by all missing pods, even if a dump omits its status', async () => {
  const { steps } = await requirePlan('267', ['ResourceQuota', '/status', {}]);
  expect(steps).toMatchObject([{ changes: [{ path: '/spec/hard/pods', before: '16', after: '18' }] }]);
});

test('an interrupted Job runs again without its generated selector', async () => {
  const { steps } = await requirePlan('111', ['Pod/icon-run', '/status', { phase: 'Failed', reason: 'NodeShutdown' }]);
  expect(steps).toMatchObject([{ type: 'kubernetes.create', effect: 'irreversible', ref: { kind: 'Job' } }]);
  expect(JSON.stringify(steps)).not.toContain('controller-uid');
});

test('rollbacks tolerate the changes that the cluster makes in response', () => {
  const metadata = { name: 'a', uid: 'u', resourceVersion: '1' };
  const node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata,
    spec: { unschedulable: true, taints: [{ key: 'node.kubernetes.io/unschedulable' }] },
  };
  const uncordon = buildPatchStep(node, [{ path: '/spec/unschedulable', before: true }], { source: 'state' });
  expect(canRollBack({ ...node, spec: {} }, uncordon)).toBe(true);

  const annotations = { first: 'value' };
  const annotate = buildPatchStep(node, [{ path: '/metadata/annotations', after: annotations }], { source: 'state' });
  const dryRunResult = { ...node, metadata: { ...metadata, annotations, managedFields: [{ manager: 'mendgate' }] } };
  expect(validateRollback(annotate, node, dryRunResult).ok).toBe(true);
});

const withPassword = 'proxy_pass http://app:hunter2hunter2@bookings:8080;';
test.each<[string, string, ...Edit[]]>([
  ['contains a credential', '066', ['ConfigMap/gateway-routes', '/data/routes.conf', withPassword]],
  ['does not allow expansion', '217', ['StorageClass', '/allowVolumeExpansion', false]],
  ['2Ti at most', '217', ['PersistentVolumeClaim', '/status/capacity/storage', '2Ti']],
  ['maxQuotaFactor', '267', ['Deployment/signaling', '/spec/replicas', 900]],
  ['needs a value', '134', ['IngressClass', '/metadata/name', 'public']],
  ['cannot move until', '145'],
  ['fits on no other node', '264', ['Pod/sfu', '/spec/nodeSelector', { disk: 'none' }]],
  ['PodDisruptionBudget', '264', ['PodDisruptionBudget', '/status/disruptionsAllowed', 0]],
])('offers no plan: %s', async (reason, number, ...edits) => {
  const { plans, unplanned } = await planIncident(number, ...edits);
  expect(plans).toEqual([]);
  expect(JSON.stringify(unplanned)).toContain(reason);
});

describe('a drain', async () => {
  const plan = await requirePlan('246');
  const policy = Policy.parse(readDefault('policy'));
  const decide = (changes: Partial<Policy>, rollbackPassed = true) => {
    const facts = buildPolicyFacts({
      plan,
      severity: 'low',
      dryRun: { ok: true, rollback: { ok: rollbackPassed } },
    });
    return evaluatePolicy({ ...policy, conditions: [], defaultBand: 'AUTO', ...changes }, facts, {
      document: 'policy',
      version: 0,
      sha256: '',
    });
  };

  test('needs an exemption, a working rollback of its cordon, and approval in any band', () => {
    expect(decide({}).verdict).toBe('needs_approval');
    expect(decide({ irreversible_actions: [] }).verdict).toBe('refuse');
    expect(decide({}, false).verdict).toBe('refuse');
  });

  test('is subject to the policy of every namespace that it evicts from', () => {
    const conditions = [{ id: 'front', band: 'REVIEW', when: "target.namespace == 'front'" }];
    expect(decide({ conditions, order: ['front'] }).band).toBe('REVIEW');
  });

  test.each<Partial<Guardrails>>([
    { maxEvictions: 4 },
    { protectedNamespaces: ['front'] },
    { protectedNamespaceExceptions: [] },
    { disabledActions: ['node.drain'] },
  ])('violates the guardrail %j', (limit) => {
    expect(checkGuardrails(plan, { ...Guardrails.parse(readDefault('guardrails')), ...limit }).ok).toBe(false);
  });
});
