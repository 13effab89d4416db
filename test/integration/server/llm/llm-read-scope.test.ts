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
  expect(prompts).toMatch(
    /deployment\/data\/db labels.*this investigation can read (only namespace shop, data|every namespace except)/,
  );
  expect(prompts).not.toContain(canary);
});

test.each([
  ['is read for a project if an owner allows it', undefined, 'deployment/kube-system/kube-dns labels'],
  ["stays closed if the cluster's connection does not include it", ['shop'], 'can read only namespace shop.'],
])('a system namespace %s', async (_, namespaces, expected) => {
  const call = { tool: 'objects', kind: 'Deployment', namespace: 'kube-system' };
  const model = await startScriptedServer(scriptAgent([call], () => answerWith()));
  onTestFinished(model.close);
  const cluster = await loadShopCluster({ objects: buildApp('shop/cart') });
  const projectsMayRead = { namespaces: ['kube-system'], clusterResources: false };
  const server = await startTestServer({
    config: (defaults) => ({ ...defaults, llm: { ...defaults.llm, projectsMayRead } }),
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      clusters: { open: async () => cluster },
      inventory: { ...ports.inventory, clusters: ports.inventory.clusters.map((item) => ({ ...item, namespaces })) },
    }),
  });
  const body = listShopProjects('demo')[0];
  expect(await server.send('POST', '/api/v1/projects', { as: 'owner', body })).toMatchObject({ status: 201 });

  await server.deliver(server.alertPayload());
  await server.until('the incident to end', () => findEndedIncident(server));
  expect(JSON.stringify(model.requests)).toContain(expected);
});
