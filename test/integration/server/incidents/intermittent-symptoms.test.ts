// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import {
  answerWith,
  buildFinding,
  hideCause,
  patchStep,
  scriptAgent,
  unknownError,
} from '../../../support/llm/agent-script.ts';
import { type Script, startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { createIntermittentFault } from '../../../support/server/intermittent.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { findEndedIncident, findPendingApproval } from '../../../support/server/test-server.ts';

/** Starts a server whose `cart` is healthy while `symptom.isQuiet` is set. With a script, only a model finds the cause. */
async function start(script?: Script) {
  const symptom = { isQuiet: false };
  const model = script && (await startScriptedServer(script));
  if (model) onTestFinished(model.close);
  const server = await startLifecycleServer({
    config(config) {
      config.recovery = { ...config.recovery, alertResolveSeconds: 300, checkIntervalSeconds: 30 };
      config.llm.tasks.triage.enabled = false;
      return config;
    },
    wrapPorts(ports) {
      const fault = createIntermittentFault(scenarios['demo-memory'], ports.clock, () => symptom.isQuiet);
      onTestFinished(fault.close);
      return {
        ...ports,
        ...(model && { llm: createLocalLlm(model.env) }),
        clusters: {
          async open(...args) {
            const cluster = await ports.clusters.open(...args);
            return args[1] === 'reader'
              ? fault.wrapReader(model ? hideCause(cluster, unknownError) : cluster)
              : cluster;
          },
        },
      };
    },
  });
  const waitForPlan = () => server.until('a plan', () => findPendingApproval(server));
  return {
    ...server,
    symptom,
    waitForPlan,
    getDetails: async () => IncidentDetails.parse(await server.get(`incidents/${(await server.incident()).id}`)),
    finish: () => server.until('the incident to end', () => findEndedIncident(server)),
    async approve({ isQuiet }: typeof symptom) {
      const request = await waitForPlan();
      symptom.isQuiet = isQuiet;
      await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
      const end = addSeconds(server.now(), 30);
      await server.until('the first checks', async () => server.now() >= end || undefined);
    },
  };
}

describe('a plan that is approved while its workload is healthy', () => {
  test.each([
    ['a rule', undefined],
    ['a model', scriptAgent([])],
  ])('runs when the problem shows again, if %s made it', async (_, script) => {
    const server = await start(script);
    await server.fire(cart);
    await server.approve({ isQuiet: true });
    expect([(await server.incident()).status, server.appliedCount()]).toEqual(['waiting', 0]);
    expect(JSON.stringify((await server.getDetails()).overview)).toContain('starts if it fails again');
    server.symptom.isQuiet = false;
    await server.untilApplied();
  });

  test('changes nothing and pages nobody if the alert only lags', async () => {
    const server = await start();
    await server.fire(cart);
    await server.approve({ isQuiet: true });
    await server.pass(200);
    await server.resolve(cart);
    await server.pass(200);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
    expect(server.announced()).not.toContain('Escalated');
    expect(server.appliedCount()).toBe(0);
  });

  test('is withdrawn if the workload stays healthy, and the incident is escalated until its alert resolves', async () => {
    const server = await start();
    await server.fire(cart);
    await server.approve({ isQuiet: true });
    expect(await server.finish()).toMatchObject({
      status: 'escalated',
      reason: expect.stringContaining('"KubePodCrashLooping" is firing'),
    });
    expect((await server.getDetails()).remediations).toMatchObject([{ outcome: 'withdrawn' }]);
    await server.resolve(cart);
    expect([(await server.incident()).status, server.appliedCount()]).toEqual(['closed', 0]);
  });

  test('waits for the stability window only, and closes the incident, if the alert never resolves', async () => {
    const server = await start();
    const body = { title: 'The cart fails', cluster: 'demo', namespace: 'shop', workload: 'cart' };
    await server.send('POST', '/api/v1/incidents', { as: 'bob', body });
    await server.approve({ isQuiet: true });
    expect(await server.incident()).toMatchObject({ status: 'waiting' });
    await server.pass(200);
    expect(await server.incident()).toMatchObject({ status: 'closed' });
  });
});

test('a value that an approver enters while the workload is healthy leads to a plan', async () => {
  const open = patchStep('Deployment/cart', { path: 'containers[app].resources.limits.memory', ask: true });
  const server = await start(scriptAgent([], (input) => answerWith(buildFinding(input, { plan: [open] }))));
  await server.fire(cart);
  const first = await server.waitForPlan();
  server.symptom.isQuiet = true;
  await server.send('POST', `/api/v1/approvals/${formatApprovalName(first)}/alternative`, {
    as: 'ada',
    body: { action: open.action, planHash: first.planHash, inputs: { value: '128Mi' } },
  });
  await server.pass(1);
  await server.pass(10);
  expect((await findPendingApproval(server))?.id ?? first.id).not.toBe(first.id);
});

test.each(['ingested', 'queued'])(
  'an alert that fires again and is %s just after the verification is investigated',
  async (state) => {
    const server = await start();
    await server.fire(cart);
    await server.approve({ isQuiet: false });
    await server.resolve(cart);
    const { id } = await server.incident();
    const hasEvent = async (name: string) => (await server.log(id)).some(({ event }) => event === name);
    while (!(await hasEvent('verification_completed'))) await (server.worker.due()[0]?.run() ?? server.advance(5));
    await server.enqueue(cart);
    server.advance(1);
    const listJobs = () => server.worker.due().filter(({ name }) => (name === 'alert') === (state === 'ingested'));
    for (let [job] = listJobs(); job; [job] = listJobs()) await job.run();
    await server.drain();
    expect(await server.incident()).toMatchObject({ investigation: { number: 2 } });
  },
);
