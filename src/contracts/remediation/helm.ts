import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** A value on Helm's command line. The name and the value are escaped as `--set` needs it. */
export const HelmParameter = z.object({ name: z.string(), value: z.string(), forceString: z.boolean().optional() });
export type HelmParameter = z.infer<typeof HelmParameter>;

/** One version of a published chart, or a directory in a commit of a connected repository. */
export const HelmChart = z.union([
  z.strictObject({ repository: z.string(), name: z.string(), version: z.string() }),
  z.strictObject({ repository: z.string(), commit: z.string(), path: z.string() }),
]);
export type HelmChart = z.infer<typeof HelmChart>;

/** A change to a Helm release, which only a user can make. */
export const HelmChange = z.strictObject({
  release: z.string(),
  namespace: z.string(),
  /** Sets these values and keeps the others. Without it, the release is rolled back. */
  upgrade: z.strictObject({ chart: HelmChart, parameters: z.array(HelmParameter).min(1) }).optional(),
  /** A rollback changes nothing if the release has got other manifests after this time. */
  unchangedSince: Instant.optional(),
});
export type HelmChange = z.infer<typeof HelmChange>;
