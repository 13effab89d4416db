// @module-tag slow
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Policy, PolicyRecord } from '../../../../src/contracts/remediation/policy.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, deleteItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { revalidatePreconditions } from '../../../../src/core/steps/revalidate-preconditions.ts';
import { tenant } from '../../../support/server/test-server.ts';
import { type ApprovalFixture, setupPendingApproval } from '../../../support/step-fixture.ts';

/** Wraps the cluster so that list calls fail once `denied` is set. */
function createAccessToggle(): { denied: boolean; around: (ports: Ports) => Ports } {
  const toggle = {
    denied: false,
    around: (ports: Ports): Ports => ({
      ...ports,
      clusters: {
        async open(id, identity) {
          const cluster: Cluster = await ports.clusters.open(id, identity);
          return {
            ...cluster,
            list: async (kind, namespace) => {
              if (toggle.denied) throw new MendgateError('Forbidden', `cannot list ${kind}`, 'Grant the permission.');
              return cluster.list(kind, namespace);
            },
          };
        },
      },
    }),
  };
  return toggle;
}

const setMemory = (fixture: ApprovalFixture, value: string) =>
  fixture.server.demo
    .cluster('executor')
    .patch(
      { kind: 'Deployment', namespace: 'shop', name: 'cart' },
      [{ op: 'replace', path: '/spec/template/spec/containers/0/resources/limits/memory', value }],
      { dryRun: false, manager: 'other-client' },
    );
const putPolicy = async (fixture: ApprovalFixture, edit: (policy: Policy) => Policy) => {
  const { body, headers } = await fixture.server.send('GET', '/api/v1/settings/policy', { as: 'owner' });
  const { status } = await fixture.server.send('PUT', '/api/v1/settings/policy', {
    as: 'owner',
    body: edit(body.document as Policy),
    headers: { 'if-match': String(headers.etag) },
  });
  if (status !== 200) throw new Error(`the policy update returned ${status}`);
};
const withAutoApproval = (policy: Policy): Policy => ({
  ...policy,
  bands: Object.fromEntries(
    Object.entries(policy.bands).map(([name, flags]) => [
      name,
      { ...flags, can_auto_apply: true, requires_approval: false },
    ]),
  ),
});
/** Rewrites the proposal as auto-approved, with no approval request. */
async function markAutoApproved(fixture: ApprovalFixture): Promise<void> {
  const { value } = await fixture.proposal();
  await fixture.updateProposal({ policy: { ...(value.policy as PolicyRecord), verdict: 'allow' } });
  await fixture.ports.store.write([deleteItem(await fixture.storedRequest())]);
}

type Row = [
  name: string,
  arrange: (fixture: ApprovalFixture, access: { denied: boolean }) => Promise<unknown>,
  expected: {
    branch: string;
    message: RegExp;
    proposal: string;
    remediation: object;
    event?: string;
    approvalRequest?: string;
  },
];
const approvedRunning = { status: 'running', outcome: 'pending' };
const stillPending = {
  branch: 'needs_approval',
  message: /requires approval/,
  proposal: 'waiting',
  remediation: { status: 'waiting', outcome: 'pending' },
};
const table: Row[] = [
  [
    'proceeds if approved and the preconditions are met',
    (fixture) => fixture.approve(),
    { branch: 'valid', message: /preconditions are met/, proposal: 'approved', remediation: approvedRunning },
  ],
  [
    'withdraws the plan if the problem has not shown for a long time',
    async (fixture) => {
      await fixture.approve();
      fixture.server.demo.seed('demo-healthy');
      fixture.server.advance(60);
      await revalidatePreconditions.run(fixture.ports, fixture.input());
      fixture.server.advance(3600);
    },
    {
      branch: 'gone',
      message: /./,
      proposal: 'withdrawn',
      remediation: { outcome: 'withdrawn', reason: expect.stringContaining('the problem no longer shows') },
      event: 'plan_withdrawn',
    },
  ],
  [
    'replans if the problem has changed',
    async (fixture) => {
      await fixture.approve();
      await setMemory(fixture, '80Mi');
      fixture.server.advance(120);
    },
    {
      branch: 'changed',
      message: /./,
      proposal: 'invalidated',
      remediation: { status: 'planning', outcome: 'pending' },
      event: 'plan_invalidated',
    },
  ],
  [
    'fails if the cluster cannot be read',
    async (fixture, access) => {
      await fixture.approve();
      access.denied = true;
    },
    {
      branch: 'unknown',
      message: /cart: forbidden/,
      proposal: 'approved',
      remediation: { outcome: 'failed', reason: expect.stringContaining('could not revalidate') },
    },
  ],
  [
    'replans an approved plan if the kill switch is on',
    async (fixture) => {
      await fixture.approve();
      await fixture.server.send('PUT', '/api/v1/kill-switch', { as: 'ada', body: { stopped: true } });
    },
    {
      branch: 'changed',
      message: /kill switch was turned on/,
      proposal: 'invalidated',
      remediation: { status: 'planning', outcome: 'pending' },
      event: 'plan_invalidated',
    },
  ],
  [
    'stops an auto-approved plan if the kill switch is on',
    async (fixture) => {
      await markAutoApproved(fixture);
      await putPolicy(fixture, withAutoApproval);
      await fixture.server.send('PUT', '/api/v1/kill-switch', { as: 'ada', body: { stopped: true } });
    },
    { branch: 'stopped', message: /kill switch/, proposal: 'waiting', remediation: { outcome: 'stopped' } },
  ],
  [
    'replans if the stored plan was modified after approval',
    async (fixture) => {
      await fixture.approve();
      const { value } = await fixture.proposal();
      const text = JSON.stringify(value.plan).replaceAll('128Mi', '4096Mi');
      await fixture.updateProposal({ plan: JSON.parse(text) as typeof value.plan });
    },
    {
      branch: 'changed',
      message: /not the one that was approved/,
      proposal: 'invalidated',
      remediation: { status: 'planning' },
      event: 'plan_invalidated',
    },
  ],
  [
    'replans if the approval is for another hash',
    async (fixture) => {
      await fixture.approve();
      await fixture.updateRequest({ planHash: '0'.repeat(64) });
    },
    {
      branch: 'changed',
      message: /not the one that was approved/,
      proposal: 'invalidated',
      remediation: { status: 'planning' },
      event: 'plan_invalidated',
    },
  ],
  ...(['pending', 'rejected', 'expired', 'withdrawn', 'superseded'] as const).map(
    (status): Row => [
      `requires approval if the request is ${status}`,
      (fixture) => fixture.updateRequest({ status }),
      { ...stillPending, approvalRequest: status },
    ],
  ),
  [
    'keeps a request pending if the workload is healthy while its alert fires',
    async (fixture) => {
      fixture.server.demo.seed('demo-healthy');
      fixture.server.advance(60);
    },
    { ...stillPending, approvalRequest: 'pending' },
  ],
  [
    'supersedes a pending request if the problem has changed',
    async (fixture) => {
      await setMemory(fixture, '80Mi');
      fixture.server.advance(120);
    },
    {
      branch: 'changed',
      message: /./,
      proposal: 'invalidated',
      remediation: { status: 'planning' },
      event: 'plan_invalidated',
      approvalRequest: 'superseded',
    },
  ],
  [
    'keeps a request pending if the kill switch is on',
    (fixture) => fixture.server.send('PUT', '/api/v1/kill-switch', { as: 'ada', body: { stopped: true } }),
    { ...stillPending, approvalRequest: 'pending' },
  ],
  [
    'keeps a request pending if the cluster cannot be read',
    async (_fixture, access) => {
      access.denied = true;
    },
    { ...stillPending, approvalRequest: 'pending' },
  ],
  [
    'proceeds if both the original and current policy auto-approve',
    async (fixture) => {
      await markAutoApproved(fixture);
      await putPolicy(fixture, withAutoApproval);
    },
    { branch: 'valid', message: /preconditions are met/, proposal: 'waiting', remediation: approvedRunning },
  ],
  ['requires approval if only the current policy does', (fixture) => markAutoApproved(fixture), stillPending],
  [
    'requires approval if only the original policy did',
    async (fixture) => {
      await putPolicy(fixture, withAutoApproval);
      await fixture.ports.store.write([deleteItem(await fixture.storedRequest())]);
    },
    stillPending,
  ],
  [
    'refuses an approved plan whose dry run failed',
    async (fixture) => {
      await fixture.approve();
      const { dryRun } = (await fixture.proposal()).value;
      if (dryRun) await fixture.updateProposal({ dryRun: { ...dryRun, ok: false } });
    },
    { branch: 'refused', message: /policy does not allow/, proposal: 'approved', remediation: { outcome: 'refused' } },
  ],
];

describe('revalidatePreconditions', () => {
  test.for(table)('%s', async ([, arrange, expected]) => {
    const access = createAccessToggle();
    const fixture = await setupPendingApproval({ wrapPorts: access.around });
    await arrange(fixture, access);
    const applied = fixture.server.appliedCount();
    const input = fixture.input();
    const first = await revalidatePreconditions.run(fixture.ports, input);
    expect(first.branch).toBe(expected.branch);
    const entry = (await fixture.server.log(fixture.incident)).findLast(
      (item) => item.event === 'preconditions_revalidated',
    );
    expect(entry?.detail).toMatchObject({
      verdict: expected.branch,
      message: expect.stringMatching(expected.message),
    });
    // The evidence is stored so that the verdict can be reproduced.
    expect(await fixture.ports.objects.get(String(entry?.detail.evidence))).toBeDefined();
    expect((await fixture.proposal()).value.status).toBe(expected.proposal);
    if (expected.approvalRequest) expect((await fixture.storedRequest()).value.status).toBe(expected.approvalRequest);
    expect(await fixture.remediation()).toMatchObject(expected.remediation);
    const events = await fixture.events();
    for (const event of ['plan_invalidated', 'plan_withdrawn'])
      expect(events.includes(event), event).toBe(expected.event === event);
    expect(fixture.server.appliedCount()).toBe(applied);

    // A retry returns the stored result.
    await fixture.ports.store.write([
      createItem(
        schemas.killSwitch,
        { ...keys.killSwitch('another-tenant') },
        {
          tenant: 'another-tenant',
          stopped: true,
          stops: 1,
          by: 'ada',
          at: input.now,
        },
      ),
    ]);
    expect(await revalidatePreconditions.run(fixture.ports, input)).toMatchObject({ branch: first.branch });
    expect(await fixture.events()).toEqual(events);
  });

  test("ignores another tenant's kill switch", async () => {
    const fixture = await setupPendingApproval();
    await fixture.approve();
    await fixture.ports.store.write([
      createItem(schemas.killSwitch, keys.killSwitch('another'), {
        tenant: 'another',
        stopped: true,
        stops: 1,
        by: 'eve',
        at: fixture.server.now(),
      }),
    ]);
    expect(tenant).not.toBe('another');
    expect((await revalidatePreconditions.run(fixture.ports, fixture.input())).branch).toBe('valid');
  });
});
