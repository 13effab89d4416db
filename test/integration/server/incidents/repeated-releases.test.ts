// @module-tag slow
// One resource has several faulty releases in a row. Each must get its own cause, plan and verdict.
import { describe, expect, test } from 'vitest';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { compareByTime, secondsBetween } from '../../../../src/contracts/common/time.ts';
import { hasEnded, isSettled } from '../../../../src/contracts/incidents/lifecycle.ts';
import { hasFailed } from '../../../../src/contracts/learning/episode.ts';
import { isHealthyAgain } from '../../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { loadEpisodes } from '../../../../src/core/learning/memory.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  type Fault,
  pass,
  type ReleasedResource,
  startFunction,
  startService,
  startTable,
  startWorkload,
} from '../../../support/server/released-resources.ts';
import { findPendingApproval, tenant } from '../../../support/server/test-server.ts';

/** A faulty release, who undoes it, and how many minutes the resource has been healthy before it. */
type Round = [fault: Fault, undoneBy: 'mendgate' | 'team' | 'team, after a rejection', healthyMinutes: number];

const findLatestIncident = async ({ server }: ReleasedResource) =>
  (await server.incidents())
    .map((incident) => ({ ...incident, at: incident.updatedAt }))
    .sort(compareByTime)
    .at(-1);

const waitForPlan = (resource: ReleasedResource, label: string) =>
  resource.server.until(`the plan for ${label}`, async () => {
    const incident = await findLatestIncident(resource);
    expect(incident && isSettled(incident.status) ? incident.reason : undefined, label).toBeUndefined();
    return findPendingApproval(resource.server);
  });

/** Releases a fault, and returns the request for the plan that undoes exactly that release. */
async function releaseFault(resource: ReleasedResource, fault: Fault, healthyMinutes: number, label: string) {
  const { server } = resource;
  await pass(resource, healthyMinutes);
  const releasedAt = server.now();
  resource.release(fault);
  await pass(resource, 3);
  await resource.setAlert(true);
  const request = await waitForPlan(resource, label);
  const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
  const { plan } = ApprovalDetails.parse(body);
  const delay = secondsBetween(releasedAt, plan.reverses?.at ?? '');
  expect(delay >= -1 && delay <= 60, `${label}, of ${releasedAt}: ${plan.title}, of ${plan.reverses?.at}`).toBe(true);
  return request;
}

/** Undoes a fault, and waits for the verdict. */
async function undoFault(resource: ReleasedResource, request: PendingRequest, undoneBy: Round[1], label: string) {
  const { server } = resource;
  if (undoneBy === 'team, after a rejection')
    await server.decide(request, {
      as: 'ada',
      body: { verdict: 'rejected', planHash: request.planHash, reason: 'We are on it.' },
    });
  if (undoneBy !== 'mendgate') resource.release();
  else
    for (const as of ['ada', 'bob'] as const)
      await server.decide(request, { as, body: { verdict: 'approved', planHash: request.planHash, confirm: true } });
  await pass(resource, 3);
  expect(await resource.isRestored(), `${label}: ${(await findLatestIncident(resource))?.reason}`).toBe(true);
  await resource.setAlert(false);
  const { status, reason } = await server.until(`the verdict on ${label}`, async () => {
    const incident = await findLatestIncident(resource);
    return incident && hasEnded(incident.status) ? incident : undefined;
  });
  expect(undoneBy === 'mendgate' ? isHealthyAgain(status) : status === 'closed', `${label}: ${status}, ${reason}`).toBe(
    true,
  );
}

/** An alert reopens an incident for an hour after its end, and then opens a new one. */
const sequences: Record<string, Round[]> = {
  'reopen one incident': [
    ['first', 'mendgate', 2],
    ['second', 'mendgate', 3],
    ['first', 'mendgate', 0],
    ['other', 'mendgate', 12],
  ],
  'open new incidents': [
    ['first', 'mendgate', 2],
    ['first', 'mendgate', 70],
    ['second', 'mendgate', 70],
  ],
  'are in part undone by the team': [
    ['first', 'team', 2],
    ['second', 'mendgate', 5],
    ['second', 'team, after a rejection', 5],
    ['second', 'mendgate', 5],
  ],
};

describe.each<[string, () => Promise<ReleasedResource>]>([
  ['a function', () => startFunction()],
  ['an alias whose versions are retained', () => startFunction('retained')],
  ['an alias whose versions are deleted', () => startFunction('deleted')],
  ['an ECS service', startService],
  ['the capacity of a table', startTable],
  ['a Deployment', () => startWorkload('Deployment')],
  ['a ConfigMap', () => startWorkload('ConfigMap')],
])('faulty releases of %s', (_, start) => {
  test.each(Object.entries(sequences))('that %s each get their own cause, plan and verdict', async (_, rounds) => {
    const resource = await start();
    for (const [index, [fault, undoneBy, healthyMinutes]] of rounds.entries()) {
      const label = `release ${index + 1}`;
      await undoFault(resource, await releaseFault(resource, fault, healthyMinutes, label), undoneBy, label);
    }
    const { server } = resource;
    const episodes = await Promise.all(
      (await server.incidents()).map(({ id }) => loadEpisodes(server.ports.store, tenant, id)),
    );
    expect(episodes.flat().filter(hasFailed), 'a later release does not count against an earlier fix').toEqual([]);
    expect(server.errors).toEqual([]);
  });
});

test('the plans of earlier releases do not count toward the limit of attempts', async () => {
  const resource = await startWorkload('Deployment');
  for (const number of [1, 2, 3, 4]) {
    const label = `release ${number}`;
    await releaseFault(resource, 'first', 5, label);
    // A wrong correction makes Mendgate replace its plan.
    resource.release('other');
    await pass(resource, 3);
    await resource.setAlert(true);
    await pass(resource, 3);
    await undoFault(resource, await waitForPlan(resource, label), 'mendgate', label);
  }
});

test('a release that the team has undone with a new task definition is no rival to the next one', async () => {
  const resource = await startService();
  await undoFault(resource, await releaseFault(resource, 'other', 2, 'release 1'), 'team', 'release 1');
  await undoFault(resource, await releaseFault(resource, 'other', 0, 'release 2'), 'team', 'release 2');
  await releaseFault(resource, 'first', 0, 'release 3');
});
