// @module-tag slow

import { expect, test } from 'vitest';
import { formatIncident } from '../../../../src/cli/output/incident.ts';
import { MetricsReport } from '../../../../src/contracts/api/analytics.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import { addChannel, setUpSlack } from '../../../support/server/channels.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { administer } from '../../../support/server/tenancy.ts';
import { findEndedIncident, type TestServerOptions, withReadableCluster } from '../../../support/server/test-server.ts';

const withRecovery = (settings: object): TestServerOptions => ({
  config: (config) => ({ ...config, recovery: { ...config.recovery, ...settings } }),
});

/** Approves the fix for an outage. Slack, PagerDuty and a webhook have been told about the request. */
async function approveFix(options: TestServerOptions) {
  const server = await startTestServer({ usersWithEmail: ['ada'], ...options });
  const receiver = await setUpSlack(server);
  const events = ['approval_requested' as const];
  await addChannel(server, 'pd', 'routing-key', { type: 'pagerduty', url: `${receiver.url}/pd`, events });
  await addChannel(server, 'audit', 'b'.repeat(32), { type: 'webhook', url: receiver.url });
  const request = await server.openApprovalRequest();
  server.advance(1);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const read = (path: string) => administer(server, 'GET', path);
  const readDetails = async () => IncidentDetails.parse(await read(`/incidents/${request.incident}`));
  return { server, receiver, request, read, readDetails };
}

/** Nothing calls `search`, so no request shows its outage. */
const withoutRequests = { scenario: 'demo-command' } as const;

test('a fix that nothing confirms is called "Looks healthy" everywhere, with what is missing', async () => {
  const { server, receiver, request, read, readDetails } = await approveFix(withoutRequests);
  await server.until('the end', () => findEndedIncident(server));
  const details = await readDetails();
  expect(details).toMatchObject({
    incident: { status: 'looks_healthy' },
    remediations: [{ outcome: 'looks_healthy' }],
    episodes: [{ outcome: 'looks_healthy', isUnconfirmed: true }],
  });
  const [email, slack, webhook] = [
    server.mailbox.at(-1),
    receiver.bodies('/chat.postMessage').at(-1),
    receiver.bodies('/').at(-1),
  ];
  expect(email?.subject).toContain('Looks healthy');
  expect(email?.text).not.toContain('`mendgate');
  expect(webhook).toMatchObject({ type: 'looks_healthy' });
  expect(receiver.bodies('/pd').at(-1)).toMatchObject({ event_action: 'resolve' });
  const terminal = formatIncident(details, 'mendgate').replace(/\s+/g, ' ');
  for (const text of [email?.text, slack?.blocks, JSON.stringify(webhook), terminal]) {
    expect(text).toMatch(/looks healthy/i);
    expect(text).not.toMatch(/recovered/i);
    expect(text?.match(/To confirm a recovery/g)).toHaveLength(1);
  }
  const postmortem = JSON.stringify(await read(`/incidents/${request.incident}/postmortem`));
  expect(postmortem).toContain('Status: looks healthy');
  expect(postmortem).not.toMatch(/recovered/i);
  const metrics = MetricsReport.parse(await read('/analytics/metrics'));
  expect(metrics).toMatchObject({ successes: 1, looksHealthy: 1, successRate: 1 });
});

test('an incident that looks healthy reopens when its alert fires again', async () => {
  const { server, request } = await approveFix(withoutRequests);
  await server.until('the end', () => findEndedIncident(server));
  server.advance(30);
  await server.deliver(server.alertPayload());
  await server.drain();
  expect((await server.log(request.incident)).map(({ event }) => event)).toContain('incident_reopened');
});

test('while a recovery can still be confirmed, the plan holds no locks, and keeping it ends the incident', async () => {
  const { server, request, readDetails } = await approveFix(withRecovery({ minRequests: 1000 }));
  const details = await server.until('the first verdict', async () => {
    const current = await readDetails();
    return current.overview.label === 'Looks healthy' ? current : undefined;
  });
  expect(details).toMatchObject({
    incident: { status: 'running' },
    proposals: [{ hasReleasedLocks: true }],
    overview: { next: { text: expect.stringMatching(/needs 1000 good requests.* expected in/) } },
  });

  await administer(server, 'POST', `/incidents/${request.incident}/stop-verification`, { type: 'keep' });
  expect((await server.until('the end', () => findEndedIncident(server))).status).toBe('looks_healthy');
  expect((await readDetails()).episodes).toMatchObject([{ outcome: 'looks_healthy', isUnconfirmed: true }]);
});

test('users are told once that a fix is not verified', async () => {
  let isReadable = true;
  const { server, receiver } = await approveFix({ wrapPorts: withReadableCluster(() => isReadable) });
  await server.untilApplied();
  isReadable = false;
  const [emails, { updatedAt }] = [
    server.mailbox.length,
    await server.until('the end', () => findEndedIncident(server)),
  ];
  await server.until('an hour of checks', async () => secondsBetween(updatedAt, server.now()) > 3600 || undefined);
  expect(server.mailbox.slice(emails).map(({ subject }) => subject)).toEqual([expect.stringContaining('Not verified')]);
  expect(receiver.bodies('/').filter(({ type }) => type === 'escalated')).toHaveLength(1);
});
