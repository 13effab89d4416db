import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';
import { KubeObject } from '../kubernetes/core.ts';
import { FieldDiff } from './change.ts';

/** A change that may have caused a failure, with what it takes to undo it: `fields` or a deleted object's `manifest`. */
export const Suspect = z.strictObject({
  object: Resource,
  /** The probability that undoing it ends the failure. */
  confidence: z.number().min(0).max(1),
  at: Instant.optional(),
  by: z.string().optional(),
  fields: z.array(FieldDiff).min(1).optional(),
  manifest: KubeObject.optional(),
  /** Set if a rollback of the workload would undo these fields and no others. */
  isWholeRelease: z.boolean().optional(),
});
export type Suspect = z.infer<typeof Suspect>;

/** From this confidence on, a suspect is named as the cause, and undoing it is the first fix. */
export const likelySuspect = 0.4;
