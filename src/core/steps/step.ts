import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { PlatformTime } from '../../contracts/common/time.ts';
import { type StepId, stepWiring } from '../../contracts/deployment/wiring.ts';
import type { StepInput } from '../incidents/workflow-state.ts';
import { bindBulkheads, scopeStepPorts } from '../platform/access/tenancy/scoped-ports.ts';
import type { Ports } from '../platform/ports/ports.ts';

/** The ports that a step is allowed to use. */
export type StepPorts<N extends StepId> = Pick<Ports, (typeof stepWiring)[N][number]>;

/** A unit of work that runs as a Lambda function on AWS and in-process in local mode. */
export interface Step<N extends StepId, I, O extends Json> {
  readonly id: N;
  readonly name: string;
  readonly uses: readonly string[];
  readonly input: z.ZodType<I>;
  run(ports: StepPorts<N>, input: I): Promise<O>;
  /** Validates a raw payload and runs the step. */
  invoke(ports: StepPorts<N>, payload: unknown): Promise<O>;
}

/**
 * Defines a step. `name` is its state name in the state machine. The id, file name and function name must be derived
 * from it.
 */
export function defineStep<N extends StepId, I, O extends Json>(definition: {
  id: N;
  name: string;
  input: z.ZodType<I>;
  run(ports: StepPorts<N>, input: I): Promise<O>;
}): Step<N, I, O> {
  const run = (ports: StepPorts<N>, input: I) => {
    const { tenant } = input as { tenant?: string };
    const bound = tenant === undefined ? ports : bindBulkheads(ports, { tenant, step: definition.id });
    return definition.run(scopeStepPorts(bound, input), input);
  };
  return {
    ...definition,
    run,
    uses: stepWiring[definition.id],
    async invoke(ports, payload) {
      const parsed = definition.input.safeParse(payload);
      if (!parsed.success)
        throw new MendgateError(
          'InvalidInput',
          `${definition.name} was called with an invalid payload: ${formatIssues(parsed.error)}`,
          'The state machine and the steps are incompatible. Deploy both from the same build.',
        );
      return run(ports, parsed.data);
    },
  };
}

/** Returns a key that is constant across retries of a state and changes when the state is entered again. */
export const getStepIdempotencyKey = (id: StepId, input: StepInput): string => `${id}#${input.execution}#${input.now}`;

/**
 * The payload of a Task state: the state's name, which selects the step, alongside that step's input fields. `now` is
 * `$$.State.EnteredTime`, which has no fraction on AWS if the millisecond is zero, and six digits on LocalStack.
 */
export const TaskPayload = z.looseObject({ step: z.string(), now: PlatformTime.optional() });
