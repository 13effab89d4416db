import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';

/** What the measurements say about a release. Only `worse` raises an alert. */
export const ReleaseVerdict = z.enum(['pending', 'healthy', 'worse', 'not_measured']);
export type ReleaseVerdict = z.infer<typeof ReleaseVerdict>;
nameSchema({ ReleaseVerdict }, 'What the measurements say about a release.');

/** The verdict on a release that a change is part of. */
export const ChangeVerdict = z.strictObject({
  /** The ID of the release. */
  release: z.string(),
  /** What was released. It is in the namespace of the change. */
  resource: z.strictObject({ kind: z.string(), name: z.string() }),
  verdict: ReleaseVerdict,
  /** When the alert about a release that was `worse` resolved. */
  resolvedAt: Instant.optional(),
});
export type ChangeVerdict = z.infer<typeof ChangeVerdict>;
nameSchema({ ChangeVerdict }, 'The verdict on a release that a change is part of.');
