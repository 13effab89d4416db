// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { loadEpisodes, loadStrategies } from '../../../../src/core/learning/memory.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { startGitHost, token } from '../../../support/fakes/git-host.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { shop } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';
import { propose } from '../../../support/submitted-plans.ts';

const twoApprovals = { approvals: { low: 2, medium: 2, high: 2, critical: 2 } };

test('an edit voids earlier approvals, is checked again, runs and counts in learning', async () => {
  const server = await startReviewServer(twoApprovals);
  const first = await server.openApprovalRequest();
  await server.approve(first, 'ada');
  expect((await server.edit(first, { memoryLimit: '600Mi' })).status).toBe(200);
  expectProblem(await server.approve(first, 'bob'), 409, 'Conflict');

  const second = await server.nextRequest();
  expect(await server.get(`approvals/${formatApprovalName(second)}`)).toMatchObject({
    approvals: [],
    dryRun: { ok: true },
    policy: { verdict: 'needs_approval' },
    edit: { by: 'bob', after: { memoryLimit: '600Mi' }, notes: 'load test' },
  });
  expectProblem(await server.approve({ ...second, planHash: first.planHash }, 'ada'), 412, 'PreconditionFailed');
  expect((await server.approve(second, 'bob')).body.status).toBe('pending');
  await server.approve(second, 'ada');
  await server.reach('recovered');
  expect(server.appliedCount()).toBe(1);
  expect(JSON.stringify(await server.demo.cluster('reader').list('Deployment', 'shop'))).toContain('600Mi');
  const [episode] = await loadEpisodes(server.ports.store, tenant, first.incident);
  const strategies = episode && (await loadStrategies(server.ports.store, episode));
  expect(strategies?.[0]?.counts).toMatchObject({ edits: 1, successes: 1 });
});

test('an invalid edit is refused and leaves the request as it was', async () => {
  const server = await startReviewServer();
  const request = await server.openApprovalRequest();
  for (const [params, message] of [
    [{ memoryLimit: 'lots' }, 'memoryLimit'],
    [{ privileged: true }, 'privileged'],
    [{ container: 'postgres://app:Zx81kQp2vB@db/orders' }, 'secret'],
    [{ key: 'DB_PASSWORD', value: 'k8Jw2mQx9vLp' }, 'secret'],
    [{}, 'changes nothing'],
  ] as const)
    expect(expectProblem(await server.edit(request, params), 400, 'InvalidInput').detail).toContain(message);
  expectProblem(
    await server.edit({ ...request, planHash: '0'.repeat(64) }, { memoryLimit: '1Gi' }),
    412,
    'PreconditionFailed',
  );
  expect(await server.approvalRequest()).toEqual(request);
});

const denyOddLimit = (ports: Ports): Ports => ({
  ...ports,
  clusters: {
    ...ports.clusters,
    async open(...args) {
      const cluster = await ports.clusters.open(...args);
      return {
        ...cluster,
        async patch(ref, ops, options) {
          if (JSON.stringify(ops).includes('777Mi'))
            throw new MendgateError('Unprocessable', 'denied by admission', 'Injected.');
          return cluster.patch(ref, ops, options);
        },
      };
    },
  },
});

test('the previous plan returns with the reason if a guardrail or the dry run refuses an edit', async () => {
  const server = await startReviewServer({}, { wrapPorts: denyOddLimit });
  await server.edit(await server.openApprovalRequest(), { memoryLimit: '600Mi' });
  let request = await server.nextRequest();
  const { planHash } = request;
  for (const [memoryLimit, reason] of [
    ['900Gi', 'guardrail'],
    ['777Mi', 'denied by admission'],
  ]) {
    await server.edit(request, { memoryLimit });
    request = await server.nextRequest();
    const details = ApprovalDetails.parse(await server.get(`approvals/${formatApprovalName(request)}`));
    expect(details.inputError).toContain(reason);
    expect(details.planHash).toBe(planHash);
  }
});

test('a runbook runs with edited parameters, within their limits', async () => {
  const server = await startRunbookServer();
  const api = await startApi((): object => (api.listWrites().length > 0 ? {} : { error: 'backlog' }));
  await server.connect(api.spec);
  await server.activate(`
name: add-workers
title: Add workers
match: { alerts: [QueueBacklog] }
connection: main
parameters:
  workers: { type: integer, default: 3, maximum: 10 }
steps:
  - name: Scale
    http: { method: POST, url: '/workers/\${{ params.workers }}' }
verification:
  - name: Healthy
    http: { url: /health }
    expect: '!has(result.json.error)'
`);
  await server.alert('QueueBacklog');
  const request = await server.nextRequest();
  const path = `approvals/${formatApprovalName(request)}/edit`;
  const toEdit = (workers: number) => ({ planHash: request.planHash, params: { workers } });
  expect(await server.call('POST', `${path}/check`, toEdit(99))).toMatchObject({ issues: [{ field: 'workers' }] });
  server.advance(1);
  await server.call('POST', path, toEdit(5));
  await server.finish();
  expect(api.listWrites()).toEqual(['POST /workers/5']);
});

test('an edit of a submitted GitOps plan keeps its submitter and changes the pull request', async () => {
  const server = await startReviewServer({}, { scenario: 'demo-healthy' });
  const metadata = { name: 'web', namespace: 'shop' };
  const ref = { kind: 'Deployment', ...metadata } as const;
  const tracking = { op: 'add', path: '/metadata/labels', value: { 'argocd.argoproj.io/instance': 'shop' } } as const;
  await server.demo.cluster('executor').patch(ref, [tracking], { dryRun: false, manager: 'argocd-controller' });
  const manifest = stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas: 2 } });
  const host = await startGitHost('deploy', { 'shop/web.yaml': manifest });
  onTestFinished(host.stop);
  const repository = { provider: 'github', url: host.url, token, mappings: [{ ...shop, path: 'shop' }] };
  await server.post('repositories/deploy', repository, 'owner');

  await server.post('proposals', { ...shop, proposals: [propose('workload.scale', 'web', { replicas: 3 })] });
  await server.edit(await server.nextRequest(), { replicas: 4 });
  const request = await server.nextRequest();
  const { plan } = ApprovalDetails.parse(await server.get(`approvals/${formatApprovalName(request)}`));
  expect(plan.diff, plan.solution).toContain('shop/web.yaml');
  expect(plan.diff).not.toContain('replicas: 3');
  expectProblem(await server.approve(request, 'bob'), 403, 'Forbidden');
  await server.approve(request, 'ada');
  const { branch } = await server.until('a pull request', async () => host.pulls[0]);
  expect(host.git('show', `${branch}:shop/web.yaml`)).toContain('replicas: 4');
  expect(await server.demo.cluster('reader').get(ref)).toMatchObject({ spec: { replicas: 2 } });
});
