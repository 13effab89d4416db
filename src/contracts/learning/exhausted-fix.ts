import * as z from 'zod';
import { Target } from '../remediation/plan.ts';

/** A field that was changed again and again for one cause on one object, without success. */
export const ExhaustedFix = z.strictObject({
  cause: z.string(),
  object: Target,
  path: z.string(),
  /** The action that changed it. */
  action: z.string(),
  /** In the order of the attempts. */
  values: z.array(z.string()),
});
export type ExhaustedFix = z.infer<typeof ExhaustedFix>;
