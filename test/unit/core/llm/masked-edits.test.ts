// @module-tag slow
// A model sees the evidence, in which values are masked. Its plan is made, run and undone on the real objects.

import * as fc from 'fast-check';
import { applyPatch } from 'rfc6902';
import { expect, test } from 'vitest';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { ProposedStep } from '../../../../src/contracts/llm/investigation.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { PatchStep } from '../../../../src/contracts/remediation/step.ts';
import { restoreCredentials } from '../../../../src/core/actions/credentials.ts';
import { readField } from '../../../../src/core/actions/patch-path.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { validateFinding } from '../../../../src/core/llm/investigation/validate.ts';
import { presentPlan } from '../../../../src/core/planning/diff.ts';
import { selectPlan } from '../../../../src/core/planning/select-plan.ts';
import { filterPlannable } from '../../../../src/core/planning/suggestions.ts';
import { createEvidenceRedactor } from '../../../../src/core/platform/common/evidence-redactor.ts';
import { renderCommand } from '../../../../src/views/commands/render.ts';
import { buildFinding, buildStep, patchStep } from '../../../support/llm/agent-script.ts';
import { guardrails, observations, toSubject } from '../../../support/llm/store-world.ts';
import { paste } from '../../../support/process/shell.ts';
import { type Fields, hoursAgo, object, toTarget, workload } from '../actions/safety/world.ts';

const mask = <T>(value: T): T => createEvidenceRedactor('key').json(value);
const services = ['db', 'stock'].map((name) => object('Service', name, { spec: { selector: { app: name } } }));
const withContainer = (container: Fields) => workload('orders', [{ container, pods: ['ready'] }]);

/** The places of a text. The first object has it. */
const places = {
  file: {
    path: 'data[app.conf]',
    build: (line: string) => [
      object('ConfigMap', 'orders', { data: { 'app.conf': `workers 4\n${line}\nlevel info\n` } }),
      ...withContainer({ envFrom: [{ configMapRef: { name: 'orders' } }] }),
    ],
  },
  argument: {
    path: 'containers[app].args[1]',
    build: (text: string) => withContainer({ args: ['serve', text, '--verbose'] }),
  },
  variable: {
    path: 'containers[app].env[OPTIONS].value',
    build: (value: string) => withContainer({ env: [{ name: 'OPTIONS', value }] }),
  },
};
type Place = keyof typeof places;

const build = (place: Place, text: string) => [...places[place].build(text), ...services] as [KubeObject];
const edit = (place: Place, fields: object) =>
  patchStep(place === 'file' ? 'ConfigMap/orders' : 'Deployment/orders', { path: places[place].path, ...fields });

function plan(step: ProposedStep, live: KubeObject[], changes: Change[] = []) {
  const object = { kind: 'Deployment', namespace: null, name: 'orders' };
  const finding = buildFinding({ observations }, { object, plan: [step] });
  const { accepted, problems } = validateFinding(finding, observations, toSubject(live.map(mask), changes));
  if (accepted?.action === undefined) return { refused: problems.join() };
  const cluster = createClusterState(toSubject(live).clusterState);
  return selectPlan({ finding: { ...accepted, actions: filterPlannable([accepted.action]) }, cluster, guardrails });
}

function requirePlan(...args: Parameters<typeof plan>): Plan {
  const result = plan(...args);
  return 'plan' in result ? result.plan : expect.unreachable(result.refused);
}

/** Applies the first step as the executor does. */
function run({ steps: [step] }: Plan, live: KubeObject, direction: 'patch' | 'inverse'): KubeObject {
  const copy = structuredClone(live);
  expect(applyPatch(copy, restoreCredentials(step as PatchStep, live)[direction]).filter(Boolean)).toEqual([]);
  return copy;
}

/** Runs the command that a user is shown, with a kubectl that prints the patch that it is given. */
async function runPasted(shown: Plan, live: KubeObject): Promise<KubeObject> {
  const kubectl = 'kubectl() { case "$*" in *" get "*) printf %s "$LIVE";; *) cat;; esac; }';
  const command = renderCommand(shown.steps[0] as PatchStep, 'forward', {});
  const current = { ...live, metadata: { ...live.metadata, resourceVersion: '7' } };
  const { stdout, stderr } = await paste(`${kubectl}\n${command}`, 'bash', { env: { LIVE: JSON.stringify(current) } });
  expect(stderr).toBe('');
  expect(applyPatch(current, JSON.parse(stdout)).filter(Boolean)).toEqual([]);
  return { ...current, metadata: live.metadata };
}

/** `§` and `¶` are secrets, and `#` is the value at fault. Some are credentials, and others are masked for their form. */
const lines = [
  'url=postgres://app:§@db:5432/orders?pool=#',
  '--store=redis://:§@db:6379/#',
  'dsn=host=db;password=§;timeout=#',
  '--limits=#,gate=§,other=¶',
  '{"pool":#,"apiKey":"§","relay":"amqp://app:¶@stock/"}',
  'match=(a|§|b){#}',
];
const secret = fc.stringMatching(/^[A-Z][a-z]{3}[1-9][A-Z][a-z]{2}[1-9]{2}[A-Z][a-z]{2}$/);
const fault = fc
  .record({
    place: fc.constantFrom<Place>('file', 'argument', 'variable'),
    line: fc.constantFrom(...lines),
    secrets: fc.uniqueArray(secret, { minLength: 2, maxLength: 2 }),
    // The author copies only the wrong value, its whole line or the whole field.
    extent: fc.constantFrom('value', 'line', 'field'),
  })
  .map(({ place, line, secrets: [first = '', second = ''], extent }) => {
    // The wrong value is also a part of a secret, where no edit may find it.
    const secrets = [`${first}707q`, second] as const;
    const write = (value: string) => line.replace('§', secrets[0]).replace('¶', secrets[1]).replace('#', value);
    return { place, secrets, extent, bad: build(place, write('707')), good: build(place, write('25')) };
  });
type Fault = typeof fault extends fc.Arbitrary<infer T> ? T : never;

function toEdit({ place, extent, bad, good }: Fault): ProposedStep {
  const [seen = '', wanted = ''] = [bad, good].map(([item]) => String(readField(mask(item), places[place].path)));
  if (extent === 'field') return edit(place, { value: wanted });
  const findLine = (text: string) => text.split('\n').find((line) => line.includes('secret:'));
  return edit(
    place,
    extent === 'line' ? { replace: findLine(seen), value: findLine(wanted) } : { replace: '707', value: '25' },
  );
}

async function expectFix(planned: Plan, { bad: [bad], good: [good], secrets }: Fault): Promise<void> {
  const shown = presentPlan(planned);
  expect(run(planned, bad, 'patch')).toEqual(good);
  expect(run(planned, good, 'inverse')).toEqual(bad);
  expect(await runPasted(shown, bad)).toEqual(good);
  for (const text of secrets) expect(JSON.stringify(shown)).not.toContain(text);
  expect(shown.diff).toMatch(/^-.*707.*\n\+.*25/m);
}

test('an edit beside masked values changes nothing else, and shows none of them', async () => {
  const property = fc.asyncProperty(fault, (item) => expectFix(requirePlan(toEdit(item), item.bad), item));
  await fc.assert(property, { seed: 116, numRuns: 60, endOnFailure: true });
});

test('the revert of such an edit does the same', async () => {
  const property = fc.asyncProperty(fault, (item) => {
    const [[bad], [good]] = [item.bad, item.good];
    const diff = diffObjects(mask(good), mask(bad));
    const change: Change = { at: hoursAgo(0.5), object: toTarget(bad), message: 'edited', type: 'updated', diff };
    return expectFix(requirePlan(buildStep('change.revert', `${bad.kind}/orders`), item.bad, [change]), item);
  });
  await fc.assert(property, { seed: 116, numRuns: 30, endOnFailure: true });
});

const password = 'Zq81x7Kdhunter2';
const url = `url=postgres://app:${password}@db/orders gate=Amb3rWave5`;
const [first = '', second = ''] = JSON.stringify(mask(build('file', url))).match(/secret:\w{8}/g) ?? [];

test.each(
  (['file', 'argument', 'variable'] as const).flatMap((place) =>
    Object.entries({
      'replace it': { replace: first, value: 'other' },
      'replace a part of its placeholder': { replace: second.slice(-6), value: 'abcdef' },
      'add to it': { replace: '@db', value: '!@db' },
      'copy it': { replace: '/orders', value: `/orders?note=${first}` },
      'swap it': {
        replace: `${first}@db/orders gate=${second}`,
        value: `${second}@db/orders gate=${first}`,
      },
      'give it another key': { replace: 'gate=', value: 'banner=' },
      'send it to another Service': { replace: '@db', value: '@stock' },
      'write a placeholder': { replace: '/orders', value: '/secret:redacted' },
    }).map(([name, fields]) => [name, place, fields] as const),
  ),
)('a model cannot %s in this place: %s', (_, place, fields) => {
  expect(plan(edit(place, fields), build(place, url))).toEqual({
    refused: expect.stringMatching(/masked value|does not have the text|involves a credential|looks like a secret/),
  });
});

test.each<[string, Place, string, object]>([
  ['overwrite a variable', 'variable', 'Amb3rWave5', { value: 'open' }],
  ['overwrite an argument', 'argument', '--gate=Amb3rWave5', { value: '--gate=open' }],
  ['shift a positional argument', 'argument', 'Amb3rWave5', { path: 'containers[app].args[0]' }],
  ['rename a parent in JSON', 'variable', '{"store":{"gate":"Amb3rWave5"}}', { replace: 'store', value: 'banner' }],
  ['change the host of a client', 'file', 'redis-cli -h db -a Amb3rWave5', { replace: 'db', value: 'stock' }],
  ['change a data source', 'variable', `Data Source=db;Password=${password}`, { replace: '=db', value: '=stock' }],
])('a model cannot %s that has a masked value', (_, place, text, fields) => {
  expect(plan(edit(place, fields), build(place, text))).toEqual({
    refused: expect.stringContaining('changes a masked value'),
  });
});

const editContainer = (path: string, value?: string) =>
  patchStep('Deployment/orders', { path: `containers[app].${path}`, ...(value && { value }) });

test.for<[string, number]>([
  ['before', 0],
  ['with', 1],
])('a model can remove the argument %s a masked value', ([_, index]) => {
  const args = ['--slow', '--gate=Amb3rWave5', '--verbose'];
  const live = withContainer({ args }) as [KubeObject];
  const planned = requirePlan(editContainer(`args[${index}]`), live);
  expect(run(planned, live[0], 'patch')).toEqual(withContainer({ args: args.toSpliced(index, 1) })[0]);
  expect(JSON.stringify(presentPlan(planned))).not.toContain('Amb3rWave5');
});

const fromKey = (name: string, key: string) => ({ name, valueFrom: { configMapKeyRef: { name: 'orders', key } } });
const withReferences = [
  object('ConfigMap', 'orders', { data: { banner: 'hello', greeting: 'welcome', gate: 'Amb3rWave5' } }),
  object('ConfigMap', 'billing', { data: { banner: 'Plum7Tree4' } }),
  ...withContainer({
    args: ['--title=shop'],
    env: [
      fromKey('BANNER', 'banner'),
      fromKey('GATE', 'gate'),
      { name: 'STORE', value: url },
      { name: 'COPY', value: '$(STORE)' },
    ],
  }),
];

test.each(['STORE', 'GATE', 'COPY'])('a model cannot expand %s, which has a masked value', (name) => {
  expect(plan(editContainer('args[0]', `--title=$(${name})`), withReferences)).toEqual({
    refused: expect.stringContaining('which an LLM cannot write'),
  });
});

test('a model can refer to another ConfigMap or key only if that brings no masked value', () => {
  const refer = (field: string, value: string) =>
    plan(editContainer(`env[BANNER].valueFrom.configMapKeyRef.${field}`, value), withReferences);
  const refusal = { refused: expect.stringContaining('brings a masked value to a new place') };
  expect(refer('key', 'gate')).toEqual(refusal);
  expect(refer('name', 'billing')).toEqual(refusal);
  expect(refer('key', 'greeting')).toHaveProperty('plan');
});

test('a model can put back the host that a release has replaced beside a password', () => {
  const [bad, good] = [build('variable', url.replace('@db', '@stock')), build('variable', url)];
  const diff = diffObjects(mask(good[0]), mask(bad[0]));
  const change: Change = { at: hoursAgo(0.5), object: toTarget(bad[0]), message: 'edited', type: 'updated', diff };
  const planned = requirePlan(edit('variable', { replace: '@stock', value: '@db' }), bad, [change]);
  expect(run(planned, bad[0], 'patch')).toEqual(good[0]);
});

test('one character is removed from a list of crawlers, whose names are shown', () => {
  const line = 'if ($http_user_agent ~* (AhrefsBot|MJ12bot|SemrushBot|)) { return 403; }';
  const bad = build('file', line);
  const planned = requirePlan(edit('file', { replace: line, value: line.replace('|)', ')') }), bad);
  expect(run(planned, bad[0], 'patch')).toEqual(build('file', line.replace('|)', ')'))[0]);
  expect(planned.toConfirm).toEqual([expect.stringContaining('MJ12bot|SemrushBot))')]);
});
