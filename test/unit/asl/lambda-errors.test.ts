// The error names are from the Lambda API Reference, "Invoke", and the Step Functions Developer Guide, "Handle transient
// Lambda service exceptions". Lambda itself raises them, so no emulator does.
import { describe, expect, test } from 'vitest';
import { listTaskStates, stateMachineNames } from '../../../lib/workflows/definitions.ts';
import { run, task } from './harness.ts';

/** The workflow continues without these instead of waiting. */
const optionalStates = [
  'Retrieve knowledge',
  'Triage with LLM',
  'Investigate with LLM',
  'Advise with LLM',
  'Reflect',
  'Suggest edit',
];
const states = stateMachineNames.flatMap(listTaskStates).filter(({ name }) => !optionalStates.includes(name));

describe.each([
  ['ServiceException', 1],
  ['AWSLambdaException', 1],
  ['SdkClientException', 1],
  ['ClientExecutionTimeoutException', 1],
  ['Unknown', 1],
  ['TooManyRequestsException', 20],
  ['ResourceNotReadyException', 20],
  ['ResourceConflictException', 20],
  ['ENINotReadyException', 20],
  ['EC2ThrottledException', 20],
  ['CodeArtifactUserPendingException', 20],
])('Lambda.%s', (error, failures) => {
  test(`every required state outlasts ${failures} failed invocations`, async () => {
    for (const { name, state } of states) {
      let calls = 0;
      const t = async () => {
        if (++calls <= failures) throw Object.assign(new Error(), { name: `Lambda.${error}` });
      };
      const { Retry } = state as { Retry?: unknown };
      const { status } = await run({ [name]: task('t', { Retry }) }, {}, { tasks: { t } });
      expect(status, name).toBe('succeeded');
    }
  });
});
