// @module-tag slow
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { formatWholeIncident } from '../../../../src/cli/output/incident.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import { sampleMetadata } from '../../../../src/contracts/knowledge/document.ts';
import { retrieveCitations } from '../../../../src/core/incidents/proposals/citations.ts';
import { listSolutions } from '../../../../src/core/learning/graph.ts';
import { computePlanHash } from '../../../../src/core/planning/plan-hash.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { sweep } from '../../../../src/core/steps/sweep.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import {
  addDocument,
  finishIncident,
  getDetails,
  pastIncident,
  startServerWithLlm,
  submitAlert,
} from '../../../support/server/reasoning.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const unavailable = () => Promise.reject(new MendgateError('Unavailable', 'the service is starting', 'Retry.'));

/** Fails searches for this many seconds after the first one. */
const wakeAfter =
  (seconds: number) =>
  (ports: Ports): Ports => {
    let readyAt: number | undefined;
    const search: Ports['knowledge']['search'] = (...args) => {
      const now = Date.parse(ports.clock.now());
      readyAt ??= now + seconds * 1000;
      return now < readyAt ? unavailable() : ports.knowledge.search(...args);
    };
    return { ...ports, knowledge: { ...ports.knowledge, search } };
  };

describe('retrieval', () => {
  test('an alert wakes a sleeping index, and the incident gets its documents after the first plan', async () => {
    const index = { isAsleep: false, wokenAt: '' };
    const server = await startTestServer({
      wrapPorts: (ports) => {
        const countTerms: Ports['knowledge']['countTerms'] = (...args) => {
          if (!index.isAsleep) return ports.knowledge.countTerms(...args);
          index.wokenAt ||= ports.clock.now();
          return secondsBetween(index.wokenAt, ports.clock.now()) < 15
            ? unavailable()
            : ports.knowledge.countTerms(...args);
        };
        return { ...ports, knowledge: { ...ports.knowledge, countTerms } };
      },
    });
    await addDocument(server);
    index.isAsleep = true;
    const start = server.now();
    const request = await server.openApprovalRequest();
    expect([index.wokenAt, server.now()]).toEqual([start, start]);
    const { proposals } = await getDetails(server);
    const details = await server.until('the documents', async () => {
      const current = await getDetails(server);
      return current.reasoning?.citations.length ? current : undefined;
    });
    expect(secondsBetween(start, server.now())).toBeLessThan(30);
    expect(details).toMatchObject({ proposals, reasoning: { similarFixes: [{ id: 'K1' }], notes: [] } });
    expect(await server.approvalRequest()).toEqual(request);
    expect(server.errors).toEqual([]);
  });

  test('cites a past incident in triage, the plan, the approval request and the CLI', async () => {
    const server = await startTestServer({ usersWithEmail: ['ada'] });
    await addDocument(server);
    const { planHash } = await server.openApprovalRequest();
    const details = await getDetails(server);
    const citations = [{ id: 'K1', document: { title: pastIncident.title }, text: pastIncident.text }];
    expect(details).toMatchObject({ reasoning: { citations, similarFixes: citations }, proposals: [{ citations }] });
    expect(details.proposals.map(({ plan, cluster }) => computePlanHash(plan, cluster))).toEqual([planHash]);
    expect((await server.send('GET', '/api/v1/approvals', { as: 'ada' })).body.items).toMatchObject([{ citations }]);
    expect(formatWholeIncident(details, 'mendgate')).toContain(`[K1] ${pastIncident.title}`);
  });

  test("cites the demo's documents only in demo incidents", async () => {
    const server = await startTestServer();
    await addDocument(server, { ...pastIncident, metadata: sampleMetadata });
    await server.openApprovalRequest();
    expect((await getDetails(server)).reasoning?.citations).toHaveLength(1);
    const real = { ...(await server.incident()), cluster: 'prod' };
    expect(await retrieveCitations(server.ports, real, [])).toMatchObject({ citations: [], similarFixes: [] });
  });

  test('does not cite sample documents about other causes of the same alert', async () => {
    const server = await startTestServer();
    const cwd = join(import.meta.dirname, '../../../../examples/knowledge');
    for (const path of globSync('**/*.md', { cwd }))
      await addDocument(server, { path, text: readFileSync(join(cwd, path), 'utf8') });
    await server.openApprovalRequest();
    const citations = ['postmortems/2026-03-14-cart-out-of-memory.md', 'runbooks/out-of-memory.md'].map((path) => ({
      document: { path },
    }));
    expect(await getDetails(server)).toMatchObject({
      reasoning: { page: citations[1], citations: citations.toReversed(), similarFixes: citations.slice(0, 1) },
      proposals: [{ citations }],
    });

    const incident = await server.incident();
    // The page about memory has the word "set".
    const cause = { id: 'pod.variable-missing', title: 'Required environment variable is not set' };
    const diagnosis = incident.diagnosis && {
      ...incident.diagnosis,
      findings: incident.diagnosis.findings.map((finding) => ({ ...finding, cause })),
    };
    const other = await retrieveCitations(server.ports, { ...incident, diagnosis }, []);
    expect(JSON.stringify(other)).not.toContain('out-of-memory');
  });

  test.each([
    ['is empty', []],
    ['No document', [{ path: 'lunch.md', text: 'Soup and sandwiches are served on Fridays.' }]],
  ])('plans without citations and explains why: %s', async (message, documents) => {
    const server = await startTestServer();
    for (const document of documents) await addDocument(server, document);
    await server.openApprovalRequest();
    const notes = [{ message: expect.stringContaining(message) }];
    expect((await getDetails(server)).reasoning).toMatchObject({ citations: [], notes });
  });

  test('warns if the vector search failed, instead of saying that no document is relevant', async () => {
    const server = await startTestServer();
    await addDocument(server, { path: 'heap.md', text: 'Give the basket service more RAM.' });
    await server.openApprovalRequest();
    const ports = { ...server.ports, embedder: { model: 'unreachable', embed: unavailable } };
    const { notes } = await retrieveCitations(ports, await server.incident(), []);
    expect(notes).toMatchObject([{ level: 'warning', message: expect.stringContaining('keywords only') }]);
  });

  test('tells the model that the search failed, and keeps its triage when the documents are added', async () => {
    const { server, requests } = await startServerWithLlm({}, { wrapPorts: wakeAfter(30) });
    await addDocument(server);
    await server.openApprovalRequest();
    expect(JSON.stringify(requests)).toContain('The search for documents failed');
    const { triage } = (await getDetails(server)).reasoning ?? {};
    await server.until('the documents', async () => (await getDetails(server)).reasoning?.citations[0]);
    expect(triage).toBeDefined();
    expect((await getDetails(server)).reasoning?.triage).toEqual(triage);
  });

  test('keeps a rule-based plan and its warning if the index never starts', async () => {
    const server = await startTestServer({ wrapPorts: wakeAfter(3600) });
    await addDocument(server);
    await submitAlert(server);
    for (let seconds = 0; seconds < 300; seconds += 30) {
      await server.drain();
      expect(await getDetails(server)).toMatchObject({
        incident: { status: 'waiting' },
        reasoning: { notes: [{ stage: 'knowledge', level: 'warning' }] },
      });
      server.advance(30);
    }
  });

  test.each([
    [30, { citations: [{ id: 'K1' }], notes: [] }],
    [3600, { citations: [], notes: [{ level: 'warning', message: expect.stringContaining('is starting') }] }],
  ])('retries for an incident without a plan when the index needs %i seconds', async (seconds, reasoning) => {
    const server = await startTestServer({ scenario: 'demo-healthy', wrapPorts: wakeAfter(seconds) });
    await addDocument(server);
    await submitAlert(server);
    await server.until('the escalation', () => findEndedIncident(server));
    const incident = { reason: expect.stringContaining('no cause was found') };
    expect(await getDetails(server)).toMatchObject({ incident, reasoning });
  });
});

describe('an ended incident', () => {
  const getSolutions = async (server: HttpTestServer, query = '') =>
    (await server.send('GET', `/api/v1/knowledge/graph${query}`, { as: 'vera' })).body.solutions;

  test('is indexed and counted once despite a failed delivery and concurrent retries', async () => {
    let isDown = true;
    const server = await startTestServer({
      wrapPorts: (ports) => ({
        ...ports,
        knowledgeJobs: { send: (...args) => (isDown ? unavailable() : ports.knowledgeJobs.send(...args)) },
      }),
    });
    const { incident } = await server.openApprovalRequest();
    await finishIncident(server);
    isDown = false;
    server.advance(120);
    await Promise.all([1, 2, 3].map(() => sweep.run(server.ports, { tenant })));
    await server.drain();

    const { proposals } = await getDetails(server);
    expect(await getSolutions(server, `?cause=${proposals[0]?.plan.pattern}`)).toMatchObject([
      { action: 'workload.set-resources', uses: 1, successRate: 1, recent: [{ incident, resource: { name: 'cart' } }] },
    ]);
    expect(await getSolutions(server, '?cause=pod.memory')).toEqual([]);
    expect(await listSolutions(server.ports.store, { tenant: 'other', dataset: 'demo' })).toEqual([]);
    expect(await getSolutions(server, '?dataset=live')).toEqual([]);
    const cite = async (cluster: string) =>
      (await retrieveCitations(server.ports, { ...(await server.incident()), cluster }, [])).similarFixes;
    expect(await cite('demo')).toHaveLength(1);
    expect(await cite('prod')).toEqual([]);
    const found = await server.send('POST', '/api/v1/knowledge/search', { as: 'ada', body: { text: 'cart memory' } });
    expect(found.body.items).toMatchObject([{ document: { metadata: { incident, status: 'recovered' } } }]);
  });

  test.each([
    ['approved', [{ uses: 1, successRate: 0 }]],
    ['rejected', []],
  ])('counts a fix that does not help only if it ran: %s', async (verdict, solutions) => {
    const server = await startTestServer({
      scenario: 'demo-leak',
      config: (config) => ({ ...config, workflow: { ...config.workflow, maxAttempts: 1 } }),
    });
    await server.openApprovalRequest();
    await finishIncident(server, verdict);
    expect(await getSolutions(server)).toMatchObject(solutions);
  });
});

describe('an on-demand alert', () => {
  test('gets the same plan as an alert from a webhook, and records who submitted it', async () => {
    const [server, reference] = await Promise.all([startTestServer(), startTestServer()]);
    const { body } = await submitAlert(server);
    const request = await server.until('a plan', () => findPendingApproval(server));
    expect(request).toMatchObject({
      incident: body.incident,
      planHash: (await reference.openApprovalRequest()).planHash,
    });
    expect((await server.log(request.incident))[0]?.actor).toEqual({ kind: 'user', id: 'ada' });
    expect((await submitAlert(server)).body).toEqual({ incident: body.incident, opened: false });
  });

  test('starts a new investigation after an escalation', async () => {
    const server = await startTestServer({ scenario: 'demo-healthy' });
    await submitAlert(server);
    await server.until('the escalation', () => findEndedIncident(server));
    expect((await submitAlert(server)).body.opened).toBe(true);
  });

  test('is stored without its secrets', async () => {
    const server = await startTestServer();
    const { body } = await submitAlert(server, { title: 'password=hunter22', description: 'redis://:hunter22@redis' });
    const path = `/api/v1/incidents/${body.incident}`;
    const details = await getDetails(server);
    const raw = await server.send('GET', `${path}/alerts/${details.alerts[0]?.id}/raw`, { as: 'vera' });
    expect(raw.status).toBe(200);
    expect(JSON.stringify(details) + raw.bytes.toString()).not.toContain('hunter22');
  });

  test('is rejected for viewers and invalid names', async () => {
    const server = await startTestServer();
    expectProblem(await server.send('POST', '/api/v1/incidents', { as: 'vera', body: {} }), 403, 'Forbidden');
    expectProblem(await submitAlert(server, { namespace: '../secrets' }), 400, 'InvalidInput');
  });
});
