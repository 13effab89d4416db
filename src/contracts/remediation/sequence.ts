import * as z from 'zod';
import { Json } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { ValueSource } from './value-source.ts';

/** The action that edits any fields of one object. */
export const patchActionId = 'object.patch';
/** The action that deletes one object of any kind. */
export const deleteActionId = 'object.delete';
/** The action that runs other actions in order, as one plan. It is not in the catalog. */
export const sequenceActionId = 'plan.sequence';
/** An approver must be able to follow the whole plan. */
export const maxSequenceLength = 5;

/** One call of a sequence. */
export const SequenceStep = z.object({
  id: z.string(),
  target: Resource,
  params: z.record(z.string(), Json),
  source: ValueSource.default('llm'),
});
export type SequenceStep = z.infer<typeof SequenceStep>;

type Call = { id: string; params: Record<string, unknown>; target?: Resource | undefined };

/** Lists the steps of a sequence. Any other call is its own only step. */
export const listCalls = <T extends Call>(call: T): (T | SequenceStep)[] =>
  call.id === sequenceActionId ? (z.array(SequenceStep).safeParse(call.params.steps).data ?? []) : [call];
