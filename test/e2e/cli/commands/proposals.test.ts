import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js';
import { expect, onTestFinished, test } from 'vitest';
import { requireIncident } from '../../../../src/core/incidents/transitions.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { mendgate, repoPath } from '../../../support/process/run-cli.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval, tokenFor } from '../../../support/server/test-server.ts';

test('`approvals submit --wait` succeeds only once the plan is verified', async () => {
  const server = await startTestServer({ scenario: 'demo-healthy' });
  const options = [
    '--key',
    'run-42',
    '--wait',
    '--format',
    'json',
    '--server',
    server.address,
    '--token',
    tokenFor('bob'),
  ];
  const submit = (...args: string[]) =>
    mendgate('approvals', 'submit', repoPath('examples/proposals.yaml'), ...options, ...args);
  expect(await submit('--timeout', '0')).toMatchObject({ code: 1, stderr: expect.stringContaining('No result') });
  const waiting = submit();
  const request = await server.until('an approval request', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash, confirm: true } });
  await server.until('the end', () => findEndedIncident(server));
  const { code, stdout } = await waiting;
  expect({ code, ...JSON.parse(stdout) }).toMatchObject({ code: 0, incident: request.incident, succeeded: true });
});

test("an MCP client can diagnose, search, read and propose, but not approve, even with an owner's token", async () => {
  const server = await startTestServer();
  const client = new Client({ name: 'test', version: '1' });
  onTestFinished(() => client.close());
  const args = [repoPath('bin/mendgate.js'), 'integrations', 'mcp', '--server', server.address];
  await client.connect(
    new StdioClientTransport({ command: process.execPath, args, env: { MENDGATE_TOKEN: tokenFor('owner') } }),
  );
  const untested = new Set((await client.listTools()).tools.map(({ name }) => name));
  const call = async (name: string, input: Record<string, unknown> = {}) => {
    untested.delete(name);
    const { content, isError } = await client.callTool({ name, arguments: input });
    const [{ text }] = content as [{ text: string }];
    if (isError) throw new Error(text);
    return JSON.parse(text);
  };

  expect((await call('list_clusters')).items).toHaveLength(1);
  const [finding] = (await call('diagnose', { cluster: 'demo', namespace: 'shop' })).diagnosis.findings;
  const [{ id: action, params }] = finding.actions;
  expect((await call('list_actions', { id: action })).params.properties).toHaveProperty('memoryLimit');
  const asking = call('ask', { text: 'Why does cart restart?' });
  await expect
    .poll(async () => (await server.send('GET', '/api/v1/questions', { as: 'owner' })).body.items)
    .toHaveLength(1);
  await server.drain();
  const answer = await asking;
  expect(answer.overview.findings).toMatchObject([{ title: finding.cause.title }]);
  expect(await call('get_answer', { thread: answer.thread })).toEqual(answer);
  expect(await call('search_knowledge', { text: 'OOMKilled' })).toMatchObject({ status: 'empty' });
  const proposal = { action, params, target: finding.object, cause: finding.cause.id, reason: 'It is OOMKilled.' };
  const submit = (changes: object) =>
    call('propose', { key: 'k1', cluster: 'demo', proposals: [{ ...proposal, ...changes }] });
  await expect(submit({ params: { ...params, memoryLimit: '900Gi' } })).rejects.toThrow('guardrail');
  const { incident } = await submit({});

  const request = await server.until('an approval request', () => findPendingApproval(server));
  await server.decide(request, {
    as: 'ada',
    body: { verdict: 'need_more_info', planHash: request.planHash, reason: 'A leak?' },
  });
  expect((await call('get_proposal_status', { incident })).proposals).toMatchObject([{ question: 'A leak?' }]);
  const [{ approvalRequest }] = (await call('list_approvals')).items;
  await expect(
    call('answer_question', { approvalRequest: `${approvalRequest}/decision?`, message: 'No.' }),
  ).rejects.toThrow('full ID');
  await call('answer_question', { approvalRequest, message: 'No.' });
  expect((await call('list_incidents', { status: 'waiting' })).items).toMatchObject([{ id: incident }]);
  expect((await call('get_incident', { incident })).proposals).toMatchObject([{ status: 'pending', approvedBy: [] }]);
  const deployment = { namespace: 'shop', workload: 'cart', version: 'v2' };
  await server.send('POST', '/api/v1/deployments', { as: 'owner', body: deployment });
  expect((await call('list_changes', { namespace: 'shop', to: server.now() })).items).toContainEqual(
    expect.objectContaining({ message: 'CI reported the deployment of v2' }),
  );
  expect([...untested]).toEqual([]);
  expect(server.appliedCount()).toBe(0);

  // An agent must not take a mitigation for a recovery.
  const stored = await requireIncident(server.ports.store, { tenant: 'default', incident });
  await server.ports.store.write([
    updateItem(schemas.incident, stored, { ...stored.value, status: 'recovered', isMitigated: true }),
  ]);
  expect((await call('list_incidents')).items).toMatchObject([{ id: incident, status: 'mitigated' }]);
});
