// @module-tag slow
// A rollback runs unattended only while an owner declares its workload safe to roll back.
import { expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { redactionSecretName } from '../../../../src/contracts/deployment/clusters.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import { openResource } from '../../../../src/core/incidents/collect/readers.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import { recordChanges } from '../../../../src/core/steps/record-changes.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval, type TestUserName, tenant } from '../../../support/server/test-server.ts';

const cart = { cluster: 'demo', namespace: 'shop', kind: 'Deployment', name: 'cart', safeToRollBack: true };

/** Starts a server whose policy approves every plan that it may. */
const start = () =>
  startTestServer({
    scenario: 'demo-revision',
    config: (config) => ({ ...config, policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' } }),
  });

async function save(
  server: HttpTestServer,
  name: 'declarations' | 'workflow',
  changes: object,
  as: TestUserName = 'owner',
) {
  const { value, stamp } = await server.ports.settings.read(tenant, name);
  const headers = { 'if-match': `"${stamp.version}"` };
  return server.send('PUT', `/api/v1/settings/${name}`, { as, body: { ...value, ...changes }, headers });
}

const getPlans = async (server: HttpTestServer) =>
  (await loadIncidentDetails(server.ports.store, await server.incident())).proposals.map(({ plan }) => plan);

test('an undeclared rollback waits for one click, although a rule approves it', async () => {
  const server = await start();
  await save(server, 'declarations', { workloads: [{ ...cart, cluster: 'Demo' }] });
  const request = await server.openApprovalRequest();
  expect((await getPlans(server)).map((plan) => summarizeSafety(plan))).toMatchObject([
    { level: 'review', toReview: [expect.stringMatching(/^cart is not declared safe to roll back/)] },
  ]);
  expect(server.appliedCount()).toBe(0);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.untilApplied();
});

test('a declared rollback is routine, and runs unattended', async () => {
  const server = await start();
  await save(server, 'declarations', { workloads: [cart] });
  await server.deliver(server.alertPayload());
  await server.untilApplied();
  expect((await getPlans(server)).map((plan) => summarizeSafety(plan).level)).toEqual(['routine']);
});

test('removing the declaration stops a rollback that was approved automatically', async () => {
  const server = await start();
  const [from, to] = [300, 3600].map((seconds) => addSeconds(server.now(), seconds).slice(11, 16));
  await save(server, 'workflow', { windows: [{ days: [0, 1, 2, 3, 4, 5, 6], from, to }] });
  await save(server, 'declarations', { workloads: [cart] });
  await server.deliver(server.alertPayload());
  const decide = async () => {
    const [incident] = await server.incidents();
    return incident && (await loadIncidentDetails(server.ports.store, incident)).proposals[0]?.policy;
  };
  expect(await server.until('the decision', decide)).toMatchObject({ verdict: 'allow' });

  await save(server, 'declarations', { workloads: [] });
  await server.until('an approval request', () => findPendingApproval(server));
  expect(server.appliedCount()).toBe(0);
});

test('the plans for an AWS resource are checked with its declaration', async () => {
  const server = await start();
  const arn = 'arn:aws:lambda:eu-west-1:111122223333:function:api';
  await save(server, 'declarations', { awsResources: [{ arn, safeToRollBack: true }] });
  const resource = { kind: 'AWS::Lambda::Function', name: 'api', account: '111122223333', region: 'eu-west-1' };
  const options = { session: 'test', at: server.now(), clock: server.ports.clock };
  const target = await openResource(server.ports, { tenant, id: 'test', resource } as Incident, options);
  expect((await target.readLive([])).findDeclaration?.(resource)).toMatchObject({ safeToRollBack: true });
});

test('a second entry for a workload is refused, because it would not withdraw the first', async () => {
  const server = await start();
  const arn = 'arn:aws:lambda:eu-west-1:111122223333:function:api';
  for (const repeated of [
    { workloads: [cart, { ...cart, safeToRollBack: false }] },
    { awsResources: [{ arn, safeToRollBack: true }, { arn }] },
  ]) {
    const problem = expectProblem(await save(server, 'declarations', repeated), 400, 'InvalidInput');
    expect(JSON.stringify(problem)).toContain('only once');
  }
  expect((await save(server, 'declarations', { workloads: [cart, { ...cart, cluster: 'other' }] })).status).toBe(200);
});

test('only an owner declares, and an unknown cluster or workload is saved with a warning', async () => {
  // Only this scenario has a change history.
  const server = await startTestServer({
    scenario: 'demo-config',
    wrapPorts: (ports) => ({ ...ports, clusters: withRedactionKey(ports.clusters, ports.secrets) }),
  });
  await server.ports.secretWriter.put(redactionSecretName, 'key');
  expectProblem(await save(server, 'declarations', { workloads: [cart] }, 'ada'), 403, 'Forbidden');
  expectProblem(await save(server, 'declarations', { workloads: [{ ...cart, name: '*' }] }), 400, 'InvalidInput');
  await recordChanges.invoke(server.ports, { tenant });
  const workloads = [cart, { ...cart, cluster: 'Demo' }, { ...cart, name: 'crat' }];
  const awsResources = [{ arn: 'arn:aws:lambda:eu-west-1:111122223333:function:api', safeToRollBack: true }];
  expect((await save(server, 'declarations', { workloads, awsResources })).body).toMatchObject({
    version: 1,
    warnings: [
      'No cluster named Demo is connected.',
      expect.stringMatching(/not seen Deployment shop\/crat in demo or \S+ api in AWS 111122223333 eu-west-1,/),
    ],
  });
});
