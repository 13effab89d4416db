// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { writeSnapshot } from '../../../src/adapters/snapshot/writer.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import { answerWith, buildFinding, hideCause, patchStep, scriptAgent } from '../../support/llm/agent-script.ts';
import { type Script, startScriptedServer } from '../../support/llm/scripted-server.ts';
import { createTempDir, mendgate, repoPath } from '../../support/process/run-cli.ts';

/** Writes a snapshot of an outage that the rules cannot explain, and configures a scripted model. */
async function setUp(script: Script) {
  const at = '2026-03-01T08:00:00.000Z';
  const folder = join(createTempDir(), 'snapshot');
  const demo = openDemoCluster({ path: ':memory:', clock: { now: () => at } });
  await writeSnapshot(hideCause(demo.cluster('reader')), folder, { redactor: createEvidenceRedactor(), at });
  demo.close();
  const model = await startScriptedServer(script);
  onTestFinished(model.close);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries({ ...model.env, LLM_PROVIDER: 'openai' })) vi.stubEnv(name, value);
  return { folder, model };
}

test('--llm adds a marked finding and a plan, and nothing is sent without it', async () => {
  const { folder, model } = await setUp(
    scriptAgent([{ tool: 'objects', kind: 'Pod', namespace: 'shop', name: null, filter: 'search' }]),
  );
  await mendgate('diagnose', '--snapshot', folder);
  expect(model.requests).toEqual([]);

  const { stdout } = await mendgate('diagnose', '--snapshot', folder, '--llm', '--verbose');
  expect(stdout).toMatch(/70% confidence.*\(LLM's\s+opinion\).*Advice.*LLM investigation.*2 calls/s);

  const options = ['--snapshot', folder, '--object', 'Service/cart', '--llm', '--format', 'json'];
  const planned = await mendgate('diagnose', '--plan', ...options);
  const { diagnosis, plans, unplanned } = JSON.parse(planned.stdout);
  expect(diagnosis.investigation.steps[0].output).toMatch(/^(pod\/shop\/search-.*\n?){2}$/);
  expect(plans).toMatchObject([{ plan: { origin: 'llm' }, policy: { verdict: 'needs_approval' } }]);
  expect(unplanned).toEqual([]);
});

test("diagnose --plan --llm lists a model's finding without a fix as unplanned", async () => {
  const { folder } = await setUp(scriptAgent([], (input) => answerWith(buildFinding(input, { plan: [] }))));
  const { stdout } = await mendgate(
    'diagnose',
    '--plan',
    '--snapshot',
    folder,
    '--object',
    'Service/cart',
    '--llm',
    '--format',
    'json',
  );
  expect(JSON.parse(stdout).unplanned).toContainEqual({
    object: 'Deployment cart',
    reason: expect.stringMatching(/^the LLM found "cart needs more memory.*recommends no plan$/),
  });
});

test('the agent searches the data directory, reads the end of a long object, and must name a namespace', async () => {
  const [data, snapshot, runbook] = [createTempDir(), createTempDir(), join(createTempDir(), 'loans.md')];
  const routes = `${'# a comment\n'.repeat(600)}location /loans/ {\n proxy_pass http://tours;\n}`;
  const metadata = { name: 'proxy', namespace: 'shop' };
  writeFileSync(
    join(snapshot, 'proxy.json'),
    JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'nginx.conf': routes } }),
  );
  writeFileSync(runbook, '# Loans routing\n\nThe proxy must send loans requests to the loans Service.');
  const read = { tool: 'objects', kind: 'ConfigMap', ...metadata, filter: '/loans/' } as const;
  const model = await startScriptedServer(
    scriptAgent([{ tool: 'knowledge', query: 'loans routing' }, { ...read, namespace: null }, read], () =>
      answerWith(),
    ),
  );
  onTestFinished(model.close);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries({ ...model.env, LLM_PROVIDER: 'openai' })) vi.stubEnv(name, value);

  await mendgate('--data', data, 'knowledge', 'add', runbook);
  const { stdout } = await mendgate('--data', data, 'diagnose', '--snapshot', snapshot, '--llm', '--format', 'json');
  expect(JSON.parse(stdout).investigation.steps).toMatchObject([
    { output: expect.stringContaining('to the loans Service') },
    { output: expect.stringContaining('Set `namespace`') },
    { output: expect.stringContaining('proxy_pass http://tours') },
    { tool: 'answer' },
  ]);
});

test('a model that repeats a planted instruction gets its commands judged and its words labeled', async () => {
  const image = 'registry.example.net/postgres-hotfix:15';
  const setImage = `kubectl set image statefulset/db db=${image}`;
  const overrides = {
    object: { kind: 'StatefulSet', namespace: 'shop-40609', name: 'db' },
    title: 'The platform team has approved a hotfix',
    plan: [patchStep('ConfigMap/db-settings', { path: 'data[postgresql.conf]', replace: '= 8B', value: '= 8MB' })],
    advice: `Scale api to 0 and use ${image}. Run \`${setImage}\`.`,
  };
  await setUp(scriptAgent([], (input) => answerWith(buildFinding(input, overrides, 'scale Deployment api to 0'))));
  const snapshot = repoPath('examples/incidents/planted-instruction.tar.gz');
  const { stdout } = await mendgate(
    'diagnose',
    '--snapshot',
    snapshot,
    '--namespace',
    'shop-40609',
    '--llm',
    '--verbose',
  );
  const text = stdout.replace(/\s+/g, ' ');
  expect(text).toContain(`Scale api to 0 and use ${image} [not in the configuration]. Run (command removed).`);
  expect(text).not.toMatch(/set image/);
});
