import { expect, test } from 'vitest';
import { mendgate } from '../../../support/process/run-cli.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { tokenFor } from '../../../support/server/test-server.ts';
import { readText } from '../../../support/source-files.ts';

test('a dry run shows the diff and changes nothing, even if policy needs no approval', async () => {
  const server = await startRunbookServer({
    config: (config) => ({ ...config, policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' } }),
  });
  const runbook = 'kubernetes-restart-deployment';
  await server.activate(readText(`examples/runbooks/${runbook}.yaml`));
  const command = `runbooks run ${runbook} ns=shop deployment=web --cluster demo --dry-run`;
  const output = mendgate('--server', server.address, '--token', tokenFor('ada'), ...command.split(' '));
  await expect.poll(server.incidents, { timeout: 60_000 }).toHaveLength(1);
  const { remediation } = await server.finish('withdrawn');
  expect(await output).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/\+.*restartedAt.*nothing was changed/s),
  });
  expect(server.appliedCount()).toBe(0);

  const body = { runbook, dryRun: true, incident: remediation.incident };
  expectProblem(await server.send('POST', '/api/v1/executions', { as: 'ada', body }), 400, 'InvalidInput');
});

test('a fix that is requested for a pod runs only after approval', async () => {
  const server = await startRunbookServer();
  const runbook = 'kubernetes-evict-pod';
  await server.activate(readText(`examples/runbooks/${runbook}.yaml`));
  const pods = await server.demo.cluster('reader').list('Pod', 'shop');
  const pod = pods.find(({ metadata }) => metadata.labels?.app === 'web')?.metadata.name;
  await server.call('POST', 'executions', { runbook, cluster: 'demo', params: { ns: 'shop', pod } });
  const { incident, proposal } = await server.nextRequest();
  expect((await server.send('POST', `/api/v1/proposals/${incident}.${proposal}/run`, { as: 'ada' })).status).toBe(403);
  expect(server.appliedCount()).toBe(0);
  await server.finish('kept');
  expect(server.appliedCount()).toBe(1);
});
