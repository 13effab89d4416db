// @module-tag slow
// How many requests an incident makes, and what each of them sends.

import { describe, expect, test } from 'vitest';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import type { Assessment, ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import {
  answerWith,
  buildFinding,
  candidateStep,
  findCandidate,
  readAgentInput,
} from '../../../support/llm/agent-script.ts';
import type { ScriptedRequest } from '../../../support/llm/scripted-server.ts';
import { buildAlertmanagerPayload, type HttpTestServer } from '../../../support/server/http.ts';
import {
  ask,
  finishIncident,
  getDetails,
  setMemory,
  startServerWithLlm,
  validTriage,
} from '../../../support/server/reasoning.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

const title = 'cart needs more memory than its limit';
const summary = 'Customers cannot use their carts.';

interface Options {
  configure?(config: DefaultConfig): void;
  /** Replaces parts of the nth answer. By default, the model recommends the plan of the rules. */
  finding?(number: number): Partial<ProposedFinding>;
  assessment?: Partial<Assessment>;
}

/** Starts a server with every task enabled. */
function start({ configure, finding, assessment }: Options = {}) {
  let answers = 0;
  const answer = (request: ScriptedRequest) => {
    const input = readAgentInput(request) ?? expect.unreachable();
    const observations = input.observations.filter(({ type }) => type === 'cluster');
    const overrides = { plan: [candidateStep(findCandidate(input))], ...finding?.(answers++) };
    return answerWith(buildFinding({ observations }, overrides, 'OOMKilled'), { summary, ...assessment });
  };
  const config = (defaults: DefaultConfig) => {
    const changed = structuredClone(defaults);
    configure?.(changed);
    return changed;
  };
  return startServerWithLlm({ finding: answer }, { config });
}

const growMemory = (number: number) => ({ plan: [setMemory(`${128 + number}Mi`)] });

async function post(server: HttpTestServer, path: string, body: object) {
  const { id } = await server.incident();
  expect((await server.send('POST', `/api/v1/incidents/${id}/${path}`, { as: 'ada', body })).status).toBeLessThan(300);
}

/** Rejects the pending plan, and waits for the next one. */
async function reject(server: HttpTestServer, reason: string) {
  const request = await server.until('a plan', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash, reason } });
  server.advance(1);
  await server.until('the next plan', () => findPendingApproval(server));
}

/** Expects that a provider can read all of one request from its cache for another, and returns what that one adds. */
function expectContinued(earlier: ScriptedRequest | undefined, later: ScriptedRequest | undefined): string {
  if (earlier === undefined || later === undefined) return expect.unreachable();
  expect([later.system, later.body.tools]).toEqual([earlier.system, earlier.body.tools]);
  expect(later.messages.slice(0, earlier.messages.length)).toEqual(earlier.messages);
  return later.messages.at(-1)?.text ?? '';
}

describe('an ordinary incident', () => {
  test('makes one request from its alert to its recovery, which supplies the triage and the summary', async () => {
    const { server, requests } = await start({ assessment: { likelyFalsePositive: true } });
    await server.openApprovalRequest();
    await finishIncident(server);
    await server.drain();
    const details = await getDetails(server);
    expect([details.incident.status, requests.length, server.errors]).toEqual(['recovered', 1, []]);
    expect(details.reasoning?.triage).toMatchObject({
      model: 'scripted',
      severity: 'high',
      summary,
      likelyCause: title,
      likelyFalsePositive: false,
      affectedServices: expect.arrayContaining(['cart']),
      recommendedActions: [expect.stringContaining('128Mi'), 'Raise the limit.'],
      sources: [{ message: expect.stringContaining('OOMKilled') }],
    });
    for (const part of [summary, title, ...details.overview.done]) expect(details.summary?.text).toContain(part);
  });

  test('makes no second request for a lasting fix whose steps are refused', async () => {
    const lastingFix = { advice: 'Correct the leak.', plan: [{ action: 'unknown.action', target: null, params: {} }] };
    const { server, requests } = await start({ finding: () => ({ lastingFix }) });
    await server.openApprovalRequest();
    expect((await getDetails(server)).proposals).toMatchObject([{ plan: { lastingFix: lastingFix.advice } }]);
    expect(requests).toHaveLength(1);
  });

  test('shows no triage that rests on a rejected finding', async () => {
    const statements = [{ observation: 'ZZ1', quote: '', text: 'It is invented.' }];
    const { server } = await start({ finding: () => ({ statements }) });
    await server.openApprovalRequest();
    expect((await getDetails(server)).reasoning).not.toHaveProperty('triage');
  });

  test('is reflected on after its recovery if the team wants that', async () => {
    const { server, requests } = await start({
      configure: ({ learning }) => Object.assign(learning.reflection, { afterSuccess: true }),
    });
    await server.openApprovalRequest();
    await finishIncident(server);
    expect(requests[1]?.messages[0]?.text).toContain('the latest fix worked');
  });
});

test("whoever reviews a triage gets the model's, which the investigation's then replaces", async () => {
  const { server, requests } = await start({
    configure: ({ triage }) => Object.assign(triage, { review: { required: true, timeoutSeconds: 0 } }),
  });
  await server.deliver(server.alertPayload());
  const triage = await server.until('a triage', async () =>
    (await server.incidents()).length > 0 ? (await getDetails(server)).reasoning?.triage : undefined,
  );
  expect([triage.summary, (await server.incident()).status]).toEqual([validTriage.summary, 'waiting']);
  await post(server, 'feedback', { triage: {} });
  await server.until('a plan', () => findPendingApproval(server));
  expect([(await getDetails(server)).reasoning?.triage?.summary, requests.length]).toEqual([summary, 2]);
});

test('in a storm, the third and later incidents ask the model only after their group wait', async () => {
  const { server, requests } = await start({ configure: ({ llm }) => Object.assign(llm.agent, { maxConcurrent: 9 }) });
  const namespaces = ['a', 'b', 'c', 'd', 'e'];
  for (const namespace of namespaces) await server.deliver(buildAlertmanagerPayload({ namespace, deployment: 'api' }));
  await server.drain();
  const countAsked = () => new Set(requests.map(({ messages }) => messages[0]?.text)).size;
  expect(countAsked()).toBe(2);
  await server.until('the other requests', async () => countAsked() === namespaces.length || undefined);
});

describe('a later message', () => {
  test('has a rejection and a comment, and repeats no evidence', async () => {
    const { server, requests } = await start({ finding: growMemory });
    await server.openApprovalRequest();
    await post(server, 'commands', { command: 'comment', text: 'The winter catalog is larger' });
    await reject(server, 'Ask finance first');
    await reject(server, 'Still too small');
    const [second, third] = [expectContinued(requests[0], requests[1]), expectContinued(requests[1], requests[2])];
    expect(second).toMatch(/winter catalog.*rejected it: Ask finance first/s);
    expect(third).toContain('rejected it: Still too small');
    expect(third).not.toMatch(/winter catalog|Ask finance first|candidate plans/);
    const shown = readAgentInput(requests[2] ?? expect.unreachable())?.observations ?? [];
    const evidence = shown.filter(({ type }) => type !== 'notice').map(({ from, text }) => `${from} ${text}`);
    expect(evidence).toEqual([...new Set(evidence)]);
  });

  test('starts from the records if the conversation is too long, and loses no rejection', async () => {
    const { server, requests } = await start({
      finding: growMemory,
      configure: ({ workflow }) => Object.assign(workflow, { maxAttempts: 10 }),
    });
    await server.openApprovalRequest();
    const reasons: string[] = [];
    do {
      await post(server, 'commands', { command: 'comment', text: 'The catalog grew again. '.repeat(40) });
      reasons.push(`Objection ${reasons.length}`);
      await reject(server, reasons.at(-1) ?? '');
    } while (requests.at(-1)?.messages.length !== 1);
    const [message] = requests.at(-1)?.messages ?? [];
    for (const reason of reasons) expect(message?.text).toContain(`rejected it: ${reason}`);
    expect(message?.text).not.toContain(summary);
  });

  test('starts from the records once logs may no longer be sent', async () => {
    const { server, requests } = await start({ finding: growMemory });
    await server.openApprovalRequest();
    const { body } = await server.send('GET', '/api/v1/settings/llm', { as: 'owner' });
    const saved = { as: 'owner', headers: { 'if-match': '"0"' } } as const;
    await server.send('PUT', '/api/v1/settings/llm', { ...saved, body: { ...Object(body.document), sendLogs: false } });
    await reject(server, 'Ask finance first');
    expect(requests[1]?.messages).toMatchObject([{ text: expect.stringContaining('Ask finance first') }]);
  });
});

describe('a question', () => {
  test("continues the conversation and the asker's previous question, and does not steer later plans", async () => {
    const { server, requests } = await start({ finding: growMemory });
    await server.openApprovalRequest();
    await ask(server, 'Is it the cuckoo?');
    await ask(server, 'Since when?');
    expect(expectContinued(requests[0], requests[1])).toContain('cuckoo');
    expect(expectContinued(requests[1], requests[2])).not.toContain('cuckoo');
    await reject(server, 'Ask finance first');
    expectContinued(requests[0], requests[3]);
    expect(JSON.stringify(requests[3]?.messages)).not.toContain('cuckoo');
  });

  test('of a user who may not read the target is a separate conversation', async () => {
    const { server, requests } = await start();
    await server.openApprovalRequest();
    const body = { name: 'bot', scopes: ['incidents'] };
    const { token } = (await server.send('POST', '/api/v1/tokens', { as: 'owner', body })).body;
    expect(await ask(server, 'Why?', { headers: { authorization: `Bearer ${token}` } })).toHaveProperty('answer');
    expect(requests[1]).toMatchObject({ tools: ['answer'], messages: [{ role: 'user' }] });
  });
});
