import { expect, test } from 'vitest';
import { loadMachine } from '../../../src/asl/index.ts';
import { callbackTask, type States, task } from './harness.ts';

const pass = (fields: object) => ({ X: { Type: 'Pass', End: true, ...fields } });
const choose = (rule: object) => ({ X: { Type: 'Choice', Choices: [{ Next: 'X', ...rule }] } });
const catchAll = { ErrorEquals: ['States.ALL'], Next: 'X' };

test.for<[string, States, RegExp]>([
  ['an unsupported type', { X: { Type: 'Map' } }, /States\.X\.Type/],
  ['an unsupported field', pass({ Assign: {} }), /Assign/],
  ['an unknown target', pass({ End: undefined, Next: 'toString' }), /does not exist\n.*States\.toString/],
  ['an unreachable state', { ...pass({}), Lost: { Type: 'Succeed' } }, /cannot be reached.*\n.*States\.Lost/],
  ['both Next and End', pass({ Next: 'X' }), /either Next or End/],
  ['a path with a wildcard', pass({ InputPath: '$.a[*]' }), /reference path.*\n.*States\.X\.InputPath/],
  ['a result in the context object', pass({ ResultPath: '$$.State' }), /cannot write to the context/],
  ['an intrinsic function', pass({ Parameters: { a: [{ 'b.$': 'States.Array(1)' }] } }), /Intrinsic functions/],
  ['another resource', { X: task('f', { Resource: 'arn:aws:states:::sqs:sendMessage' }) }, /States\.X\.Resource/],
  ['a callback without a time limit', { X: callbackTask('f', { TimeoutSeconds: undefined }) }, /one time limit/],
  ['a callback without its token', { X: callbackTask('f', { Parameters: { FunctionName: 'f' } }) }, /Task\.Token/],
  ['a catcher after States.ALL', { X: task('f', { Catch: [catchAll, catchAll] }) }, /must come last/],
  ['a wait without a time', { X: { Type: 'Wait', End: true } }, /one of Seconds/],
  ['an unsupported operator', choose({ Variable: '$', NumericEquals: 1 }), /States\.X\.Choices\[0\]/],
])('a definition with %s is rejected', ([, States, message]) => {
  expect(() => loadMachine({ StartAt: 'X', States })).toThrow(message);
});

test('a placeholder in FunctionName is replaced with the name of its task', () => {
  const placeholder = ['$', '{Triage}'].join('');
  const { states } = loadMachine({ StartAt: 'X', States: { X: task(placeholder) } }, { [placeholder]: 'triage' });
  expect(states.get('X')?.task?.functionName).toBe('triage');
});
