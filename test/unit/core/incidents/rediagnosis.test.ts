import { expect, test } from 'vitest';
import type { DiagnosisResult } from '../../../../src/core/diagnosis/result.ts';
import { compareAnswers, toAnswer } from '../../../../src/core/incidents/rediagnosis/answer.ts';
import { describeSituation } from '../../../../src/core/llm/investigation/situation.ts';
import type { InvestigationSubject } from '../../../../src/core/llm/investigation/subject.ts';
import { toRecord } from '../actions/safety/world.ts';

const clusterState = toRecord({ objects: [] });
const find = (name: string, confidence: number) => ({
  cause: { id: 'pvc.filling-up' },
  object: { kind: 'PersistentVolumeClaim', name },
  confidence,
  actions: [],
});
const [weak, otherWeak, likely] = [find('a', 0.2), find('b', 0.3), find('c', 0.8)];

test.each<[string, object[], object[], string, boolean]>([
  ['a first weak finding', [], [weak], 'different', false],
  ['another weak finding', [weak], [otherWeak], 'same', false],
  ['a weak finding beside a cause', [likely], [likely, weak], 'same', false],
  ['a cause', [weak], [likely], 'different', true],
])('%s', (_, before, after, comparison, asksModel) => {
  const observe = (findings: object[]) => {
    const diagnosis = { findings, evidenceGaps: [] } as unknown as DiagnosisResult;
    const subject = { diagnosis, clusterState } as unknown as InvestigationSubject;
    return { answer: toAnswer(diagnosis, clusterState), situation: describeSituation(subject, {}, []).state };
  };
  const [first, second] = [observe(before), observe(after)];
  expect(compareAnswers(first.answer, second.answer)).toBe(comparison);
  expect(first.situation !== second.situation).toBe(asksModel);
});

test('a new cause counts even if some evidence has become unreadable', () => {
  const before = { findings: [], isTooEarly: false, unread: [] };
  expect(compareAnswers(before, { ...before, findings: ['cause'], unread: ['logs'] })).toBe('different');
});
