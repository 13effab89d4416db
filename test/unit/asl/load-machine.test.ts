import { describe, expect, test } from 'vitest';
import { createEngine, InvalidDefinitionError, loadMachine } from '../../../src/asl/index.ts';
import { callbackTask, invoke, invokeWithToken, type States, task } from './harness.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

function findProblems(
  definition: unknown,
  substitutions: Record<string, string> = {},
): InvalidDefinitionError['problems'] {
  try {
    loadMachine(definition, substitutions);
  } catch (error) {
    expect(error).toBeInstanceOf(InvalidDefinitionError);
    return (error as InvalidDefinitionError).problems;
  }
  return [];
}

const cloneJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
const withStates = (states: States): unknown => cloneJson({ StartAt: Object.keys(states)[0], States: states });
const finalState = { S: { Type: 'Succeed' } };
/** A definition in which state `X` transitions to the final state `S`. */
const withState = (state: Record<string, unknown>): unknown =>
  withStates({ X: { Next: 'S', ...state }, ...finalState });
const withPass = (overrides: Record<string, unknown>) => withState({ Type: 'Pass', ...overrides });
const withTask = (overrides: Record<string, unknown>) => withState({ ...task('f'), End: undefined, ...overrides });
const withCallback = (overrides: Record<string, unknown>) =>
  withState({ ...callbackTask('f'), End: undefined, ...overrides });
const withRetry = (...Retry: unknown[]) => withTask({ Retry });
const withCatch = (...Catch: unknown[]) => withTask({ Catch });
const withWait = (overrides: Record<string, unknown>) => withState({ Type: 'Wait', ...overrides });
const withChoices = (...Choices: unknown[]) =>
  withStates({ X: { Type: 'Choice', Choices, Default: 'S' }, ...finalState });
const withRule = (overrides: Record<string, unknown>) => withChoices({ Next: 'S', ...overrides });
const matchError = { ErrorEquals: ['E'] };

describe('invalid definitions', () => {
  test.each<[string, unknown, string, string]>([
    // Top level
    ['null', null, '/', 'must be a parsed JSON object'],
    ['unparsed JSON', '{"StartAt":"S"}', '/', 'a definition must be a parsed JSON object'],
    ['a list', [], '/', 'must be a parsed JSON object'],
    ['no States', { StartAt: 'S' }, '/States', 'at least one state'],
    ['empty States', { StartAt: 'S', States: {} }, '/States', 'at least one state'],
    ['no StartAt', { States: finalState }, '/StartAt', 'StartAt is missing'],
    ['unknown StartAt', { StartAt: 'Z', States: finalState }, '/StartAt', 'unknown state "Z"'],
    ['non-string StartAt', { StartAt: 1, States: finalState }, '/StartAt', 'must be a string'],
    ['StartAt an inherited name', { StartAt: 'toString', States: finalState }, '/StartAt', 'unknown state "toString"'],
    [
      'machine timeout',
      { StartAt: 'S', States: finalState, TimeoutSeconds: 9 },
      '/TimeoutSeconds',
      'set timeouts on Task states instead',
    ],
    [
      'unknown field',
      { StartAt: 'S', States: finalState, Foo: 9 },
      '/Foo',
      'expected one of Comment, StartAt, States, Version, QueryLanguage',
    ],
    ['JSONata', { StartAt: 'S', States: finalState, QueryLanguage: 'JSONata' }, '/QueryLanguage', 'only JSONPath'],
    ['Version', { StartAt: 'S', States: finalState, Version: '2.0' }, '/Version', 'only version "1.0"'],
    ['Comment', { StartAt: 'S', States: finalState, Comment: 1 }, '/Comment', 'Comment must be a string'],
    [
      'no end',
      withStates({ A: { Type: 'Pass', Next: 'B' }, B: { Type: 'Pass', Next: 'A' } }),
      '/States',
      'no reachable state ends',
    ],
    [
      'unreachable',
      withStates({ A: { Type: 'Pass', End: true }, Lost: { Type: 'Succeed' } }),
      '/States/Lost',
      'unreachable from StartAt',
    ],
    [
      'long name',
      withStates({ ['n'.repeat(81)]: { Type: 'Succeed' } }),
      `/States/${'n'.repeat(81)}`,
      'limited to 80 characters, found 81',
    ],
    ['empty name', withStates({ '': { Type: 'Succeed' } }), '/States/', 'a state name must not be empty'],
    // Common fields
    ['non-object state', withStates({ X: 1 as never }), '/States/X', 'a state must be an object with Type'],
    ['no type', withStates({ X: {} }), '/States/X/Type', 'it is missing'],
    ['Map', withStates({ X: { Type: 'Map' } }), '/States/X/Type', 'Map is not supported yet'],
    ['Parallel', withStates({ X: { Type: 'Parallel' } }), '/States/X/Type', 'Parallel is not supported yet'],
    ['inherited type', withStates({ X: { Type: 'constructor' } }), '/States/X/Type', 'found "constructor"'],
    ['unknown Next', withPass({ Next: 'Z' }), '/States/X/Next', 'unknown state "Z"'],
    [
      'Next and End are mutually exclusive',
      withPass({ End: true }),
      '/States/X/End',
      'Next and End are mutually exclusive',
    ],
    ['neither', withStates({ X: { Type: 'Pass' } }), '/States/X', 'either Next or "End": true is required'],
    ['End false', withStates({ X: { Type: 'Pass', End: false } }), '/States/X/End', 'End must be true if present'],
    ['Assign', withPass({ Assign: {} }), '/States/X/Assign', 'variables are not supported'],
    ['Output', withPass({ Output: {} }), '/States/X/Output', 'only JSONPath'],
    ['QueryLanguage', withPass({ QueryLanguage: 'JSONPath' }), '/States/X/QueryLanguage', 'only at the top level'],
    ['Retry on Pass', withPass({ Retry: [matchError] }), '/States/X/Retry', 'unsupported field Retry'],
    ['Catch on Wait', withWait({ Seconds: 1, Catch: [] }), '/States/X/Catch', 'unsupported field Catch'],
    ['ResultSelector on Pass', withPass({ ResultSelector: {} }), '/States/X/ResultSelector', 'unsupported field'],
    ['Parameters on Wait', withWait({ Seconds: 1, Parameters: {} }), '/States/X/Parameters', 'unsupported field'],
    ['Next on Succeed', withStates({ X: { Type: 'Succeed', Next: 'X' } }), '/States/X/Next', 'unsupported field Next'],
    [
      'InputPath on Fail',
      withStates({ X: { Type: 'Fail', InputPath: '$' } }),
      '/States/X/InputPath',
      'unsupported field',
    ],
    [
      'ResultPath on Choice',
      withStates({
        X: { Type: 'Choice', Choices: [{ Variable: '$', IsNull: true, Next: 'S' }], ResultPath: '$' },
        ...finalState,
      }),
      '/States/X/ResultPath',
      'unsupported field',
    ],
    // Paths
    [
      'wildcard',
      withPass({ InputPath: '$.a[*]' }),
      '/States/X/InputPath',
      'a wildcard (*) is not allowed in a reference path',
    ],
    ['dotted wildcard', withPass({ InputPath: '$.*' }), '/States/X/InputPath', 'a wildcard'],
    ['descent', withPass({ InputPath: '$..a' }), '/States/X/InputPath', 'descent (..)'],
    ['filter', withPass({ OutputPath: '$.a[?(@.b > 1)]' }), '/States/X/OutputPath', 'a filter'],
    ['slice', withPass({ OutputPath: '$.a[0:2]' }), '/States/X/OutputPath', 'a slice'],
    ['negative index', withPass({ OutputPath: '$.a[-1]' }), '/States/X/OutputPath', 'a negative index'],
    [
      'function',
      withPass({ OutputPath: '$.a.length()' }),
      '/States/X/OutputPath',
      '"()" is not allowed in a reference path',
    ],
    ['no path', withPass({ InputPath: 'a' }), '/States/X/InputPath', 'is not a path: use $, $.name'],
    ['number', withPass({ InputPath: 1 }), '/States/X/InputPath', 'a path must be a string'],
    [
      'long path',
      withPass({ InputPath: `$.${'a'.repeat(255)}` }),
      '/States/X/InputPath',
      'limited to 256 characters, found 257',
    ],
    [
      'unknown context',
      withPass({ InputPath: '$$.Map.Item.Value' }),
      '/States/X/InputPath',
      'the context object supports only Execution, State',
    ],
    [
      'unknown context field',
      withPass({ InputPath: '$$.Execution.RoleArn' }),
      '/States/X/InputPath',
      '$$.Execution supports only Id, Input, Name, StartTime',
    ],
    [
      'token outside Parameters',
      withPass({ InputPath: '$$.Task.Token' }),
      '/States/X/InputPath',
      'only in the Parameters of a .waitForTaskToken task',
    ],
    ['ResultPath filter', withPass({ ResultPath: '$.a[?(@)]' }), '/States/X/ResultPath', 'a filter'],
    [
      'ResultPath context',
      withPass({ ResultPath: '$$.State' }),
      '/States/X/ResultPath',
      'the context object is read-only',
    ],
    ['ResultPath number', withPass({ ResultPath: 1 }), '/States/X/ResultPath', 'ResultPath must be a string or null'],
    [
      '.$ with a plain string',
      withPass({ Parameters: { 'a.$': 'b' } }),
      '/States/X/Parameters/a.$',
      'must contain a path ($.name)',
    ],
    [
      'intrinsic function',
      withPass({ Parameters: { 'a.$': 'States.Array(1)' } }),
      '/States/X/Parameters/a.$',
      'intrinsic functions are not supported',
    ],
    [
      '.$ with a number, deep',
      withPass({ Parameters: { a: [{ 'b.$': 1 }] } }),
      '/States/X/Parameters/a/0/b.$',
      'must contain a path',
    ],
    [
      'a and a.$',
      withPass({ Parameters: { a: 1, 'a.$': '$' } }),
      '/States/X/Parameters/a.$',
      'a and a.$ are mutually exclusive',
    ],
    // Task
    [
      'other resource',
      withTask({ Resource: 'arn:aws:states:::sqs:sendMessage' }),
      '/States/X/Resource',
      `only ${invoke} and ${invokeWithToken}`,
    ],
    [
      'function as resource',
      withTask({ Resource: 'arn:aws:lambda:eu-west-1:1:function:f' }),
      '/States/X/Resource',
      'are supported',
    ],
    ['no parameters', withTask({ Parameters: undefined }), '/States/X/Parameters', 'a task requires Parameters'],
    ['no name', withTask({ Parameters: { Payload: 1 } }), '/States/X/Parameters/FunctionName', 'must be a string'],
    [
      'name from input',
      withTask({ Parameters: { 'FunctionName.$': '$.f' } }),
      '/States/X/Parameters/FunctionName',
      'cannot come from the input',
    ],
    [
      'other parameter',
      withTask({ Parameters: { FunctionName: 'f', Qualifier: '1' } }),
      '/States/X/Parameters/Qualifier',
      'unsupported field',
    ],
    ['Credentials', withTask({ Credentials: {} }), '/States/X/Credentials', 'cannot assume another role'],
    ['timeout 0', withTask({ TimeoutSeconds: 0 }), '/States/X/TimeoutSeconds', 'an integer from 1 to 99999999'],
    ['timeout 1.5', withTask({ TimeoutSeconds: 1.5 }), '/States/X/TimeoutSeconds', 'an integer'],
    [
      'both timeouts',
      withTask({ TimeoutSeconds: 1, TimeoutSecondsPath: '$.t' }),
      '/States/X/TimeoutSecondsPath',
      'TimeoutSeconds and TimeoutSecondsPath are mutually exclusive',
    ],
    ['a heartbeat', withCallback({ HeartbeatSeconds: 1 }), '/States/X/HeartbeatSeconds', 'HeartbeatSeconds'],
    ['callback without timeout', withCallback({ TimeoutSeconds: undefined }), '/States/X', 'requires TimeoutSeconds'],
    [
      'callback without token',
      withCallback({ Parameters: { FunctionName: 'f', Payload: {} } }),
      '/States/X/Parameters',
      'the task token is never passed',
    ],
    [
      'token in ResultSelector',
      withCallback({ ResultSelector: { 'a.$': '$$.Task.Token' } }),
      '/States/X/ResultSelector/a.$',
      'only in the Parameters',
    ],
    [
      'token of a plain task',
      withTask({ Parameters: { FunctionName: 'f', 'Payload.$': '$$.Task.Token' } }),
      '/States/X/Parameters/Payload.$',
      'only in the Parameters',
    ],
    // Retry and Catch
    ['non-array Retry', withTask({ Retry: {} }), '/States/X/Retry', 'an array of retriers'],
    ['non-object retrier', withRetry(1), '/States/X/Retry/0', 'a retrier must be an object'],
    ['no ErrorEquals', withRetry(matchError, {}), '/States/X/Retry/1/ErrorEquals', 'at least one error name'],
    ['empty ErrorEquals', withRetry({ ErrorEquals: [] }), '/States/X/Retry/0/ErrorEquals', 'at least one error name'],
    [
      'ALL not alone',
      withRetry({ ErrorEquals: ['States.ALL', 'E'] }),
      '/States/X/Retry/0/ErrorEquals',
      'must appear alone',
    ],
    [
      'ALL not last',
      withRetry({ ErrorEquals: ['States.ALL'] }, matchError),
      '/States/X/Retry/0/ErrorEquals',
      'must come last',
    ],
    [
      'unknown States.*',
      withRetry({ ErrorEquals: ['States.TimedOut'] }),
      '/States/X/Retry/0/ErrorEquals',
      'would never match',
    ],
    ['interval 0', withRetry({ ...matchError, IntervalSeconds: 0 }), '/States/X/Retry/0/IntervalSeconds', 'from 1 to'],
    ['attempts -1', withRetry({ ...matchError, MaxAttempts: -1 }), '/States/X/Retry/0/MaxAttempts', 'from 0 to'],
    ['rate 0.5', withRetry({ ...matchError, BackoffRate: 0.5 }), '/States/X/Retry/0/BackoffRate', 'a number from 1 to'],
    [
      'max delay',
      withRetry({ ...matchError, MaxDelaySeconds: 31_622_400 }),
      '/States/X/Retry/0/MaxDelaySeconds',
      'from 1 to 31622399',
    ],
    [
      'max delay below interval',
      withRetry({ ...matchError, IntervalSeconds: 5, MaxDelaySeconds: 4 }),
      '/States/X/Retry/0/MaxDelaySeconds',
      'shorter than IntervalSeconds',
    ],
    [
      'jitter',
      withRetry({ ...matchError, JitterStrategy: 'SOME' }),
      '/States/X/Retry/0/JitterStrategy',
      'must be FULL or NONE',
    ],
    ['retrier field', withRetry({ ...matchError, Next: 'S' }), '/States/X/Retry/0/Next', 'unsupported field'],
    ['non-array Catch', withTask({ Catch: 'S' }), '/States/X/Catch', 'an array of catchers'],
    [
      'catcher without Next',
      withCatch(matchError),
      '/States/X/Catch/0/Next',
      'a catcher requires a state name in Next',
    ],
    [
      'catcher with unknown target',
      withCatch({ ...matchError, Next: 'Z' }),
      '/States/X/Catch/0/Next',
      'unknown state "Z"',
    ],
    [
      'catcher ALL not last',
      withCatch({ ErrorEquals: ['States.ALL'], Next: 'S' }, { ...matchError, Next: 'S' }),
      '/States/X/Catch/0/ErrorEquals',
      'must come last',
    ],
    [
      'catcher path',
      withCatch({ ...matchError, Next: 'S', ResultPath: '$..a' }),
      '/States/X/Catch/0/ResultPath',
      'descent',
    ],
    // Wait
    ['no time', withWait({}), '/States/X', 'found none'],
    [
      'two times',
      withWait({ Seconds: 1, Timestamp: '2026-01-01T00:00:00Z' }),
      '/States/X',
      'found Seconds and Timestamp',
    ],
    ['both X and XPath', withWait({ Seconds: 1, SecondsPath: '$.s' }), '/States/X', 'found Seconds and SecondsPath'],
    ['negative seconds', withWait({ Seconds: -1 }), '/States/X/Seconds', 'from 0 to 99999999'],
    [
      'timestamp with a space',
      withWait({ Timestamp: '2026-01-01 00:00:00Z' }),
      '/States/X/Timestamp',
      'is not a timestamp like',
    ],
    ['lowercase t', withWait({ Timestamp: '2026-01-01t00:00:00Z' }), '/States/X/Timestamp', 'is not a timestamp'],
    ['no zone', withWait({ Timestamp: '2026-01-01T00:00:00' }), '/States/X/Timestamp', 'is not a timestamp'],
    ['30 February', withWait({ Timestamp: '2026-02-30T00:00:00Z' }), '/States/X/Timestamp', 'is not a timestamp'],
    ['29 February 2025', withWait({ Timestamp: '2025-02-29T00:00:00Z' }), '/States/X/Timestamp', 'is not a timestamp'],
    ['hour 24', withWait({ Timestamp: '2026-01-01T24:00:00Z' }), '/States/X/Timestamp', 'is not a timestamp'],
    // Choice
    [
      'no Choices',
      withStates({ X: { Type: 'Choice', Default: 'S' }, ...finalState }),
      '/States/X/Choices',
      'at least one rule',
    ],
    ['empty Choices', withChoices(), '/States/X/Choices', 'at least one rule'],
    [
      'End on Choice',
      withStates({
        X: { Type: 'Choice', Choices: [{ Variable: '$', IsNull: true, Next: 'S' }], End: true },
        ...finalState,
      }),
      '/States/X/End',
      'unsupported field End',
    ],
    [
      'rule without Next',
      withChoices({ Variable: '$', IsNull: true }),
      '/States/X/Choices/0',
      'a rule requires a state name in Next',
    ],
    [
      'rule with unknown target',
      withChoices({ Variable: '$', IsNull: true, Next: 'Z' }),
      '/States/X/Choices/0/Next',
      'unknown state "Z"',
    ],
    [
      'default with unknown target',
      withStates({
        X: { Type: 'Choice', Choices: [{ Variable: '$', IsNull: true, Next: 'S' }], Default: 'Z' },
        ...finalState,
      }),
      '/States/X/Default',
      'unknown state "Z"',
    ],
    ['no operator', withRule({ Variable: '$.a' }), '/States/X/Choices/0', 'found none'],
    [
      'ambiguous',
      withRule({ Variable: '$.a', IsNull: true, IsString: true }),
      '/States/X/Choices/0',
      'found IsNull and IsString',
    ],
    [
      'ambiguous with And',
      withRule({ And: [], Variable: '$.a', IsNull: true }),
      '/States/X/Choices/0',
      'found And and IsNull',
    ],
    ['no variable', withRule({ IsNull: true }), '/States/X/Choices/0/Variable', 'a comparison requires Variable'],
    ['inherited operator', withRule({ Variable: '$.a', toString: 1 }), '/States/X/Choices/0', 'found toString'],
    ['empty And', withRule({ And: [] }), '/States/X/Choices/0/And', 'at least one rule'],
    [
      'nested Next',
      withRule({ And: [{ Variable: '$', IsNull: true, Next: 'S' }] }),
      '/States/X/Choices/0/And/0/Next',
      'only in a top-level rule',
    ],
    [
      'unsupported operator',
      withRule({ And: [{ Variable: '$', NumericEquals: 1 }] }),
      '/States/X/Choices/0/And/0',
      'the supported operators And, StringEquals, IsNull, IsPresent; found NumericEquals',
    ],
    [
      'number instead of string',
      withRule({ Variable: '$', StringEquals: 1 }),
      '/States/X/Choices/0/StringEquals',
      'requires a string',
    ],
    ['IsNull text', withRule({ Variable: '$', IsNull: 'true' }), '/States/X/Choices/0/IsNull', 'must be true or false'],
    ['Condition', withRule({ Condition: '{% true %}' }), '/States/X/Choices/0', 'found Condition'],
    // Fail
    ['ErrorPath', withStates({ X: { Type: 'Fail', ErrorPath: '$.a' } }), '/States/X/ErrorPath', 'unsupported field'],
    ['non-string Error', withStates({ X: { Type: 'Fail', Error: 1 } }), '/States/X/Error', 'must be a string'],
  ])('%s', (_, definition, path, message) => {
    const problems = findProblems(definition);
    expect(problems).toContainEqual({ path, message: expect.stringContaining(message) });
  });

  test('accepts a valid variant of each base definition', () => {
    for (const definition of [
      withPass({}),
      withTask({
        TimeoutSeconds: 5,
        Retry: [matchError, { ErrorEquals: ['States.ALL'], MaxAttempts: 0, Comment: 'c' }],
      }),
      withCatch({ ...matchError, Next: 'S', ResultPath: null, Comment: 'c' }),
      withCallback({
        TimeoutSeconds: undefined,
        TimeoutSecondsPath: '$.t',
      }),
      withWait({ Timestamp: '2024-02-29T23:59:59.123+05:30' }),
      withRule({ Variable: '$', IsNull: true, Comment: 'c' }),
      { Comment: 'c', Version: '1.0', QueryLanguage: 'JSONPath', StartAt: 'S', States: finalState },
      withStates({ ['ä'.repeat(80)]: { Type: 'Succeed' } }),
    ]) {
      expect(findProblems(definition)).toEqual([]);
    }
  });

  test('reports all problems in one error', () => {
    const problems = findProblems({
      StartAt: 'Z',
      Foo: 1,
      States: { X: { Type: 'Pass', InputPath: '$..' }, Y: { Type: 'Wait' } },
    });
    expect(problems.map((p) => p.path)).toEqual([
      '/Foo',
      '/States/X/InputPath',
      '/States/X',
      '/States/Y',
      '/States/Y',
      '/StartAt',
    ]);
    expect(new InvalidDefinitionError(problems).message).toContain('6 problems:\n  /Foo: unsupported field Foo');
  });
});

describe('substitutions', () => {
  const definition = {
    StartAt: 'A',
    States: { A: { ...task('${TriageIncident}'), Comment: '${TriageIncident} and ${Other}' } },
  };

  test('replaces placeholders in any string', () => {
    const machine = loadMachine(definition, { TriageIncident: 'triage', Other: 'o' });
    const options = {
      executions: createMemoryExecutionStore(),
      clock: { now: () => '' },
      tokens: () => '',
      random: () => 0,
    };
    const createWithTask = (name: string) =>
      createEngine({ ...options, machines: { m: machine }, tasks: { [name]: async () => null } });
    expect(() => createWithTask('triage')).not.toThrow();
    expect(() => createWithTask('${TriageIncident}')).toThrow(InvalidDefinitionError);
  });

  test.each<[Record<string, string>, string, string]>([
    [{ TriageIncident: 't' }, '/States/A/Comment', '${Other} has no substitution: provide a value for Other'],
    [{ Other: 'o' }, '/States/A/Parameters/FunctionName', '${TriageIncident} has no substitution'],
    [{ TriageIncident: 't', Other: 'o', Spare: 's' }, '/', 'unused substitution Spare'],
  ])('%j', (substitutions, path, message) => {
    expect(findProblems(definition, substitutions)).toContainEqual({ path, message: expect.stringContaining(message) });
  });

  test('ignores inherited properties and does not substitute recursively', () => {
    expect(findProblems({ StartAt: 'S', States: { S: { Type: 'Succeed', Comment: '${toString}' } } })).toHaveLength(1);
    expect(findProblems({ StartAt: 'S', States: { S: { Type: 'Succeed', Comment: '${A}' } } }, { A: '${B}' })).toEqual(
      [],
    );
  });
});

describe('limits', () => {
  const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)]);
  const withResult = (Result: unknown) => ({ StartAt: 'P', States: { P: { Type: 'Pass', Result, End: true } } });

  test('allows at most 64 levels', () => {
    // Result starts at level four.
    expect(findProblems(withResult(nested(60)))).toEqual([]);
    expect(findProblems(withResult(nested(61)))).toEqual([
      { path: '/', message: expect.stringContaining('deeper than 64 levels') },
    ]);
  });

  test('allows at most 1 MB', () => {
    expect(findProblems(withResult('x'.repeat(900_000)))).toEqual([]);
    expect(findProblems(withResult('x'.repeat(1_000_001)))).toEqual([
      { path: '/', message: 'larger than 1000000 bytes' },
    ]);
    expect(findProblems(withResult('${A}'.repeat(200)), { A: 'x'.repeat(10_000) })).toEqual([
      { path: '/', message: 'larger than 1000000 bytes' },
    ]);
  });

  test('rejects non-JSON values', () => {
    const cycle: Record<string, unknown> = {};
    cycle.self = cycle;
    const billionLaughs = Array.from({ length: 40 }).reduce<unknown>((inner) => [inner, inner], 1);
    const throwing = {
      get StartAt(): string {
        throw new Error('x');
      },
    };
    for (const value of [
      undefined,
      1n,
      Symbol('s'),
      () => 1,
      Number.NaN,
      cycle,
      billionLaughs,
      throwing,
      new Proxy(
        {},
        {
          ownKeys: () => {
            throw new Error('x');
          },
        },
      ),
    ]) {
      expect(findProblems(value)).toHaveLength(1);
      expect(findProblems(withResult(value)).length).toBeGreaterThan(0);
    }
  });
});
