import { expect, test } from 'vitest';
import { incidentPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { abortExecution } from '../../../../src/runtime/local/migration.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

const buildAlert = (labels: Record<string, string>, status: 'firing' | 'resolved' = 'firing') => ({
  version: '4',
  groupKey: JSON.stringify(labels),
  status,
  receiver: 'mendgate',
  truncatedAlerts: 0,
  groupLabels: {},
  commonLabels: {},
  commonAnnotations: {},
  externalURL: '',
  alerts: [
    {
      status,
      labels: { alertname: 'HighErrorRate', severity: 'critical', cluster: 'demo', ...labels },
      annotations: {},
      startsAt: '2026-03-01T08:00:30Z',
      endsAt: status === 'resolved' ? '2026-03-01T08:01:10Z' : '0001-01-01T00:00:00Z',
      generatorURL: '',
      fingerprint: JSON.stringify(labels).length.toString(16).padStart(16, 'a'),
    },
  ],
});

test('escalates a firing alert when the diagnosis finds nothing', async () => {
  const server = await startTestServer();
  expect((await server.deliver(buildAlert({ namespace: 'payments', deployment: 'checkout' }))).status).toBe(202);
  expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
    status: 'escalated',
    reason: expect.stringMatching(/no cause was found|could not collect evidence/),
  });
});

test('says what was seen, and keeps the counts current without another investigation or email', async () => {
  const error = 'WARN <b>spool</b> is full, see https://evil.test';
  const lines = ['2026-03-01T07:00:00Z INFO started', `2026-03-01T07:40:00Z ${error}`];
  const server = await startTestServer({
    scenario: 'demo-healthy',
    usersWithEmail: ['ada', 'owner'],
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        open: async (...args) => ({ ...(await ports.clusters.open(...args)), logs: async () => lines.join('\n') }),
      },
    }),
  });
  await server.deliver(buildAlert({ namespace: 'shop', deployment: 'cart' }));
  const { id, updatedAt } = await server.until('the incident to end', () => findEndedIncident(server));
  await server.drain();
  const emails = [...server.mailbox];
  expect(emails.at(-1)?.text).toMatch(/Why: .*no cause was found.*\s+Seen:.*spool.* is full, see https\[:\]/s);
  expect(emails.at(-1)?.html).not.toContain('<b>spool');

  const count = async () =>
    (await server.incident()).diagnosis?.observations?.find((item) => item.type === 'log')?.count ?? 0;
  const before = await count();
  lines.push(`2026-03-01T07:41:00Z ${error}`);
  await server.until('a higher count', async () => (await count()) > before || undefined);
  expect(await server.incident()).toMatchObject({ id, updatedAt, status: 'escalated' });
  expect(server.mailbox).toEqual(emails);
});

test('does not propose a fix for an unrelated workload', async () => {
  const server = await startTestServer();
  // cart has a fixable problem, but the alert is about checkout.
  expect((await server.deliver(buildAlert({ namespace: 'shop', deployment: 'checkout' }))).status).toBe(202);
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident.status).toBe('escalated');
  expect(
    await loadItems(server.ports.store, schemas.proposal, incidentPartition(tenant, incident.id), prefixes.proposal),
  ).toEqual([]);
});

test('treats an alert that resolves and refires as firing', async () => {
  const server = await startTestServer();
  const labels = { namespace: 'payments', deployment: 'checkout' };
  for (const payload of [
    buildAlert(labels),
    buildAlert(labels, 'resolved'),
    { ...buildAlert(labels), groupKey: 'again' },
  ]) {
    expect((await server.deliver(payload)).status).toBe(202);
    await server.drain();
  }
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident.status).toBe('escalated');
  expect((await server.log(incident.id)).map((entry) => entry.event)).toContain('alert_refired');
});

test('creates a dead letter and an incident when processing fails', async () => {
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      objects: { ...ports.objects, get: ports.objects.get, put: failingOnce(ports.objects.put) },
    }),
  });
  expect((await server.deliver(server.alertPayload())).status).toBe(202);
  await server.drain();
  expect(await server.incidents()).toMatchObject([
    { status: 'escalated', title: expect.stringContaining('Unreadable alerts') },
  ]);
  const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'ada' });
  expect(body.items).toMatchObject([{ reason: expect.stringContaining('could not be processed') }]);
});

/** Fails the first attempt to process the alert but lets dead-lettering succeed. */
function failingOnce(put: (bytes: Uint8Array) => Promise<string>): (bytes: Uint8Array) => Promise<string> {
  let failed = false;
  return async (bytes) => {
    if (failed) return put(bytes);
    failed = true;
    throw new TypeError('unexpected error');
  };
}

test('withdraws an approval request whose workflow has ended', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const name = `${approvalRequest.incident}.${approvalRequest.id}`;
  // The execution ends without an event. The sweep notices that it has missed the reminder.
  abortExecution(server.database, `remediation:${approvalRequest.remediation}`, server.now());
  server.advance(1800 + 130);
  await server.until('the incident to end', () => findEndedIncident(server));
  expect((await server.send('GET', '/api/v1/approvals', { as: 'ada' })).body.items).toEqual([]);
  expect(
    await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash },
    }),
  ).toMatchObject({
    status: 409,
  });
  expect((await server.send('GET', `/api/v1/approvals/${name}`, { as: 'ada' })).body.status).toBe('withdrawn');
});

test.each([
  [{ instance: 'files-3:9100' }, 'Host files-3'],
  [{ instance: 'files-3:9100', job: 'node' }, 'Host files-3'],
  [{ hostname: 'files-3' }, 'Host files-3'],
  [{ instance: 'files-3:9100', job: 'storage' }, 'Application storage'],
])('an alert about a host with %j shows its labels, and nothing of the cluster', async (labels, where) => {
  const server = await startTestServer();
  await server.deliver(buildAlert({ ...labels, mountpoint: '/srv' }));
  const { id } = await server.until('the incident to end', () => findEndedIncident(server));
  const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' });
  expect(body).not.toHaveProperty('changes');
  expect(body).toMatchObject({
    overview: {
      where,
      what: expect.stringMatching(/=files-3.*mountpoint=\/srv/),
      why: expect.stringMatching(`^${where} was not examined`),
      changes: [],
    },
  });
});

test('an alert without a resource shows its labels, and no changes', async () => {
  const server = await startTestServer();
  await server.deliver(buildAlert({ circuit: 'fra-2' }));
  const { id } = await server.until('the incident to end', () => findEndedIncident(server));
  const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' });
  expect(body).not.toHaveProperty('changes');
  expect(body.overview).toMatchObject({ what: expect.stringContaining('circuit=fra-2'), changes: [], seen: [] });
});
