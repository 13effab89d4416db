import type { Execution } from './execution.ts';
import { type Json, parseJson } from './json.ts';
import type { ReferencePath } from './reference-path.ts';

/**
 * Supported fields of `$$`.
 *
 * @see AWS, "Accessing execution data from the Context object".
 */
const contextFields: Record<string, readonly string[]> = {
  Execution: ['Id', 'Input', 'Name', 'StartTime'],
  State: ['EnteredTime', 'Name', 'RetryCount'],
  StateMachine: ['Id', 'Name'],
  Task: ['Token'],
};

/** Step Functions omits the fraction of a time whose millisecond is zero. */
const omitZeroFraction = (time: string): string => time.replace(/\.000Z$/, 'Z');

/** Builds the context object (`$$`) for the current state. */
export function buildContextObject(row: Execution): Json {
  const [StartTime, EnteredTime] = [omitZeroFraction(row.startedAt), omitZeroFraction(row.enteredAt)];
  return {
    Execution: { Id: row.id, Input: parseJson(row.executionInput), Name: row.name, StartTime },
    State: { EnteredTime, Name: row.state, RetryCount: row.retries.reduce((sum, n) => sum + n, 0) },
    StateMachine: { Id: row.machine, Name: row.machine },
    ...(row.token === undefined ? {} : { Task: { Token: row.token } }),
  };
}

/** Whether a path reads from `$$.Task`. */
export function readsTaskToken(path: ReferencePath): boolean {
  return path.context && path.steps[0] === 'Task';
}

/** Returns an error message if a `$$` path can never resolve. */
export function validateContextPath(path: ReferencePath, hasTaskToken: boolean): string | undefined {
  if (!path.context) return undefined;
  const [group, field] = path.steps;
  if (group === undefined) return undefined;
  const fields = typeof group === 'string' && Object.hasOwn(contextFields, group) ? contextFields[group] : undefined;
  if (fields === undefined)
    return `${path.text}: the context object supports only ${Object.keys(contextFields).join(', ')}`;
  if (field !== undefined && !fields.includes(String(field))) {
    return `${path.text}: $$.${group} supports only ${fields.join(', ')}`;
  }
  if (group === 'Task' && !hasTaskToken) {
    return `${path.text}: the task token is available only in the Parameters of a .waitForTaskToken task`;
  }
  return undefined;
}
