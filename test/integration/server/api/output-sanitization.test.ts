// @module-tag slow
import { expect, test } from 'vitest';
import { buildAppTemplate, type Scenario, scenarios } from '../../../../src/adapters/demo/index.ts';
import { formatPlan } from '../../../../src/cli/output/plan.ts';
import { type Route, routes } from '../../../../src/contracts/api/routes/registry.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { computePlanHash } from '../../../../src/core/planning/plan-hash.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { formatEvent, loadEventDetails } from '../../../../src/runtime/local/terminal-output.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

// Split to avoid triggering secret scanners.
const stripe = (end: string) => `sk_${'live'}_51h8qz${end}`;
const seeded = ['hunter-of-old', 'hunter-of-new', stripe('oldoldold'), stripe('newnewnew'), 'pw-in-the-dsn'];
const [oldPassword = '', newPassword = '', oldStripe = '', newStripe = '', dsn = ''] = seeded;

/** The latest checkout revision lacks DATABASE_URL. Both revisions contain plaintext secrets. */
const base = scenarios['demo-variable'];
const scenarioWithSecrets: Scenario = {
  ...base,
  workloads: base.workloads.map((workload) =>
    workload.name !== 'checkout'
      ? workload
      : {
          ...workload,
          revisions: [
            {
              secondsAgo: 86_400,
              template: buildAppTemplate(
                'checkout',
                {},
                {
                  DB_PASSWORD: oldPassword,
                  STRIPE_SK: oldStripe,
                  DATABASE_URL: `postgres://orders:${dsn}@orders-db:5432/orders`,
                },
              ),
            },
            {
              secondsAgo: 900,
              template: buildAppTemplate('checkout', {}, { DB_PASSWORD: newPassword, STRIPE_SK: newStripe }),
            },
          ],
        },
  ),
};

/** Terminal injection: clear screen, hide text, bell, erase line and right-to-left override. */
const [esc, csi, bel, rlo] = [0x1b, 0x9b, 0x07, 0x202e].map((code) => String.fromCharCode(code));
const hostile = `${esc}[2J${esc}[1;1H${esc}[8m${csi}2K${bel}${rlo}\r`;
const findControlCharacters = (text: string) =>
  [...text].filter((character) => /[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/u.test(character));
const hostileCluster = (ports: Ports): Ports => ({
  ...ports,
  clusters: {
    async open(id, identity) {
      const cluster = await ports.clusters.open(id, identity);
      const list: Cluster['list'] = async (kind, namespace) => {
        const objects = await cluster.list(kind, namespace);
        return kind === 'Event'
          ? objects.map((event) => ({ ...event, message: `${hostile}${event.message}` }))
          : objects;
      };
      const logs: Cluster['logs'] = async (query) => (await cluster.logs(query))?.replaceAll(/^(?=.)/gm, hostile);
      return { ...cluster, list, logs };
    },
  },
});

async function openScenarioRequest(server: HttpTestServer): Promise<PendingRequest> {
  server.demo.seed(scenarioWithSecrets);
  expect((await server.deliver(server.demo.buildAlert(scenarioWithSecrets, server.now()))).status).toBe(202);
  return server.until('an approval request', () => findPendingApproval(server));
}

const loadProposal = (server: HttpTestServer, approvalRequest: PendingRequest) =>
  requireItem(
    server.ports.store,
    schemas.proposal,
    keys.proposal(tenant, approvalRequest.incident, approvalRequest.proposal),
    'the proposal',
  );

/** Calls every GET route with the least privileged role that is allowed. */
async function fetchAllRoutes(server: HttpTestServer, approvalRequest: PendingRequest): Promise<Map<string, string>> {
  const params: Record<string, string> = {
    incident: approvalRequest.incident,
    approvalRequest: formatApprovalName(approvalRequest),
    name: 'policy',
  };
  const texts = new Map<string, string>();
  for (const { method, path, auth, roles } of routes as readonly Route[]) {
    if (method !== 'GET') continue;
    const url = path.replaceAll(/:(\w+)/g, (_, name: string) => params[name] ?? 'none');
    const as = auth === 'none' || roles.includes('viewer') ? 'vera' : 'owner';
    const response = await server.send('GET', url, { as });
    texts.set(path, response.bytes.toString());
    if (!url.includes('none')) expect(response.status, url).toBe(200);
  }
  return texts;
}

const expectNoSecret = (text: string, where: string) => {
  for (const secret of seeded) expect(text.includes(secret), `${secret} in ${where}`).toBe(false);
};

test('redacts workload secrets from API responses, emails and terminal output', async () => {
  const server = await startTestServer({ usersWithEmail: ['ada', 'bob'] });
  const approvalRequest = await openScenarioRequest(server);
  const { value: proposal } = await loadProposal(server, approvalRequest);
  // Confirm that the stored patch contains the secrets, so that the checks below can fail.
  expect(proposal.plan.action.id).toBe('change.revert');
  for (const secret of seeded) expect(JSON.stringify(proposal.plan.steps)).toContain(secret);
  expect(computePlanHash(proposal.plan, proposal.cluster)).toBe(approvalRequest.planHash);

  const before = await fetchAllRoutes(server, approvalRequest);
  for (const [path, text] of before) expectNoSecret(text, path);
  for (const path of ['/api/v1/approvals', '/api/v1/incidents/:incident']) {
    expect(before.get(path)).toMatch(/"name":"DB_PASSWORD","value":"<secret-\d>"/);
    expect(before.get(path)).toContain(approvalRequest.planHash);
  }
  for (const entry of server.published)
    expectNoSecret(
      formatEvent(entry, { request: proposal, ...(await loadEventDetails(server.ports, entry)) }, 'mendgate') ?? '',
      entry.event,
    );
  expectNoSecret(formatPlan(proposal), 'the CLI plan output');

  expect(server.mailbox).toHaveLength(2);
  const link = /\/decide#(\S+)/.exec(server.mailbox[0]?.text ?? '')?.[1];
  const opened = await server.send('POST', '/api/v1/links/open', { body: { link } });
  expect(opened.bytes.toString()).toMatch(/"name":"DB_PASSWORD","value":"<secret-\d>"/);
  expectNoSecret(opened.bytes.toString(), 'the approval link response');

  const decided = await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  expect(decided.status).toBe(200);
  expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
    status: 'looks_healthy',
  });
  const after = await fetchAllRoutes(server, approvalRequest);
  expect(after.get('/api/v1/incidents/:incident')).toContain('"outcome":"done"');
  for (const [path, text] of after) expectNoSecret(text, path);
  expect(server.mailbox.length).toBeGreaterThan(2);
  for (const email of server.mailbox) expectNoSecret(JSON.stringify(email), `the email to ${email.to}`);
});

test('strips control characters from cluster events and logs', async () => {
  const server = await startTestServer({ wrapPorts: hostileCluster, usersWithEmail: ['ada'] });
  const approvalRequest = await openScenarioRequest(server);
  const { value: proposal } = await loadProposal(server, approvalRequest);
  expect(findControlCharacters(JSON.stringify(proposal.plan.evidence))).toEqual([]);
  expect(proposal.plan.evidence.length).toBeGreaterThan(0);
  expect(findControlCharacters(server.mailbox.map(({ subject, text, html }) => subject + text + html).join())).toEqual(
    [],
  );
  expect(server.mailbox).toHaveLength(1);
  for (const text of (await fetchAllRoutes(server, approvalRequest)).values())
    expect(text).not.toMatch(/\\u001b|\u009b|\u202e/);
  for (const entry of server.published)
    expect(
      findControlCharacters(
        formatEvent(entry, { request: proposal, ...(await loadEventDetails(server.ports, entry)) }, 'm') ?? '',
      ),
    ).toEqual([]);
});

test('prevents untrusted text from injecting escape sequences or output lines', async () => {
  const server = await startTestServer();
  const approvalRequest = await openScenarioRequest(server);
  const { value: proposal } = await loadProposal(server, approvalRequest);
  const forged = `${hostile}spoofed text\n  dry run   passed`;
  const plan = {
    ...proposal.plan,
    title: forged,
    rootCause: forged,
    evidence: [{ id: 'e1', from: forged, message: forged }],
  };
  const forgedProposal = { ...proposal, plan, dryRun: undefined };
  const text = formatPlan({ plan });
  expect(findControlCharacters(text.replaceAll(new RegExp(`${esc}\\[\\d+m`, 'g'), ''))).toEqual([]);
  expect(text).not.toMatch(/^ {2}dry run {3}passed/m);
  const entry = server.published.find(({ event }) => event === 'approval_requested') as AuditEntry;
  const { dryRun: _, ...withoutDryRun } = forgedProposal;
  const output = formatEvent(entry, { request: withoutDryRun }, 'mendgate') ?? '';
  expect(findControlCharacters(output)).toEqual([]);
  expect(output).not.toMatch(/^ {2}dry run/m);
  expect(output).toContain('Fix: ');
  const opened = { ...entry, event: 'incident_opened', detail: { title: forged } } as const;
  expect(findControlCharacters(formatEvent(opened, {}, 'mendgate') ?? '')).toEqual([]);
});
