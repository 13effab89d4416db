import { expect, onTestFinished, test } from 'vitest';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { answerWith, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { buildApp, canary, listShopProjects, loadShopCluster } from '../../../support/llm/shop-cluster.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

test.each([
  ['the project of the incident', ['SHOP', 'HR']],
  ['an incident without a project', ['HR']],
])("an address in a ConfigMap does not open another project's namespace to %s", async (_, ids) => {
  const calls = ['data', 'payroll'].map((namespace) => ({ tool: 'objects', kind: 'Deployment', namespace }));
  const model = await startScriptedServer(scriptAgent([calls], () => answerWith()));
  onTestFinished(model.close);
  const cluster = await loadShopCluster({ objects: buildApp('shop/cart') });
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, llm: createLocalLlm(model.env), clusters: { open: async () => cluster } }),
  });
  for (const body of listShopProjects('demo').filter(({ id }) => ids.includes(id)))
    expect(await server.send('POST', '/api/v1/projects', { as: 'owner', body })).toMatchObject({ status: 201 });

  await server.deliver(server.alertPayload());
  await server.until('the incident to end', () => findEndedIncident(server));
  const prompts = JSON.stringify(model.requests);
  expect(prompts).toMatch(/deployment\/data\/db labels.*can read only namespace shop, data/);
  expect(prompts).not.toContain(canary);
});
