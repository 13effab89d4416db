import { expect, test } from 'vitest';
import type { Severity } from '../../../../src/contracts/alerts/alert.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { InvestigationResult } from '../../../../src/contracts/llm/investigation.ts';
import { runInTurn } from '../../../../src/core/llm/investigation/turns.ts';
import { openAgent } from '../../../support/llm/agent-fixture.ts';

type Work = Parameters<typeof runInTurn>[3];
const answered: InvestigationResult = { status: 'answered', steps: [], observations: [], finding: null };
const finish: Work = async () => answered;
const pause: Work = async () => ({ status: 'paused', retryAfterSeconds: 60 });

function setUp(maxConcurrent = 1) {
  const { ports, config, advance } = openAgent({ LLM_PROVIDER: 'openai', LLM_MODEL: 'unused' });
  config.llm.agent.maxConcurrent = maxConcurrent;
  const start = ports.clock.now();
  const started: string[] = [];
  const ask = (
    id: string,
    work = finish,
    { severity = 'low' as Severity, age = 0, tenant = 'acme', pauses = 0 } = {},
  ) =>
    runInTurn(ports, { tenant, id, openedAt: addSeconds(start, -age), triage: { severity } }, pauses, () => {
      started.push(id);
      return work();
    });
  return { ask, started, config, advance };
}

test('starts no more than the limit when many ask at once, and counts each tenant separately', async () => {
  const { ask, started } = setUp(3);
  await Promise.all(Array.from({ length: 80 }, (_, n) => ask(`incident ${n}`, pause)));
  expect(started).toHaveLength(3);
  expect(await ask('other', finish, { tenant: 'globex' })).toEqual(answered);
});

test('starts the most severe first and then the oldest, also behind a long queue', async () => {
  const { ask, started } = setUp();
  const askAll = async () => {
    for (let n = 0; n < 60; n++) await ask(`filler ${n}`, pause);
    for (const [id, severity, age] of [
      ['old', 'medium', 900],
      ['new critical', 'critical', 1],
      ['old critical', 'critical', 2],
    ] as const)
      if (!started.includes(id)) await ask(id, finish, { severity, age });
  };
  await ask('first', pause);
  await askAll();
  await ask('first');
  for (let round = 0; round < 3; round++) await askAll();
  expect(started).toEqual(['first', 'first', 'old critical', 'new critical', 'old']);
});

test.each<[string, Work, number]>([
  ['crashes', () => new Promise(() => {}), 600],
  ['does not return from a pause', pause, 90],
])('frees the turn of an investigation that %s', async (_, work, seconds) => {
  const { ask, advance } = setUp();
  await new Promise<void>((resolve) => {
    const lost = ask('lost', () => {
      if (work !== pause) resolve();
      return work();
    });
    void lost.then(() => resolve());
  });
  advance(seconds - 1);
  expect(await ask('next')).toMatchObject({ status: 'paused' });
  advance(1);
  expect(await ask('next')).toEqual(answered);
});

test('frees the turn after an error', async () => {
  const { ask } = setUp();
  await expect(ask('broken', () => Promise.reject(new Error('no evidence')))).rejects.toThrow('no evidence');
  expect(await ask('next')).toEqual(answered);
});

test('skips a waiting investigation that has stopped asking', async () => {
  const { ask, advance } = setUp();
  await ask('first', pause);
  await ask('closed', finish, { severity: 'critical' });
  await ask('first');
  expect(await ask('next')).toMatchObject({ status: 'paused' });
  advance(40);
  expect(await ask('next')).toEqual(answered);
});

test.each([300, 3600])('gives up its place after 30 waits that add up to a limit of %i seconds', async (limit) => {
  const { ask, config } = setUp();
  config.llm.agent.timeLimitSeconds = limit;
  await ask('first', pause);
  expect(await ask('late', finish, { pauses: 29 })).toEqual({ status: 'paused', retryAfterSeconds: limit / 30 });
  expect(await ask('late', finish, { pauses: 30 })).toMatchObject({ status: 'time_limit', finding: null });
  await ask('first');
  expect(await ask('next')).toEqual(answered);
});
