import { describe, expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { buildAppTemplate, scenarios } from '../../../../src/adapters/demo/index.ts';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals, type PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  addPreparation,
  allowPreparation,
  type StepEditor,
  withExecutor,
  withSteps,
} from '../../../support/server/plans.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const decide = (server: HttpTestServer, request: PendingRequest, verdict = 'approved') =>
  server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash, confirm: true } });
const nextRequest = (server: HttpTestServer) => server.until('a request', () => findPendingApproval(server));
const finish = (server: HttpTestServer) => server.until('the end', () => findEndedIncident(server));
const listWrites = ({ demo }: HttpTestServer) =>
  demo
    .calls()
    .flatMap(({ outcome, manager, verb, ref }) =>
      outcome === 'applied' && manager !== 'kubectl' ? `${verb} ${ref.kind}` : [],
    );
const kubectl = { dryRun: false, manager: 'kubectl' };
/** Each check of a recovery reads the cluster, and these tests assert only its result. */
const checkRarely = (config: DefaultConfig): DefaultConfig => ({
  ...allowPreparation(config),
  recovery: { ...config.recovery, checkIntervalSeconds: 60 },
});

async function approvePlan(edit: StepEditor, executor: (cluster: Cluster) => Partial<Cluster> = () => ({})) {
  const server = await startTestServer({
    config: checkRarely,
    usersWithEmail: ['bob'],
    wrapPorts: (ports) => withSteps(withExecutor(ports, executor), edit),
  });
  await decide(server, await server.openApprovalRequest());
  return server;
}

describe('a plan with several steps', () => {
  test('warns of the irreversible step, waits while its eviction is blocked, and runs in order', async () => {
    let attempts = 0;
    const server = await approvePlan(addPreparation, (cluster) => ({
      evict: async (...args) => (++attempts < 4 ? { blocked: 'disruption budget' } : cluster.evict(...args)),
    }));
    expect(server.mailbox[0]?.text).toContain('3. Evict a pod (CANNOT BE UNDONE)');
    expect(await finish(server)).toMatchObject({ status: 'recovered' });
    expect(listWrites(server)).toEqual(['create Service', 'patch Service', 'evict Pod', 'patch Deployment']);
  });

  test('rolls back in reverse order if an eviction stays blocked', async () => {
    const server = await approvePlan(addPreparation, () => ({ evict: async () => ({ blocked: 'disruption budget' }) }));
    expect((await finish(server)).reason).toMatch(
      /step 3 .* timed out .*evicted 0 of 1 pods.*disruption budget\. The plan was rolled back/,
    );
    expect(listWrites(server)).toEqual([
      'create Service',
      'patch Service',
      'patch Service',
      'delete Service',
      'delete EndpointSlice',
    ]);
  });

  test('rolls back a restart after the change that it loads', async () => {
    const markPatches: StepEditor = async (...args) =>
      (await addPreparation(...args)).map((step) => ({ ...step, rollBackLast: step.type === 'kubernetes.patch' }));
    const server = await approvePlan(markPatches, () => ({
      evict: () => Promise.reject(new MendgateError('Unprocessable', 'denied by a webhook', 'Change the policy.')),
    }));
    await finish(server);
    expect(listWrites(server)).toEqual([
      'create Service',
      'patch Service',
      'delete Service',
      'delete EndpointSlice',
      'patch Service',
    ]);
  });

  test('keeps and reports a created object that someone has edited', async () => {
    const server = await approvePlan(addPreparation, (cluster) => ({
      async evict() {
        const ref = { kind: 'Service', namespace: 'shop', name: 'extra' } as const;
        await cluster.patch(ref, [{ op: 'replace', path: '/spec/ports/0/port', value: 81 }], kubectl);
        throw new MendgateError('Unprocessable', 'denied by a webhook', 'Change the policy.');
      },
    }));
    expect((await finish(server)).reason).toMatch(
      /denied by a webhook\. Rollback failed.*Still in effect: "Create Service extra"\.$/,
    );
  });

  test('stops between steps when the kill switch is turned on', async () => {
    const server = await approvePlan(addPreparation);
    await server.drain();
    expect((await server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped: true } })).status).toBe(
      200,
    );
    const writes = listWrites(server);
    expect((await finish(server)).reason).toMatch(/kill switch was turned on.*Nobody answered.*"Evict a pod"/);
    expect(listWrites(server)).toEqual(writes);
  });
});

test.each([
  ['approved', /no unusual failures/, 1],
  ['rejected', /rolled back\. That did not restore the service/, 2],
  ['ignored', /Nobody answered.*Still in effect/, 1],
])('asks instead of repeating a non-idempotent step whose response was lost: %s', async (answer, reason, writes) => {
  let calls = 0;
  const server = await approvePlan(
    async (steps) => steps.map((step) => ({ ...step, idempotent: false })),
    (cluster) => ({
      async patch(...args) {
        const result = await cluster.patch(...args);
        if (++calls === 1) throw new MendgateError('Unavailable', 'connection reset', 'Try again.');
        return result;
      },
    }),
  );
  const request = await nextRequest(server);
  expect(server.mailbox.at(-1)?.text).toContain('did it take effect?');
  if (answer !== 'ignored') await decide(server, request, answer);
  expect((await finish(server)).reason).toMatch(reason);
  expect(calls).toBe(writes);
});

test('leaves a rollout that does not end to a human', { tags: ['slow'] }, async () => {
  const server = await approvePlan(async (steps) => steps);
  await server.drain();
  const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
  await server.demo.cluster('executor').patch(cart, [{ op: 'replace', path: '/spec/replicas', value: 1 }], kubectl);
  const { body } = await server.send('GET', `/api/v1/incidents/${(await finish(server)).id}`, { as: 'ada' });
  expect(IncidentDetails.parse(body).remediations[0]?.reason).toMatch(/^Still failing: .*scaled down.*Still in effect/);
  expect(listWrites(server)).toHaveLength(1);
});

test.each([
  [true, 'recovered'],
  [false, 'escalated'],
])(
  'waits for the alert and never rolls back because of it (resolves: %s)',
  { tags: ['slow'] },
  async (resolves, status) => {
    const server = await startTestServer({
      config: (config) => ({
        ...config,
        recovery: { ...config.recovery, checkIntervalSeconds: 60, alertResolveSeconds: 180 },
      }),
    });
    const alert = server.alertPayload();
    const request = await server.openApprovalRequest();
    await decide(server, request);
    await server.until('a stable workload', async () => {
      const { bytes } = await server.send('GET', `/api/v1/incidents/${request.incident}`, { as: 'ada' });
      return /No verdict yet: the alert .* is still firing in Prometheus Alertmanager/.test(`${bytes}`) || undefined;
    });
    if (resolves) await server.deliver(resolvePayload(alert, server.now()));
    expect(await finish(server)).toMatchObject({ status });
    expect(listWrites(server)).toHaveLength(1);
  },
);

test('two plans that change the same object run one after the other', { tags: ['slow'] }, async () => {
  const labelSearch: StepEditor = async (steps, cluster) => {
    const search = await cluster.get({ kind: 'Service', namespace: 'shop', name: 'search' });
    const change =
      steps[0]?.ref.namespace === 'shop'
        ? { path: '/metadata/labels/tier', after: 'front' }
        : { path: '/spec/ports/0/name', before: 'http', after: 'web' };
    return search === undefined ? [] : [...steps, buildPatchStep(search, [change], { source: 'state' })];
  };
  const server = await startTestServer({ config: checkRarely, wrapPorts: (ports) => withSteps(ports, labelSearch) });
  const other = { ...scenarios['demo-memory'], namespace: 'outlet' };
  server.demo.seed(other);
  await server.deliver(server.demo.buildAlert(other, server.now()));
  await server.openApprovalRequest();
  for (const request of await listPendingApprovals(server.ports.store, tenant)) await decide(server, request);
  await server.until(
    'both',
    async () => (await server.incidents()).every(({ status }) => status === 'recovered') || undefined,
  );
  const events = server.published.map(({ event }) => event);
  expect(events).toContain('execution_blocked');
  expect(events.lastIndexOf('execution_started')).toBeGreaterThan(events.indexOf('remediation_closed'));
});

test('asks for a value, asks again if it is rejected, and needs approval of the completed plan', {
  tags: ['slow'],
}, async () => {
  const server = await startTestServer({
    scenario: 'demo-image',
    config: (config) => ({
      ...allowPreparation(config),
      policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' },
    }),
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        async open(id, identity) {
          const cluster = await ports.clusters.open(id, identity);
          const deny = () => Promise.reject(new MendgateError('Unprocessable', 'untrusted registry', 'Use another.'));
          return {
            ...cluster,
            create: (pod, options) => (JSON.stringify(pod).includes('evil') ? deny() : cluster.create(pod, options)),
          };
        },
      },
    }),
  });
  const image = 'registry.example/shop/checkout:2';
  const revisions = [{ secondsAgo: 900, template: buildAppTemplate('checkout') }];
  server.demo.seed({
    namespace: 'shop',
    workloads: [{ name: 'checkout', replicas: 1, revisions, requirements: { validImages: [image] } }],
  });
  let request = await server.openApprovalRequest();
  const getPath = () => `/api/v1/approvals/${formatApprovalName(request)}`;
  const supply = (inputs: object) =>
    server.send('POST', `${getPath()}/alternative`, {
      as: 'ada',
      body: { action: 'workload.set-image', planHash: request.planHash, inputs },
    });
  const supplyAndReview = async (value: string) => {
    server.advance(5);
    expect((await supply({ image: value })).status).toBe(200);
    request = await nextRequest(server);
    return ApprovalDetails.parse((await server.send('GET', getPath(), { as: 'ada' })).body);
  };
  expectProblem(await decide(server, request), 409, 'Conflict');
  for (const inputs of [{}, { image, container: 'other' }, { image: 'postgres://app:Zx81kQp2vB@db/orders' }])
    expectProblem(await supply(inputs), 400, 'InvalidInput');
  expect((await supplyAndReview('two words')).inputError).toContain('image');
  expect((await supplyAndReview('evil.example/x:1')).inputError).toContain('untrusted registry');

  const { planHash } = request;
  expect(await supplyAndReview(image)).toMatchObject({
    dryRun: { ok: true },
    plan: { diff: expect.stringContaining(image) },
  });
  expectProblem(await decide(server, { ...request, planHash }), 412, 'PreconditionFailed');
  expect(listWrites(server)).toEqual([]);
  await decide(server, request);
  expect(await finish(server)).toMatchObject({ status: 'looks_healthy' });
});

test.each([
  ['no longer shows the cause', () => ''],
  ['names another variable', (log: string) => log.replaceAll('TAX_REGION', 'TAX_RATE')],
])('keeps an entered value if the log %s when the plan is rebuilt', { tags: ['slow'] }, async (_name, rewrite) => {
  let isRewritten = false;
  const server = await startTestServer({
    scenario: 'demo-input',
    config: allowPreparation,
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        async open(id, identity) {
          const cluster = await ports.clusters.open(id, identity);
          if (!isRewritten) return cluster;
          return { ...cluster, logs: (request) => cluster.logs(request).then((log) => log && rewrite(log)) };
        },
      },
    }),
  });
  const asking = await server.openApprovalRequest();
  isRewritten = true;
  server.advance(5);
  await server.send('POST', `/api/v1/approvals/${formatApprovalName(asking)}/alternative`, {
    as: 'ada',
    body: { action: 'workload.set-env', planHash: asking.planHash, inputs: { value: 'eu' } },
  });
  const request = await nextRequest(server);
  const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
  expect(ApprovalDetails.parse(body).plan.action.params).toMatchObject({ name: 'TAX_REGION', value: 'eu' });
  isRewritten = false;
  await decide(server, request);
  await server.untilApplied();
});
