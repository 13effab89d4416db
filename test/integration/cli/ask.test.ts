import { expect, test } from 'vitest';
import { mendgate } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { answerWithFix, startServerWithLlm } from '../../support/server/reasoning.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('`incidents ask` prints the steps, and then the answer with its quotes and its plan', async () => {
  const read = { calls: [{ tool: 'objects', kind: 'Deployment', namespace: 'shop', name: 'cart' }] };
  const { server } = await startServerWithLlm({
    question: (input) => (input.turn === 0 ? read : answerWithFix(input)),
  });
  const { incident } = await server.openApprovalRequest();
  const connection = ['--server', server.address, '--token', tokenFor('ada')];
  const running = mendgate('incidents', 'ask', incident, 'Fix it', '--replace-plan', ...connection);
  const list = () => server.send('GET', `/api/v1/incidents/${incident}/questions`, { as: 'ada' });
  await expect.poll(async () => (await list()).body.items, { timeout: 60_000 }).toHaveLength(1);
  await server.drain();
  const { code, stdout, stderr } = await running;
  expect({ code, stderr }).toEqual({ code: 0, stderr: '1. Read deployment/shop/cart\n2. Answer\n' });
  for (const part of ['It runs out of memory. [1]', 'OOMKilled', 'Proposed for approval'])
    expect(stdout).toContain(part);
});

test('`incidents ask` with the code of a request asks the other approvers, and keeps the request pending', async () => {
  const server = await startTestServer();
  const { code } = await server.openApprovalRequest();
  const run = (...args: string[]) => mendgate(...args, '--server', server.address, '--token', tokenFor('ada'));
  expect((await run('incidents', 'ask', code, 'Is this the release?')).stdout).toContain('still pending');
  const { body } = await server.send('GET', `/api/v1/approvals/${code}`, { as: 'ada' });
  expect(body).toMatchObject({ status: 'info_needed', question: 'Is this the release?' });
});

test('`ask` prints the health of what is named, continues its thread, and says how to open an incident', async () => {
  const server = await startTestServer();
  async function ask(...args: string[]) {
    const { length } = server.published;
    const running = mendgate('ask', ...args, '--server', server.address, '--token', tokenFor('ada'));
    await expect
      .poll(() => server.drain().then(() => server.published.length), { timeout: 60_000 })
      .toBeGreaterThan(length);
    await server.drain();
    server.advance(1);
    return running;
  }
  const { code, stdout } = await ask("What's wrong with cart?");
  expect(code).toBe(0);
  for (const part of [
    'Deployment shop/cart in cluster demo',
    'OOMKilled',
    'No LLM',
    '--cluster demo --namespace shop --workload cart',
  ])
    expect(stdout).toContain(part);
  expect((await ask('--continue', 'Since when?')).stdout).toContain('Deployment shop/cart in cluster demo');
});
