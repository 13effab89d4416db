import { expect, test } from 'vitest';
import { loadEpisodes } from '../../../../src/core/learning/memory.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

/** Makes the executor's first patch hang, either before or after it reaches the cluster. */
function withHangingExecutor(arrives: boolean): (ports: Ports) => Ports {
  let hung = false;
  return (ports) => ({
    ...ports,
    clusters: {
      async open(id, identity) {
        const cluster = await ports.clusters.open(id, identity);
        if (identity !== 'executor') return cluster;
        return {
          isSimulated: cluster.isSimulated,
          listableKinds: cluster.listableKinds,
          list: cluster.list,
          get: cluster.get,
          logs: cluster.logs,
          create: cluster.create,
          delete: cluster.delete,
          evict: cluster.evict,
          async patch(ref, ops, options) {
            if (hung) return cluster.patch(ref, ops, options);
            hung = true;
            if (arrives) await cluster.patch(ref, ops, options);
            return new Promise<never>(() => undefined);
          },
        };
      },
    },
  });
}

test.for([
  // An unconfirmed write could still be applied later, so it is not reported as rolled back.
  { arrives: false, applied: 0, outcome: 'failed', message: /may still be applied/ },
  { arrives: true, applied: 2, outcome: 'rolled_back', message: /rolled back/ },
])(
  'times out, rolls back, reflects on and escalates a hung execution (write applied: $arrives)',
  async ({ arrives, applied, outcome, message }) => {
    const server = await startTestServer({ wrapPorts: withHangingExecutor(arrives) });
    const approvalRequest = await server.openApprovalRequest();
    expect(
      await server.decide(approvalRequest, {
        as: 'ada',
        body: { verdict: 'approved', planHash: approvalRequest.planHash },
      }),
    ).toMatchObject({ status: 200 });

    // One job never settles, so flush microtasks instead of awaiting the jobs.
    for (let wake = 0; wake < 400 && (await findEndedIncident(server)) === undefined; wake++) {
      for (const job of server.worker.due()) void job.run();
      for (let turn = 0; turn < 3000; turn++) await Promise.resolve();
      if (server.worker.due().length === 0) server.advance(1);
    }
    const incident = await findEndedIncident(server);
    expect(incident?.status, server.errors.join('\n')).toBe('escalated');
    const [remediation] = await loadItems(
      server.ports.store,
      schemas.remediation,
      incidentPartition(tenant, approvalRequest.incident),
      prefixes.remediation,
    );
    expect(remediation?.value.outcome).toBe(outcome);
    expect(remediation?.value.reason).toMatch(message);
    expect(remediation?.value.reason).toMatch(/Timeout/);
    expect(await loadEpisodes(server.ports.store, tenant, approvalRequest.incident)).toMatchObject([
      {
        outcome: 'unknown',
        observation: { message: expect.stringMatching(/Timeout/) },
        reflection: { origin: 'rules' },
      },
    ]);
    expect(server.appliedCount()).toBe(applied);
    const deployment = await (await server.ports.clusters.open('demo', 'reader')).get({
      kind: 'Deployment',
      namespace: 'shop',
      name: 'cart',
    });
    expect(JSON.stringify(deployment)).toContain('"memory":"64Mi"');
  },
);
