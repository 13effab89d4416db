// @module-tag slow
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { applyRetention } from '../../../../src/core/incidents/retention/expire.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { llmPartition } from '../../../../src/core/platform/store/keys.ts';
import { processLlmJob } from '../../../../src/core/steps/process-llm-job.ts';
import { startScheduler } from '../../../../src/runtime/local/scheduler.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStatement,
  callAnswer,
  scriptAgent,
} from '../../../support/llm/agent-script.ts';
import type { ScriptedReply } from '../../../support/llm/scripted-server.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import {
  addDocument,
  ask,
  finishIncident,
  getDetails,
  pastIncident,
  startServerWithLlm,
  submitAlert,
  validTriage,
} from '../../../support/server/reasoning.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

/** An adviser is not asked about an incident for which the rules have a plan. */
const asAdviser = (config: DefaultConfig): DefaultConfig => ({
  ...config,
  llm: { ...config.llm, agent: { ...config.llm.agent, role: 'advise' } },
});

test('marks unknown addresses in the triage, an answer and the summary, and leaves configured ones alone', async () => {
  const text = 'Open https://cart.shop/sso, because registry.example/shop/cart:1.4.2 fails.';
  const { server } = await startServerWithLlm(
    {
      likelyCause: () => ({ json: { ...validTriage, summary: text, recommendedActions: [text] } }),
      question: (input) => callAnswer({ statements: [buildStatement(input, text)] }),
    },
    { config: asAdviser },
  );
  await server.openApprovalRequest();
  const question = await ask(server, 'Why?');
  await finishIncident(server);
  await server.drain();
  const { reasoning, summary } = await getDetails(server);
  for (const shown of [reasoning?.triage, question])
    expect(JSON.stringify(shown)).toContain(text.replace('sso', 'sso [not in the configuration]'));
  expect(JSON.stringify(summary)).toContain(text.replace('sso', 'sso [unverified]'));
});

describe('the triage of an incident that the model does not investigate', () => {
  test('is stored with its sources and changes neither the rule-based triage nor the policy decision', async () => {
    const { server, requests } = await startServerWithLlm({}, { config: asAdviser });
    const reference = await startTestServer();
    await Promise.all([server.openApprovalRequest(), reference.openApprovalRequest()]);
    const [details, expected] = await Promise.all([getDetails(server), getDetails(reference)]);
    expect(details.reasoning?.triage).toMatchObject({ ...validTriage, model: 'scripted', sources: [{ id: 'S2' }] });
    expect(details.incident).toEqual(expected.incident);
    expect(details.proposals).toEqual(expected.proposals);
    expect(requests).toHaveLength(1);
    expect(requests[0]?.system).toContain('"maxItems":5,');
  });

  const reply = (fields: object) => ({ json: { ...validTriage, ...fields } });
  test.each<[string, ScriptedReply]>([
    ...Object.keys(validTriage).map((field): [string, ScriptedReply] => [field, reply({ [field]: undefined })]),
    ['331 characters, and the limit is 300', reply({ likelyCause: 'so '.repeat(111).slice(0, 331) })],
    ['50', reply({ recommendedActions: Array(51).fill('Wait.') })],
    ['unknown source K9', reply({ sources: ['K9'] })],
    ['JSON', { text: 'I think it is the memory.' }],
    ['key', { status: 401 }],
  ])('leaves the rule-based plan and a note that mentions "%s"', async (message, answer) => {
    const { server } = await startServerWithLlm({ likelyCause: () => answer }, { config: asAdviser });
    await server.openApprovalRequest();
    const { reasoning } = await getDetails(server);
    expect(reasoning?.triage).toBeUndefined();
    expect(reasoning?.notes.find(({ stage }) => stage === 'triage')?.message).toContain(message);
  });
});

test('turns crashed LLM steps into notes and keeps the reason of the rule-based result', async () => {
  const complete = () => Promise.reject(new Error('out of memory'));
  const { server } = await startServerWithLlm(
    {},
    { scenario: 'demo-healthy', wrapPorts: (ports) => ({ ...ports, llm: { ...ports.llm, complete } }) },
  );
  await submitAlert(server);
  expect((await server.until('the escalation', () => findEndedIncident(server))).reason).toContain(
    'no cause was found',
  );
  const warnings = (await getDetails(server)).reasoning?.notes.filter(({ level }) => level === 'warning');
  expect(warnings).toMatchObject([{ stage: 'investigation' }]);
});

test('keeps running jobs while many incidents wait for the model', async () => {
  const incidents = 12;
  const allWaiting = Promise.withResolvers<ScriptedReply>();
  const { server, requests } = await startServerWithLlm(
    {
      finding: () => {
        if (requests.length === incidents) allWaiting.resolve(answerWith());
        return allWaiting.promise;
      },
    },
    {
      config: ({ llm, workflow, ...rest }) => ({
        ...rest,
        llm: { ...llm, agent: { ...llm.agent, maxConcurrent: incidents } },
        workflow: { ...workflow, groupWaitSeconds: 0 },
      }),
    },
  );
  const scheduler = startScheduler(server.worker, server.ports.clock);
  onTestFinished(scheduler.stop);
  // One at a time: the clock stands still, so an incident that waited for another's read would never continue.
  for (let index = 0; index < incidents; index++) {
    await submitAlert(server, { workload: `app-${index}` });
    scheduler.wake();
    await vi.waitUntil(() => requests.length > index, { timeout: 3_600_000, interval: 10 });
  }
  await allWaiting.promise;
  expect(new Set(requests.map(({ messages }) => messages[0]?.text)).size).toBe(incidents);
});

test("shows the agent's finding and steps on an incident that no rule explains", async () => {
  const { server } = await startServerWithLlm(
    {
      finding: scriptAgent([], (input) => {
        const quote = input.observations.find(({ type }) => type === 'cluster')?.text.slice(0, 40);
        return answerWith(buildFinding(input, { title: 'The cache is cold', plan: [] }, quote));
      }),
    },
    { scenario: 'demo-healthy' },
  );
  await submitAlert(server);
  await server.until('the escalation', () => findEndedIncident(server));
  expect(await getDetails(server)).toMatchObject({
    incident: { status: 'escalated', diagnosis: { findings: [{ origin: 'llm' }] } },
    reasoning: { investigation: { status: 'answered', steps: [{ tool: 'answer' }] } },
    summary: { model: 'scripted' },
  });
});

describe('a follow-up question', () => {
  const quoting = (quote: string, observation?: string) => ({
    question: (input: AgentInput) =>
      callAnswer({ statements: [{ ...buildStatement(input, 'Yes.', quote), ...(observation && { observation }) }] }),
  });

  test('gets one cited answer, which later questions can refer to', async () => {
    const { server, requests } = await startServerWithLlm(quoting('We raised the limit.'), { config: asAdviser });
    await addDocument(server);
    const { incident } = await server.openApprovalRequest();
    const question = await ask(server, 'Has this happened before?');
    expect(question?.answer).toMatchObject({
      text: 'Yes. [1]',
      sources: [
        { from: expect.stringContaining(pastIncident.title), message: expect.stringContaining('We raised the limit.') },
      ],
    });
    await processLlmJob.invoke(server.ports, { kind: 'question', tenant, incident, question: question?.id });
    expect(requests).toHaveLength(2);
    await ask(server, 'When?');
    expect(JSON.stringify(requests.at(-1)?.messages)).toContain('Has this happened before?');
  });

  test.each([
    ['words that occur nowhere', 'A999'],
    ['KubePodCrashLooping', 'ZZ1'],
  ])('fails if the answer quotes %j from %s', async (quote, observation) => {
    const { server } = await startServerWithLlm(quoting(quote, observation));
    await server.openApprovalRequest();
    expect(await ask(server, 'Why?')).toMatchObject({ status: 'failed', failure: expect.stringContaining('sources') });
  });

  test('explains how to configure a model if there is none', async () => {
    const server = await startTestServer();
    await server.openApprovalRequest();
    expect((await ask(server, 'Why?'))?.failure).toContain('LLM_MODEL');
  });
});

test('deletes prompts, questions and the summary after the retention period', async () => {
  const { server } = await startServerWithLlm();
  const { incident } = await server.openApprovalRequest();
  await finishIncident(server);
  for (let count = 0; count < 6; count++) await ask(server, 'Why?');
  await applyRetention(server.ports, tenant, '2026-04-01T00:00:00.000Z');
  expect((await getDetails(server)).summary?.text).toContain('Nothing stands out.');
  await applyRetention(server.ports, tenant, '2027-01-01T00:00:00.000Z');
  expect((await server.ports.store.query({ pk: llmPartition(tenant, incident) })).items).toEqual([]);
});

test('secrets in alerts, logs, documents and questions reach no prompt, embedding request or call record', async () => {
  const secrets = [
    'hunter2-Zq81',
    'pW9x7Lk2mQ',
    ['ghp', 'aB3dE6gH9jK2mN5pQ8sT1vW4yZ7cF0iL3oR6'].join('_'),
    'k8Jd72hsLq0PzX41vbNm',
  ];
  const plant = (marker: string) =>
    `error ${marker} postgres://app:${secrets[0]}@db/app {"password":"${secrets[1]}"} ${secrets[2]} Authorization: Bearer ${secrets[3]}`;
  const embedded: string[] = [];
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    clusters: {
      open: async (...args) => ({ ...(await ports.clusters.open(...args)), logs: async () => plant('in-log') }),
    },
    embedder: {
      model: 'constant',
      async embed(texts) {
        embedded.push(...texts);
        return texts.map(() => Float32Array.of(1, 0, 0, 0));
      },
    },
  });
  const { server, requests } = await startServerWithLlm({}, { wrapPorts });
  await addDocument(server, {
    ...pastIncident,
    title: plant('in-title'),
    text: `${pastIncident.text}\n${plant('in-document')}`,
  });
  await server.deliver(
    buildAlertmanagerPayload({
      alertname: plant('in-name'),
      namespace: 'shop',
      deployment: 'cart',
      note: plant('in-label'),
      db_password: secrets[1] ?? '',
    }),
  );
  await server.drain();
  await submitAlert(server, { description: plant('in-description') });
  const { incident } = await server.until('a plan', () => findPendingApproval(server));
  await finishIncident(server);
  await ask(server, plant('in-question'));

  const prompts = JSON.stringify(requests.map(({ body }) => body));
  for (const place of ['log', 'title', 'document', 'name', 'label', 'description', 'question'])
    expect(prompts).toContain(`in-${place}`);
  expect(embedded).not.toEqual([]);
  const records = await server.ports.store.query({ pk: llmPartition(tenant, incident) });
  for (const [name, content] of Object.entries({ prompts, embedded, records }))
    expect(
      secrets.filter((secret) => JSON.stringify(content).includes(secret)),
      name,
    ).toEqual([]);
});
