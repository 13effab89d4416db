import { expect, onTestFinished, test } from 'vitest';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { startGitHost, token } from '../../../support/fakes/git-host.ts';
import { readAgentInput } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { getDetails } from '../../../support/server/reasoning.ts';

test('the incident and the model get the commits of a bad release, and the model does not get the token', async () => {
  const host = await startGitHost('cart', { 'README.md': '' });
  onTestFinished(host.stop);
  host.git('tag', 'v1.4.2');
  host.git('tag', 'v1.5.0', host.commit({}, 'Load the price list at startup'));
  const inputs: unknown[] = [];
  const model = await startScriptedServer((request) => {
    inputs.push(readAgentInput(request));
    return { status: 400 };
  });
  onTestFinished(model.close);
  const server = await startTestServer({
    scenario: 'demo-revision',
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      site: { getConfig: () => ({ ...ports.site.getConfig(), llm: true }) },
    }),
  });
  const body = { provider: 'github', url: host.url, token };
  await server.send('POST', '/api/v1/repositories/cart', { as: 'owner', body });
  await server.openApprovalRequest();
  expect((await getDetails(server)).changes?.commits).toMatchObject([
    { from: 'v1.4.2', to: 'v1.5.0', wasHealthy: true, commits: [{ subject: 'Load the price list at startup' }] },
  ]);
  expect(JSON.stringify(inputs)).toContain('Load the price list at startup');
  expect(JSON.stringify(inputs)).not.toContain(token);
});
