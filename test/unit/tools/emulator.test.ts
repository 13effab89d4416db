import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { selectDeploymentFile } from '../../../lib/deployment-files.ts';
import { createOpenSearchKnowledgeIndex } from '../../../src/adapters/opensearch/knowledge-index.ts';
import { emptyReasoning } from '../../../src/contracts/llm/reasoning.ts';
import { handleRequests, listen } from '../../../tools/stack/demo/listen.ts';
import { resolveOptions } from '../../../tools/stack/options.ts';
import { openOwnClusters } from '../../../tools/stack/own-clusters.ts';
import { describeReasoning } from '../../../tools/stack/stages/describe.ts';
import { createSearchApi } from '../../../tools/stack/stand-ins/search.ts';
import { knowledgeIndexContract } from '../../support/port-contracts/knowledge-index-contract.ts';
import { root } from '../../support/source-files.ts';

const config = join(root, 'deployments', 'example.ts');

test('a deployment file keeps its Region and actions, and loses what exists only in its account', () => {
  const { context, notes } = resolveOptions({ config, localstack: 'http://127.0.0.1:4566' });
  expect(context).toMatchObject({ region: 'eu-west-1', llmModel: 'recording.shop-feed' });
  expect(context.awsActions).toContain('eu-west-1:000000000000:service');
  expect(JSON.stringify(context)).not.toMatch(/111122223333|subnet/);
  expect(notes.join()).toMatch(/Not used on the emulator: domain, vpc.*--kubeconfig/);
});

test("`cdk deploy` with an emulator's credentials names the command", () => {
  const location = { account: '000000000000', region: 'us-east-1' };
  expect(() => selectDeploymentFile(join(root, 'docs', 'images'), location, () => {})).toThrow('npm run emulator');
});

test.each([
  [undefined, ['reader']],
  ['kind', ['reader', 'dryRun', 'executor']],
])("an administrator's kubeconfig allows fixes only if its context is named: %s", async (name, identities) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'mendgate-kubeconfig-'));
  const path = join(folder.path, 'config');
  const kubeconfig = {
    'current-context': 'kind',
    clusters: [{ name: 'kind', cluster: { server: 'https://127.0.0.1:6443' } }],
    users: [{ name: 'kind', user: { token: 'test' } }],
    contexts: [{ name: 'kind', context: { cluster: 'kind', user: 'kind' } }],
  };
  writeFileSync(path, JSON.stringify(kubeconfig));
  const clusters = await openOwnClusters(path, name, [], () => {});
  expect(clusters.map(({ id, connections }) => [id, [...connections.keys()]])).toEqual([['local', identities]]);
});

test('a failed search and a model that was not asked are shown before the plan', () => {
  const note = { stage: 'knowledge', level: 'warning', message: 'OpenSearch is unreachable.' } as const;
  const reasoning = { ...emptyReasoning, notes: [note] };
  expect(describeReasoning({ event: 'plan_created' }, { reasoning, isRecorded: true })).toMatchObject([
    { name: 'Search', problem: 'FAILED', text: note.message },
    { name: 'Model', problem: 'Skipped' },
  ]);
});

knowledgeIndexContract('the stand-in for OpenSearch', async () => {
  const cleanup = new AsyncDisposableStack();
  const endpoint = await listen(handleRequests(createServer(), createSearchApi()), cleanup);
  return {
    knowledge: createOpenSearchKnowledgeIndex({ endpoint, indexPrefix: 'test' }),
    close: () => cleanup.disposeAsync(),
  };
});
