import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { parseInstant } from '../../../contracts/common/time.ts';
import type { StepId } from '../../../contracts/deployment/wiring.ts';
import type { Step, StepPorts } from '../../../core/steps/step.ts';
import { type LambdaHandler, parseEvent, withMiddleware } from '../middleware.ts';
import { createLazyRuntime } from '../ports/factory.ts';
import type { StepPortFactories } from './steps.ts';

/** A "Step Functions Execution Status Change" event. `input` is omitted if it would exceed the event size limit. */
const ExecutionStatusChange = z.object({
  time: z.string(),
  detail: z.object({
    name: z.string(),
    status: z.enum(['FAILED', 'TIMED_OUT', 'ABORTED']),
    input: z.string().nullish(),
    error: z.string().nullish(),
    cause: z.string().nullish(),
  }),
});
/** The input fields common to both state machines. */
const ExecutionInput = z.object({ tenant: z.string(), incident: z.string() });

interface ExecutionFailure {
  tenant: string;
  incident: string;
  now: string;
  error: string;
  cause: string;
}

/** Creates the Lambda handler for executions that failed, timed out or were aborted. */
export function createFailureHandler<N extends StepId, O extends Json>(
  step: Step<N, ExecutionFailure, O>,
  factories: StepPortFactories<N>,
  env?: NodeJS.ProcessEnv,
): LambdaHandler<O> {
  const getRuntime = createLazyRuntime(factories, env);
  return withMiddleware(step.id, async (event) => {
    const { time, detail } = parseEvent(ExecutionStatusChange, event, 'execution status change event');
    const { tenant, incident } = parseExecutionInput(detail);
    const now = parseInstant(time);
    if (now === undefined)
      throw new MendgateError(
        'InvalidInput',
        'The event has no valid timestamp',
        'Check the EventBridge rule that invokes this function.',
      );
    // Timed-out and aborted executions have no error name.
    const error = detail.error ?? detail.status;
    return step.invoke(getRuntime().ports as StepPorts<N>, { tenant, incident, now, error, cause: detail.cause ?? '' });
  });
}

function parseExecutionInput({
  name,
  input,
}: {
  name: string;
  input?: string | null | undefined;
}): z.infer<typeof ExecutionInput> {
  try {
    return ExecutionInput.parse(JSON.parse(input ?? ''));
  } catch {
    const hint = 'No action is needed. The sweeper escalates incidents with no running execution.';
    throw new MendgateError('InvalidInput', `The input of execution ${name} does not identify an incident`, hint);
  }
}
