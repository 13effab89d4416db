// @module-tag slow
// A user changes the target of a suggested plan, and its symptoms still show when Mendgate plans again.
import { expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { isHealthyAgain } from '../../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { breakWeb, withSteps } from '../../../support/server/plans.ts';
import {
  pass,
  type ReleasedResource,
  startFunction,
  startService,
  startTable,
  startWorkload,
} from '../../../support/server/released-resources.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';
import { inAssistantMode, startUserStepServer } from '../../../support/server/user-steps.ts';

async function suggestFix(resource: ReleasedResource) {
  const { server } = resource;
  const { value, stamp } = await server.ports.settings.read(tenant, 'autonomy');
  const headers = { 'if-match': `"${stamp.version}"` };
  await server.send('PUT', '/api/v1/settings/autonomy', {
    as: 'owner',
    body: { ...value, mode: 'assistant' },
    headers,
  });
  await pass(resource, 20);
  resource.release('first');
  await pass(resource, 3);
  await resource.setAlert(true);
  const request = await server.until('a suggestion', () => findPendingApproval(server));
  expect(request.kind).toBe('suggestion');
  return request;
}

const listEvents = ({ server }: ReleasedResource, name: string) =>
  server.published.filter(({ event }) => event === name);

const untilNextRequest = ({ server }: ReleasedResource, previous: PendingRequest) =>
  server.until('the next suggestion', async () => {
    const request = await findPendingApproval(server);
    return request?.id === previous.id ? undefined : request;
  });

const resources = {
  'a function': () => startFunction(),
  'an ECS service': () => startService(),
  'a table': () => startTable(),
  'a Deployment': () => startWorkload('Deployment'),
};

test.for(['a function', 'an ECS service', 'a table', 'a Deployment'] as const)(
  'the suggested fix of %s is verified and credited if it arrives just after its withdrawal',
  async (name) => {
    const resource = await resources[name]();
    const { server } = resource;
    const request = await suggestFix(resource);
    const body = { planHash: request.planHash };
    await server.send('POST', `/api/v1/approvals/${formatApprovalName(request)}/report`, { as: 'ada', body });
    await server.until('the withdrawal', async () => listEvents(resource, 'plan_invalidated')[0]);
    resource.release();
    await pass(resource, 2);
    await resource.setAlert(false);

    const { status, reason } = await server.until('the end', () => findEndedIncident(server));
    expect(isHealthyAgain(status), reason).toBe(true);
    expect(reason).not.toContain('for another reason');
    expect([listEvents(resource, 'approval_requested').length, listEvents(resource, 'incident_escalated')]).toEqual([
      1,
      [],
    ]);
  },
);

test.for(['a function', 'a table', 'a Deployment'] as const)(
  'another faulty value in place of the suggested fix of %s gets a verdict, and then a plan of its own',
  async (name) => {
    const resource = await resources[name]();
    const first = await suggestFix(resource);
    resource.release('second');
    await untilNextRequest(resource, first);
    expect(listEvents(resource, 'verification_completed')).toMatchObject([{ detail: { verdict: 'still_failing' } }]);
    expect(listEvents(resource, 'incident_escalated')).toEqual([]);
  },
);

test('a series of faulty values reaches the limit of attempts', async () => {
  const resource = await startTable();
  const { server } = resource;
  const { maxAttempts } = (await server.ports.settings.read(tenant, 'workflow')).value;
  let request = await suggestFix(resource);
  for (let attempt = 1; attempt < maxAttempts; attempt++) {
    resource.release(attempt % 2 ? 'second' : 'first');
    request = await untilNextRequest(resource, request);
  }
  resource.release(maxAttempts % 2 ? 'second' : 'first');
  expect((await server.until('the end', () => findEndedIncident(server))).status).toBe('escalated');
  expect(listEvents(resource, 'approval_requested')).toHaveLength(maxAttempts);
});

test('a report does not stand in for a late fix if the last read of its target fails', async () => {
  let isDown = false;
  const timeOut = () => Promise.reject(new MendgateError('Unavailable', 'the request timed out', 'Try again.'));
  const server = await startUserStepServer({
    config: inAssistantMode,
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        open: async (...args) => ({ ...(await ports.clusters.open(...args)), ...(isDown && { get: timeOut }) }),
      },
    }),
  });
  const request = await server.openApprovalRequest();
  await server.report(request, 'ada');
  await server.until('the withdrawal', async () => server.listEvents('plan_invalidated')[0]);
  isDown = true;
  const count = server.published.length;
  await server.until('the next decision', async () =>
    server.published.slice(count).find(({ event }) => event.startsWith('plan_')),
  );
  isDown = false;
  expect((await server.untilNextRequest(request)).kind).toBe('suggestion');
  expect(server.listEvents('verification_completed')).toEqual([]);
});

test('a harmful fix that is still in place after its undo was reported is not verified again as a late fix', async () => {
  const server = await startUserStepServer({
    config: inAssistantMode,
    wrapPorts: (ports) => withSteps(ports, breakWeb),
  });
  const request = await server.openApprovalRequest();
  await server.runSteps(request);
  await server.report(await server.untilNextRequest(request), 'ada');
  const { status, reason } = await server.untilEnded();
  expect([status, reason]).toEqual(['escalated', expect.stringContaining('Still in effect: "Patch Deployment web"')]);
  expect(server.listEvents('verification_completed')).toMatchObject([{ detail: { verdict: 'worse' } }]);
});
