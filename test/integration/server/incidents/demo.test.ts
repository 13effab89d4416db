// @module-tag slow

import { expect, test } from 'vitest';
import { formatIncident, formatWholeIncident } from '../../../../src/cli/output/incident.ts';
import { formatRequest } from '../../../../src/cli/output/plan.ts';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { ChangeList } from '../../../../src/contracts/api/changes.ts';
import { DemoScenario } from '../../../../src/contracts/api/demo.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { isSettled, type StatusName } from '../../../../src/contracts/incidents/lifecycle.ts';
import { formatEvent, loadEventDetails } from '../../../../src/runtime/local/terminal-output.ts';
import { getStatusName } from '../../../../src/views/incidents/lifecycle.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { startDemoServer, startOutage, withShortVerification } from '../../../support/server/demo.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findPendingApproval, tokenFor } from '../../../support/server/test-server.ts';

async function expectOneScreen(server: HttpTestServer, { incident, code }: PendingRequest) {
  const read = async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body;
  const request = ApprovalDetails.parse(await read(`approvals/${code}`));
  const shown = formatIncident(IncidentDetails.parse(await read(`incidents/${incident}`)), 'mendgate');
  const text = formatRequest(request, 'mendgate');
  const entry = server.published.findLast(({ event }) => event === 'approval_requested') ?? expect.unreachable();
  const logged = formatEvent(entry, await loadEventDetails(server.ports, entry), 'mendgate') ?? '';
  for (const screen of [text, shown, logged]) {
    expect(screen.split('\n').length, screen).toBeLessThanOrEqual(40);
    const parts = screen.match(/(?<=^ {3,6})(Now|Why|Fix)\b|\[(Routine|Review|Danger)\]|% confidence/gm);
    expect(parts, screen).toEqual(['Now', 'Why', 'Fix', expect.stringMatching(/^\[/)]);
  }
}

/** Starts an outage, approves its plans and waits for the incident to end. */
async function runOutage(server: HttpTestServer, scenario: DemoScenario) {
  await startOutage(server, scenario);
  const request = await server.until('an approval request', () => findPendingApproval(server));
  await server.until('the incident to end', async () => {
    const next = await findPendingApproval(server);
    if (scenario === 'input' && next?.code === request.code && next.planHash === request.planHash) {
      const body = { action: 'workload.set-env', planHash: next.planHash, inputs: { value: 'eu' } };
      await server.send('POST', `/api/v1/approvals/${next.code}/alternative`, { as: 'ada', body });
      return undefined;
    }
    if (next) await expectOneScreen(server, next);
    // A high-risk plan needs two approvals.
    const as = next?.approvals.length ? 'owner' : 'ada';
    if (next) await server.decide(next, { as, body: { verdict: 'approved', planHash: next.planHash, confirm: true } });
    await server.monitor.evaluate();
    return (await server.incidents()).find(({ id, status }) => id === request.incident && isSettled(status));
  });
  const { body } = await server.send('GET', `/api/v1/incidents/${request.incident}`, { as: 'ada' });
  const { incident, remediations, alerts, verifications = {} } = IncidentDetails.parse(body);
  const { outcome, proposal = '' } = remediations.at(-1) ?? {};
  return {
    status: getStatusName(incident),
    outcome,
    verification: verifications[proposal],
    isFiring: alerts.some(({ resolvedAt }) => resolvedAt === undefined),
  };
}

/** Only an outage in which requests fail can be confirmed as recovered. In the others, the old pods go on serving. */
const endings: Record<DemoScenario, StatusName> = {
  // The requests recover, but the pinned edition is a stopgap.
  feed: 'mitigated',
  config: 'looks_healthy',
  memory: 'recovered',
  image: 'looks_healthy',
  variable: 'looks_healthy',
  input: 'recovered',
  probe: 'looks_healthy',
  revision: 'looks_healthy',
  command: 'looks_healthy',
  // The requests recover, but the high demand remains.
  traffic: 'mitigated',
  leak: 'escalated',
};

test.for(DemoScenario.options)('the %s outage ends as the table says', async (scenario) => {
  const server = await startDemoServer({ config: withShortVerification, outage: scenario });
  const { status, isFiring, verification } = await runOutage(server, scenario);
  expect({ status, isFiring }).toEqual({ status: endings[scenario], isFiring: scenario === 'leak' });
  if (scenario === 'leak') return;
  expect(verification?.verdict).toBe(status === 'looks_healthy' ? 'looks_healthy' : 'recovered');
  expect(verification?.elapsedSeconds).toBeLessThanOrEqual(50);
});

test.for([
  ['memory', 'cart is down (0 of 2 pods ready)', 'limit of 64Mi', 'If the rejected fix is right'],
  [
    'variable',
    'checkout cannot roll out: its new pods fail, and 2 old pods',
    'DATABASE_URL is not set',
    'If the rejected fix is right',
  ],
  ['command', 'search cannot roll out', 'no such file or directory', 'If the rejected fix is right'],
  ['traffic', 'pods ready, and its requests are affected: success rate', 'Requests 114/s', 'Add replicas'],
] as const)('the overview of %s has the impact, the decisive fact and the remedy', async ([scenario, ...texts]) => {
  const server = await startTestServer();
  await startOutage(server, scenario);
  const { id } = await server.until('all plans to be rejected', async () => {
    const request = await findPendingApproval(server);
    if (request) await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash } });
    return (await server.incidents()).find(({ status }) => status === 'escalated');
  });
  const { overview } = IncidentDetails.parse((await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' })).body);
  expect([overview.now?.text, JSON.stringify(overview.evidence), overview.next.text]).toEqual(
    texts.map((text) => expect.stringContaining(text)),
  );
});

test('a user who watches an incident reads its verdict once', async () => {
  const server = await startTestServer();
  const { verification } = await runOutage(server, 'image');
  const [{ id } = expect.unreachable()] = await server.incidents();
  const { stdout } = await mendgate('--server', server.address, '--token', tokenFor('ada'), 'incidents', 'watch', id);
  expect(stdout.replace(/\s+/g, ' ').split(verification?.message ?? '')).toHaveLength(2);
  expect(stdout).toMatch(/\n {3}Now .*\n {3}Why .*\n {3}Fix .*\n {3}Next /s);
});

test('only the harmful one of five changes is reverted, also when the outage is repeated', async () => {
  const server = await startDemoServer();
  for (const round of [1, 2]) {
    const before = server.demo.calls().length;
    expect(await runOutage(server, 'config'), `round ${round}`).toMatchObject({
      status: 'looks_healthy',
      isFiring: false,
    });
    const applied = server.demo
      .calls()
      .slice(before)
      .filter(({ outcome }) => outcome === 'applied');
    expect(applied.map(({ ref, ops }) => [ref.name, ...ops.filter(({ op }) => op !== 'test')])).toMatchObject([
      ['checkout-config', { path: '/data/PAYMENT_MODE', value: 'authorize' }],
      ['checkout', { path: expect.stringContaining('/spec/template/metadata/annotations') }],
    ]);
  }
  const { id } = (await server.incidents()).find(({ workload }) => workload === 'checkout') ?? {};
  const { overview } = IncidentDetails.parse((await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' })).body);
  expect(overview.why).toContain(
    'set the key PAYMENT_MODE of ConfigMap checkout-config to captrue instead of authorize',
  );
  // The other scenarios now have a change history too.
  for (const scenario of ['image', 'memory', 'image'] as const)
    expect(await runOutage(server, scenario), scenario).toMatchObject({ status: endings[scenario], isFiring: false });
  const { body } = await server.send('GET', '/api/v1/changes?cluster=demo', { as: 'ada' });
  expect(ChangeList.parse(body).gaps.filter(({ kind }) => kind !== undefined)).toEqual([]);
});

test('a rollback that leaves the blamed change is shown as a mitigation, and does not displace the revert', async () => {
  const server = await startDemoServer({ usersWithEmail: ['ada'] });
  const read = async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body;
  const openRequest = async () => {
    await startOutage(server, 'config');
    const { code } = await server.until('an approval request', () => findPendingApproval(server));
    return ApprovalDetails.parse(await read(`approvals/${code}`));
  };
  const first = await openRequest();
  const { controls = [] } = IncidentDetails.parse(await read(`incidents/${first.incident}`));
  const body = {
    type: 'plan',
    id: controls.find(({ title }) => title.startsWith('Undo the release of Deployment checkout'))?.id,
  };
  server.advance(1);
  const response = await server.send('POST', `/api/v1/proposals/incidents/${first.incident}`, { as: 'ada', body });
  expect(response.status).toBe(202);
  server.advance(1);
  await server.until('the end', async () => {
    const next = await findPendingApproval(server);
    const body = { verdict: 'approved', planHash: next?.planHash ?? '', confirm: true } as const;
    if (next) await server.decide(next, { as: 'ada', body });
    await server.monitor.evaluate();
    return (await server.incidents()).find(({ status }) => isSettled(status));
  });
  await server.drain();

  const details = IncidentDetails.parse(await read(`incidents/${first.incident}`));
  expect(getStatusName(details.incident)).toBe('mitigated');
  expect(await read('incidents?status=mitigated')).toMatchObject({
    items: [{ status: 'looks_healthy', isMitigated: true }],
  });
  expect(await read('incidents?status=looks_healthy')).toMatchObject({ items: [] });
  const closing = (await server.log(first.incident)).findLast(({ event }) => event === 'remediation_closed');
  expect(closing?.detail.outcome).toBe('mitigated');
  expect(formatIncident(details, 'mendgate')).not.toMatch(/recovered:|manifests/);
  expect(formatWholeIncident(details, 'mendgate').match(/^ +Evidence /gm)).toHaveLength(1);
  expect(details.overview.next.text).toContain('ConfigMap checkout-config stays in place');
  expect(server.mailbox.at(-1)?.subject).toContain('Mitigated');
  expect(await read('analytics/metrics')).toMatchObject({ successes: 0, mitigations: 1, successRate: 0 });
  expect(await read('analytics/patterns')).toMatchObject({ library: [{ bestFix: null }] });

  const second = await openRequest();
  expect(second.plan).toMatchObject({ action: { id: 'change.revert' }, confidence: first.plan.confidence });
  expect(second.alternatives).toEqual([]);
});

test('the fix for the leak is still failing and its alerts keep firing', async () => {
  expect(await runOutage(await startTestServer(), 'leak')).toMatchObject({ outcome: 'kept', isFiring: true });
});

test('a repeated leak is escalated without the limits that have failed', async () => {
  const server = await startTestServer();
  await runOutage(server, 'leak');
  await startOutage(server, 'leak');
  const { reason } = await server.until('a second escalation', async () => {
    // The alert resolved just after a failed fix, so its incident was still open when it fired again.
    // Each of the three fixes had an investigation of its own.
    const [incident] = await server.incidents();
    return incident?.status === 'escalated' && incident.investigation?.number === 4 ? incident : undefined;
  });
  expect(reason).toContain('256Mi, 512Mi and 1Gi all failed');
  expect(await findPendingApproval(server)).toBeUndefined();
});
