import type { ApprovalRequest, Proposal, Remediation } from '../../src/contracts/remediation/remediation.ts';
import type { OutboxRow } from '../../src/contracts/store/items.ts';
import type { RemediationInput } from '../../src/core/incidents/remediation.ts';
import type { Ports } from '../../src/core/platform/ports/ports.ts';
import { incidentPartition, keys, prefixes } from '../../src/core/platform/store/keys.ts';
import { loadItems, requireItem } from '../../src/core/platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../../src/core/platform/store/schemas.ts';
import { type HttpTestServer, startTestServer } from './server/http.ts';
import { reduceScenario } from './server/reduce-scenario.ts';
import { type TestServerOptions, tenant } from './server/test-server.ts';

/** A server with a plan pending approval, and helpers for calling steps against it. */
export interface ApprovalFixture {
  server: HttpTestServer;
  ports: Ports;
  initialRequest: ApprovalRequest;
  incident: string;
  /** Returns the step input for the current time. */
  input(): RemediationInput;
  proposal(): Promise<Stored<Proposal>>;
  remediation(): Promise<Remediation>;
  storedRequest(): Promise<Stored<ApprovalRequest>>;
  outbox(): Promise<OutboxRow[]>;
  approve(): Promise<void>;
  reject(): Promise<void>;
  updateRequest(change: Partial<ApprovalRequest>): Promise<void>;
  updateProposal(change: Partial<Proposal>): Promise<void>;
  events(): Promise<string[]>;
}

export async function setupPendingApproval(options: TestServerOptions = {}): Promise<ApprovalFixture> {
  const server = await startTestServer({
    scenario: reduceScenario('demo-memory'),
    // Reminders have their own tests.
    config: (defaults) => ({ ...defaults, workflow: { ...defaults.workflow, reminderSeconds: [] } }),
    ...options,
  });
  const approvalRequest = await server.openApprovalRequest();
  const { ports } = server;
  const { store } = ports;
  const { incident } = approvalRequest;
  const proposal = () =>
    requireItem(store, schemas.proposal, keys.proposal(tenant, incident, approvalRequest.proposal), 'fixture proposal');
  const storedRequest = () =>
    requireItem(
      store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, incident, approvalRequest.id),
      'fixture approval request',
    );
  const decide = async (verdict: 'approved' | 'rejected') => {
    const { status } = await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict, planHash: approvalRequest.planHash },
    });
    if (status !== 200) throw new Error(`the decision request returned ${status}`);
  };
  return {
    server,
    ports,
    initialRequest: { ...approvalRequest, kind: 'plan_approval' },
    incident,
    input: () => ({
      tenant,
      incident,
      execution: 'test-execution',
      now: server.now(),
      remediation: approvalRequest.remediation,
    }),
    proposal,
    async remediation() {
      const key = keys.remediation(tenant, incident, approvalRequest.remediation);
      return (await requireItem(store, schemas.remediation, key, 'fixture remediation')).value;
    },
    storedRequest,
    outbox: async () =>
      (await loadItems(store, schemas.outbox, incidentPartition(tenant, incident), prefixes.outbox)).map(
        ({ value }) => value,
      ),
    approve: () => decide('approved'),
    reject: () => decide('rejected'),
    async updateRequest(next) {
      const current = await storedRequest();
      await store.write([updateItem(schemas.approvalRequest, current, { ...current.value, ...next })]);
    },
    async updateProposal(next) {
      const current = await proposal();
      await store.write([updateItem(schemas.proposal, current, { ...current.value, ...next })]);
    },
    events: async () => (await server.log(incident)).map((entry) => entry.event),
  };
}
