import { describe, expect, test } from 'vitest';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { causeFactSchemas } from '../../../../src/contracts/diagnosis/facts.ts';
import { actions, findAction } from '../../../../src/core/planning/actions/registry.ts';
import { proposeActions } from '../../../../src/core/planning/suggestions.ts';
import {
  badRevision,
  buildAnalysis,
  guardrails,
  imageNotFound,
  missingVariable,
  outOfMemory,
  wrongPort,
} from './fixtures.ts';

const lastGood = { number: 1, replicaSet: 'cart-h1' };

describe('action registry', () => {
  test('has unique ids and finds each action by id', () => {
    expect(new Set(actions.map(({ id }) => id)).size).toBe(actions.length);
    for (const action of actions) expect(findAction(action.id)).toBe(action);
    expect(findAction('workload.delete')).toBeUndefined();
    expect(findAction('constructor')).toBeUndefined();
  });
  test('covers exactly the causes that have a facts schema', () => {
    const covered = new Set(actions.flatMap(({ causes }) => causes));
    expect([...covered].sort()).toEqual(Object.keys(causeFactSchemas).sort());
  });
});

describe('proposeActions', () => {
  test.each<[string, AnalysisResult, { id: string; params: object }[]]>([
    [
      'raises the limit after an OOM kill',
      outOfMemory(),
      [{ id: 'workload.set-resources', params: { container: 'app', memoryLimit: '128Mi' } }],
    ],
    [
      'prefers restoring the image to a full rollback',
      imageNotFound({ lastGoodImage: 'registry.example/cart:1', lastGood }),
      [
        { id: 'workload.set-image', params: { container: 'app', image: 'registry.example/cart:1' } },
        { id: 'workload.roll-back', params: { revision: 1, replicaSet: 'cart-h1' } },
      ],
    ],
    ['proposes nothing without a known working image', imageNotFound(), []],
    [
      'proposes nothing if the working image is the missing one',
      imageNotFound({ lastGoodImage: 'registry.example/cart:2' }),
      [],
    ],
    [
      'corrects a wrong probe port',
      wrongPort(),
      [
        {
          id: 'workload.set-probe',
          params: { container: 'app', probe: 'readinessProbe', handler: 'httpGet', port: 8080 },
        },
      ],
    ],
    ['proposes nothing for an invalid port', wrongPort(70000), []],
    [
      'rolls back for a missing variable',
      missingVariable(),
      [{ id: 'workload.roll-back', params: { revision: 1, replicaSet: 'cart-h1' } }],
    ],
    ['proposes nothing without a healthy revision', missingVariable({}), []],
    [
      'rolls back a bad revision',
      badRevision(),
      [{ id: 'workload.roll-back', params: { revision: 1, replicaSet: 'cart-h1' } }],
    ],
    ['proposes nothing for an unknown cause', buildAnalysis('pod.bored', {}), []],
    ['proposes nothing for invalid facts', buildAnalysis('pod.memory-limit-exceeded', { container: 'app' }), []],
    ['proposes nothing for an invalid limit', outOfMemory('much'), []],
  ])('%s', (_, result, expected) => {
    expect(proposeActions(result, guardrails)).toEqual(expected.map((call) => ({ ...call, risk: 'medium' })));
  });

  test.each([
    ['6Gi', '8Gi'],
    ['8Gi', undefined],
    ['9Gi', undefined],
    ['7900Mi', '8Gi'],
  ])('a limit of %s is raised to %s, never above the guardrail', (limit, expected) => {
    const [first] = proposeActions(outOfMemory(limit), guardrails);
    expect(first?.params.memoryLimit).toBe(expected);
  });

  test.each([
    ['512m', undefined, undefined],
    ['512m', '256Mi', '256Mi'],
    ['64Mi', '256Mi', '256Mi'],
    // A limit that is known to work is preferred to a multiple.
    ['64Mi', '96Mi', '96Mi'],
    ['400Mi', '500M', '500M'],
    ['6Gi', '10Gi', '8Gi'],
  ])('a limit of %s, when the last good one was %s, becomes %s', (memoryLimit, lastGoodLimit, expected) => {
    const facts = { container: 'app', memoryLimit, ...(lastGoodLimit !== undefined && { lastGoodLimit }) };
    const [first] = proposeActions(buildAnalysis('pod.memory-limit-exceeded', facts), guardrails);
    expect(first?.params.memoryLimit).toBe(expected);
  });

  test('proposes nothing if the guardrail is invalid', () => {
    expect(proposeActions(outOfMemory(), { ...guardrails, maxMemoryLimit: 'lots' })).toEqual([]);
  });
});
