import * as z from 'zod';

const Revision = z.strictObject({ number: z.int(), replicaSet: z.string() });

/**
 * The contract between analyzers and actions: an analyzer reports these facts and an action reads them. Every value
 * must be stable while the problem persists.
 */
export const causeFactSchemas = {
  'pod.memory-limit-exceeded': z.strictObject({
    container: z.string(),
    memoryLimit: z.string(),
    /** The container's higher limit in the latest healthy revision. */
    lastGoodLimit: z.string().optional(),
  }),
  'pod.image-not-found': z.strictObject({
    container: z.string(),
    image: z.string(),
    /** The container's image in the latest healthy revision. */
    lastGoodImage: z.string().optional(),
    /** The revision that used `lastGoodImage`. */
    lastGood: Revision.optional(),
  }),
  'pod.variable-missing': z.strictObject({
    container: z.string(),
    variable: z.string(),
    /** The latest healthy revision that defined the variable. */
    lastGood: Revision.optional(),
  }),
  'pod.probe-wrong-port': z.strictObject({
    container: z.string(),
    probe: z.enum(['readinessProbe', 'livenessProbe', 'startupProbe']),
    handler: z.enum(['httpGet', 'tcpSocket', 'grpc']),
    port: z.union([z.int(), z.string()]),
    expectedPort: z.union([z.int(), z.string()]),
  }),
  'workload.bad-revision': z.strictObject({
    revision: z.int(),
    symptom: z.string(),
    lastGood: Revision,
  }),
} as const;
/** The id of a cause that has a fact schema. */
export type CauseId = keyof typeof causeFactSchemas;
/** The facts reported for cause `C`. */
export type CauseFacts<C extends CauseId> = z.infer<(typeof causeFactSchemas)[C]>;
