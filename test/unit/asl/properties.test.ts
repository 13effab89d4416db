// @module-tag slow
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { StateError } from '../../../src/asl/errors.ts';
import type { Json } from '../../../src/asl/json.ts';
import { parseReferencePath, type ReferencePath, readPath, writePath } from '../../../src/asl/reference-path.ts';
import { callbackTask, createHarness, type States, start, task } from './harness.ts';

const key = fc.oneof(
  fc.constantFrom('a', 'b', 'a b', '__proto__', 'constructor', "it's", 'back\\slash', 'x.y', '0'),
  fc.string({ minLength: 1, maxLength: 5 }),
);
const steps = fc.array(fc.oneof({ weight: 3, arbitrary: key }, { weight: 1, arbitrary: fc.nat(3) }), { maxLength: 5 });
const json = fc.jsonValue({ maxDepth: 4 }) as fc.Arbitrary<Json>;

const formatPath = (path: (string | number)[]): string =>
  `$${path.map((step) => (typeof step === 'number' ? `[${step}]` : `['${step.replace(/['\\]/g, '\\$&')}']`)).join('')}`;

function parseOrThrow(text: string): ReferencePath {
  const path = parseReferencePath(text);
  if (path === undefined) throw new Error(`${text} is not a path`);
  return path;
}

/** Returns undefined on States.ResultPathMatchFailure. */
function tryWrite(path: ReferencePath, root: Json, value: Json): Json | undefined {
  try {
    return writePath(path, root, value);
  } catch (error) {
    expect(error).toBeInstanceOf(StateError);
    expect((error as StateError).error).toBe('States.ResultPathMatchFailure');
    return undefined;
  }
}

describe('reference paths', () => {
  test('round-trips through formatting and parsing', async () => {
    await fc.assert(
      fc.property(steps, (path) => {
        expect(parseOrThrow(formatPath(path)).steps).toEqual(path);
      }),
    );
  });

  test('satisfies the lens laws and does not mutate the input', async () => {
    let writeCount = 0;
    await fc.assert(
      fc.property(steps, json, json, json, (path, root, first, second) => {
        const location = parseOrThrow(formatPath(path));
        const before = JSON.stringify(root);
        const updated = tryWrite(location, root, first);
        expect(JSON.stringify(root)).toBe(before);
        if (updated !== undefined) {
          writeCount += 1;
          expect(readPath(location, updated)).toEqual(first);
          expect(writePath(location, updated, second)).toEqual(writePath(location, root, second));
        }
        const existing = readPath(location, root);
        if (existing !== undefined) expect(writePath(location, root, existing)).toEqual(root);
      }),
      { numRuns: 1_000 },
    );
    expect(writeCount).toBeGreaterThan(200);
  });

  test('writing preserves other fields', async () => {
    await fc.assert(
      fc.property(fc.dictionary(key, json), key, key, json, (root, writtenKey, otherKey, value) => {
        fc.pre(writtenKey !== otherKey);
        const after = writePath(parseOrThrow(formatPath([writtenKey])), root, value);
        expect(readPath(parseOrThrow(formatPath([otherKey])), after)).toEqual(
          readPath(parseOrThrow(formatPath([otherKey])), root),
        );
      }),
    );
  });
});

/** Uses every state type and every kind of input path. */
const machine: States = {
  Work: {
    ...task('work', {
      InputPath: '$.in',
      TimeoutSecondsPath: '$.limit',
      Parameters: {
        FunctionName: 'work',
        Payload: { 'a.$': '$.a', 'f.$': '$.list[0]' },
      },
      ResultSelector: { 'v.$': '$.Payload' },
      ResultPath: '$.work.out',
      Retry: [{ ErrorEquals: ['States.TaskFailed'], MaxAttempts: 1, JitterStrategy: 'FULL' }],
      Catch: [{ ErrorEquals: ['States.ALL'], Next: 'Which?', ResultPath: '$.error' }],
      Next: 'Pause',
    }),
    End: undefined,
  },
  Pause: { Type: 'Wait', SecondsPath: '$.in.wait', Next: 'Which?' },
  'Which?': {
    Type: 'Choice',
    Choices: [
      {
        And: [
          { Variable: '$.in.a', IsPresent: true },
          { Variable: '$.in.a', IsNull: false },
        ],
        Next: 'Ask',
      },
      { Variable: '$.in.a', StringEquals: 'x1', Next: 'Broken' },
    ],
    OutputPath: '$.in',
  },
  Ask: {
    ...callbackTask('notify', {
      TimeoutSeconds: undefined,
      TimeoutSecondsPath: '$.limit',
      ResultPath: '$.list[0]',
      Next: 'Note',
    }),
    End: undefined,
  },
  Note: {
    Type: 'Pass',
    Parameters: { 'm.$': '$$.Execution' },
    OutputPath: '$.m',
    End: true,
  },
  Broken: { Type: 'Fail', Error: 'Broken' },
};

describe('untrusted input', () => {
  const plausibleInput = fc.record(
    {
      a: fc.oneof(json, fc.constantFrom('x1', '2026-01-01T00:00:00Z')),
      list: fc.oneof(json, fc.array(json, { minLength: 1, maxLength: 3 })),
      limit: fc.oneof(json, fc.integer({ min: -1, max: 100 })),
      wait: fc.oneof(json, fc.integer({ min: -1, max: 100 })),
    },
    { requiredKeys: [] },
  );
  const result = fc.oneof(fc.anything(), fc.jsonValue());

  test('terminates without rejecting for arbitrary inputs and task results', async () => {
    const outcomes = new Set<string>();
    const definition = JSON.parse(JSON.stringify(machine)) as States;
    await fc.assert(
      fc.property(
        fc.oneof(fc.record({ in: plausibleInput }), json),
        result,
        fc.boolean(),
        json,
        async (input, taskResult, rejects, callbackOutput) => {
          const tasks = {
            work: async () => (rejects ? Promise.reject(taskResult) : taskResult),
            notify: async () => null,
          };
          const harness = createHarness(definition, { tasks });
          harness.engine.start('m', 'e', input);
          for (let i = 0; i < 20 && harness.row().status === 'running'; i += 1) {
            await harness.drain((harness.clock.ms - start) / 1000);
            const { token } = harness.row();
            if (token !== undefined) harness.engine.succeed(token, callbackOutput);
            else harness.clock.ms = Date.parse(harness.store.nextWake() ?? harness.clock.now());
          }
          const row = harness.row();
          expect(row.status).toBeOneOf(['succeeded', 'failed']);
          expect(row.phase).toBe('ended');
          expect(row.status === 'failed' ? row.error : row.output).toBeTypeOf('string');
          outcomes.add(`${row.state} ${row.status}`);
        },
      ),
      { numRuns: 800 },
    );
    expect([...outcomes]).toEqual(
      expect.arrayContaining(['Work failed', 'Which? failed', 'Ask failed', 'Note succeeded']),
    );
  });

  test.each([1_000, 3_000, 10_000, 60_000])(
    'input nested %d deep is rejected at start or runs to completion',
    async (depth) => {
      const deep = JSON.parse('['.repeat(depth) + ']'.repeat(depth)) as unknown;
      const harness = createHarness({
        P: { Type: 'Pass', Parameters: { 'u.$': '$' }, End: true },
      });
      let startError: unknown;
      try {
        harness.engine.start('m', 'e', deep);
      } catch (error) {
        startError = error;
      }
      await harness.drain();
      if (startError === undefined) expect(harness.row().status).toBeOneOf(['succeeded', 'failed']);
      else expect(startError).toBeInstanceOf(RangeError);
      if (depth === 1_000)
        expect(harness.row()).toMatchObject({ status: 'succeeded', output: JSON.stringify({ u: deep }) });
    },
  );
});
