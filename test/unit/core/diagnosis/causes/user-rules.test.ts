import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { RuleSettings, type UserRule } from '../../../../../src/contracts/diagnosis/user-rules.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { assertValidRules } from '../../../../../src/core/diagnosis/causes/user-rules/validate.ts';
import { collectClusterState, type Scope } from '../../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { revalidateRule } from '../../../../../src/core/diagnosis/sources/user-rules.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { app, configMap } from '../../../../support/builders/network.ts';
import { node } from '../../../../support/builders/nodes.ts';
import { ago, collectedAt, event, pod, running } from '../../../../support/builders/objects.ts';

const rule = (fields: Partial<UserRule>): UserRule => ({ id: 'mine', title: 'Mine', advice: 'Thaw it.', ...fields });
const frozen = rule({ log: 'ledger \\S+ is frozen', runbook: 'thaw' });
const line = 'INFO ledger eu-1 is frozen';
const settings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 200 };

type Logs = (pod: string) => string;
const collect = (objects: KubeObject[], rules: UserRule[], logs: Logs = () => '', scope: Scope = {}) =>
  collectClusterState({
    cluster: {
      list: async (kind) => objects.filter((object) => object.kind === kind),
      get: async () => undefined,
      logs: async ({ pod }) => logs(pod),
    },
    source: 'test',
    at: collectedAt,
    scope,
    settings,
    rules,
  });

async function run(...args: Parameters<typeof collect>) {
  const { findings, evidenceGaps } = diagnose(await collect(...args), args[3] ?? {});
  return {
    findings,
    causes: findings.map(({ cause, object }) => `${cause.id} ${object.name}`),
    gaps: evidenceGaps.map(({ source, reason }) => `${source}: ${reason}`),
  };
}

const podOf = (objects: KubeObject[]) => objects.at(-1) as KubeObject;
function replicated(count: number): KubeObject[] {
  const objects = app('cart');
  const pod = podOf(objects);
  const copies = Array.from({ length: count - 1 }, (_, i) => ({ ...pod.metadata, name: `${pod.metadata.name}${i}` }));
  return [...objects, ...copies.map((metadata) => ({ ...pod, metadata }))];
}

describe('saving', () => {
  const condition = { log: undefined, kind: 'Pod', examples: [{ a: 1 }], counterexamples: [{ a: 2 }] };
  const save = (fields: object) =>
    assertValidRules(
      RuleSettings.parse({ rules: [{ ...frozen, examples: [line], counterexamples: ['ok'], ...fields }] }),
    );

  test.each<[object, string]>([
    [{ log: 'ledger (' }, 'rule mine: log: error parsing regexp: missing closing )'],
    [{ log: '(?=ledger)' }, 'unsupported Perl syntax'],
    [{ log: '[ab]{600}' }, 'the limit is 500'],
    [{ log: '(?i)[B-\\x{1e942}]' }, 'instead of a range'],
    [{ examples: [line, 'ledger is frozen'] }, 'examples.1 does not match'],
    [{ log: '.*' }, 'counterexamples.0 matches'],
    [{ log: 'password=maple', examples: ['password=maple-River-2931x'] }, 'once its secrets are redacted'],
    [{ examples: [{}] }, 'must be a string'],
    [{ event: 'x' }, 'exactly one of'],
    [{ ...condition, condition: 'object.a ==' }, 'condition: CEL expression'],
    [{ ...condition, condition: 'object.a' }, 'must be true or false'],
    [{ ...condition, condition: 'object.b == 1' }, 'No such key: b'],
    [{ ...condition, condition: 'object.a.matches(object.a)' }, 'must be a string literal'],
    [{ ...condition, condition: 'object.a == 1 || object.a.matches("a{900}")' }, 'the limit is 500'],
    [{ ...condition, condition: 'object.a.lastIndexOf(object.a) > 0' }, 'lastIndexOf() is not allowed'],
    [{ ...condition, condition: 'object.a == 1', kind: undefined }, 'required with a condition'],
  ])('refuses %j', (fields, reason) => expect(() => save(fields)).toThrow(reason));

  test.each([
    { log: '(?i)LEDGER .* frozen' },
    { log: 'thawed|frozen' },
    { log: '(missing )?ledger (us|eu)-\\d(never)* is' },
    { ...condition, condition: 'object.a == 1 && object.a < 2' },
  ])('accepts %j', (fields) => expect(() => save(fields)).not.toThrow());
});

describe('matching', () => {
  test('finds a line without error words in one ready replica, also if only that workload is diagnosed', async () => {
    const logs: Logs = (pod) => (pod.endsWith('3') ? `${line} password=maple-River-2931x\nINFO idle\n` : 'INFO idle\n');
    const scope = { object: { kind: 'Deployment', namespace: 'shop', name: 'cart' } };
    const { findings, causes } = await run(replicated(6), [frozen], logs, scope);
    expect(causes).toEqual(['rule.mine cart']);
    expect(findings[0]).toMatchObject({
      facts: { runbook: 'thaw' },
      evidence: [{ message: expect.stringContaining(line) }],
    });
    expect(JSON.stringify(findings)).not.toContain('maple');
    expect((await run(replicated(6), [{ ...frozen, namespaces: ['other'] }], logs)).causes).toEqual([]);
  });

  test.each([
    ['in local time', `${ago(18_060)} ${line}\n${ago(18_000)} INFO idle\n`, 1],
    ['in a stack trace', `${ago(60)} ERROR failed\n    ${line}\n`, 1],
    ['an hour before the end of the log', `${ago(3600)} ${line}\n${ago(1)} INFO idle\n`, 0],
    ['an hour before a final stack trace', `${ago(3600)} ${line}\n${ago(1)} ERROR failed\n\tat com.x.Y(Y.java:1)\n`, 0],
  ])('a line %s', async (_, log, count) => {
    const { causes } = await run(app('cart'), [frozen], () => log);
    expect(causes.filter((cause) => cause.startsWith('rule.'))).toHaveLength(count);
  });

  test("reports a pod's event or condition on its workload, and any other object's condition on itself", async () => {
    const cart = app('cart');
    const objects = [
      ...cart,
      node('node-1'),
      event(podOf(cart), 'Fenced', 'by ops'),
      configMap('flags', { mode: 'ro' }),
    ];
    const rules = [
      rule({ id: 'event', event: '^Fenced: by' }),
      rule({ id: 'pod', kind: 'Pod', condition: 'object.spec.containers.exists(c, c.name == "app")' }),
      rule({ id: 'map', kind: 'ConfigMap', condition: 'object.data.mode == "ro"' }),
    ];
    expect(await run(objects, rules, undefined, { namespace: 'shop' })).toMatchObject({
      causes: ['rule.event cart', 'rule.pod cart', 'rule.map flags'],
      gaps: [],
    });
  });

  test('adds to the built-in findings, ahead of a symptom', async () => {
    const objects = app('cart', { pod: 'unhealthy' });
    const { causes } = await run(objects, [], () => line);
    expect(causes).toHaveLength(1);
    expect((await run(objects, [frozen], () => line)).causes).toEqual(['rule.mine cart', ...causes]);
  });

  test('reports what it could not check', async () => {
    const forbid = () => {
      throw new MendgateError('Forbidden', 'no', 'Ask.');
    };
    const rules = [frozen, rule({ id: 'bad', log: '(' }), rule({ id: 'key', kind: 'Pod', condition: 'object.a' })];
    const { gaps } = await run([...app('cart'), ...app('web')], rules, forbid);
    expect(gaps.filter((gap) => gap.startsWith('rule ')).sort()).toEqual([
      expect.stringMatching(/^rule bad: .*missing closing/),
      expect.stringMatching(/^rule key: .*No such key/),
      'rule mine: not checked on deployment/shop/cart and 1 more: logs: forbidden',
    ]);
  });

  test('searches many large logs for one of several phrases', { tags: ['slow'] }, async () => {
    const objects = Array.from({ length: 60 }, (_, index) => app(`app${index + 10}`)).flat();
    const noise = `${ago(5)} INFO ${'request served '.repeat(12)}\n`.repeat(199);
    const phrases = rule({ log: 'frozen|deadlock detected|pool exhausted' });
    const { causes, gaps } = await run(
      objects,
      [phrases],
      (pod) => noise + (pod.startsWith('app69') ? 'pool exhausted' : ''),
    );
    expect({ causes, gaps }).toEqual({ causes: ['rule.mine app69'], gaps: [] });
  });

  test.each(['(?i)FROZEN|thawed', 'nothing|\\d', '(nothing|eu-1) is (open|frozen)', 'nothing|'])(
    '%s matches',
    async (log) => {
      expect((await run(app('cart'), [rule({ log })], () => line)).causes).toEqual(['rule.mine cart']);
    },
  );

  const nested = (body: string) =>
    [...'abcdefgh'].reduce((inner, v) => `[1,2,3,4,5,6,7,8,9].exists(${v}, ${inner})`, body);
  test.each<Partial<UserRule>>([
    { log: '^(x|y)*x[xy]{400}\\d' },
    { kind: 'Deployment', condition: nested('false') },
    { kind: 'Deployment', condition: nested('object.missing') },
  ])('a slow rule becomes a gap, and the next still runs: %j', async (slow) => {
    const log = `${line}\n${`z${'xy'.repeat(900)}\n`.repeat(30)}`;
    const objects = [...'abcd'].flatMap((name) => app(name));
    const { causes, gaps } = await run(objects, [rule({ ...slow, id: 'slow' }), frozen], () => log);
    expect(gaps).toEqual([expect.stringMatching(/^rule slow: .*too slow/)]);
    expect(causes).toHaveLength(4);
  });
});

test('a precondition holds until the rule or the evidence changes, and after a fix only new pods count', async () => {
  const cart = app('cart');
  const record = await collect(cart, [frozen], () => line);
  const analysis = diagnose(record, {}).findings[0]?.analysis;
  if (analysis === undefined) throw new Error('no finding');
  const precondition = { ...analysis, cause: analysis.cause.id };
  const check = (rules: UserRule[], since?: string) =>
    revalidateRule(precondition, createClusterState(record), rules, since);
  expect(check([{ ...frozen, title: 'Reworded' }])).toEqual({ is: 'valid' });
  expect(check([{ ...frozen, runbook: 'other' }])).toMatchObject({ state: 'absent', message: 'rule.mine was changed' });
  expect(check([])).toMatchObject({ state: 'absent', message: 'rule.mine was deleted' });
  expect(revalidateRule(precondition, createClusterState(await collect(cart, [frozen])), [frozen])).toMatchObject({
    state: 'absent',
  });
  expect(check([frozen], '2020-01-01T00:00:00.000Z')).toEqual({ is: 'valid' });
  expect(check([frozen], collectedAt)).toMatchObject({ is: 'gone' });
});

describe('the example rules for a control plane', () => {
  const file = new URL('../../../../../examples/control-plane/rules.json', import.meta.url);
  const { rules } = RuleSettings.parse(JSON.parse(readFileSync(file, 'utf8')));
  const staticPod = pod('etcd-node-1', {
    namespace: 'kube-system',
    owner: { kind: 'Node', name: 'node-1', controller: true },
    ready: true,
    statuses: [running('app')],
  });

  test('can be saved', () => {
    expect(() => assertValidRules({ rules })).not.toThrow();
  });

  test.each(rules)('$id reports a ready static pod', async ({ id, examples }) => {
    const { causes } = await run([node('node-1'), staticPod], rules, () => String(examples[0]));
    expect(causes.filter((cause) => cause.startsWith('rule.'))).toEqual([`rule.${id} etcd-node-1`]);
  });
});
