import type { Execution } from './execution.ts';
import { type Json, parseJson } from './json.ts';

/** Step Functions omits the fraction of a time whose millisecond is zero. */
const omitZeroFraction = (time: string): string => time.replace(/\.000Z$/, 'Z');

/**
 * Builds the context object (`$$`) for the current state.
 *
 * @see AWS, "Accessing execution data from the Context object".
 */
export function buildContextObject(row: Execution): Json {
  const [StartTime, EnteredTime] = [omitZeroFraction(row.startedAt), omitZeroFraction(row.enteredAt)];
  return {
    Execution: { Id: row.id, Input: parseJson(row.executionInput), Name: row.name, StartTime },
    State: { EnteredTime, Name: row.state, RetryCount: row.retries.reduce((sum, n) => sum + n, 0) },
    StateMachine: { Id: row.machine, Name: row.machine },
    ...(row.token === undefined ? {} : { Task: { Token: row.token } }),
  };
}
