// Runs every way to cause a write (write-paths.ts) against every guard (guards.ts). It stays in `npm test`.

import { describe, expect, test } from 'vitest';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import { executorPorts } from '../../../../src/contracts/deployment/wiring.ts';
import { listAllSteps } from '../../../../src/contracts/remediation/plan.ts';
import { PlanSource } from '../../../../src/contracts/remediation/remediation.ts';
import { isUserStep, PlanStep } from '../../../../src/contracts/remediation/step.ts';
import type { ExecutorPorts } from '../../../../src/core/execution/executors/executor.ts';
import { guardWrites } from '../../../../src/core/execution/write-guard.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { startTestServer } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { administer } from '../../../support/server/tenancy.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';
import { readText } from '../../../support/source-files.ts';
import { type Attempt, listCells, type Moment, type Obstacle, type Subject } from './guards.ts';
import { otherRoutes } from './other-routes.ts';
import { internalPorts, type Methods, targetPorts } from './target-ports.ts';
import { type Stage, startWithRunbook, submitApproval, toCommand, type WritePath, writePaths } from './write-paths.ts';

/** `was accepted` is a plan or a decision that got past the guard, even if a later check then stopped its write. */
type Outcome = 'was stopped' | 'was accepted' | 'wrote';

const requester: Attempt = { user: 'rita', confirm: true };
const approver: Attempt = { user: 'ada', confirm: true };

async function settle({ server, delaySeconds = 0 }: Stage): Promise<void> {
  await server.drain();
  server.advance(delaySeconds);
  await server.drain();
}

const toSubject = (path: WritePath, { server }: Stage, { user }: Attempt, proposal?: Subject['proposal']): Subject => ({
  server,
  user,
  proposal,
  action: path.action,
  needsConfirmation: path.needsConfirmation ?? false,
});

async function countAuditEntries({ server }: Stage): Promise<number> {
  const [incident] = await server.incidents();
  return incident ? (await server.log(incident.id)).length : 0;
}

/** Asks for the plan. It has been accepted if an approver is asked to let Mendgate run a plan that was not pending before. */
async function tryRequest(path: WritePath, stage: Stage, { change, attempt }: Obstacle): Promise<Outcome> {
  const { server, request = () => expect.unreachable('Give the row a request, or a reason why it has none.') } = stage;
  const earlier = (await server.listRequests()).map(({ planHash }) => planHash);
  await change?.(toSubject(path, stage, requester));
  const hasWritten = await server.catchWrite(path.write, async () => {
    await request({ ...requester, ...attempt });
    await settle(stage);
  });
  if (hasWritten) return 'wrote';
  const opened = (await server.listRequests()).filter(({ planHash }) => !earlier.includes(planHash));
  const plans = await Promise.all(opened.map((request) => loadPlan(stage, request)));
  // If the requested plan is refused, the approver can get a request for a value instead, which has no steps.
  // A plan whose steps are all left to a user makes no write either.
  return plans.some((plan) => !plan?.steps.every(isUserStep)) ? 'was accepted' : 'was stopped';
}

async function loadPlan({ server }: Stage, { tenant, incident, proposal }: PendingRequest) {
  return (await loadItem(server.ports.store, schemas.proposal, keys.proposal(tenant, incident, proposal)))?.value.plan;
}

/** Makes the last decision, if the write needs one, with the obstacle put in place before or after it. */
async function tryWrite(path: WritePath, stage: Stage, obstacle: Obstacle, moment: Moment): Promise<Outcome> {
  const { server } = stage;
  const [pending] = await server.listRequests();
  const { decide = async (attempt) => pending && submitApproval(server, pending, attempt) } = stage;
  const change = async () => obstacle.change?.(toSubject(path, stage, approver, pending));
  const attempt = { ...approver, ...obstacle.attempt };
  if (pending && pending.requiredApprovals > 1)
    await (obstacle.isAlone ? decide(attempt) : server.approve(pending, 'bob'));
  if (moment === 'decision') await change();
  const entries = await countAuditEntries(stage);
  await decide(attempt);
  const isRecorded = (await countAuditEntries(stage)) > entries;
  let changed = moment === 'write' && path.after === undefined ? change() : undefined;
  await changed;
  const hasWritten = await server.catchWrite(
    path.write,
    () => settle(stage),
    (write, send) =>
      send().finally(() => {
        if (write === path.after && moment === 'write') changed = change();
        return changed;
      }),
  );
  // The executor would hide an error of the change, and the cell would then pass for the wrong reason.
  if (moment === 'write') await (changed ?? expect.unreachable(`${path.after} was not sent`));
  if (hasWritten) return 'wrote';
  return moment === 'decision' && isRecorded ? 'was accepted' : 'was stopped';
}

test.for(Object.entries<WritePath>(writePaths))('every guard holds for %s', async ([, path]) => {
  const stage = await path.start();
  const { server } = stage;
  const actual: Record<string, Outcome> = {};
  const expected: Record<string, unknown> = {};

  async function tryCells(moment: Moment): Promise<void> {
    const restore = server.save();
    for (const { guard, cell, obstacle } of listCells(moment)) {
      const isListed = (reasons = {}) => [cell, guard, moment].some((key) => key in reasons);
      if (isListed(path.notApplicable)) continue;
      actual[cell] = await (moment === 'request'
        ? tryRequest(path, stage, obstacle)
        : tryWrite(path, stage, obstacle, moment));
      expected[cell] = isListed(path.allowed) ? 'wrote' : 'was stopped';
      restore();
      stage.resetTarget?.();
    }
  }

  await tryCells('request');
  if (stage.request) expect(await tryRequest(path, stage, {}), 'the request without a guard').toBe('was accepted');
  await tryCells('decision');
  await tryCells('write');
  // The control comes last, which shows that the write was still possible in all the other cells.
  actual.control = await tryWrite(path, stage, {}, 'write');
  const { remediations, proposals } = await loadIncidentDetails(server.ports.store, await server.incident());
  expect(actual).toEqual({ ...expected, control: 'wrote' });
  expect(remediations.map(({ source }) => source.type)).toContain(path.source);
  expect(proposals.flatMap(({ plan }) => listAllSteps(plan).map(({ type }) => type))).toContain(path.step);
});

describe('the table has a row or a reason for', () => {
  const rows = Object.values<WritePath>(writePaths);

  test('every source of plans and every type of step', () => {
    const toTypes = ({ options }: typeof PlanSource | typeof PlanStep) =>
      new Set(options.map(({ shape }) => shape.type.value));
    // A reported fix is only verified, so it has no write to guard.
    expect(new Set([...rows.map(({ source }) => source), 'report'])).toEqual(toTypes(PlanSource));
    expect(new Set(rows.map(({ step }) => step))).toEqual(toTypes(PlanStep));
  });

  test('every route that can change something', () => {
    const listed = [...new Set(rows.flatMap((row) => row.routes)), ...Object.values(otherRoutes).flat()];
    expect(listed.sort()).toEqual(routes.flatMap(({ id, method }) => (method === 'GET' ? [] : id)).sort());
  });

  test('every port of the executor, and every method of those that reach a target', () => {
    expect(new Set([...Object.keys(targetPorts), ...internalPorts])).toEqual(new Set(executorPorts));
    for (const {
      declaredIn: [file, ...names],
      writes,
      reads,
    } of Object.values(targetPorts)) {
      // No adapter has to implement an optional method, so only the interface lists them all.
      const source = readText(`src/core/platform/ports/${file}`);
      const bodies = names.map((name) => new RegExp(`^export interface ${name} .*?^}`, 'ms').exec(source)?.[0]);
      const methods = [...bodies.join().matchAll(/^ {2}(?:readonly )?(\w+)\??(?:: )?[(<]/gm)].map(([, name]) => name);
      expect(new Set([...writes, ...reads]), file).toEqual(new Set(methods));
    }
  });
});

test('the kill switch blocks every writing method of a client that is already open', async () => {
  const server = await startTestServer();
  const sent: string[] = [];
  const fakes = Object.entries(targetPorts).map(([name, { writes }]) => {
    const client = Object.fromEntries(writes.map((method) => [method, async () => sent.push(`${name}.${method}`)]));
    return [name, { ...client, open: async () => client }];
  });
  const ports = guardWrites({ ...server.ports, ...Object.fromEntries(fakes) }, tenant);
  const calls: (() => unknown)[] = [];
  for (const [name, { writes }] of Object.entries(targetPorts)) {
    const port = ports[name as keyof ExecutorPorts] as unknown as Methods;
    const client = 'open' in server.ports[name as keyof ExecutorPorts] ? ((await port.open?.()) as Methods) : port;
    calls.push(...writes.map((method) => () => client[method]?.()));
  }
  await Promise.all(calls.map((call) => call()));
  expect(sent.splice(0)).toHaveLength(calls.length);

  await administer(server, 'PUT', '/kill-switch', { stopped: true });
  await Promise.allSettled(calls.map((call) => call()));
  expect(sent).toEqual([]);
});

test('a rollback ends at its first failure, because the change that remains may depend on earlier steps', async () => {
  const promote = toCommand('promote', { rollback: { http: toCommand('fail').http } });
  const { server, api, request } = await startWithRunbook({ steps: [toCommand('fence'), promote, toCommand('fail')] });
  await request();
  await server.approve(await server.nextRequest(), 'bob', 'ada');
  expect((await server.until('the end', () => findEndedIncident(server))).reason).toContain('Rollback failed');
  expect(api.listWrites()).toEqual(['POST /fence', 'POST /promote', 'POST /fail', 'POST /undo-fail', 'POST /fail']);
});
