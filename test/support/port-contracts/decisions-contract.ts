import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { createMemoryUploadStore } from '../../../src/adapters/filesystem/upload-store.ts';
import type { User } from '../../../src/contracts/auth/user.ts';
import { toMendgateError } from '../../../src/contracts/common/errors.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import type { ApprovalRequest, Proposal, Remediation } from '../../../src/contracts/remediation/remediation.ts';
import type { PatchStep } from '../../../src/contracts/remediation/step.ts';
import type { OutboxRow } from '../../../src/contracts/store/items.ts';
import { signApprovalLink } from '../../../src/core/approvals/link.ts';
import { deriveLinkNonce } from '../../../src/core/approvals/notification-records.ts';
import {
  deriveApprovalId,
  deriveCallbackId,
  deriveNotificationId,
  formatApprovalName,
} from '../../../src/core/approvals/requests.ts';
import { computePlanHash } from '../../../src/core/planning/plan-hash.ts';
import type { EmailMessage } from '../../../src/core/platform/ports/notifications.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { verifyChain } from '../../../src/core/platform/store/audit-chain.ts';
import { incidentPartition, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../../../src/core/platform/store/read.ts';
import { createItem, type ItemSchema, schemas } from '../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { decisionHandlers } from '../../../src/core/routes/approvals.ts';
import { deliverOutbox } from '../../../src/core/steps/deliver-outbox.ts';
import { readDecision } from '../../../src/core/steps/read-decision.ts';
import { defaultConfigDir } from '../server/test-server.ts';
import { signer } from '../signers.ts';

const tenant = 'acme';
const key = 'signing key for the contract tests';
const openedAt = '2026-03-01T08:00:00.000Z';
const beforeExpiry = '2026-03-01T08:59:59.999Z';
const expiresAt = '2026-03-01T09:00:00.000Z';
const buildApprover = (id: string): User => ({ id, tenant, roles: ['approver'], name: id, email: `${id}@example.com` });
const ada = buildApprover('ada');
const bob = buildApprover('bob');

/** Stores a new incident with a pending approval request whose notification has not been sent. */
export async function seedApprovalRequest(store: Store, serial: number): Promise<ApprovalRequest> {
  const incident = `01KDECIDE${String(serial).padStart(17, '0')}`;
  const passed = { ok: true, message: '' };
  const proposal: Proposal = {
    id: `p${serial}`,
    remediation: 'r',
    incident,
    tenant,
    attempt: 1,
    alternative: 0,
    cluster: 'c',
    plan: plan(),
    planHash,
    dryRun: { at: openedAt, ok: true, methods: [], forward: passed, rollback: passed, warnings: [], limitations: [] },
    status: 'waiting',
    createdAt: openedAt,
    demo: false,
  };
  const approvalRequest: ApprovalRequest = {
    id: deriveApprovalId(proposal.id),
    kind: 'plan_approval',
    tenant,
    incident,
    remediation: 'r',
    proposal: proposal.id,
    planHash,
    code: 'bcdfg',
    status: 'pending',
    requiredApprovals: 1,
    approvals: [],
    openedAt,
    expiresAt,
    generation: 1,
    risk: 'medium',
    encryptedToken: 'encrypted',
    acknowledged: false,
  };
  const remediation: Remediation = {
    id: 'r',
    incident,
    tenant,
    source: { type: 'finding', finding: 'f' },
    status: 'waiting',
    outcome: 'pending',
    reason: 'waiting',
    attempt: 1,
    proposal: proposal.id,
    openedAt,
  };
  const head: Incident = {
    id: incident,
    tenant,
    status: 'waiting',
    reasons: [],
    title: 'test incident',
    source: 'alertmanager',
    webhook: 'h',
    cluster: 'c',
    openedAt,
    updatedAt: openedAt,
    alerts: 1,
    dirty: false,
    remediations: ['r'],
  };
  const row: OutboxRow = {
    kind: 'notify',
    id: deriveNotificationId(approvalRequest.id),
    tenant,
    incident,
    at: openedAt,
    approvalRequest: approvalRequest.id,
  };
  const written = await store.write([
    createItem(schemas.incident, keys.incident(tenant, incident), head),
    createItem(schemas.remediation, keys.remediation(tenant, incident, 'r'), remediation),
    createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
    createItem(schemas.approvalRequest, keys.approvalRequest(tenant, incident, approvalRequest.id), approvalRequest),
    createItem(schemas.outbox, keys.outbox(tenant, incident, row.id), row),
  ]);
  expect(written).toEqual({ ok: true });
  return approvalRequest;
}

const setReplicas = (before: number, after: number): PatchStep['patch'] => [
  { op: 'test', path: '/metadata/uid', value: 'u' },
  { op: 'test', path: '/spec/replicas', value: before },
  { op: 'replace', path: '/spec/replicas', value: after },
];

const plan = (): Plan => ({
  title: 'a plan',
  rootCause: 'a cause',
  evidence: [{ id: 'e1', from: 'f', message: 's' }],
  solution: '',
  basis: '',
  confidence: 1,
  pattern: 'p',
  action: { id: 'workload.scale', params: { replicas: 2 }, risk: 'medium' },
  target: { kind: 'Deployment', name: 'cart' },
  preconditions: [{ analyzer: 'a', version: 1, object: { kind: 'Deployment', name: 'cart' }, cause: 'c', facts: {} }],
  verification: { type: 'kubernetes' },
  steps: [
    {
      type: 'kubernetes.patch',
      title: 'Patch',
      effect: 'reversible',
      source: 'state',
      idempotent: true,
      ref: { kind: 'Deployment', name: 'cart' },
      uid: 'u',
      changes: [{ path: '/spec/replicas', before: 1, after: 2 }],
      patch: setReplicas(1, 2),
      inverse: setReplicas(2, 1),
    },
  ],
  diff: '',
  rollback: 'Restores the value.',
  sources: {},
  blastRadius: { workloads: 1, replicas: 1, services: [] },
});
const planHash = computePlanHash(plan(), 'c');

/**
 * Checks that an approval request is resolved exactly once when a link approval races with a rejection, a double click,
 * expiry and email delivery. Rejects with the failing interleaving.
 */
export async function checkConcurrentDecisions(store: Store, numRuns: number): Promise<void> {
  for (const user of [ada, bob]) await store.write([createItem(schemas.user, keys.user(tenant, user.id), user)]);
  let serial = 0;
  await fc.assert(
    fc.property(
      fc.scheduler(),
      fc.record({ expiry: fc.boolean(), withEmails: fc.boolean(), clicks: fc.integer({ min: 1, max: 2 }) }),
      async (scheduler, { expiry, withEmails, clicks }) => {
        const approvalRequest = await seedApprovalRequest(store, ++serial);
        const mailbox: EmailMessage[] = [];
        const createScheduledStore = (): Store => ({
          get: scheduler.scheduleFunction(store.get),
          query: scheduler.scheduleFunction(store.query),
          queryIndex: scheduler.scheduleFunction(store.queryIndex),
          write: scheduler.scheduleFunction(store.write),
        });
        const secrets = { read: async () => [key] };
        const decide = async (approver: User, verdict: 'approved' | 'rejected'): Promise<string> => {
          const { id, incident } = approvalRequest;
          const nonce = deriveLinkNonce(approvalRequest, approver.id);
          const link = signApprovalLink(
            { tenant, incident, approvalRequest: id, approver: approver.id, planHash, expiresAt, nonce },
            key,
          );
          const scheduledStore = createScheduledStore();
          const settings = createSettingsReader(scheduledStore, readLayerConfig(defaultConfigDir));
          const ports = { clock: { now: () => beforeExpiry }, store: scheduledStore, secrets, settings, signer };
          return getStatusOrErrorCode(
            decisionHandlers.handle['submit-decision']?.(ports, {
              params: { approvalRequest: formatApprovalName(approvalRequest) },
              query: {},
              headers: { 'content-type': 'application/json' },
              body: new TextEncoder().encode(JSON.stringify({ verdict, planHash, link })),
              user: approver,
            }),
          );
        };
        const expire = async (): Promise<string> => {
          const scheduledStore = createScheduledStore();
          const ports = {
            store: scheduledStore,
            settings: createSettingsReader(scheduledStore, readLayerConfig(defaultConfigDir)),
          };
          const { tenant, incident, remediation } = approvalRequest;
          const input = { tenant, incident, remediation, execution: 'x', now: expiresAt };
          return (await readDecision.run(ports, input)).branch;
        };
        const sendEmails = async (): Promise<unknown> => {
          const scheduledStore = createScheduledStore();
          const never = async (): Promise<never> => Promise.reject(new Error('unexpected call'));
          return deliverOutbox.run(
            {
              uploads: createMemoryUploadStore(),
              knowledgeJobs: { send: never },
              channelJobs: { send: never },
              llmJobs: { send: never },
              checkJobs: { send: never },
              store: scheduledStore,
              clock: { now: () => beforeExpiry },
              secrets,
              settings: createSettingsReader(scheduledStore, readLayerConfig(defaultConfigDir)),
              email: { send: async (email) => (mailbox.push(email) > 0 ? 'sent' : 'off') },
              site: { getConfig: () => ({ ...siteInfo, url: 'https://mendgate.test' }) },
              encryptor: { encrypt: never, decrypt: never },
              workflows: { start: never, succeed: never, status: never },
              audit: { append: never },
            },
            { tenant, incident: approvalRequest.incident, id: deriveNotificationId(approvalRequest.id) },
          );
        };
        const approvals = Array.from({ length: clicks }, () => decide(ada, 'approved'));
        const all = Promise.all([
          Promise.all(approvals),
          decide(bob, 'rejected'),
          expiry ? expire() : undefined,
          withEmails ? sendEmails() : undefined,
        ]);
        const [adaResults, bobResult, settled] = await scheduler.waitFor(all);

        const { incident } = approvalRequest;
        const pk = incidentPartition(tenant, incident);
        const loadByPrefix = <T>(schema: ItemSchema<T>, prefix: string) => loadItems(store, schema, pk, prefix);
        const { value: finalRequest } = await requireItem(
          store,
          schemas.approvalRequest,
          keys.approvalRequest(tenant, incident, approvalRequest.id),
          'approvalRequest',
        );
        const results = [...adaResults, bobResult];
        const accepted = results.filter((result) => result === 'approved' || result === 'rejected');
        expect(results.every((result) => ['approved', 'rejected', 'Conflict'].includes(result))).toBe(true);
        expect(finalRequest.status).toBe(accepted[0] ?? 'expired');
        expect(accepted).toHaveLength(finalRequest.status === 'expired' ? 0 : 1);
        if (finalRequest.status === 'expired') expect(expiry).toBe(true);
        if (settled !== undefined) expect([finalRequest.status, 'pending']).toContain(settled);

        const winner =
          finalRequest.status === 'approved' ? 'ada' : finalRequest.status === 'rejected' ? 'bob' : undefined;
        const deciders = (await loadByPrefix(schemas.decision, prefixes.decision)).map(({ value }) => value.by);
        expect(deciders).toEqual(winner === undefined ? [] : [winner]);
        const notifications = (await loadByPrefix(schemas.notification, prefixes.notification(approvalRequest.id))).map(
          ({ value }) => value,
        );
        expect(notifications.filter(({ usedAt }) => usedAt !== undefined).map(({ user }) => user)).toEqual(deciders);
        const log = (await loadByPrefix(schemas.log, prefixes.log)).map(({ value }) => value);
        expect(verifyChain(log)).toMatchObject({ ok: true });
        expect(log.filter(({ event }) => event === 'decision_made')).toHaveLength(deciders.length);
        expect(log.filter(({ event }) => event === 'approval_expired')).toHaveLength(
          finalRequest.status === 'expired' ? 1 : 0,
        );
        const callback = keys.outbox(tenant, incident, deriveCallbackId(approvalRequest.id));
        const hasCallback = (await loadItem(store, schemas.outbox, callback)) !== undefined;
        expect(hasCallback).toBe(winner !== undefined && !finalRequest.acknowledged);
        // Each email is recorded and sent at most once.
        for (const { id: user, email } of [ada, bob]) {
          const emailCount = mailbox.filter(({ to, text }) => to === email && text.includes('/decide#')).length;
          expect(emailCount).toBeLessThanOrEqual(1);
          expect(
            notifications.some(
              (notification) => notification.user === user && notification.requestSentAt !== undefined,
            ),
          ).toBe(emailCount === 1);
        }
      },
    ),
    { numRuns },
  );
}

/** Tests `runs` random interleavings. Set INTERLEAVINGS to override the count. */
export function decisionsContract(
  name: string,
  runs: number,
  open: () => Promise<{ store: Store; close(): Promise<void> }>,
) {
  test(`${name}: resolves a request exactly once and records the outcome`, async () => {
    const fixture = await open();
    onTestFinished(fixture.close);
    await checkConcurrentDecisions(fixture.store, Number(process.env.INTERLEAVINGS ?? runs));
  });
}

const siteInfo = { mode: 'aws', demo: false, signIn: { kind: 'link' }, webSocketPath: '/live' } as const;

async function getStatusOrErrorCode(response: Promise<{ body: unknown }> | undefined): Promise<string> {
  try {
    return (((await response)?.body ?? {}) as { status: string }).status;
  } catch (error) {
    return toMendgateError(error).code;
  }
}
