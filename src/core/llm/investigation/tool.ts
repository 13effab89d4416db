import type * as z from 'zod';
import type { Observation } from '../../../contracts/llm/investigation.ts';

/** Something that a model can call. No tool writes to a target. */
export interface AgentTool<Input = unknown> {
  readonly name: string;
  /** Tells the model what the tool returns and when to use it. */
  readonly description: string;
  readonly input: z.ZodType<Input>;
  /** Set if what it reads changes within seconds, so that the same call may be made again. */
  readonly isVolatile?: boolean;
  /** Returns a refused or failed call as a notice, and does not throw. `seen` is what the model has been shown. */
  run(input: Input, seen?: readonly Observation[]): Promise<Omit<Observation, 'id'>>;
}
