import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';
import { KubeObject } from '../kubernetes/core.ts';
import { commandActionId } from '../remediation/command.ts';
import { listCalls, patchActionId, sequenceActionId } from '../remediation/sequence.ts';
import { FieldDiff, FieldPath } from './change.ts';
import { Commit } from './commits.ts';

/** The ids of the actions that undo a recorded change. */
export const revertActionIds = { revert: 'change.revert', recreate: 'change.recreate' } as const;

/** The action of a plan that undoes one of Mendgate's own. It is not in the catalog. */
export const undoActionId = 'fix.undo';

/** Whether an action undoes a recorded change. That may have been deliberate, so its plan needs approval or a declaration. */
export const isRevertAction = (id: string): boolean =>
  id === revertActionIds.revert || id === revertActionIds.recreate || id === undoActionId;

/** Whether a call undoes a recorded change, in any of its steps. */
export const includesRevert = (call: { id: string; params: Record<string, unknown> }): boolean =>
  listCalls(call).some(({ id }) => isRevertAction(id));

/** Whether an action's parameters can write any field, so that no user, runbook or API caller may supply them. */
export const hasRawParams = (id: string): boolean =>
  isRevertAction(id) || [patchActionId, sequenceActionId, commandActionId].includes(id);

/** Whether an action returns objects to a state that they have had. */
export const restoresHistory = (id: string): boolean => id === 'workload.roll-back' || isRevertAction(id);

/** What a release did to one object: it edited `fields`, deleted `manifest` or, with neither, created it. */
export const ReleasePart = z.strictObject({
  object: Resource,
  fields: z.array(FieldDiff).min(1).max(500).optional(),
  manifest: KubeObject.optional(),
});
export type ReleasePart = z.infer<typeof ReleasePart>;

/** Lists the objects that a call restores besides its target. */
export const listOtherParts = ({ id, params }: { id: string; params: Record<string, unknown> }): ReleasePart[] =>
  (isRevertAction(id) && z.array(ReleasePart).safeParse(params.others).data) || [];

/** The annotation in which an author says why an object was changed. */
export const changeCause = 'kubernetes.io/change-cause';

/** The annotation with which a team marks one change as intended. Its value is the reason. */
export const intendedAnnotation = 'mendgate.io/intended';

/** A sign that a change did what its author wanted. `message` is a clause. */
export const Intent = z.strictObject({ message: z.string(), advisesAgainstRevert: z.boolean() });
export type Intent = z.infer<typeof Intent>;

/** A field that the errors name, or that refers to something missing. For a file, `lines` are those at fault. */
export const BlamedField = z.strictObject({ path: FieldPath, lines: z.string().optional() });
export type BlamedField = z.infer<typeof BlamedField>;

const maxBlamedLength = 500;

/** Identifies a changed field without its values. */
export const toBlamedField = ({ path, context, before = '', after = '' }: FieldDiff): BlamedField => ({
  path,
  ...(context && { lines: `${after}${before}`.slice(0, maxBlamedLength) }),
});

/** The change that a plan reverses. All of its text is untrusted. */
export const ReversedChange = z.strictObject({
  by: z.string().optional(),
  at: Instant.optional(),
  revision: z.string().optional(),
  /** The CloudFormation stack whose update it is. */
  stack: z.string().optional(),
  /** What its author stated in an annotation or a comment, unless it is known to be about an earlier change. */
  reason: z.string().optional(),
  /** Its newest commits, with their authors and messages. They are shown to the approver, and decide nothing. */
  commits: z.array(Commit).min(1).optional(),
  intent: Intent.optional(),
  blamedFields: z.array(BlamedField).optional(),
  /** Set if the plan only restores values from before the change, although its action is not a revert. */
  isRevert: z.literal(true).optional(),
  /** A clause for each part of the release that the plan leaves in place. */
  omitted: z.array(z.string()).optional(),
  /** Set if the plan undoes all of a release, and the history has no later one by the same tool. */
  isLatestRelease: z.literal(true).optional(),
  /** The command that undoes the release in Git, so that the next deployment does not repeat it. */
  command: z.string().optional(),
  /** The commit that Argo CD or Flux applied, if the plan undoes the whole release. */
  commit: z.string().optional(),
  /** The later commits that changed the same fields, oldest first. */
  laterCommits: z.array(z.string()).optional(),
});
export type ReversedChange = z.infer<typeof ReversedChange>;
