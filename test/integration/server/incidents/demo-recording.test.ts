// @module-tag slow
// If the replay fails after a change to the tools or the outage, see "Record the demo's investigation" in docs/contributing/testing.md.
import { expect, test } from 'vitest';
import { recordedLlm } from '../../../../src/adapters/demo/model/index.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { listTemporaryChanges } from '../../../support/server/temporary-changes.ts';
import { findEndedIncident, findPendingApproval } from '../../../support/server/test-server.ts';

const startWithRecording = () =>
  startTestServer({ usersWithEmail: ['ada'], wrapPorts: (ports) => ({ ...ports, llm: recordedLlm }) });
const read = async (server: HttpTestServer, path: string) =>
  (await server.send('GET', `/api/v1/${path}`, { as: 'owner' })).body;

/** Waits until the only incident has a plan or has ended. */
async function investigate(server: HttpTestServer): Promise<IncidentDetails> {
  await server.until('a result', async () => (await findPendingApproval(server)) ?? findEndedIncident(server));
  return IncidentDetails.parse(await read(server, `incidents/${(await server.incident()).id}`));
}

test('the rules find the runbook of the feed outage by its logged error, but have no plan', async () => {
  const server = await startTestServer();
  await server.monitor.start('feed');
  // At this point of the crash loop, the evidence also quotes the log's last line, which is not the error.
  server.advance(4);
  const { incident, remediations, controls, reasoning } = await investigate(server);
  expect(incident).toMatchObject({ source: 'datadog', status: 'escalated' });
  expect(remediations).toMatchObject([{ proposal: 'none', outcome: 'refused' }]);
  expect(incident.diagnosis?.findings[0]?.evidence.at(-1)?.message).toContain('exiting with status 1');
  expect(controls).toEqual([]);
  // Whichever of its sections ranks first, the short runbook is cited whole.
  expect(reasoning?.citations).toMatchObject([
    { text: expect.stringMatching(/tax supplier.*pin an earlier edition/s) },
  ]);
});

test('the recording fixes the feed outage each time, is labeled, and counts in no usage or report', async () => {
  const server = await startWithRecording();
  for (const round of [1, 2]) {
    await server.monitor.start('feed');
    const request = await server.until(`request ${round}`, () => findPendingApproval(server));
    expect(server.mailbox.at(-1)?.text).toContain('[Recording]');
    await server.decide(request, {
      as: 'ada',
      body: { verdict: 'approved', planHash: request.planHash, confirm: true },
    });
    await server.until('the recovery', async () => {
      await server.monitor.evaluate();
      return (await server.incidents()).find(({ id, status }) => id === request.incident && status === 'recovered');
    });
    const { overview, alerts, reasoning } = IncidentDetails.parse(await read(server, `incidents/${request.incident}`));
    expect(`${overview.title} ${overview.why}`.match(/\[Recording\]/g)).toHaveLength(1);
    // The model names the workload, which is therefore not put before its title again.
    expect(overview.title).toMatch(/^\[Recording\] TAX_TABLE=latest /);
    expect(alerts.filter(({ resolvedAt }) => resolvedAt === undefined)).toEqual([]);
    expect(reasoning?.notes).toEqual([]);
    expect((await listTemporaryChanges(server)).find(({ proposal }) => proposal === request.proposal)).toMatchObject({
      resource: { name: 'checkout' },
      fields: [{ before: 'latest', after: '416' }],
      stopgap: expect.any(String),
    });
  }
  expect(await read(server, 'llm/usage')).toMatchObject({ usage: { total: { calls: 0, costUsd: 0 } } });
  for (const dataset of ['live', 'demo']) {
    for (const list of ['strategies', 'episodes'])
      expect(await read(server, `${list}?dataset=${dataset}`)).toMatchObject({ items: [] });
    expect(await read(server, `analytics/metrics?dataset=${dataset}`)).toMatchObject({ episodes: 0 });
  }
  expect(server.errors).toEqual([]);
});

test('a rejected plan of the recording is not offered again', async () => {
  const server = await startWithRecording();
  await server.monitor.start('feed');
  const request = await server.until('a request', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash } });
  expect((await investigate(server)).incident.status).toBe('escalated');
});

test('the recording declines after someone has pinned a wrong edition, which does not end the outage', async () => {
  const server = await startWithRecording();
  const namespace = await server.monitor.start('feed');
  await server.demo.cluster('executor').patch(
    { kind: 'Deployment', namespace, name: 'checkout' },
    [
      { op: 'replace', path: '/spec/strategy', value: { type: 'Recreate' } },
      { op: 'replace', path: '/spec/template/spec/containers/0/env/0/value', value: '417' },
    ],
    { manager: 'kubectl-edit', dryRun: false },
  );
  // The new pods must have crashed before the evidence is collected.
  server.advance(20);
  const { incident, reasoning } = await investigate(server);
  expect(incident.health).toBe('unhealthy');
  expect(reasoning?.investigation?.steps).toMatchObject([{ reason: expect.stringContaining('No reply was recorded') }]);
});

test('another outage has the same timeline and emails as without a model', async () => {
  const observe = async (server: HttpTestServer) => {
    await server.openApprovalRequest();
    return [server.published.map(({ event }) => event), server.mailbox.map(({ text }) => text), server.errors];
  };
  const expected = await observe(await startTestServer({ usersWithEmail: ['ada'] }));
  expect(await observe(await startWithRecording())).toEqual(expected);
});
