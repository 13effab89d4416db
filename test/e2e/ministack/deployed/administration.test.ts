// @module-tag smoke
// Calls routes that no other deployed test does, so that their wiring runs and check-permissions.ts sees their requests.
import { beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { type Route, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { LlmSettings } from '../../../../src/contracts/config/llm.ts';
import { PrivateThreadDetails } from '../../../../src/contracts/llm/private-thread.ts';
import { pollUntil } from '../../../../tools/k8s/poll.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
let token: string;
beforeAll(async () => {
  token = await deployment.createUser('administration-owner', 'owner');
});

async function call(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const headers = method === 'POST' ? { 'idempotency-key': crypto.randomUUID() } : {};
  const response = await deployment.request(method, `/api/v1/${path}`, { token, body, headers });
  expect.soft(response.status, `${method} ${path}: ${JSON.stringify(response.body)}`).toBeLessThan(300);
  return response.body as Record<string, unknown>;
}

const getStatus = async (path: string) => (await deployment.request('GET', `/api/v1/${path}`, { token })).status;

test('every route without parameters can be read', async () => {
  const isList = ({ method, auth, only, path }: Route) =>
    method === 'GET' && auth === 'user' && !only && !path.includes(':');
  for (const { path } of routes.filter(isList))
    expect.soft(await deployment.request('GET', path, { token }), path).toMatchObject({ status: 200 });
});

test('an owner manages users, projects, silences, runbooks, connections and webhooks', async () => {
  await call('POST', 'users', { id: 'eve', name: 'Eve', roles: ['viewer'], email: 'eve@example.com' });
  await call('POST', 'projects', { id: 'spare' });
  expect(await call('GET', 'projects/spare')).toMatchObject({ id: 'spare' });
  await call('DELETE', 'projects/spare');
  expect(await getStatus('projects/spare')).toBe(404);
  const silence = await call('POST', 'silences', { match: { title: 'Noise' }, comment: 'Test', durationSeconds: 60 });
  await call('DELETE', `silences/${silence.id}`);
  await call('POST', 'runbooks', { source: manualRunbook });
  await call('DELETE', 'runbooks/mail-queue');
  await call('PUT', 'credentials/spare', { type: 'token', value: 'first' });
  await call('PUT', 'credentials/spare', { type: 'token', value: 'second' });
  await call('PUT', 'connections/spare', { type: 'http', url: 'http://127.0.0.1:1' });
  await call('POST', 'connections/spare/test');
  expect(await getStatus('connections/spare')).toBe(200);
  await call('DELETE', 'connections/spare');
  expect(await getStatus('connections/spare')).toBe(404);
  await call('DELETE', 'credentials/spare');
  await deployment.createWebhook('spare');
  await call('PUT', 'webhooks/spare', { cluster: 'prod' });
  const { delivery } = await call('POST', 'webhooks/spare/test', {});
  await call('GET', `test-alerts/${delivery}`);
  await call('GET', 'setup');
});

test('without a model, the answer to a question has the note on what it names', async () => {
  const { tasks } = LlmSettings.parse((await call('GET', 'settings/llm')).document);
  await deployment.updateSettings(
    'llm',
    { tasks: { ...tasks, question: { ...tasks.question, enabled: false } } },
    token,
  );
  onTestFinished(async () => void (await deployment.updateSettings('llm', { tasks }, token)));
  const { id } = await call('POST', 'notes', { cluster: 'prod', namespace: 'default', text: 'Ask first.' });
  onTestFinished(async () => void (await call('DELETE', `notes/${id}`)));
  expect(await call('GET', `notes/${id}`)).toMatchObject({ text: 'Ask first.' });

  const { thread } = await call('POST', 'questions', { text: 'What changed in default?' });
  const findAnswer = async () =>
    PrivateThreadDetails.parse(await call('GET', `questions/${thread}`)).questions.find(
      ({ status }) => status !== 'pending',
    );
  const question = await pollUntil('the answer', findAnswer, { timeoutMs: 180_000, intervalMs: 500 });
  expect(question, JSON.stringify(question)).toMatchObject({
    status: 'answered',
    overview: { subjects: [{ kind: 'Namespace', name: 'default' }], notes: [{ id }] },
    notes: [expect.stringContaining('disabled')],
  });
});

test('an owner restores a setting', async () => {
  const { version } = await call('GET', 'settings/drafting');
  const restore = { token, body: { restore: version }, headers: { 'if-match': `"${version}"` } };
  expect(await deployment.request('POST', '/api/v1/settings/drafting/versions', restore)).toMatchObject({
    status: 200,
  });
  expect(await call('GET', 'settings/drafting/versions?limit=1')).toMatchObject({ items: [{ restoredFrom: version }] });
});

test('an owner checks a cluster and a policy, and handles an incident by hand', async () => {
  await call('POST', 'clusters/prod/test', {});
  await call('POST', 'diagnoses', { cluster: 'prod', namespace: 'default' });
  await call('POST', 'settings/policy/simulations', { alert: { title: 'Slow' } });
  await call('POST', 'settings/policy/replays', { policy: (await call('GET', 'settings/policy')).document });
  await call('POST', 'incidents', { title: 'Slow checkout', cluster: 'prod', namespace: 'by-hand' });
  const path = `incidents/${(await deployment.waitForIncidentEnd('by-hand', token, 180_000)).id}`;
  await call('POST', `${path}/commands`, { command: 'acknowledge' });
  await call('POST', `${path}/feedback`, { triage: {} });
  await call('POST', `${path}/commands`, { command: 'close' });
});
