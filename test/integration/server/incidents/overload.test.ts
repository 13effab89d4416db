import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

test('an overload of ready pods is charted, mitigated by more replicas, and left with an undo', async () => {
  const server = await startTestServer();
  await server.send('POST', '/api/v1/demo/outages', { as: 'ada', body: { scenario: 'traffic' } });
  const request = await server.until('an approval request', () => findPendingApproval(server));
  const read = async () =>
    IncidentDetails.parse((await server.send('GET', `/api/v1/incidents/${request.incident}`, { as: 'ada' })).body);

  const { overview, findings } = await read();
  expect(overview).toMatchObject({
    title: 'cart gets more requests than it can serve',
    why: 'cart gets more requests than it can serve.',
    evidence: [
      { caption: expect.stringMatching(/^Requests 11\d\/s, 40\/s before/) },
      { lines: [expect.stringContaining('requests timed out')] },
    ],
    next: { text: 'Approve or reject "Scale cart to 6 replicas", which only mitigates the problem.' },
  });
  expect(findings).toMatchObject([
    {
      chart: { title: 'requests of cart', reference: { value: 40 } },
      relatedCharts: [{ title: 'p90 latency of cart' }, { title: 'success rate of cart' }],
    },
  ]);

  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the incident to end', async () => {
    await server.monitor.evaluate();
    return (await server.incidents()).find(({ status }) => ['recovered', 'escalated'].includes(status));
  });
  expect((await read()).overview).toMatchObject({
    label: 'Mitigated',
    what: expect.stringContaining('fired and resolved'),
    next: { commands: [expect.stringContaining('mendgate incidents undo')] },
  });
});
