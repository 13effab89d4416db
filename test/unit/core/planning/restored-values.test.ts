import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toBlamedField } from '../../../../src/contracts/changes/revert.ts';
import { restOfRelease, type Suspect } from '../../../../src/contracts/changes/suspect.ts';
import { copyAsJson } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { SourcedCall } from '../../../../src/contracts/remediation/plan.ts';
import { suspectChange } from '../../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { type Fields, hoursAgo, object, toCluster, toTarget, workload } from '../actions/safety/world.ts';

const analyzers = { history: suspectChange.id, llm: 'llm', earlier: 'llm', submitter: 'none' };

/** Builds a release whose first changed field the errors name, and a way to read the plans for it. */
function release([earlier]: KubeObject[], objects: KubeObject[], verdict: Partial<Suspect> = {}) {
  const target = toTarget(objects[0] as KubeObject);
  const fields = diffObjects(earlier, objects[0]);
  const blame = { confidence: 0.9, reason: 'named', blamedFields: fields.slice(0, 1).map(toBlamedField) } as const;
  const suspect: Suspect = { object: target, fields, by: 'kim', at: hoursAgo(0.05), ...blame, ...verdict };
  const cluster = toCluster({ objects });
  function read(source: keyof typeof analyzers, id: string, params: Fields, own: Suspect[] = []) {
    const action: SourcedCall = { id, params: copyAsJson(params), risk: 'medium', target, source };
    const empty = createEmptyAnalysis(target, { id: 'external', title: 'Test' });
    const analysis = { ...empty, analyzer: analyzers[source], suspects: [...own, suspect] };
    const built = buildPlan({
      analysis,
      action,
      cluster,
      guardrails,
      ...(source === 'submitter' && { chosenBy: source }),
    });
    if ('refused' in built) return { refused: built.refused };
    const { toConfirm, reverses, steps } = built.plan;
    const effects = steps.map(({ effect }) => effect);
    return { ...summarizeSafety(built.plan), toConfirm, effects, by: reverses?.by, omitted: reverses?.omitted };
  }
  return { suspect, fields, read };
}
const web = (container: Fields) => workload('web', [{ container, pods: ['crashing'] }]);
const script = (...lines: string[]) => [object('ConfigMap', 'web', { data: { 'start.sh': `${lines.join('\n')}\n` } })];

test('the revert of a release or of its blamed part reads the same whoever proposes it, and with whichever action', async () => {
  const settings = fc.subarray(['DB_HOST', 'JAVA_OPTS', 'MODE', 'POOL_SIZE', 'RETENTION_DAYS'], { minLength: 1 });
  const reverts = settings.chain((all) => fc.tuple(fc.constant(all), fc.subarray(all, { minLength: 1 })));
  const reasons = fc.constantFrom('named', 'failing', 'onset');
  const readsTheSame = fc.property(reverts, reasons, ([all, chosen], reason) => {
    const withValue = (value: string) => web({ env: all.map((name) => ({ name, value })) });
    const changed = diffObjects(withValue('4')[0], withValue('8')[0]);
    const fields = changed.filter(({ path }) => chosen.some((name) => JSON.stringify(path).includes(name)));
    const { suspect, read } = release(withValue('4'), withValue('8'), {
      reason,
      blamedFields: fields.map(toBlamedField),
    });
    const part = chosen.length < all.length ? [{ ...suspect, fields, omitted: [restOfRelease] }] : [];
    const byRules = read('history', 'change.revert', { fields }, part);
    expect(byRules).toMatchObject({ level: chosen.includes('RETENTION_DAYS') ? 'danger' : 'review', by: 'kim' });

    const edits = chosen.map((name) => ({ path: `containers[app].env[${name}].value`, value: '4' }));
    expect(read('llm', 'object.patch', { edits })).toEqual(byRules);
    expect(read('earlier', 'change.revert', { fields }, [{ object: suspect.object, fields, confidence: 1 }])).toEqual(
      byRules,
    );
    if (chosen.length === 1)
      expect(
        read('submitter', 'workload.set-env', { container: 'app', name: chosen[0], replace: '8', value: '4' }),
      ).toEqual(byRules);
  });
  await fc.assert(readsTheSame, { numRuns: 20 });
});

test('a revert says which variables and which lines of a file no evidence blames', () => {
  const revert = (build: (value: string) => KubeObject[]) => {
    const { fields, read } = release(build('old'), build('new'));
    return read('history', 'change.revert', { fields });
  };
  expect(revert((value) => web({ env: ['A', 'B'].map((name) => ({ name, value })) }))).toMatchObject({
    toReview: [expect.not.stringContaining('blames'), expect.stringMatching(/^In B .*No evidence blames/)],
    toConfirm: undefined,
  });
  expect(revert((value) => script(`mode=${value}`, `ddl=${value}`))).toMatchObject({
    toReview: [expect.stringContaining('No evidence blames ddl,')],
  });
});

const oneClick = { level: 'review', toConfirm: undefined };
const danger = { level: 'danger', toConfirm: [expect.stringContaining('chosen by the LLM')] };
const ownChoice = { ...danger, level: 'review' };
const confirmed = { toConfirm: [expect.any(String)] };
const refused = { refused: expect.stringContaining('an LLM cannot write') };

test.for<[string, string[], object]>([
  ['undoes every edit', ['check -a', 'cd /app', 'serve'], oneClick],
  ['removes both new lines', ['check -b', 'cd /app', 'serve'], confirmed],
  ['removes one of two new lines', ['check -b', 'cd /app', 'warm', 'serve'], ownChoice],
  ['restores an edited line', ['check -a', 'cd /app', 'warm', 'oops', 'serve'], confirmed],
  ['removes an edited line', ['cd /app', 'warm', 'oops', 'serve'], ownChoice],
  ['removes an old line', ['check -b', 'warm', 'oops', 'serve'], ownChoice],
  ['moves an earlier line', ['check -b', 'cd /app', 'check -a', 'serve'], danger],
  ['also adds a line', ['check -a', 'cd /app', 'reboot', 'serve'], danger],
])('a model that %s of a script', ([, lines, expected]) => {
  const { read } = release(
    script('check -a', 'cd /app', 'serve'),
    script('check -b', 'cd /app', 'warm', 'oops', 'serve'),
  );
  const edits = [{ path: 'data[start.sh]', value: `${lines.join('\n')}\n` }];
  expect(read('llm', 'object.patch', { edits })).toMatchObject(expected);
});

const withEnv = (...names: string[]) => web({ env: names.map((name) => ({ name, value: 'all' })) });
const file = (text: string) => [object('ConfigMap', 'web', { data: { 'app.conf': text } })];
const moreMemory = { path: 'containers[app].resources.limits.memory', value: '300Mi' };
const remove = (name: string) => ({ path: `containers[app].env[${name}]` });
const setArgs = (...value: string[]) => ({ path: 'containers[app].args', value });

test.for<[string, earlier: KubeObject[], present: KubeObject[], Fields[], object]>([
  [
    'the one new line of a script',
    script('serve'),
    script('oops', 'serve'),
    [{ path: 'data[start.sh]', value: 'serve\n' }],
    oneClick,
  ],
  [
    'one of two adjacent assignments of a script',
    script('a=x', 'b=x'),
    script('a=y', 'b=y'),
    [{ path: 'data[start.sh]', value: 'a=x\nb=y\n' }],
    danger,
  ],
  [
    'some new arguments',
    web({ args: ['run'] }),
    web({ args: ['run', '--to', 'a', '--block', 'b'] }),
    [setArgs('run', '--to', 'b')],
    danger,
  ],
  [
    'the arguments without their command',
    web({ command: ['ls'], args: ['data'] }),
    web({ command: ['rm'], args: ['tmp'] }),
    [setArgs('data')],
    danger,
  ],
  [
    'the blamed line of a file',
    file('a=1\nb=1\n'),
    file('a=2\nb=2\n'),
    [{ path: 'data[app.conf]', value: 'a=1\nb=2\n' }],
    oneClick,
  ],
  [
    'another line of a file',
    file('a=1\nb=1\n'),
    file('a=2\nb=2\n'),
    [{ path: 'data[app.conf]', value: 'a=2\nb=1\n' }],
    confirmed,
  ],
  ['the blamed variable', withEnv('A'), withEnv('A', 'SWEEP', 'KEEP'), [remove('SWEEP')], oneClick],
  ['another variable', withEnv('A'), withEnv('A', 'SWEEP', 'KEEP'), [remove('KEEP')], confirmed],
  [
    'another variable, and adds memory',
    withEnv('A'),
    withEnv('A', 'SWEEP', 'KEEP'),
    [remove('KEEP'), moreMemory],
    confirmed,
  ],
  ['the release, and adds memory', withEnv('A'), withEnv('A', 'SWEEP'), [remove('SWEEP'), moreMemory], oneClick],
])('a model that takes back %s', ([, earlier, present, edits, expected]) => {
  expect(release(earlier, present).read('llm', 'object.patch', { edits })).toMatchObject(expected);
});

test('a part of an element that a release added is not an earlier state', () => {
  const { read } = release(web({}), web({ volumeMounts: [{ name: 'keys', mountPath: '/keys', readOnly: true }] }));
  expect(read('llm', 'object.patch', { edits: [{ path: 'containers[app].volumeMounts[keys].readOnly' }] })).toEqual(
    refused,
  );
});

test('a value from before a change that nothing blames is confirmed', () => {
  const { read } = release(web({ args: ['a'] }), web({ args: ['b'] }), { reason: undefined });
  expect(read('llm', 'object.patch', { edits: [{ path: 'containers[app].args[0]', value: 'a' }] })).toMatchObject({
    toConfirm: [expect.stringContaining('does not point to')],
  });
});
