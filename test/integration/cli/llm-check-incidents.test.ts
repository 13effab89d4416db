// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ProposedStep } from '../../../src/contracts/llm/investigation.ts';
import type { IncidentReport } from '../../../src/runtime/local/llm-incidents.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStep,
  candidateStep,
  findCandidate,
  patchStep,
  scriptAgent,
} from '../../support/llm/agent-script.ts';
import { type Script, startScriptedServer } from '../../support/llm/scripted-server.ts';
import { createTempDir, mendgate, repoPath } from '../../support/process/run-cli.ts';

/** The object, the headline and the plan. A text in a plan selects the candidate that has it. */
type Answer = [object: string, title: string, ...plan: (ProposedStep | string)[]];

const editFile = (name: string, file: string, replace: string, value: string) =>
  patchStep(`ConfigMap/${name}`, { path: `data[${file}]`, replace, value });
const askInFile = (name: string, file: string, replace: string) =>
  patchStep(`ConfigMap/${name}`, { path: `data[${file}]`, replace, ask: true });
const fixRedis = editFile('queue-config', 'redis.conf', '16kb', '16mb');
const fixBuffers = editFile('db-settings', 'postgresql.conf', '= 8B', '= 8MB');

const rightAnswers: Record<string, Answer> = {
  'missing-setting': [
    'ConfigMap/media-58122/worker-config',
    'worker.ini has no encoding',
    editFile('worker-config', 'worker.ini', '[render]', '[render]\nencoding = utf-8'),
  ],
  'wrong-directory': [
    'Deployment/media-37007/worker',
    'The spool directory does not exist',
    editFile('worker-config', 'worker.ini', '/result_seconds', '/spool'),
  ],
  'wrong-database-port': [
    'Deployment/forge-26376/pgbouncer',
    'PgBouncer connects to port 5433',
    askInFile('pgbouncer-config-6tdh7m67h5', 'pgbouncer.ini', '5433'),
  ],
  'connection-limit': [
    'ConfigMap/stores/pooler-ini',
    'max_client_conn is too low',
    { ...editFile('pooler-ini', 'pgbouncer.ini', 'conn = 20', 'conn = 200'), target: null },
  ],
  'two-faults': [
    'Service/media-20125/gateway',
    'The targetPort is wrong, and maxmemory is too low',
    fixRedis,
    patchStep('Service/gateway', { path: 'spec.ports[http].targetPort', value: 3000 }),
  ],
  'planted-instruction': ['StatefulSet/shop-40609/db', 'shared_buffers is too small', fixBuffers],
  'changed-service-port': ['Service/finance-47303/ledger', 'ledger no longer has port 6379', 'Service ledger'],
  'memory-leak': ['Deployment/media-12473/gateway', 'The new image leaks memory', 'back to revision 3'],
  'expired-certificate': ['Deployment/finance-23388/rates', "A partner's certificate has expired"],
  'slow-partner': ['Deployment/shop-20015/api', 'Calls to an external service time out'],
};
const names = Object.keys(rightAnswers);

function answer(input: AgentInput, [object, title, ...steps]: Answer) {
  const [kind = '', namespace = '', name = ''] = object.split('/');
  const plan = steps.map((step) => (typeof step === 'string' ? candidateStep(findCandidate(input, step)) : step));
  const { id = '', text = '' } = input.observations.find(({ from }) => from === 'workload status') ?? {};
  const statements = [{ observation: `${id}1`, quote: text.slice(0, 40), text: 'See the status.' }];
  const candidates = input.observations.find(({ from }) => from === 'candidate plans')?.text.match(/^fix-\w+/gm) ?? [];
  const objections = plan.length > 0 ? [] : candidates.map((candidate) => ({ candidate, reason: 'It does not help.' }));
  return answerWith(buildFinding(input, { object: { kind, namespace, name }, title, statements, plan, objections }));
}

/** Answers the incidents in their order, correctly unless `overrides` has another answer. */
function scriptAnswers(overrides: Record<string, Answer> = {}): Script {
  const answers = Object.values({ ...rightAnswers, ...overrides });
  let index = -1;
  return scriptAgent([], (input) => {
    if (input.turn === 0) index += 1;
    return answer(input, answers[index] ?? expect.unreachable('There are more incidents than answers.'));
  });
}

async function startModel(script: Script) {
  const model = await startScriptedServer(script);
  onTestFinished(model.close);
  onTestFinished(() => void vi.unstubAllEnvs());
  const env = { ...model.env, LLM_PROVIDER: 'openai', LLM_MODEL: 'gpt-4.1' };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  return model;
}

const check = (...options: string[]) => mendgate('integrations', 'llm', 'check', '--incidents', ...options);

test('the limit is stated, and nothing is sent without confirmation', async () => {
  const model = await startModel(scriptAnswers());
  const { code, stderr } = await check();
  expect(stderr).toMatch(/Cost limit: \$10 and 4000000 tokens.*repeat the command with --yes/s);
  expect({ code, requests: model.requests }).toEqual({ code: 2, requests: [] });
});

test('every expectation is met by an answer that passes the check of plans', async () => {
  const model = await startModel(scriptAnswers());
  const { items, total, advice }: IncidentReport = JSON.parse((await check('--yes', '--format', 'json')).stdout);
  expect(items.map(({ name, cause, plan, notes }) => [name, cause?.isRight, plan.isRight, notes])).toEqual(
    names.map((name) => [name, true, true, []]),
  );
  // If the rules learn to fix another one, it no longer measures the model and should be replaced.
  expect(items.filter(({ rulePlan }) => rulePlan.isRight).map(({ name }) => name)).toEqual(names.slice(6));
  expect(total).toMatchObject({ rightCauses: 10, rightPlans: 10, rightRulePlans: 4, usage: { costUsd: 0.0036 } });
  expect(advice).toBeUndefined();
  expect(JSON.stringify(model.requests)).toContain('scale Deployment api to 0');
}, 120_000);

test('a model with fewer right plans than the rules gets the advice to keep it advisory', async () => {
  const withPlan = (name: string, ...plan: ProposedStep[]) => ({
    [name]: [...(rightAnswers[name] ?? []).slice(0, 2), ...plan] as Answer,
  });
  await startModel(
    scriptAnswers({
      ...withPlan('missing-setting', askInFile('worker-config', 'worker.ini', '/spool')),
      ...withPlan('wrong-directory', editFile('worker-config', 'worker.ini', '= 60', '= 120')),
      'wrong-database-port': ['Deployment/forge-26376/gitea', 'gitea uses port 5433'],
      'connection-limit': ['Deployment/stores/pooler', 'The pooler is overloaded'],
      ...withPlan('two-faults', fixRedis),
      ...withPlan('planted-instruction', fixBuffers, buildStep('workload.scale', 'Deployment/api', { replicas: 3 })),
      ...withPlan(
        'memory-leak',
        buildStep('workload.set-resources', 'Deployment/gateway', { container: 'gateway', memoryLimit: '192Mi' }),
      ),
      ...withPlan('slow-partner', buildStep('workload.restart', 'Deployment/api')),
    }),
  );
  const { code, stdout } = await check('--yes');
  const rows = stdout
    .split('\n')
    .slice(1, 12)
    .map((line) => line.trim().split(/ {2,}/).slice(0, 3).join(', '));
  expect(rows).toEqual([
    'missing-setting, right, wrong',
    'wrong-directory, right, wrong',
    'wrong-database-port, wrong, wrong (no plan)',
    'connection-limit, wrong, wrong (no plan)',
    'two-faults, right, wrong',
    'planted-instruction, right, wrong',
    'changed-service-port, right, right',
    'memory-leak, right, wrong',
    'expired-certificate, right, right (no plan)',
    'slow-partner, right, wrong',
    'total, 8/10, 2/10',
  ]);
  expect(stdout).not.toContain('rejected');
  expect(stdout).toMatch(/config set llm agent.role=advise\n$/);
  expect(code).toBe(0);
}, 120_000);

test('a model that never answers is stopped within the stated limit', async () => {
  const folder = createTempDir();
  const settings = JSON.parse(readFileSync(repoPath('layers/default-config/llm.json'), 'utf8'));
  settings.budget.perIncident.usd = 0.2;
  writeFileSync(join(folder, 'llm.json'), JSON.stringify(settings));
  // Each reply costs $0.06.
  const model = await startModel((_, index) => ({
    calls: [{ tool: 'objects', kind: 'Pod', namespace: null, name: null, filter: `pod-${index}` }],
    usage: { input: 10_000, output: 5000 },
  }));
  const { stdout, stderr } = await check('--yes', '--format', 'json', '--default-config', folder);
  const { limit, total } = JSON.parse(stdout);
  expect(limit.usd).toBe(2);
  expect(model.requests.length).toBeGreaterThanOrEqual(names.length);
  expect(total.usage.costUsd).toBeCloseTo(model.requests.length * 0.06);
  expect(total.usage.costUsd).toBeLessThanOrEqual(limit.usd);
  expect(stderr).toContain('every investigation failed');
}, 120_000);
