import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';
import { BlamedField, Intent, ReleasePart, ReversedChange } from './revert.ts';

/**
 * What links a change to a failure, other than being recent and nearby.
 *
 * - `dangling`: it removed something that is still referred to, or refers to something that does not exist.
 * - `named`: the errors contain its new value, or the name of its setting.
 * - `failing`: what it changed fails, or its callers say so, and it has not worked since.
 * - `routing`: it decides where requests go. Requests that do not arrive leave no errors.
 * - `onset`: the failure began at the moment when it took effect. That is too little to blame it, so its revert is an option.
 */
export const BlameReason = z.enum(['dangling', 'named', 'failing', 'routing', 'onset']);
export type BlameReason = z.infer<typeof BlameReason>;

/**
 * A release that may have caused a failure, with what it takes to undo it. `object` is the part that fits the failure
 * best, and `others` are the parts that were applied with it.
 */
export const Suspect = z.strictObject({
  ...ReleasePart.shape,
  others: z.array(ReleasePart).min(1).optional(),
  /** The probability that undoing it ends the failure. */
  confidence: z.number().min(0).max(1),
  /** Without one, it is only context. */
  reason: BlameReason.optional(),
  /** Absent if the evidence points only to the release as a whole. */
  blamedFields: z.array(BlamedField).optional(),
  at: Instant.optional(),
  by: z.string().optional(),
  /** The Helm, Argo CD or Flux revision, for display. */
  revision: z.string().optional(),
  /** The CloudFormation stack whose update it is. */
  stack: z.string().optional(),
  /** Set if the same tool has made a later release in the namespace. */
  hasSuccessor: z.literal(true).optional(),
  commit: z.string().optional(),
  /** The later commits that changed the same fields, oldest first. */
  laterCommits: z.array(z.string()).optional(),
  /** A clause for each part of the release that undoing it leaves in place. */
  omitted: z.array(z.string()).min(1).optional(),
  /** Set if it worked for a while before the failure began. */
  wasHealthyAfter: z.literal(true).optional(),
  /** Set if it only stopped a workload, and its author said why. */
  stopReason: z.string().optional(),
  /** Added by planning, while the evidence still has the logs that show it. */
  intent: Intent.optional(),
  /** Added by planning: the reason that its author gave in an annotation or a comment. */
  statedReason: z.string().optional(),
  /** Added by planning: the other texts that were added together with it. */
  furtherReasons: z.array(z.string()).min(1).optional(),
  /** Added by planning, for display. */
  commits: ReversedChange.shape.commits,
  /** The objects whose `kubernetes.io/change-cause` is known to be older than this release. */
  objectsWithStaleReason: z.array(Resource).min(1).optional(),
  /** Set if it has taken back the fix of an earlier incident. `stopgap` is the cause which that fix left in place. */
  undidFix: z.strictObject({ incident: z.string(), stopgap: z.string().optional() }).optional(),
  /** Set if this is only the part of an earlier suspect that the errors name. */
  isPartial: z.literal(true).optional(),
});
export type Suspect = z.infer<typeof Suspect>;

/** Identifies a release by the object and time of its suspect. */
export const ReleaseRef = Suspect.pick({ object: true, at: true });
export type ReleaseRef = z.infer<typeof ReleaseRef>;

/** From this confidence on, a suspect is named as the cause and undone. Below it, it is context. */
export const likelySuspect = 0.55;

/** Lists all parts of a suspect. */
export const listParts = ({ object, fields, manifest, others = [] }: Suspect): ReleasePart[] => [
  { object, fields, manifest },
  ...others,
];

/** Lists the suspects of a finding that are named as its cause. */
export const listBlamed = ({ suspects = [] }: { suspects?: Suspect[] | undefined }): Suspect[] =>
  suspects.filter(({ confidence }) => confidence >= likelySuspect);

/** What is `omitted` if only a part of a release is undone. */
export const restOfRelease = 'the rest of the release stays, which makes a state that has never run';
