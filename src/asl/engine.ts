import { isDeepStrictEqual } from 'node:util';
import { createAdvance, getAttemptId, type InFlightAttempts } from './advance.ts';
import { createTaskCallbacks, type TaskCallbacks } from './callbacks.ts';
import { InvalidDefinitionError } from './errors.ts';
import { type EvaluationEnvironment, isOverdue } from './evaluate.ts';
import { type Execution, markFailed } from './execution.ts';
import { isTooLarge, maxPayloadBytes, parseJson, stringifyJson } from './json.ts';
import type { EngineOptions } from './options.ts';
import { formatTimestamp } from './timestamp.ts';

/** Starts, advances and stops state machine executions. */
export interface Engine extends TaskCallbacks {
  /**
   * Starts an execution. Idempotent in the same way as StartExecution.
   *
   * @returns `running-same` if one with this name and input is running, or `exists` if the name is otherwise in use.
   * @throws RangeError for an unknown state machine, an invalid name or input over 256 KiB.
   * @throws TypeError if the input cannot be serialized.
   */
  start(machine: string, name: string, input: unknown): 'started' | 'running-same' | 'exists';
  /** Lists the IDs of executions that can advance now, oldest first. The default limit is 100. */
  due(limit?: number): string[];
  /** Runs and persists one transition. Does nothing if the execution is not due or its task is in flight. */
  advance(id: string): Promise<void>;
  describe(id: string): Execution | undefined;
  /** Aborts an execution. Returns false if it is not running. */
  stop(id: string, error: string, cause: string): boolean;
}

/** The naming rule of StartExecution. It excludes `:`, which is the separator in execution IDs. */
const namePattern = /^[^\s<>{}[\]?*"#%\\^|~`$&,;:/\p{Cc}\p{Cn}\p{Cs}]{1,80}$/u;

/**
 * Creates an interpreter for a set of state machines.
 *
 * @throws InvalidDefinitionError if a state machine refers to an unknown task.
 */
export function createEngine(options: EngineOptions): Engine {
  validateMachines(options);
  const { executions, machines, clock, random } = options;
  const inFlight: InFlightAttempts = new Map();
  const getEnvironment = (): EvaluationEnvironment => ({ now: formatTimestamp(Date.parse(clock.now())), random });

  return {
    ...createTaskCallbacks(options, getEnvironment),
    advance: createAdvance(options, inFlight, getEnvironment),
    start(machine, name, input) {
      const startAt = Object.hasOwn(machines, machine) ? machines[machine]?.startAt : undefined;
      if (startAt === undefined) {
        throw new RangeError(`Unknown state machine ${machine}; expected one of ${Object.keys(machines).join(', ')}.`);
      }
      if (!namePattern.test(name))
        throw new RangeError(`Invalid execution name ${JSON.stringify(name)}: use 1 to 80 letters, digits, - or _.`);
      const text = stringifyJson(input);
      if (isTooLarge(text))
        throw new RangeError(`The execution input exceeds ${maxPayloadBytes} bytes. Pass a reference instead.`);
      const row = createInitialRow(machine, name, startAt, text, getEnvironment().now);
      if (executions.create(row)) return 'started';
      const existing = executions.get(row.id);
      const isSameInput =
        existing?.status === 'running' && isDeepStrictEqual(parseJson(existing.executionInput), parseJson(text));
      return isSameInput ? 'running-same' : 'exists';
    },
    due(limit = 100) {
      const { now } = getEnvironment();
      const called = new Map([...inFlight.values()].map((row) => [row.id, row]));
      // The store also returns in-flight rows. Fetch extra rows so that these cannot fill the page.
      return executions
        .due(now, limit + inFlight.size)
        .filter((id) => {
          const call = called.get(id);
          if (call === undefined) return true;
          // Only a callback or a timeout can end an attempt while its handler runs. Reading every row would be slow.
          if (call.token === undefined && !isOverdue(call, now)) return false;
          const row = executions.get(id);
          return row === undefined || isOverdue(row, now) || !inFlight.has(getAttemptId(row));
        })
        .slice(0, limit);
    },
    describe: (id) => executions.get(id),
    stop(id, error, cause) {
      for (;;) {
        const row = executions.get(id);
        if (row?.status !== 'running') return false;
        if (executions.save(markFailed(row, error, cause, getEnvironment().now, 'aborted'))) return true;
      }
    },
  };
}

function createInitialRow(machine: string, name: string, state: string, input: string, now: string): Execution {
  return {
    id: `${machine}:${name}`,
    machine,
    name,
    revision: 1,
    status: 'running',
    startedAt: now,
    state,
    enteredAt: now,
    input,
    executionInput: input,
    phase: 'ready',
    retries: [],
  };
}

function validateMachines({ machines, tasks }: EngineOptions): void {
  for (const [name, machine] of Object.entries(machines))
    for (const [state, { task }] of machine.states)
      if (task !== undefined && !Object.hasOwn(tasks, task.functionName))
        throw new InvalidDefinitionError(`State ${state} of ${name} calls the unknown task ${task.functionName}.`);
}
