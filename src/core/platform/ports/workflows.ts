import type { Json } from '../../../contracts/common/json.ts';

/** A queue with at-least-once, unordered delivery. A message is durable once `send` resolves. */
export interface Queue {
  send(body: string, options?: { delaySeconds: number }): Promise<void>;
}

/** Starts, resumes and inspects state machine executions. */
export interface Workflows {
  /** Idempotent by name: does nothing if an execution with this name is running or has ended. */
  start(machine: 'investigation' | 'remediation', name: string, input: Json): Promise<'started' | 'exists'>;
  succeed(token: string, output: Json): Promise<'accepted' | 'gone'>;
  status(machine: 'investigation' | 'remediation', name: string): Promise<'running' | 'ended' | 'unknown'>;
}
