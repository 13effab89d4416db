// @module-tag slow

import { describe, expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import { redactionSecretName } from '../../../../src/contracts/deployment/clusters.ts';
import type { Control } from '../../../../src/contracts/incidents/control.ts';
import type { ObjectRef } from '../../../../src/contracts/kubernetes/core.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import { readDecision } from '../../../../src/core/steps/read-decision.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { addPreparation, allowPreparation, breakWeb, withSteps } from '../../../support/server/plans.ts';
import { findPendingApproval, type TestServerOptions, type TestUserName } from '../../../support/server/test-server.ts';
import { propose } from '../../../support/submitted-plans.ts';

const deployment = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
const limitPath = '/spec/template/spec/containers/0/resources/limits/memory';

const withHistory: TestServerOptions = {
  wrapPorts: (ports) => ({ ...ports, clusters: withRedactionKey(ports.clusters, ports.secrets) }),
};

/** Starts a server with one incident: that of `cart`, which has not been investigated yet, or a demo outage. */
async function start(options: TestServerOptions = {}, outage?: 'config' | 'leak' | 'traffic') {
  const server = await startLifecycleServer(options);
  await server.ports.secretWriter.put(redactionSecretName, 'key');
  await (outage ? server.monitor.start(outage) : server.open(cart));
  if (outage) await server.until('an incident', async () => (await server.incidents())[0]);
  const { id } = await server.incident();
  const details = async () => IncidentDetails.parse(await server.get(`incidents/${id}`));
  const pending = () => server.until('an approval request', () => findPendingApproval(server));
  return {
    ...server,
    id,
    details,
    pending,
    read: (ref: ObjectRef = deployment) => server.demo.cluster('reader').get(ref),
    edit: (path: string, value: Json, ref: ObjectRef = deployment) =>
      server.demo.cluster('executor').patch(ref, [{ op: 'add', path, value }], { dryRun: false, manager: 'kubectl' }),
    setKillSwitch: (stopped: boolean) => server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped } }),
    ask(type: Control['type'], fields = {}, as: TestUserName = 'bob') {
      server.advance(1);
      const path =
        type === 'undo' || type === 'plan' ? `proposals/incidents/${id}` : `incidents/${id}/stop-verification`;
      return server.send('POST', `/api/v1/${path}`, { as, body: { type, ...fields } });
    },
    async approve() {
      const request = await pending();
      server.advance(1);
      for (const as of (['ada', 'bob'] as const).slice(0, request.requiredApprovals))
        expect(
          (
            await server.decide(request, {
              as,
              body: { verdict: 'approved', planHash: request.planHash, confirm: true },
            })
          ).status,
        ).toBe(200);
      await server.drain();
    },
    findUndo: async () => (await details()).proposals.find(({ plan }) => plan.action.id === 'fix.undo'),
  };
}

/** Starts a server whose incident has recovered. */
async function recover(options?: TestServerOptions) {
  const server = await start(options);
  await server.approve();
  await server.reach('recovered');
  return server;
}

describe('during verification', () => {
  test('an approver rolls a plan back within seconds, however long the next check is away', async () => {
    const server = await start({
      config: (config) => ({ ...config, recovery: { ...config.recovery, stabilityWindowSeconds: 600 } }),
    });
    const before = await server.read();
    expectProblem(await server.ask('roll_back'), 409, 'Conflict');
    await server.approve();
    await server.until(
      'healthy pods',
      async () => (await server.details()).overview.next.text.match(/Nothing has failed so far/) ?? undefined,
    );
    expect((await server.command(server.id, 'close')).body.hint).toContain('Roll back now');
    expectProblem(await server.ask('roll_back', {}, 'vera'), 403, 'Forbidden');
    expectProblem(await server.ask('undo'), 409, 'Conflict');

    expect((await server.ask('roll_back', { reason: 'too costly' })).status).toBe(202);
    const askedAt = server.now();
    expectProblem(await server.ask('keep'), 409, 'Conflict');
    await server.until('the rollback', async () => server.appliedCount() === 2 || undefined);
    expect(secondsBetween(askedAt, server.now())).toBeLessThanOrEqual(10);
    await server.reach('escalated');
    expect((await server.read())?.spec).toEqual(before?.spec);
    expect(await server.details()).toMatchObject({
      remediations: [{ outcome: 'rolled_back' }],
      overview: {
        done: [expect.stringMatching(/chosen by bob: too costly\. It was rolled back\. That made things worse\./)],
        next: {
          text: expect.stringContaining('The fix is no longer in effect.'),
          commands: expect.arrayContaining([`mendgate incidents investigate ${server.id}`]),
        },
      },
      controls: [],
    });
    expect((await server.log(server.id)).find(({ event }) => event === 'rollback_requested')?.actor.id).toBe('bob');
  });

  test.each([
    ['without a history', {}],
    ['between two reads of the history', withHistory],
  ])('a rollback %s is not blamed', async (_, options) => {
    const server = await start(options);
    await server.pending();
    await server.edit('/metadata/labels/team', 'blue');
    await server.approve();
    await server.ask('roll_back');
    await server.reach('escalated');
    await server.pass(180);
    await server.command(server.id, 'investigate');
    await server.pending();
    const { findings } = await server.details();
    expect(findings.flatMap(({ analysis }) => analysis.suspects ?? [])).toEqual([]);
  });

  test('the kill switch allows keeping a plan but no rollback, and a kept plan stays open without credit', async () => {
    const server = await start();
    await server.approve();
    await server.setKillSwitch(true);
    expect(expectProblem(await server.ask('roll_back'), 409, 'Conflict').detail).toContain('kill switch');
    await server.resolve(cart);
    await server.ask('keep', { reason: 'good enough' });
    await server.reach('escalated');
    await server.pass(600);
    expect(await server.details()).toMatchObject({
      overview: { label: 'Not verified', done: [expect.stringContaining('chosen by bob: good enough')] },
      episodes: [{ outcome: 'unknown' }],
      controls: [{ type: 'undo' }],
    });
    expect(server.appliedCount()).toBe(1);
  });

  test('nothing is offered while the rollback of a failed fix waits for a confirmation', async () => {
    const server = await start({ wrapPorts: (ports) => withSteps(ports, breakWeb) });
    await server.approve();
    await server.setKillSwitch(true);
    expect((await server.pending()).confirmation?.message).toContain('The rollback is paused');
    expect((await server.details()).controls).toEqual([]);
  });

  test('a request from before an emergency stop must be confirmed', async () => {
    const server = await start();
    await server.approve();
    await server.ask('roll_back');
    await server.setKillSwitch(true);
    await server.setKillSwitch(false);
    expect((await server.pending()).confirmation?.message).toContain('kill switch');
    expect(server.appliedCount()).toBe(1);
  });

  test('a plan that only waits for its alert lets another run, and its rollback then asks and waits for the lock', async () => {
    const server = await start({
      config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900 } }),
    });
    await server.approve();
    const body = {
      cluster: 'demo',
      namespace: 'shop',
      proposals: [propose('workload.scale', 'cart', { replicas: 4 })],
    };
    await server.until('the wait', async () =>
      Object.values((await server.details()).verifications ?? {}).find(({ reason }) => reason === 'alert'),
    );
    const other = String((await server.send('POST', '/api/v1/proposals', { as: 'owner', body })).body.incident);
    await server.approve();
    expect(server.appliedCount()).toBe(2);

    await server.ask('roll_back');
    expect((await server.pending()).confirmation?.message).toContain('another plan has since run on Deployment cart');
    await server.approve();
    expect(server.appliedCount()).toBe(2);
    await server.until('the rollback', async () => server.appliedCount() === 3 || undefined);
    expect((await server.log(other)).map(({ event }) => event)).toContain('remediation_closed');
  });
});

test('a fix that is not verified is taken back by an undo, which its one notification offers', async () => {
  let isDown = false;
  const outage = new MendgateError('Unavailable', 'the cluster does not answer', 'Try again.');
  const server = await start({
    wrapPorts: (ports) => ({
      ...ports,
      clusters: { open: (...args) => (isDown ? Promise.reject(outage) : ports.clusters.open(...args)) },
    }),
  });
  const before = await server.read();
  await server.approve();
  isDown = true;
  await server.reach('escalated');
  await server.pass(300);
  expect(server.mailbox.filter(({ text }) => /choose\s+"Undo\s+this\s+fix"/.test(text))).toHaveLength(1);
  expect((await server.details()).controls).toMatchObject([{ type: 'undo' }]);
  expectProblem(await server.ask('roll_back'), 409, 'Conflict');

  isDown = false;
  expect((await server.ask('undo')).status).toBe(202);
  await server.approve();
  expect((await server.reach('escalated')).reason).toContain('The fix was undone.');
  expect((await server.read())?.spec).toEqual(before?.spec);
});

describe('an undo', () => {
  test('needs approval, outlasts resolved alerts, runs once, and is neither a recovery nor learned', async () => {
    const server = await start();
    const before = await server.read();
    await server.approve();
    await server.reach('recovered');
    expect((await server.ask('undo', { reason: 'too costly' })).status).toBe(202);
    const { code } = await server.pending();
    expect(await server.findUndo()).toMatchObject({
      plan: { rootCause: expect.stringMatching(/^bob asked to undo .*"too costly"/) },
      policy: { grounds: { type: 'undo' } },
    });
    await server.resolve(cart);
    await server.pass(120);
    expect(expectProblem(await server.ask('undo'), 409, 'Conflict').detail).toContain(`request ${code}`);
    expect(server.appliedCount()).toBe(1);

    await server.approve();
    expect((await server.reach('escalated')).reason).toContain('The service is failing again without the fix.');
    await server.pass(3600);
    expect((await server.read())?.spec).toEqual(before?.spec);
    expect(await server.details()).toMatchObject({
      incident: { status: 'escalated' },
      episodes: [{ outcome: 'success' }],
      controls: [],
    });
    expectProblem(await server.ask('undo'), 409, 'Conflict');
  });

  test('of extra replicas escalates the incident if they were still needed', async () => {
    const server = await start({}, 'traffic');
    await server.approve();
    await server.until('recovery', async () => {
      await server.monitor.evaluate();
      return (await server.incidents()).find(({ status }) => status === 'recovered');
    });
    await server.ask('undo');
    await server.approve();
    await server.reach('escalated');
    expect(await server.details()).toMatchObject({
      overview: { done: [expect.anything(), expect.stringMatching(/^Applied "Undo: Scale cart.*is failing again/)] },
      controls: [],
    });
  });

  test.each(['rejected', 'expired'])('that is %s leaves the incident as it was', async (result) => {
    const server = await recover();
    await server.resolve(cart);
    const { incident, overview } = await server.details();
    await server.ask('undo');
    const request = await server.pending();
    if (result === 'expired') await server.pass(secondsBetween(server.now(), request.expiresAt) + 1);
    else await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash } });
    await server.reach('recovered');
    expect(await server.details()).toMatchObject({
      incident: { reason: incident.reason, closedAt: incident.closedAt },
      overview: { ...overview, done: [...overview.done, expect.stringContaining(result)] },
      controls: [{ type: 'undo' }],
    });
  });

  test('is not offered again until its rejection has been processed', async () => {
    const server = await recover();
    await server.ask('undo');
    const request = await server.pending();
    const { tenant, incident, remediation, planHash } = request;
    await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash } });
    await readDecision.run(server.ports, { tenant, incident, remediation, execution: 'test', now: server.now() });
    expectProblem(await server.ask('undo'), 409, 'Conflict');
    expect((await server.details()).controls).toEqual([]);
  });

  test('is not offered during an investigation', async () => {
    const server = await recover();
    await server.send('POST', `/api/v1/incidents/${server.id}/commands`, {
      as: 'ada',
      body: { command: 'investigate' },
    });
    expectProblem(await server.ask('undo'), 409, 'Conflict');
    expect((await server.details()).controls).toEqual([]);
  });

  test('that is rejected does not hide an alert that fired meanwhile', async () => {
    const server = await recover();
    await server.resolve(cart);
    await server.ask('undo');
    const request = await server.pending();
    await server.fire(cart);
    await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash } });
    await server.pass(60);
    expect((await server.log(server.id)).map(({ event }) => event)).toContain('investigation_restarted');
  });

  test('keeps an edit that was made before its approval or its request', async () => {
    const server = await recover();
    await server.resolve(cart);
    await server.ask('undo');
    await server.pending();
    await server.edit(limitPath, '1Gi');
    await server.approve();
    await server.pass(600);
    const { overview } = await server.details();
    expect(overview).toMatchObject({ state: 'escalated', label: 'Undo failed' });
    expect(overview.done.at(-1)).toContain('Deployment cart was edited after the fix');
    expect(expectProblem(await server.ask('undo'), 422, 'Unprocessable').detail).toContain('edited after the fix');
    expect(JSON.stringify(await server.read())).toContain('1Gi');
  });

  test('names an irreversible step, and keeps a created object that was edited', async () => {
    const server = await recover({ config: allowPreparation, wrapPorts: (ports) => withSteps(ports, addPreparation) });
    await server.ask('undo');
    await server.pending();
    expect((await server.findUndo())?.plan.solution).toContain('cannot undo "Evict a pod"');
    const service = { kind: 'Service', namespace: 'shop', name: 'extra' } as const;
    await server.edit('/spec/selector/app', 'cart', service);
    await server.approve();
    expect((await server.reach('escalated')).reason).toContain('another client modified Service extra');
    expect(await server.read(service)).toBeDefined();
  });

  test('restores a ConfigMap before it restarts the consumers, and no other plan is offered meanwhile', async () => {
    const server = await start(withHistory, 'config');
    await server.pending();
    const [fix] = (await server.details()).proposals;
    const configMaps = async () =>
      (await server.demo.cluster('reader').list('ConfigMap', 'shop-config')).map(({ data }) => data);
    const before = await configMaps();
    await server.approve();
    expect((await server.details()).controls).toMatchObject([{ type: 'roll_back' }, { type: 'keep' }]);
    await server.reach('looks_healthy');
    expect(await configMaps()).not.toEqual(before);
    await server.ask('undo', { id: fix?.id });
    await server.pending();
    expect((await server.details()).controls).toEqual([]);
    await server.approve();
    await server.reach('escalated');
    expect((await server.findUndo())?.plan.steps.map(({ ref }) => ref.kind)).toEqual(['ConfigMap', 'Deployment']);
    expect(await configMaps()).toEqual(before);
  });

  test('goes through Git for an object that Argo CD manages', async () => {
    const server = await start();
    await server.edit('/metadata/annotations/argocd.argoproj.io~1tracking-id', 'shop:apps/Deployment:shop/cart');
    expect((await server.pending()).kind).toBe('suggestion');
    await server.edit(limitPath, '128Mi');
    await server.reach('recovered');
    await server.ask('undo');
    const { id } = await server.pending();
    expect((await server.findUndo())?.plan.steps).toMatchObject([{ type: 'git.change', byUser: {} }]);
    await server.resolve(cart);
    await server.pass(600);
    expect(await findPendingApproval(server)).toMatchObject({ id, kind: 'suggestion' });
    await server.edit(limitPath, '64Mi');
    expect((await server.reach('escalated')).reason).toContain('The fix was undone');
  });
});

test('a change that is only context is planned on request, in place of the pending plan', async () => {
  const server = await start(withHistory, 'config');
  const first = await server.pending();
  const { controls = [], overview } = await server.details();
  expect(controls).toMatchObject([{ type: 'plan', title: expect.stringContaining('Undo the release') }]);
  const undo = { id: controls[0]?.id };
  expectProblem(await server.ask('plan', { params: {} }), 400, 'InvalidInput');
  expectProblem(await server.ask('plan', { id: 'unknown' }), 409, 'Conflict');
  expect((await server.ask('plan', undo)).status).toBe(202);
  await server.pending();
  expect((await server.details()).overview.why).toBe(overview.why);
  expectProblem(await server.ask('plan', undo), 409, 'Conflict');
  expect((await server.details()).proposals.find(({ id }) => id === first.proposal)?.status).toBe('withdrawn');
  const readCheckout = async () =>
    JSON.stringify((await server.read({ ...deployment, namespace: 'shop-config', name: 'checkout' }))?.spec);
  expect(await readCheckout()).toContain('1.4.3');
  await server.approve();
  expect(await readCheckout()).not.toContain('1.4.3');

  // Only pods from before the faulty edit remain, so its revert stays on offer.
  await server.reach('looks_healthy');
  expect((await server.details()).overview.label).toBe('Mitigated');
  expect((await server.ask('plan')).status).toBe(202);
  await server.approve();
  await server.reach('looks_healthy');
  expect((await server.details()).overview.label).toBe('Looks healthy');
  expect(JSON.stringify(await server.demo.cluster('reader').list('ConfigMap', 'shop-config'))).not.toContain('captrue');
});

test('with a read-only connection, the fix is suggested with the grant that it lacks', async () => {
  const denial = new MendgateError('Forbidden', 'cluster demo: no dry-run identity is configured', 'Add it.');
  const server = await start({
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        open: (id, identity) => (identity === 'reader' ? ports.clusters.open(id, identity) : Promise.reject(denial)),
      },
    }),
  });
  expect((await server.until('a suggestion', () => findPendingApproval(server))).kind).toBe('suggestion');
  const [proposal] = (await server.details()).proposals;
  expect(proposal?.dryRun?.missingGrants).toContain('"--allow workloads=shop"');
});
