// @module-tag slow
// A user changes the target of a suggested plan, and its symptoms still show when Mendgate plans again.
import { expect, test } from 'vitest';
import { isHealthyAgain } from '../../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  pass,
  type ReleasedResource,
  startFunction,
  startService,
  startTable,
  startWorkload,
} from '../../../support/server/released-resources.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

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
