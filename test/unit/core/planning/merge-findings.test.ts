import { expect, test } from 'vitest';
import { type Finding, type SuggestedAction, splitFindings } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { mergeFindings } from '../../../../src/core/planning/merge-findings.ts';

const toTarget = (name: string) => ({ kind: 'Deployment', namespace: 'shop', name }) as const;
const advice: SuggestedAction = { id: 'escalate', params: {}, risk: 'low', executable: false, message: 'Raise it' };
const fix = (verdict?: 'recommended' | 'opposed'): SuggestedAction => ({
  id: 'workload.restart',
  params: {},
  risk: 'low',
  executable: true,
  ...(verdict && { opinion: { verdict, reason: 'See the log.' } }),
});

/** Builds a finding about a workload that `web` depends on. */
const rule = (name: string, cause: string, ...actions: SuggestedAction[]): Finding => ({
  rank: 1,
  object: toTarget(name),
  cause: { id: cause, title: `${name} ${cause}` },
  confidence: 0.95,
  evidence: [
    { id: 'e1', from: name, message: 'It fails.' },
    { id: 'e2', from: name, message: 'It was released.', role: 'suspect' },
  ],
  affected: [toTarget('web')],
  actions,
});
const llm = (name: string, cause = 'other', ...actions: SuggestedAction[]): Finding => ({
  ...rule(name, cause, ...actions),
  origin: 'llm',
  cause: { id: cause, title: 'llm' },
  evidence: [{ id: 'e9', from: 'log', message: 'A quote.' }],
  advice: 'Look for the leak.',
});

test.each<[string, Finding[], string[]]>([
  ['one cause in two workloads', [llm('cart', 'oom'), rule('pay', 'oom'), rule('cart', 'oom')], ['llm', 'pay oom']],
  [
    'two faults of one workload',
    [llm('cart', 'oom'), rule('cart', 'probe'), rule('cart', 'oom')],
    ['llm', 'cart probe'],
  ],
  ['two faults with a common caller', [llm('cart'), rule('pay', 'oom', fix())], ['llm', 'pay oom']],
  [
    'a second fault for which the model has no plan either',
    [llm('cart'), rule('pay', 'oom', fix('opposed')), rule('cart', 'oom', fix('opposed'))],
    ['llm', 'pay oom'],
  ],
  [
    'an opposed fix of another outage',
    [llm('cart', 'other', fix()), { ...rule('pay', 'oom', fix('opposed')), affected: [] }],
    ['llm', 'pay oom'],
  ],
  ["a symptom of the model's cause", [llm('cart'), rule('web', 'timeouts')], ['llm']],
  ['a weak guess', [llm('cart'), rule('cart', 'oom'), { ...rule('pay', 'slow'), confidence: 0.1 }], ['llm']],
  [
    'a wrong suspect beside the symptom',
    [llm('cart', 'other', fix()), rule('pay', 'oom', fix('opposed')), rule('web', 'timeouts')],
    ['llm'],
  ],
  ['an adviser', [rule('cart', 'oom'), llm('cart', 'oom')], ['cart oom', 'llm']],
])('shows one finding for each fault, and keeps the parts in order: %s', (_, separate, titles) => {
  const merged = mergeFindings(separate);
  expect(merged.map(({ rank, cause }) => [rank, cause.title])).toEqual(titles.map((title, n) => [n + 1, title]));
  expect(splitFindings(merged).map(({ cause }) => cause)).toEqual(separate.map(({ cause }) => cause));
});

test("keeps a rule's advice and suspect if the model agrees, and says which object a fix changes", () => {
  expect(mergeFindings([llm('web'), rule('cart', 'oom', advice, fix('recommended'))])).toMatchObject([
    {
      evidence: [{ id: 'e9' }, { id: 'e1' }, { id: 'e2' }],
      actions: [{ ...fix('recommended'), target: toTarget('cart') }, advice],
    },
  ]);
});

test.each([
  ['opposes its fix', llm('cart', 'oom'), fix('opposed')],
  ['names another cause', llm('cart'), fix()],
])("leaves out a rule's advice and suspect if the model %s", (_, own, action) => {
  expect(mergeFindings([own, rule('cart', 'oom', action, advice)])).toMatchObject([
    { evidence: [{ id: 'e9' }, { id: 'e1' }], actions: [action] },
  ]);
});
