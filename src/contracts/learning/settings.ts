import * as z from 'zod';

const Fraction = z.number().min(0).max(1);

/** How outcomes are weighted and reflected on. */
export const LearningSettings = z.strictObject({
  /** An outcome loses half of its weight in this time. */
  halfLifeDays: z.number().min(1).max(3650),
  reflection: z.strictObject({
    /** Whether a reflection has up to one, three or five insights. */
    depth: z.enum(['shallow', 'medium', 'deep']),
    /** Whether an LLM also reflects on a fix that worked. Otherwise it is asked only about one that failed. */
    afterSuccess: z.boolean().optional(),
  }),
  suggestAutonomy: z.strictObject({
    /** Autonomy is suggested for a fix when the lower bound of its success rate reaches this. */
    successRate: z.number().min(0.1).max(0.999),
    /** The one-sided confidence level of that bound. */
    confidenceLevel: z.number().min(0.5).max(0.9999),
  }),
});
export type LearningSettings = z.infer<typeof LearningSettings>;

/** `assistant` only drafts plans. `supervised` asks for approval. `autonomous` runs known fixes without it. */
export const OperatingMode = z.enum(['assistant', 'supervised', 'autonomous']);
export type OperatingMode = z.infer<typeof OperatingMode>;

const Name = z.string().min(1).max(300);
/** Matches the resources that have all of the given values. */
export const ResourceMatcher = z.strictObject({
  cluster: Name.optional(),
  namespace: Name.optional(),
  name: Name.optional(),
});
export type ResourceMatcher = z.infer<typeof ResourceMatcher>;

/** When a plan may run without a human. */
export const AutonomySettings = z.strictObject({
  mode: OperatingMode,
  /** The first match replaces `mode`. */
  overrides: z.array(ResourceMatcher.extend({ mode: OperatingMode })).max(500),
  /** A plan below this confidence always needs approval. */
  minConfidence: Fraction,
  /** In autonomous mode, a fix is known once it has worked this often in its last 50 results for the cause, in the same place. */
  minSuccesses: z.int().min(0).max(50),
});
export type AutonomySettings = z.infer<typeof AutonomySettings>;
