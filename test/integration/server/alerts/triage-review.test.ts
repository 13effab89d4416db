import { expect, test } from 'vitest';
import { CreateIncidentResponse } from '../../../../src/contracts/api/incidents.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';

test('only an owner can select a band that skips approval, and both bands are logged', async () => {
  const server = await startReviewServer();
  const { incident } = await server.openApprovalRequest();
  const path = `incidents/${incident}/feedback`;
  expectProblem(await server.post(path, { triage: {}, band: 'AUTO' }), 403, 'Forbidden');
  expectProblem(await server.post(path, { triage: {}, band: 'constructor' }, 'owner'), 400, 'InvalidInput');
  await server.post(path, { triage: { severity: 'low' }, band: 'AUTO' }, 'owner');
  await server.untilApplied();
  expect((await server.log(incident)).find(({ event }) => event === 'band_overridden')).toMatchObject({
    actor: { id: 'owner' },
    detail: { before: 'REVIEW', after: 'AUTO' },
  });
});

test('an override does not replace a quorum, and ends with its investigation', async () => {
  const server = await startReviewServer({ approvals: { low: 2, medium: 2, high: 2, critical: 2 } });
  const { incident } = await server.openApprovalRequest();
  await server.post(`incidents/${incident}/feedback`, { triage: {}, band: 'AUTO' }, 'owner');
  expect(await server.nextRequest()).toMatchObject({ requiredApprovals: 2, approvals: [] });
  expect((await server.command(incident, 'investigate')).body).not.toHaveProperty('bandOverride');
});

test('a caller can wait for triage alone, then request the plan', async () => {
  let pass = async (_seconds: number) => {};
  const server = await startReviewServer(
    {},
    { wrapPorts: (ports) => ({ ...ports, timer: { sleep: (seconds) => pass(seconds) } }) },
  );
  pass = server.pass;
  const alert = { title: 'Cart is down', cluster: 'demo', namespace: 'shop', workload: 'cart' };
  const response = await server.post('incidents?wait=10', { ...alert, triageOnly: true });
  const { incident, result } = CreateIncidentResponse.parse(response.body);
  expect(response.status).toBe(200);
  expect(result).toMatchObject({ incident: { triage: { actionable: true } }, plans: [] });
  expect(await server.incident()).toEqual(result?.incident);
  await server.post(`incidents/${incident}/actions`, { name: 'review_triage', feedback: { triage: {} } });
  expect((await server.post('incidents?wait=10', alert)).body).toMatchObject({
    incident,
    result: { plans: [{ title: expect.stringContaining('memory') }] },
  });
});
