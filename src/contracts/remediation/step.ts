import * as z from 'zod';
import { AwsChange } from '../aws/changes.ts';
import { FieldDiff } from '../changes/change.ts';
import { Json, PatchOp } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { ConnectionInfo, ConnectorRequest } from '../connectors/request.ts';
import { PlannedPullRequest, RenderedEffect, SourceChange } from '../gitops/source.ts';
import { isKnownKind } from '../kubernetes/any-kind.ts';
import { ObjectRef } from '../kubernetes/core.ts';
import { RunbookStep } from '../runbooks/definition.ts';
import { Command } from './command.ts';
import { HelmChange } from './helm.ts';
import { isRestored, ValueSource, ValueSources } from './value-source.ts';

/** The fields that every type of step has. */
const StepBase = z.strictObject({
  /** What the step does, as an instruction: "Cordon node worker-1". */
  title: z.string(),
  /** Set if a user runs the step, with their own credentials. `reason` completes "Mendgate does not run it, because". */
  byUser: z.strictObject({ reason: z.string() }).optional(),
  /** The resource that the step acts on. It is locked unless the step is read-only. */
  ref: Resource,
  /**
   * A `lossy` step has a rollback, but can lose data that the rollback does not bring back. A `restart` replaces
   * processes and changes no setting, so it neither has nor needs a rollback.
   */
  effect: z.enum(['read_only', 'restart', 'reversible', 'lossy', 'irreversible']),
  /** Where the step's values come from. */
  source: ValueSource,
  /** The sources of the fields whose values come from elsewhere, by field ID. */
  fieldSources: ValueSources.optional(),
  /** Whether the step is safe to repeat after a crash or lost response. If not, a human is asked what happened. */
  idempotent: z.boolean(),
  /** How long the step may stay pending, up to 14 days. Defaults to the `executionTimeoutSeconds` setting. */
  timeoutSeconds: z.int().min(1).max(1_209_600).optional(),
  /** If set, the verdict "Worse" offers the rollback to a human instead of starting it. */
  confirmRollback: z.boolean().optional(),
  /** Set on a restart that loads an earlier step's change. It is rolled back after that change, to load the old value. */
  rollBackLast: z.boolean().optional(),
  /** Set if the step is no part of the plan's own fix, and undoes this earlier proposal, which did not help. */
  undoes: z.string().optional(),
  /** Set if the step is a stopgap of a runbook: when to take it back, or the cause that remains. */
  temporary: z.string().optional(),
});

/** Unlike a `FieldDiff`, it has the JSON Pointer that is sent in a patch, which selects a list element by its position. */
export const FieldChange = z.strictObject({ path: z.string(), before: Json.optional(), after: Json.optional() });
export type FieldChange = z.infer<typeof FieldChange>;
nameSchema({ FieldChange }, 'The old and new value of a field. An omitted value means that the field does not exist.');

/** Patches an object. `patch` tests the UID and each changed field, so it never overwrites a concurrent edit. */
export const PatchStep = StepBase.extend({
  type: z.literal('kubernetes.patch'),
  ref: ObjectRef,
  uid: z.string(),
  changes: z.array(FieldChange).min(1),
  patch: z.array(PatchOp).min(1),
  inverse: z.array(PatchOp).min(1),
  /** If set, the rollback also deletes the unready pods of the failed revision. */
  rollBackPods: z.boolean().optional(),
  /** Set if a field cannot be changed in place. A user then deletes the object, and creates it again with the patch. */
  isReplacement: z.literal(true).optional(),
  /** The field manager that deploys the object with server-side apply. Mendgate then gives up the patched fields. */
  appliedBy: z.string().optional(),
  /** Set if the patch puts some fields in place of others, so that `appliedBy` must be able to remove them. */
  isSwap: z.literal(true).optional(),
});
export type PatchStep = z.infer<typeof PatchStep>;

/** Creates an object with a fixed name. The rollback deletes it. */
export const CreateStep = StepBase.extend({
  type: z.literal('kubernetes.create'),
  ref: ObjectRef,
  manifest: z.record(z.string(), Json),
});
export type CreateStep = z.infer<typeof CreateStep>;

/** Deletes the object with this UID and waits until it is gone. The rollback creates it again, if it has a `manifest`. */
export const DeleteStep = StepBase.extend({
  type: z.literal('kubernetes.delete'),
  ref: ObjectRef,
  uid: z.string(),
  /** If set, an object whose content has another hash is kept. */
  contentHash: z.string().optional(),
  /** What creates the object again. An object that no longer matches it is kept. */
  manifest: z.record(z.string(), Json).optional(),
  /** The visible objects that are deleted with it. The replacement of a pod or Job, and an undo, have no list. */
  dependents: z.array(Resource).optional(),
  /** Set if a user removes a pod without waiting for its kubelet. */
  isForced: z.literal(true).optional(),
});
export type DeleteStep = z.infer<typeof DeleteStep>;

/** Evicts pods, respecting PodDisruptionBudgets, and waits until they are gone. `ref` is their node or workload. */
export const EvictStep = StepBase.extend({
  type: z.literal('kubernetes.evict'),
  ref: ObjectRef,
  pods: z
    .array(z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string() }))
    .min(1)
    .max(500),
});
export type EvictStep = z.infer<typeof EvictStep>;

/** Changes an object at its source, which is Git or a Helm release, and waits until the change reaches the cluster. */
export const GitStep = StepBase.extend({
  type: z.literal('git.change'),
  ref: ObjectRef,
  /** The tool that deploys the object, such as `Argo CD (shop)`. */
  manager: z.string(),
  /** The direct write with the same effect. It is only dry-run. */
  equivalent: z.discriminatedUnion('type', [PatchStep, CreateStep]),
  /** Empty if only generated fields change. A deleted object has one change, whose path is empty. */
  changes: z.array(SourceChange),
  /** The position of the earlier step whose commit makes these changes too. That step waits for them. */
  committedBy: z.int().min(0).optional(),
  /** The restart that the sync is expected to make unnecessary. Planning makes it a step if that is not so. */
  restart: PatchStep.optional(),
  /** What the edit of the pull request, or the suggested one, changes in the rendering besides the planned fields. */
  effects: z.array(RenderedEffect).optional(),
  /** The unified diff of that edit, with secrets hidden. The executor commits no other lines. */
  fileDiff: z.string().optional(),
  /** Set if a user makes the change with Helm, and not in Git. */
  helm: HelmChange.optional(),
  /** Without one, a user commits `patch`. */
  pullRequest: PlannedPullRequest.optional(),
  /** The change as a strategic merge patch or a manifest, in YAML. Secret values are masked. */
  patch: z.string().optional(),
});
export type GitStep = z.infer<typeof GitStep>;

/** Whether a Git step has nothing to commit. It is in the plan so that its object is checked, locked and verified. */
export const isImpliedStep = (step: PlanStep | undefined): boolean =>
  step?.type === 'git.change' && (step.changes.length === 0 || step.committedBy !== undefined);

/** Returns the step that a Git change stands for in the cluster, and any other step unchanged. */
export const unwrapGitStep = (step: PlanStep): Exclude<PlanStep, GitStep> =>
  step.type === 'git.change' ? step.equivalent : step;

/** Whether a step changes a Kubernetes cluster, directly or through Git. */
export const targetsCluster = ({ type }: PlanStep): boolean => type.startsWith('kubernetes.') || type === 'git.change';

/** Lists a plan's patches, whether it applies them directly or through Git. */
export const listPatches = ({ steps }: { steps: readonly PlanStep[] }): PatchStep[] =>
  steps.map(unwrapGitStep).filter((step) => step.type === 'kubernetes.patch');

/** Lists the steps of a plan's own fix, without those that undo an earlier one. */
export const listOwnSteps = ({ steps }: { steps: readonly PlanStep[] }): PlanStep[] =>
  steps.filter(({ undoes }) => undoes === undefined);

/** Whether a step creates its object, directly or through Git. */
export const createsObject = (step: PlanStep): step is CreateStep | (GitStep & { equivalent: CreateStep }) =>
  unwrapGitStep(step).type === 'kubernetes.create';

/** Whether the object that a step or its rollback creates has existed before, so that a source may declare it. */
export const isRecreation = ({ type, source }: CreateStep | DeleteStep): boolean =>
  type === 'kubernetes.delete' || isRestored(source);

/** A step that changes a Kubernetes cluster. */
export type KubernetesStep = PatchStep | CreateStep | DeleteStep | EvictStep;

/** Makes one change to the AWS resource that has this ARN and UID. */
export const AwsStep = StepBase.extend({
  type: z.literal('aws.change'),
  arn: z.string(),
  uid: z.string().optional(),
  change: AwsChange,
  /** The present values that the action `repeats` in its request. Only a user's command takes them from here. */
  present: z.record(z.string(), Json).optional(),
  /** What follows from the change, such as the images and roles of a task definition. `before` is the present value. */
  details: z.array(FieldDiff).optional(),
});
export type AwsStep = z.infer<typeof AwsStep>;

/** Changes the container with this ID. `startedAt` is its last start when the plan was made. Limits are in bytes. */
export const DockerStep = StepBase.extend({
  type: z.literal('docker.change'),
  container: z.string(),
  change: z.discriminatedUnion('action', [
    z.strictObject({ action: z.enum(['start', 'restart']), startedAt: z.string() }),
    z.strictObject({ action: z.literal('set-memory'), before: z.number(), after: z.number() }),
  ]),
});
export type DockerStep = z.infer<typeof DockerStep>;

/** A command of a runbook or, without a connection, a pause for a human. Its expressions are resolved when it runs. */
export const RunbookPlanStep = StepBase.extend({
  type: z.literal('runbook.step'),
  definition: RunbookStep,
  /** The command with the values that are known in advance. */
  preview: z.string(),
  connection: ConnectionInfo.optional(),
  rollbackConnection: ConnectionInfo.optional(),
  /** The redacted requests, for a user's command. Absent if they, or the step's condition, need the output of a step. */
  request: ConnectorRequest.optional(),
  rollbackRequest: ConnectorRequest.optional(),
});
export type RunbookPlanStep = z.infer<typeof RunbookPlanStep>;

/** Opens the pull request that keeps the live changes of a plan, and does not wait for its merge. The rollback closes it. */
export const KeepStep = StepBase.extend({
  type: z.literal('git.keep'),
  pullRequest: PlannedPullRequest,
  fileDiff: z.string(),
  effects: GitStep.shape.effects,
});
export type KeepStep = z.infer<typeof KeepStep>;

const after = z.enum(['recovered', 'escalated']);

/** A step that runs at most once, when the plan's incident gets this status. It takes no lock. */
export const FinalStep = z.discriminatedUnion('type', [RunbookPlanStep.extend({ after }), KeepStep.extend({ after })]);
export type FinalStep = z.infer<typeof FinalStep>;

/**
 * A change or a read that no typed action can express. Its `source` says who wrote it, and `ref` is what it is about.
 * Without a `command`, it stands for something that a user has done and described in the `title`.
 */
export const CommandStep = StepBase.extend({
  type: z.literal('command'),
  command: Command.optional(),
  /** Only a user runs it. */
  undo: Command.optional(),
  /** Set if kubectl edits `ref`, which this field manager deploys with server-side apply. */
  appliedBy: z.string().optional(),
  /** What can be lost, in the words of its author. */
  loss: z.string().optional(),
  /** What the command guard has noticed in the command, as sentences that do not quote it. */
  cautions: z.array(z.string()).optional(),
});
export type CommandStep = z.infer<typeof CommandStep>;

/** One step of a plan. `type` selects its executor. */
export const PlanStep = z.discriminatedUnion('type', [
  PatchStep,
  GitStep,
  KeepStep,
  CreateStep,
  DeleteStep,
  EvictStep,
  AwsStep,
  DockerStep,
  RunbookPlanStep,
  CommandStep,
]);
export type PlanStep = z.infer<typeof PlanStep>;
nameSchema({ PlanStep }, 'One step of a plan. Secret values are redacted.');

/** The steps that a request asks a user to run or to undo, by their positions in the plan and in the order to do so. */
export const UserSteps = z.strictObject({
  direction: z.enum(['forward', 'rollback']),
  positions: z.array(z.int().min(0)).min(1),
  /** Set if the steps change nothing, and only their output is wanted. */
  isRead: z.literal(true).exactOptional(),
});
export type UserSteps = z.infer<typeof UserSteps>;

/** Whether a user runs a step. */
export const isUserStep = (step: PlanStep | undefined): boolean => step?.byUser !== undefined;

/**
 * Whether a user runs the undo of a step. Nobody has confirmed the text of a command's undo, whoever ran the command. An
 * operator may destroy data when its custom resource is deleted again, and token Secrets go with their ServiceAccount.
 */
export const isUndoneByUser = (step: PlanStep): boolean =>
  isUserStep(step) ||
  step.type === 'command' ||
  (step.type === 'kubernetes.create' && (!isKnownKind(step.ref.kind) || step.ref.kind === 'ServiceAccount'));

/** Whether a user runs every step of a plan. It then needs no approval, because the user's credentials authorize it. */
export const isSuggested = (plan: {
  steps: readonly PlanStep[];
  finalSteps?: readonly PlanStep[] | undefined;
}): boolean => plan.steps.length > 0 && [...plan.steps, ...(plan.finalSteps ?? [])].every(isUserStep);

/** Whether every step of a plan is a command, so that it has no diff. */
export const hasOnlyCommands = ({ steps }: { steps: readonly PlanStep[] }): boolean =>
  steps.length > 0 && steps.every(({ type }) => type === 'command');

/** Whether a plan only asks for what commands print. It is no fix, so it gets no verdict and uses up no attempt. */
export const isReadPlan = ({ steps }: { steps: readonly PlanStep[] }): boolean =>
  hasOnlyCommands({ steps }) && steps.every(({ effect }) => effect === 'read_only');

/** Leaves a step to a user. A step that is already a user's keeps its reason. */
export const leaveToUser = <Step extends Pick<PlanStep, 'byUser'>>(step: Step, reason: string): Step => ({
  ...step,
  byUser: step.byUser ?? { reason },
});

/** Small values that a step records, such as the URL of a pull request. They are shown to users. */
export const StepOutput = z.record(z.string(), Json);
export type StepOutput = z.infer<typeof StepOutput>;

/** Returns the user who has reported running the steps of some operations, if one has. */
export const findRunner = (operations: readonly { output: StepOutput }[]): string | undefined =>
  operations.map(({ output }) => output.ranBy).findLast((user) => typeof user === 'string');

/** Whether a step makes a lasting change that cannot be rolled back. */
export const isIrreversible = ({ effect }: PlanStep): boolean => effect === 'irreversible';

/** Whether Mendgate can give the fields of a step their earlier values. */
export const hasRollback = ({ effect }: Pick<PlanStep, 'effect'>): boolean =>
  effect === 'reversible' || effect === 'lossy';

/** Whether a step changes something that stays in effect after the step has run. */
export const hasLastingEffect = ({ effect }: Pick<PlanStep, 'effect'>): boolean =>
  effect !== 'read_only' && effect !== 'restart';

/** Whether a plan restarts something, and has no step that could be rolled back. */
export const isRestartPlan = ({ steps }: { steps: readonly PlanStep[] }): boolean =>
  steps.some(({ effect }) => effect === 'restart') && !steps.some(hasRollback);

/** Lists the steps with their positions, in the order in which they are rolled back. */
export const listRollbackOrder = (steps: readonly PlanStep[]): [index: number, step: PlanStep][] =>
  [...steps.entries()].reverse().sort(([, a], [, b]) => Number(a.rollBackLast ?? 0) - Number(b.rollBackLast ?? 0));

/** Returns the address of a step's pull request, if it has one. */
export const getPullRequestUrl = ({ pullRequest }: StepOutput): string | undefined =>
  typeof pullRequest === 'string' && /^https?:\/\//.test(pullRequest) ? pullRequest : undefined;
