// @module-tag slow
import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../../src/contracts/common/time.ts';
import type { RecoverySettings } from '../../../../src/contracts/config/settings.ts';
import { maxRoundsPerExecution } from '../../../../src/core/execution/verification/schedule.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { verifyRecovery } from '../../../../src/core/steps/verify-recovery.ts';
import { countSeconds, createRequestCounter } from '../../../support/builders/request-counter.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { findPendingApproval, tenant } from '../../../support/server/test-server.ts';

/** Applies the demo's memory fix. Half of the requests to its caller fail until then, and during each outage. */
async function applyFix(recovery: Partial<RecoverySettings> = {}) {
  const outages = [{ from: 0, to: Infinity }];
  const isFailing = (second: number) => outages.some(({ from, to }) => second >= from && second < to);
  const counter: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    countRequests: createRequestCounter((from, to, workload) =>
      workload === 'web' ? countSeconds(from, to, (second) => [2, Number(isFailing(second))]) : undefined,
    ),
  };
  const server = await startLifecycleServer({
    config: (config) => ({ ...config, recovery: { ...config.recovery, watchSeconds: 1800, ...recovery } }),
    wrapPorts: (ports) => ({ ...ports, evidence: { open: async () => [counter] } }),
  });
  const getSecond = () => toMillis(server.now()) / 1000;
  outages[0] = { from: getSecond() - 600, to: Infinity };
  await server.fire(cart);
  const request = await server.until('a plan', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.untilApplied();
  const { incident } = request;
  const getDetails = async () => IncidentDetails.parse(await server.get(`incidents/${incident}`));
  const findOutcome = async () => (await getDetails()).remediations.find(({ id }) => id === request.remediation);
  return {
    ...server,
    id: incident,
    remediation: request.remediation,
    endOutage() {
      for (const outage of outages) outage.to = Math.min(outage.to, getSecond());
    },
    startOutageAt: (at: string) => outages.push({ from: toMillis(at) / 1000, to: Infinity }),
    reachOutcome: (outcome: string) =>
      server.until(outcome, async () => ((await findOutcome())?.outcome === outcome ? true : undefined)),
    getVerdict: async () => (await getDetails()).verifications?.[request.proposal],
    getCounts: async () => ((await server.get('strategies')).items as { counts: object }[])[0]?.counts,
    async getDocumentTitles() {
      await server.pass(1);
      return ((await server.get('knowledge/documents')).items as { title: string }[]).map(({ title }) => title).join();
    },
  };
}

test('a fault that returns five minutes after its fix loses its verdict and credit within two slots, without an alert', async () => {
  const server = await applyFix();
  const relapseAt = addSeconds(server.now(), 300);
  server.endOutage();
  server.startOutageAt(relapseAt);
  await server.resolve(cart);
  await server.reach('recovered');
  expect(await server.getCounts()).toMatchObject({ successes: 1, failures: 0 });
  expect(await server.getDocumentTitles()).toContain(': recovered');

  await server.reachOutcome('recurred');
  expect(secondsBetween(relapseAt, server.now())).toBeLessThanOrEqual(30);
  expect(await server.getVerdict()).toMatchObject({ verdict: 'still_failing', reason: 'relapse' });
  expect(await server.getCounts()).toMatchObject({ attempts: 1, successes: 0, failures: 1, recurrences: 1 });
  expect(await server.incident()).toMatchObject({
    status: 'open',
    reason: expect.stringContaining('did not last'),
    investigation: { number: 2 },
  });
  expect(await server.getDocumentTitles()).not.toContain(': recovered');
});

test('a recovery loses its verdict and credit if a user reopens the incident', async () => {
  const server = await applyFix({ watchSeconds: 0 });
  server.endOutage();
  await server.reach('recovered');
  await server.command(server.id, 'reopen');
  await server.drain();
  expect(await server.getVerdict()).toMatchObject({ verdict: 'unverified', reason: 'overturned' });
  expect(await server.getCounts()).toMatchObject({ attempts: 1, successes: 0, failures: 0, unknown: 1 });
  expect(await server.getDocumentTitles()).toContain(': not verified');
});

test('"Still failing" is taken back if the failure then ends without another fix', async () => {
  const server = await applyFix();
  await server.reachOutcome('kept');
  server.endOutage();
  await server.reachOutcome('unverified');
  expect(await server.getVerdict()).toMatchObject({ verdict: 'unverified', reason: 'overturned' });
  expect(await server.getCounts()).toMatchObject({ attempts: 1, successes: 0, failures: 0, unknown: 1 });
});

test('a new execution takes over from the stored state before the history of one is full', async () => {
  const server = await applyFix({ watchSeconds: 0 });
  server.endOutage();
  await server.pass(10);
  server.database.run('DELETE FROM executions');
  const state = { verification: { result: { rounds: maxRoundsPerExecution - 1 } } };
  const ids = { tenant, incident: server.id, remediation: server.remediation, execution: server.remediation };
  expect(await verifyRecovery.run(server.ports, { ...ids, now: server.now(), state })).toMatchObject({
    branch: 'done',
  });
  await server.reach('recovered');
  expect(await server.getCounts()).toMatchObject({ attempts: 1, successes: 1 });
});
