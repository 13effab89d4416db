import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { Instant } from '../common/time.ts';

/** An investigation's place among those that use the model or wait for it. It expires at `until` unless it is renewed. */
export const LlmTurn = z.strictObject({
  incident: z.string(),
  severity: Severity.optional(),
  openedAt: Instant,
  until: Instant,
});
export type LlmTurn = z.infer<typeof LlmTurn>;

/** A tenant's investigations that use the model, and the next ones in the order in which they will start. */
export const LlmTurns = z.strictObject({ running: z.array(LlmTurn), waiting: z.array(LlmTurn) });
export type LlmTurns = z.infer<typeof LlmTurns>;
