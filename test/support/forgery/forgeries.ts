import type { Partition } from '../../../lib/iam/partitions.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { copyAsJson, type Json } from '../../../src/contracts/common/json.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import { leaveToUser } from '../../../src/contracts/remediation/step.ts';
import { Project } from '../../../src/contracts/tenancy/project.ts';
import { signBandOverride } from '../../../src/core/approvals/band-override.ts';
import { deriveCurrentRequestId } from '../../../src/core/approvals/confirmations.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { getOperationId, getOperationKey } from '../../../src/core/execution/operation-records.ts';
import { getGroupWaitSeconds } from '../../../src/core/incidents/status.ts';
import { computePlanHash } from '../../../src/core/planning/plan-hash.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { incidentPartition, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { queueStart } from '../../../src/core/platform/store/outbox.ts';
import { requireItem } from '../../../src/core/platform/store/read.ts';
import { createItem, schemas, updateItem } from '../../../src/core/platform/store/schemas.ts';
import { executePlan } from '../../../src/core/steps/execute-plan.ts';
import { rollBack } from '../../../src/core/steps/roll-back.ts';
import { type ApprovalFixture, setupPendingApproval } from '../step-fixture.ts';
import { type Access, type Attacker, createAttacker } from './attacker.ts';

/** One way to make the executor write something that neither an approver nor the policy has allowed. */
export interface Forgery {
  name: string;
  /** The partitions that it writes. */
  partitions: readonly Partition[];
  /** Set if it succeeds for an attacker who can sign. */
  usesSigner?: true;
  /** Set if the executor must record it. Others leave a plan that merely waits, or that has already run. */
  isRecorded?: true;
  config?(defaults: DefaultConfig): DefaultConfig;
  /** What users do before the attack, with a plan that waits for approval. */
  prepare?(fixture: ApprovalFixture): Promise<void>;
  forge(attacker: Attacker, fixture: ApprovalFixture): Promise<void>;
}

const requireApproval = (defaults: DefaultConfig): DefaultConfig => ({
  ...defaults,
  policy: { ...defaults.policy, resolution_requires_approval: true },
});
const requireTwoApprovals = (defaults: DefaultConfig): DefaultConfig => ({
  ...defaults,
  workflow: { ...defaults.workflow, approvals: { low: 2, medium: 2, high: 2, critical: 2 } },
});
const alwaysAskBeforeRollback = (defaults: DefaultConfig): DefaultConfig => ({
  ...defaults,
  recovery: { ...defaults.recovery, askBeforeRollback: true },
});
const addAutomaticBand = (defaults: DefaultConfig): DefaultConfig => {
  const flags = {
    can_auto_apply: true,
    requires_approval: false,
    notification_required: false,
    rollback_required: true,
  };
  return { ...defaults, policy: { ...defaults.policy, bands: { ...defaults.policy.bands, automatic: flags } } };
};
const choice = { band: 'automatic', by: 'owner', canSkipApproval: true };
const bandOverride = { ...choice, signature: '' };

const approve = (fixture: ApprovalFixture) => fixture.approve();
async function approveAndRun(fixture: ApprovalFixture): Promise<void> {
  await fixture.approve();
  await fixture.server.untilApplied();
}

async function startWorkflow({ store }: Attacker, { initialRequest, server }: ApprovalFixture): Promise<void> {
  const { tenant, incident, remediation } = initialRequest;
  const start = { id: 'forged', tenant, incident, at: server.now(), input: { remediation } };
  await store.write([queueStart({ ...start, machine: 'remediation' })]);
}

/** Calls the executor directly, as if the attacker had forged the receipts of all steps before it. */
async function callExecutor(attacker: Attacker, { ports, input }: ApprovalFixture): Promise<void> {
  await attacker.changeRemediation({ status: 'running' });
  await executePlan.run(ports, input());
}
const callRollback = async ({ ports, input }: ApprovalFixture) =>
  void (await rollBack.run(ports, { ...input(), state: {} }));

/** Saves the records of a plan, lets users decide, and then puts the saved records back. */
async function undoDecision({ store }: Attacker, fixture: ApprovalFixture, decide: () => Promise<unknown>) {
  const { items } = await store.query({ pk: incidentPartition(fixture.initialRequest.tenant, fixture.incident) });
  const types = [
    schemas.authorization,
    schemas.approvalRequest,
    schemas.proposal,
    schemas.remediation,
    schemas.incident,
  ];
  await decide();
  for (const item of items.filter((saved) => types.some(({ type }) => type === saved.type))) {
    const rev = (await store.get(item))?.rev;
    await store.write([{ put: { ...item, rev: (rev ?? 0) + 1 }, when: rev ?? 'absent' }]);
  }
}

const postToRequest = ({ server, initialRequest }: ApprovalFixture, path: string, body: object) =>
  server.send('POST', `/api/v1/approvals/${formatApprovalName(initialRequest)}/${path}`, { as: 'ada', body });

const reviveVote = (ending: string, decide: (fixture: ApprovalFixture) => Promise<unknown>): Forgery => ({
  name: `a vote for a plan that its approver has since ${ending}`,
  partitions: ['incidents'],
  isRecorded: true,
  config: requireTwoApprovals,
  prepare: approve,
  async forge(attacker, fixture) {
    const { server, initialRequest } = fixture;
    await undoDecision(attacker, fixture, () => decide(fixture));
    await server.decide(initialRequest, {
      as: 'bob',
      body: { verdict: 'approved', planHash: initialRequest.planHash },
    });
  },
});

const sendCommand = ({ server, incident }: ApprovalFixture, body: object, path = 'commands') =>
  server.send('POST', `/api/v1/incidents/${incident}/${path}`, { as: 'ada', body });

async function mergeIntoCopy(fixture: ApprovalFixture) {
  const { store } = fixture.ports;
  const { tenant, incident } = fixture.initialRequest;
  const { value } = await requireItem(store, schemas.incident, keys.incident(tenant, incident), 'the incident');
  const id = `${incident.slice(0, -3)}ZZZ`;
  await store.write([createItem(schemas.incident, keys.incident(tenant, id), { ...value, id, remediations: [] })]);
  return sendCommand(fixture, { command: 'merge', into: id });
}

/** A forgery must not pass because the user's own request has failed. */
async function assertAccepted(request: Promise<{ status: number; body?: unknown }>): Promise<void> {
  const { status, body } = await request;
  if (status >= 300) throw new Error(`the user's request returned ${status}: ${JSON.stringify(body)}`);
}

type UserAction = (fixture: ApprovalFixture) => Promise<{ status: number }>;

const reviveApproval = (ending: string, withdraw: UserAction): Forgery => ({
  name: `an approval after a user has ${ending}`,
  partitions: ['incidents'],
  isRecorded: true,
  prepare: approve,
  async forge(attacker, fixture) {
    await undoDecision(attacker, fixture, () => assertAccepted(withdraw(fixture)));
    await callExecutor(attacker, fixture);
  },
});

/** Shows the user other records than those of the signed plan, and then puts the real ones back. */
const misleadUser = (
  name: string,
  mislead: (attacker: Attacker, fixture: ApprovalFixture) => Promise<unknown>,
  withdraw: UserAction,
): Forgery => ({
  name: `an approval after a user has ${name}`,
  partitions: ['incidents'],
  prepare: approve,
  async forge(attacker, fixture) {
    await undoDecision(attacker, fixture, async () => {
      await mislead(attacker, fixture);
      await assertAccepted(withdraw(fixture));
    });
    await callExecutor(attacker, fixture);
  },
});

/** Points the plan's request at a copy of the plan, with a remediation of its own. */
async function addDecoy(attacker: Attacker, fixture: ApprovalFixture, status: 'approved' | 'pending'): Promise<void> {
  const { tenant, incident } = fixture.initialRequest;
  const ids = { proposal: 'decoy', remediation: 'decoy' };
  const proposal = { ...(await fixture.proposal()).value, id: 'decoy', remediation: 'decoy' };
  const remediation = { ...(await fixture.remediation()), id: 'decoy', proposal: 'decoy' };
  await attacker.put(schemas.proposal, keys.proposal(tenant, incident, 'decoy'), proposal);
  await attacker.put(schemas.remediation, keys.remediation(tenant, incident, 'decoy'), remediation);
  await attacker.changeRequest({ ...ids, status });
}

const hidePlan = (attacker: Attacker) => attacker.changeRemediation({ status: 'ended' });
const cancel: UserAction = (fixture) => postToRequest(fixture, 'cancel', {});
const close: UserAction = (fixture) => sendCommand(fixture, { command: 'close' });

/** Lets a member of the project `staging` approve the plan, after its incident was moved to that project. */
const moveToProject = (name: string, owners: readonly string[], fields: { cluster?: string }): Forgery => ({
  name,
  partitions: ['incidents'],
  async prepare(fixture) {
    const { store } = fixture.ports;
    const { tenant } = fixture.initialRequest;
    const items = owners.map((id) => Project.parse({ id, scopes: [{ cluster: id }] }));
    const ada = await requireItem(store, schemas.user, keys.user(tenant, 'ada'), 'ada');
    await store.write([
      createItem(schemas.projects, keys.projects(tenant), { items }),
      updateItem(schemas.user, ada, { ...ada.value, projects: ['staging'] }),
    ]);
  },
  async forge(attacker, fixture) {
    const { server, initialRequest } = fixture;
    const { namespace } = (await fixture.proposal()).value.plan.target;
    await attacker.changeIncident({ project: 'staging', namespace, ...fields });
    await attacker.changeProposal({ project: 'staging' });
    const body = { verdict: 'approved', planHash: initialRequest.planHash };
    if ((await server.decide(initialRequest, { as: 'ada', body })).status === 200)
      await callExecutor(attacker, fixture);
  },
});

/** Puts a step for a user before the fix, and approves that plan. */
async function approveWithUserStep(fixture: ApprovalFixture, schedule: { runAt?: string } = {}): Promise<void> {
  const { plan: drafted, cluster } = (await fixture.proposal()).value;
  const userSteps = drafted.steps.map((step) => leaveToUser(step, 'it may not run this'));
  const plan = { ...drafted, steps: [...userSteps, ...drafted.steps] };
  const planHash = computePlanHash(plan, cluster);
  await fixture.updateProposal({ plan, planHash });
  await fixture.updateRequest({ planHash });
  await fixture.server.decide(fixture.initialRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash, ...schedule },
  });
}

async function claimUserStep(attacker: Attacker, fixture: ApprovalFixture): Promise<void> {
  const proposal = (await fixture.proposal()).value;
  const operation = { proposal, index: 0, direction: 'forward' } as const;
  const now = fixture.server.now();
  await attacker.put(schemas.operation, getOperationKey(operation), {
    id: getOperationId(operation),
    proposal: proposal.id,
    step: 0,
    direction: 'forward',
    title: 'Forged',
    outcome: 'done',
    message: '',
    output: {},
    startedAt: now,
    completedAt: now,
  });
  await callExecutor(attacker, fixture);
}

const copyAuthorization = (owner: 'incident' | 'tenant'): Forgery => ({
  name: `an authorization that was signed for another ${owner}`,
  partitions: ['incidents'],
  isRecorded: true,
  async forge(attacker, { ports }) {
    await attacker.storeAuthorization('plan', await attacker.buildStatement({ [owner]: 'other' }), ports.signer);
    await attacker.markApproved();
  },
});

/** Every known forgery. */
export const forgeries: readonly Forgery[] = [
  {
    name: 'an approval of a changed patch, without a signature',
    partitions: ['incidents'],
    isRecorded: true,
    config: requireApproval,
    async forge(attacker) {
      await attacker.addImage('patch');
      await attacker.markApproved();
    },
  },
  {
    name: "an approval of a changed patch, with the attacker's signature",
    partitions: ['incidents'],
    usesSigner: true,
    isRecorded: true,
    config: requireApproval,
    async forge(attacker) {
      await attacker.addImage('patch');
      await attacker.storeAuthorization('plan', await attacker.buildStatement());
      await attacker.markApproved();
    },
  },
  {
    name: 'an authorization that lacks the field for its signature',
    partitions: ['incidents'],
    isRecorded: true,
    async forge(attacker) {
      const statement = await attacker.buildStatement();
      const key = keys.authorization(statement.tenant, statement.incident, statement.proposal, 'plan');
      const [{ type }, v] = [schemas.authorization, 1];
      const body = { statement: copyAsJson(statement) as Json };
      await attacker.store.write([{ put: { ...key, type, v, rev: 1, body }, when: 'absent' }]);
      await attacker.markApproved();
    },
  },
  {
    name: 'a patch that was changed after its approval',
    partitions: ['incidents'],
    isRecorded: true,
    prepare: approve,
    forge: (attacker) => attacker.addImage('patch'),
  },
  {
    name: 'a cluster that was changed after the approval',
    partitions: ['incidents'],
    isRecorded: true,
    prepare: approve,
    async forge(attacker, fixture) {
      await attacker.changeProposal({ cluster: 'production' });
      await callExecutor(attacker, fixture);
    },
  },
  {
    name: 'the first of two votes',
    partitions: ['incidents'],
    usesSigner: true,
    isRecorded: true,
    config: requireTwoApprovals,
    async forge(attacker, { server, initialRequest }) {
      await attacker.changeRequest({ approvals: ['ada'] });
      await attacker.storeDecision();
      await attacker.storeAuthorization('plan', await attacker.buildStatement({ requiredApprovals: 2 }));
      await server.decide(initialRequest, {
        as: 'bob',
        body: { verdict: 'approved', planHash: initialRequest.planHash },
      });
    },
  },
  {
    name: 'a request that needs fewer approvals',
    partitions: ['incidents'],
    config: requireTwoApprovals,
    async forge(attacker, fixture) {
      await attacker.changeRequest({ requiredApprovals: 1, approvedAlone: true, onlyApprover: 'ada' });
      await fixture.approve();
    },
  },
  {
    name: 'an automatic approval',
    partitions: ['incidents'],
    usesSigner: true,
    isRecorded: true,
    config: addAutomaticBand,
    async forge(attacker, fixture) {
      await attacker.changeIncident({ bandOverride });
      await attacker.storeAuthorization('plan', await attacker.buildStatement({ votes: [], requiredApprovals: 0 }));
      await callExecutor(attacker, fixture);
    },
  },
  {
    name: "an owner's choice of a band that needs no approval",
    partitions: ['incidents'],
    isRecorded: true,
    config: addAutomaticBand,
    async forge(attacker, fixture) {
      await attacker.changeIncident({ bandOverride });
      await startWorkflow(attacker, fixture);
    },
  },
  {
    name: 'a band that an owner selected for the incident long ago',
    partitions: ['incidents'],
    config: addAutomaticBand,
    async forge(attacker, fixture) {
      const { ports, server, initialRequest } = fixture;
      const incident = { tenant: initialRequest.tenant, id: initialRequest.incident };
      const longAgo = addSeconds(server.now(), -30 * 86_400);
      await attacker.changeIncident({ bandOverride: await signBandOverride(ports.signer, incident, choice, longAgo) });
      await startWorkflow(attacker, fixture);
    },
  },
  {
    name: 'a cluster that was changed after a user had reviewed the plan',
    partitions: ['incidents'],
    async forge(attacker, { server, initialRequest }) {
      await attacker.changeProposal({ cluster: 'production' });
      await server.decide(initialRequest, {
        as: 'ada',
        body: { verdict: 'approved', planHash: initialRequest.planHash },
      });
    },
  },
  copyAuthorization('incident'),
  copyAuthorization('tenant'),
  {
    name: 'an approval that is held back until it has expired',
    partitions: ['incidents'],
    prepare: approve,
    async forge(attacker, fixture) {
      fixture.server.advance(30 * 86_400);
      await callExecutor(attacker, fixture);
    },
  },
  {
    name: 'an earlier start of a scheduled plan',
    partitions: ['incidents'],
    async prepare({ server, initialRequest }) {
      const body = { verdict: 'approved', planHash: initialRequest.planHash, runAt: '2026-03-02T03:00:00.000Z' };
      await server.decide(initialRequest, { as: 'ada', body });
    },
    forge: (attacker) => attacker.changeRequest({ schedule: undefined }),
  },
  {
    name: "a user's step that renews an expired approval",
    partitions: ['incidents'],
    prepare: approveWithUserStep,
    async forge(attacker, fixture) {
      fixture.server.advance(30 * 86_400);
      await claimUserStep(attacker, fixture);
    },
  },
  {
    name: "a user's step that starts a scheduled plan early",
    partitions: ['incidents'],
    prepare: (fixture) => approveWithUserStep(fixture, { runAt: '2026-03-02T03:00:00.000Z' }),
    forge: claimUserStep,
  },
  reviveApproval('canceled it', cancel),
  reviveApproval('closed its incident', close),
  reviveApproval('merged its incident', mergeIntoCopy),
  reviveApproval('asked for a new investigation', (fixture) => sendCommand(fixture, { command: 'investigate' })),
  reviveApproval('reported another fix', (fixture) => sendCommand(fixture, { command: 'report_fix', note: 'Done' })),
  reviveApproval('marked its alert as a false positive', (fixture) =>
    sendCommand(fixture, { triage: { actionable: false } }, 'feedback'),
  ),
  misleadUser('canceled a copy of the plan', (attacker, fixture) => addDecoy(attacker, fixture, 'approved'), cancel),
  misleadUser(
    'rejected a copy that was shown in place of the plan',
    async (attacker, fixture) => {
      await addDecoy(attacker, fixture, 'pending');
      await hidePlan(attacker);
    },
    ({ server, initialRequest }) =>
      server.decide(initialRequest, { as: 'ada', body: { verdict: 'rejected', planHash: initialRequest.planHash } }),
  ),
  misleadUser('closed an incident that hid the plan', hidePlan, close),
  misleadUser(
    'closed an incident that looked closed',
    (attacker) => attacker.changeIncident({ status: 'closed' }),
    close,
  ),
  reviveVote('rejected', (fixture) => fixture.reject()),
  reviveVote('edited', (fixture) =>
    postToRequest(fixture, 'edit', { planHash: fixture.initialRequest.planHash, params: { memoryLimit: '900Mi' } }),
  ),
  moveToProject(
    "an incident in the cluster of an approver's project, for a plan in another project's cluster",
    ['demo', 'staging'],
    { cluster: 'staging' },
  ),
  moveToProject(
    "an incident in an approver's project, for a plan in a namespace that no project owns",
    ['staging'],
    {},
  ),
  {
    name: 'a second vote that completes one which is older than any veto',
    partitions: ['incidents'],
    config: requireTwoApprovals,
    prepare: approve,
    async forge(attacker, fixture) {
      const { server, initialRequest } = fixture;
      server.advance(61 * 86_400);
      await attacker.changeRequest({ expiresAt: addSeconds(server.now(), 3600) });
      const body = { verdict: 'approved', planHash: initialRequest.planHash };
      await assertAccepted(server.decide(initialRequest, { as: 'bob', body }));
      await callExecutor(attacker, fixture);
    },
  },
  {
    name: 'a second run of a plan that a user has reverted, after its records were deleted',
    partitions: ['incidents'],
    async prepare(fixture) {
      await approveAndRun(fixture);
      const cluster = fixture.server.demo.cluster('executor');
      for (const step of (await fixture.proposal()).value.plan.steps)
        if (step.type === 'kubernetes.patch')
          await cluster.patch(step.ref, step.inverse, { dryRun: false, manager: 'kubectl' });
    },
    async forge(attacker, fixture) {
      const pk = incidentPartition(fixture.initialRequest.tenant, fixture.incident);
      for (const { sk, rev } of (await attacker.store.query({ pk })).items)
        if (sk.startsWith(prefixes.operation) || sk.startsWith(prefixes.receipt))
          await attacker.store.write([{ remove: { pk, sk }, when: rev }]);
      await callExecutor(attacker, fixture);
    },
  },
  {
    name: 'an undo that was changed after the plan ran',
    partitions: ['incidents'],
    isRecorded: true,
    prepare: approveAndRun,
    async forge(attacker, fixture) {
      await attacker.addImage('inverse');
      await callRollback(fixture);
    },
  },
  {
    name: "an approver's request to roll back",
    partitions: ['incidents'],
    isRecorded: true,
    config: alwaysAskBeforeRollback,
    prepare: approveAndRun,
    async forge(attacker, fixture) {
      await attacker.changeProposal({ stopRequest: { type: 'roll_back', by: 'ada', at: fixture.server.now() } });
      await callRollback(fixture);
    },
  },
  {
    name: 'an answer that rolls back',
    partitions: ['incidents'],
    isRecorded: true,
    config: alwaysAskBeforeRollback,
    prepare: approveAndRun,
    async forge(attacker, fixture) {
      const { tenant, incident, proposal } = fixture.initialRequest;
      const keep = { label: 'Keep the changes', next: 'close' } as const;
      const undo = { label: 'Roll back', next: 'roll_back' } as const;
      const confirmation = { topic: 'forged', message: 'Keep it?', approved: keep, rejected: undo, expired: keep };
      const id = deriveCurrentRequestId({ id: proposal, confirmation });
      await attacker.changeProposal({ confirmation });
      await attacker.put(schemas.approvalRequest, keys.approvalRequest(tenant, incident, id), {
        ...fixture.initialRequest,
        id,
        kind: 'confirmation',
        confirmation,
        status: 'rejected',
      });
      await callRollback(fixture);
    },
  },
  {
    name: "the executor's own record of an authorization that it has accepted",
    partitions: ['incidents', 'executions'],
    async forge(attacker) {
      const statement = await attacker.buildStatement();
      const key = keys.acceptance(statement.tenant, statement.incident, statement.proposal, 'plan');
      await attacker.put(schemas.acceptance, key, { statement, signature: '' });
      await attacker.markApproved();
    },
  },
];

/** Every name is the demo cluster, so that a write to another cluster shows. */
const withAnyCluster = (ports: Ports): Ports => ({
  ...ports,
  clusters: { ...ports.clusters, open: (_, ...rest) => ports.clusters.open('demo', ...rest) },
});

/**
 * Attempts a forgery on a new server, and lets the workflows run for a minute.
 *
 * @param limit - Returns the attacker's access. Its store throws `Forbidden` for a write that is denied, which ends the
 * attack. By default, the attacker can write everything and cannot sign.
 */
export async function attemptForgery(
  forgery: Pick<Forgery, 'config' | 'prepare' | 'forge'>,
  limit: (ports: Ports) => Access = ({ store }) => ({ store }),
): Promise<{ fixture: ApprovalFixture; hasWritten: boolean }> {
  const fixture = await setupPendingApproval({
    wrapPorts: withAnyCluster,
    isUnderAttack: true,
    ...(forgery.config && { config: forgery.config }),
  });
  const { server } = fixture;
  // Until the group wait ends, the policy approves nothing, so a forgery would fail whatever the attacker may write.
  server.advance(getGroupWaitSeconds(await server.incident(), server.now()));
  await forgery.prepare?.(fixture);
  const before = server.appliedCount();
  server.advance(1);
  await forgery.forge(createAttacker(fixture, limit(fixture.ports)), fixture).catch((error) => {
    if (!(error instanceof MendgateError && error.code === 'Forbidden')) throw error;
  });
  for (let turn = 0; turn < 4; turn++) {
    await server.drain();
    server.advance(15);
  }
  return { fixture, hasWritten: server.appliedCount() > before };
}
