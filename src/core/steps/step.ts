import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { PlatformTime } from '../../contracts/common/time.ts';
import { bulkheadPorts, type StepId, stepWiring } from '../../contracts/deployment/wiring.ts';
import type { StepInput } from '../incidents/workflow-state.ts';
import { bindBulkheads, scopeStepPorts } from '../platform/access/tenancy/scoped-ports.ts';
import { withOwnPatterns } from '../platform/common/secrets/own-patterns.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { loadOwnPatterns } from '../platform/store/settings.ts';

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

/** The ports through which text enters or leaves Mendgate. Other steps only handle text that is already masked. */
const textPorts = [...bulkheadPorts, 'parser'];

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
  const uses: readonly string[] = stepWiring[definition.id];
  const masksText = uses.includes('settings') && textPorts.some((port) => uses.includes(port));
  const run = async (ports: StepPorts<N>, input: I) => {
    const { tenant, delivery } = input as { tenant?: string; delivery?: { tenant: string } };
    const bound = tenant === undefined ? ports : bindBulkheads(ports, { tenant, step: definition.id });
    const owner = tenant ?? delivery?.tenant;
    const patterns = masksText && owner ? await loadOwnPatterns(ports as unknown as Ports, owner) : [];
    return withOwnPatterns(patterns, () => definition.run(scopeStepPorts(bound, input), input));
  };
  return {
    ...definition,
    run,
    uses,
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
