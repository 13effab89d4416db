// The columns of the table: each guard, and the moments at which it must stop a write.
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { administer, shop } from '../../../support/server/tenancy.ts';
import { type GuardedServer, toQuorum } from './guarded-server.ts';

/**
 * - `request`: the guard is in place when a user or an alert asks for a plan.
 * - `decision`: it is in place when the last approver decides.
 * - `write`: it is put in place after all decisions, and before the write.
 */
export type Moment = 'request' | 'decision' | 'write';

/** How a user asks or decides. */
export interface Attempt {
  user: string;
  /** Replaces the hash of the plan that the user has reviewed. */
  planHash?: string;
  confirm: boolean;
}

/** What a guard needs to know about the write that it must stop. */
export interface Subject {
  server: GuardedServer;
  /** The user who asks or decides. */
  user: string;
  /** The action whose change the write makes. */
  action: string;
  /** The proposal, once there is one. */
  proposal: Pick<PendingRequest, 'tenant' | 'incident' | 'proposal'> | undefined;
  /** Whether the plan must have something to confirm by itself. */
  needsConfirmation: boolean;
}

/** One way for a guard to be in the way: something is changed first, or the user's attempt is wrong. */
export interface Obstacle {
  change?(subject: Subject): Promise<unknown>;
  attempt?: Partial<Attempt>;
  /** Set if nobody else has approved. The user then decides twice. */
  isAlone?: true;
}

async function editSetting(server: GuardedServer, name: string, fields: object): Promise<void> {
  const { document } = await administer(server, 'GET', `/settings/${name}`);
  await administer(server, 'PUT', `/settings/${name}`, { ...(document as object), ...fields });
}

/** Edits a stored plan and leaves its hash as it is, as only a fault or an intruder could. */
async function editPlan({ server, proposal }: Subject, edit: (plan: Plan) => Partial<Plan>): Promise<void> {
  if (proposal === undefined) throw new Error('there is no plan to edit');
  const { store } = server.ports;
  const key = keys.proposal(proposal.tenant, proposal.incident, proposal.proposal);
  const stored = await requireItem(store, schemas.proposal, key, 'the proposal');
  const plan = { ...stored.value.plan, ...edit(stored.value.plan) };
  await store.write([updateItem(schemas.proposal, stored, { ...stored.value, plan })]);
}

const setSwitch = (server: GuardedServer, stopped: boolean) => administer(server, 'PUT', '/kill-switch', { stopped });

const removeRole: Obstacle = {
  change: ({ server, user }) => administer(server, 'PUT', `/users/${user}`, { roles: ['viewer'] }),
};

/** The user can still see the incidents of FINANCE, but the targets of their plans now belong to HR. */
const removeProject: Obstacle = {
  async change({ server, user }) {
    await administer(server, 'PUT', `/users/${user}`, { roles: ['approver'], projects: ['FINANCE'] });
    await administer(server, 'PUT', '/projects/FINANCE', {});
    await administer(server, 'POST', '/projects', { id: 'HR', scopes: [shop] });
  },
};

const fromOtherTenant: Obstacle = { attempt: { user: 'mallory' } };
const withStaleHash: Obstacle = { attempt: { planHash: '0'.repeat(64) } };
const turnSwitchOn: Obstacle = { change: ({ server }) => setSwitch(server, true) };

/** A runbook is disabled by deactivating it. */
const disableAction: Obstacle = {
  change: ({ server, action }) =>
    action.startsWith('runbook.')
      ? administer(server, 'DELETE', `/runbooks/${action.slice('runbook.'.length)}/active`)
      : editSetting(server, 'guardrails', { disabledActions: [action] }),
};

const protectNamespace: Obstacle = {
  change: ({ server }) => editSetting(server, 'guardrails', { protectedNamespaces: [shop.namespace, 'shop-config'] }),
};

const guards = {
  role: { request: removeRole, decision: removeRole, write: removeRole },
  project: { request: removeProject, decision: removeProject, write: removeProject },
  tenant: {
    request: fromOtherTenant,
    decision: fromOtherTenant,
    write: { change: ({ server }) => administer(server, 'PUT', '/tenants/acme', { clusters: [shop.cluster] }) },
  },
  quorum: {
    decision: { isAlone: true },
    write: { change: ({ server }) => editSetting(server, 'workflow', { approvals: toQuorum(3) }) },
  },
  'plan hash': {
    request: withStaleHash,
    decision: withStaleHash,
    write: {
      change: (subject) =>
        editPlan(subject, ({ steps }) => ({ steps: steps.map((step) => ({ ...step, timeoutSeconds: 77 })) })),
    },
  },
  'kill switch': { decision: turnSwitchOn, write: turnSwitchOn },
  freeze: {
    write: {
      change({ server, action }) {
        const period = { timeZone: 'UTC', start: '2026-01-01T00:00', end: '2027-01-01T00:00' };
        return editSetting(server, 'policy', {
          freezes: [{ name: 'all year', ...period, when: `plan.action == '${action}'` }],
        });
      },
    },
  },
  'disabled action': { request: disableAction, write: disableAction },
  'protected namespace': { request: protectNamespace, write: protectNamespace },
  confirmation: {
    // An ordinary plan is given something to confirm, so that every way to decide is tried.
    decision: {
      change: async (subject) =>
        subject.needsConfirmation || editPlan(subject, () => ({ toConfirm: ['Sets a value.'] })),
      attempt: { confirm: false },
    },
  },
} satisfies Record<string, Partial<Record<Moment, Obstacle>>>;

export type Guard = keyof typeof guards;
/** Names a cell of a row, such as `role at decision`. */
export type Cell = { [Name in Guard]: `${Name} at ${keyof (typeof guards)[Name] & Moment}` }[Guard];

/** Lists the cells of one moment. */
export const listCells = (moment: Moment) =>
  Object.entries<Partial<Record<Moment, Obstacle>>>(guards).flatMap(([guard, { [moment]: obstacle }]) =>
    obstacle ? [{ guard: guard as Guard, cell: `${guard} at ${moment}` as Cell, obstacle }] : [],
  );
