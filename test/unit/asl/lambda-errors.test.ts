// The error names are from the Lambda API Reference, "Invoke", and the Step Functions Developer Guide, "Handle transient
// Lambda service exceptions". Lambda itself raises them, so no emulator does.
import { describe, expect, test } from 'vitest';
import { listTaskStates, stateMachineNames } from '../../../lib/workflows/definitions.ts';
import { run, task } from './harness.ts';

/** The workflow continues without these instead of waiting. */
const optionalStates = ['Retrieve knowledge', 'Complete knowledge', 'Converse', 'Reflect', 'Suggest edit'];
const states = stateMachineNames.flatMap(listTaskStates).filter(({ name }) => !optionalStates.includes(name));

describe.each([
  ['Lambda.ServiceException', 1],
  ['Lambda.AWSLambdaException', 1],
  ['Lambda.SdkClientException', 1],
  ['Lambda.ClientExecutionTimeoutException', 1],
  ['Lambda.Unknown', 1],
  ['Lambda.TooManyRequestsException', 20],
  ['Lambda.ResourceNotReadyException', 20],
  ['Lambda.ResourceConflictException', 20],
  ['Lambda.ENINotReadyException', 20],
  ['Lambda.EC2ThrottledException', 20],
  ['Lambda.CodeArtifactUserPendingException', 20],
  // Mendgate's names for throttling by DynamoDB, and by other services.
  ['Contended', 20],
  ['Throttled', 20],
])('%s', (error, failures) => {
  test(`every required state outlasts ${failures} failed invocations`, async () => {
    for (const { name, state } of states) {
      let calls = 0;
      const t = async () => {
        if (++calls <= failures) throw Object.assign(new Error(), { name: error });
      };
      const { Retry } = state as { Retry?: unknown };
      const { status } = await run({ [name]: task('t', { Retry }) }, {}, { tasks: { t } });
      expect(status, name).toBe('succeeded');
    }
  });
});
