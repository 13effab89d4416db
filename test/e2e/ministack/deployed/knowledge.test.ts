import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { beforeAll, expect, inject, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import type { KnowledgeFileList } from '../../../../src/contracts/api/knowledge.ts';
import type { Conversation } from '../../../../src/contracts/api/llm.ts';
import type { SearchResult } from '../../../../src/contracts/knowledge/search.ts';
import type { LlmCall } from '../../../../src/contracts/llm/call.ts';
import type { AskedQuestion, PrivateThreadDetails } from '../../../../src/contracts/llm/private-thread.ts';
import type { QuestionList } from '../../../../src/contracts/llm/question.ts';
import { pollUntil } from '../../../../tools/k8s/poll.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../../../support/cluster/helpers.ts';
import { repoPath } from '../../../support/process/run-cli.ts';
import { readIamResults } from '../iam-results.ts';
import { createDeploymentClient } from './client.ts';
import { expectDocumentedTransitions, expectReplayableEvidence, expectValidAuditLog } from './incident-records.ts';
import { createKnowledgeClient } from './knowledge-client.ts';
import { denialMarker } from './models.ts';

const deployment = createDeploymentClient(inject('deployed'));
const path = 'runbooks/ledger-memory.md';
const runbook = `# KubeDeploymentReplicasMismatch: ledger is OOMKilled

The ledger Deployment has not matched the expected number of replicas because its container ran out of memory and was
killed. Raise the memory limit.`;
let token: string;
let sendAlert: Awaited<ReturnType<typeof deployment.createWebhook>>;

const get = <T>(route: string) => deployment.get<T>(`/api/v1${route}`, token);
async function post<T>(route: string, body: object): Promise<T> {
  const response = await deployment.request('POST', `/api/v1${route}`, { token, body });
  expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
  return response.body as T;
}
const waitFor = <T>(description: string, check: () => Promise<T>) =>
  pollUntil(description, check, { timeoutMs: 180_000, intervalMs: 500 });
const search = (text: string) => post<SearchResult>('/knowledge/search', { text });
const getDetails = (incident: string) => get<IncidentDetails>(`/incidents/${incident}`);

beforeAll(async () => {
  token = await deployment.createUser('knowledge-owner', 'owner', 'approver');
  sendAlert = await deployment.createWebhook('knowledge');
  await createKnowledgeClient(deployment, token).addWithVectors(path, runbook);
});

test('an incident that the rules fix gets a triage, cites the runbook, and is indexed and recorded', async () => {
  const namespace = 'shop-knowledge';
  await deployWithFault(deployment.admin, namespace, faults.oom, 'ledger');
  await sendAlert(buildAlertPayload(namespace, 'ledger'));
  const { citations, incident, name, planHash } = await deployment.waitForApprovalRequest(namespace, token);
  const { reasoning } = await getDetails(incident);
  expect(reasoning?.notes).toMatchObject([{ stage: 'investigation', message: expect.stringContaining('no cause') }]);
  expect(reasoning?.triage?.summary).toBe('See the log.');
  expect(citations?.map(({ document }) => document.path)).toContain(path);
  const { items: calls } = await get<{ items: LlmCall[] }>(`/incidents/${incident}/llm-calls`);
  expect(calls).toMatchObject([
    { task: 'investigation', status: 'succeeded', model: expect.stringContaining('sonnet'), inputTokens: 100 },
  ]);
  expect(calls[0]?.costUsd).toBeGreaterThan(0);
  expect(calls[0]?.messages[0]?.text).toContain('OOMKilled');
  expect(readIamResults(inject('deployed').emulator)).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ caller: 'mendgate-llm-investigator', action: 'bedrock:InvokeModel' }),
      expect.objectContaining({ caller: 'mendgate-knowledge-reader', action: 'aoss:APIAccessAll' }),
    ]),
  );

  await post(`/approvals/${name}/decision`, { verdict: 'approved', planHash });
  expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({ status: 'looks_healthy' });
  await waitFor('the summary', async () => (await getDetails(incident)).summary);
  await waitFor('the incident to be searchable', async () =>
    (await search('ledger looks healthy')).items.some(({ document }) => document.metadata.incident === incident),
  );
  await expectReplayableEvidence(deployment, incident, token);
  await expectValidAuditLog(deployment, incident, token);
  await expectDocumentedTransitions(deployment, incident);
});

test('the agent reads the cluster and the knowledge base, and a question is answered', async () => {
  const { incident } = await post<{ incident: string }>('/incidents', {
    title: 'Requests are slow',
    severity: 'high',
    cluster: 'prod',
    namespace: 'default',
  });
  const investigation = await waitFor(
    'the investigation',
    async () => (await getDetails(incident)).reasoning?.investigation,
  );
  expect(investigation.steps).toMatchObject([
    { tool: 'objects', output: expect.stringContaining('kubernetes') },
    { tool: 'knowledge', output: expect.stringContaining('ledger') },
    { tool: 'answer' },
  ]);
  await post(`/incidents/${incident}/questions`, { text: 'Is this about memory?' });
  const question = await waitFor('the answer', async () =>
    (await get<QuestionList>(`/incidents/${incident}/questions`)).items.find(({ status }) => status !== 'pending'),
  );
  expect(question, JSON.stringify(question)).toMatchObject({
    status: 'answered',
    answer: { model: expect.stringContaining('sonnet') },
  });
  const { items } = await get<{ items: Conversation[] }>(`/incidents/${incident}/conversations?id=${question.id}`);
  expect(items[0]?.steps[0]).toMatchObject({ tool: 'objects', output: expect.stringContaining('kubernetes') });
});

test('a question without an incident is answered', async () => {
  const { thread } = await post<AskedQuestion>('/questions', { text: 'What changed in default?' });
  const question = await waitFor('the answer', async () =>
    (await get<PrivateThreadDetails>(`/questions/${thread}`)).questions.find(({ status }) => status !== 'pending'),
  );
  expect(question, JSON.stringify(question)).toMatchObject({
    overview: { subjects: [{ kind: 'Namespace', name: 'default' }] },
    answer: { model: expect.stringContaining('sonnet') },
  });
});

test('without model access, the rule-based plan arrives with a note', async () => {
  await deployWithFault(deployment.admin, denialMarker, faults.oom, 'mailer');
  await sendAlert(buildAlertPayload(denialMarker, 'mailer'));
  const { incident, plan } = await deployment.waitForApprovalRequest(denialMarker, token);
  expect(plan).toMatchObject({ action: { id: 'workload.set-resources' }, opinion: { verdict: 'missing' } });
  expect((await getDetails(incident)).reasoning?.notes).toContainEqual(
    expect.objectContaining({ level: 'warning', message: expect.stringContaining('No model was available') }),
  );
});

test('a compressed upload is searchable until it is removed', async () => {
  await createKnowledgeClient(deployment, token).add(
    'quorum.md.gz',
    gzipSync('# ZooKeeper quorum\n\nRestart followers before the leader.'),
  );
  const { document } = await waitFor('the document', async () => (await search('zookeeper quorum')).items[0]);
  expect(await deployment.request('DELETE', `/api/v1/knowledge/documents/${document.id}`, { token })).toMatchObject({
    status: 202,
  });
  await waitFor('its removal', async () => (await search('zookeeper quorum')).status === 'no_match');
});

test('reads Word, PDF and tickets, keeps the newest ticket, and removes a whole upload', async () => {
  const { add } = createKnowledgeClient(deployment, token);
  const findText = async (text: string, path: string) =>
    (await search(text)).items.find(({ document }) => document.path === path)?.text;
  for (const name of ['pandoc.docx', 'chromium.pdf']) {
    await add(name, readFileSync(repoPath(`test/fixtures/documents/${name}`)));
    await waitFor(`the text of ${name}`, () => findText('Drain the node', name));
  }

  const exportTicket = (updated: string, advice: string) =>
    Buffer.from(`Issue key,Summary,Updated,Description\nOPS-7,Mailer pool is full,${updated},${advice}\n`);
  await add('new.csv', exportTicket('2026-03-02 10:00', 'Do not restart the mailer pool'));
  await add('old.csv', exportTicket('2026-03-01 10:00', 'Recycle the mailer pool'));
  expect(await waitFor('the ticket', () => findText('mailer pool', 'new.csv#OPS-7'))).toContain('Do not restart');
  await post('/knowledge/files/remove', { path: 'old.csv' });
  const listPaths = async () => (await get<KnowledgeFileList>('/knowledge/files')).items.map(({ path }) => path);
  await waitFor('the removal', async () => !(await listPaths()).includes('old.csv'));
  expect(await findText('mailer pool', 'new.csv#OPS-7')).toContain('Do not restart');
});
