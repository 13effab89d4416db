import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { EditQuestion } from '../gitops/suggestion.ts';
import { StatusReason } from '../incidents/status-reason.ts';
import { Citation } from '../knowledge/citation.ts';
import { RunbookRef } from '../runbooks/definition.ts';
import { ActionCall, DryRunResult, Opinion, Plan, Risk } from './plan.ts';
import { PolicyRecord } from './policy.ts';
import { SafetyLevel } from './safety.ts';
import { StepOutput, UserSteps } from './step.ts';
import { listSubmitters, Submitted } from './submission.ts';
import { FollowUp, Schedule } from './timing.ts';

/** The final result of a remediation, or `pending` while it is in progress. */
export const RemediationOutcome = z.enum([
  'pending',
  // The service's work failed before the fix, and succeeds now.
  'recovered',
  // Nothing fails after the fix, but no measure of the service's work confirms a recovery.
  'looks_healthy',
  // Executed and left in place, without evidence of either recovery or failure.
  'unverified',
  // It did not end the incident, and stays in effect.
  'kept',
  // The target was healthy again, but the problem returned with the fix in place.
  'recurred',
  // It only read something, and the investigation continues with the output.
  'read',
  'rolled_back',
  // It was the undo of an earlier fix, and has run. Its verdict is in its reason.
  'undone',
  'rejected',
  'expired',
  'withdrawn',
  'refused',
  'failed',
  'stopped',
]);
export type RemediationOutcome = z.infer<typeof RemediationOutcome>;
nameSchema({ RemediationOutcome }, 'The result of a remediation.');

/** Whether the outcome of a remediation or the status of an incident is "Recovered" or "Looks healthy". */
export const isHealthyAgain = (result: string | undefined): result is 'recovered' | 'looks_healthy' =>
  result === 'recovered' || result === 'looks_healthy';

/** Why a symptom ended. `mitigated`: the cause is still there. `unrelated`: it did not end when the plan took effect. */
export const Recovery = z.enum(['fixed', 'mitigated', 'unrelated']);
export type Recovery = z.infer<typeof Recovery>;

/** How an incident had ended before a user's request reopened it. */
const PreviousEnding = z.strictObject({
  status: z.enum(['recovered', 'looks_healthy', 'escalated', 'closed']),
  reasons: z.array(StatusReason),
  remediations: z.array(z.string()),
  closedAt: Instant.optional(),
  closedAs: z.enum(['resolved', 'false_positive', 'manual']).optional(),
});

/** Where a remediation's plans come from. It decides how the next plan is built, but not how a plan is checked or run. */
export const PlanSource = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('finding'), finding: z.string().describe('The finding of the current plan') }),
  // A runbook that matched the alert, or that a user requested.
  z.strictObject({ type: z.literal('runbook') }),
  z.strictObject({ type: z.literal('submission') }),
  // A fix that a user selected in `mendgate services review`.
  z.strictObject({ type: z.literal('probe_review') }),
  // "I fixed it another way", or an edit that Mendgate noticed. The plan has already been carried out, and is only verified.
  z.strictObject({
    type: z.literal('report'),
    by: z.string().optional().describe('The user who made the fix. Absent if Mendgate noticed the change by itself'),
    previous: PreviousEnding.optional().describe('A closed incident returns to this if the fix cannot be verified'),
  }),
  z.strictObject({
    type: z.literal('undo'),
    proposal: z.string().describe('The proposal whose changes are undone'),
    by: z.string().optional().describe('The user who asked for it'),
    reason: z.string().optional(),
    previous: PreviousEnding.optional().describe('The incident returns to this if the undo is rejected or expires'),
  }),
]);
export type PlanSource = z.infer<typeof PlanSource>;

/** Whether the symptoms of a fix have ended, and another fault keeps its incident from recovering. */
export const awaitsOtherFault = ({ outcome, recovery }: Pick<Remediation, 'outcome' | 'recovery'>): boolean =>
  outcome === 'kept' && recovery !== undefined;

/** Whether the symptoms of a fix had ended, and a relapse or a user has since overturned that verdict. */
export const hasLostRecovery = ({ outcome, recovery }: Pick<Remediation, 'outcome' | 'recovery'>): boolean =>
  (outcome === 'recurred' || outcome === 'unverified') && recovery !== undefined;

/** Tracks one fix across attempts. */
export const Remediation = z.strictObject({
  id: z.string(),
  incident: z.string(),
  tenant: z.string(),
  source: PlanSource,
  /** Set if an approver asked for it with "Undo this fix" or "Plan this". */
  isRequested: z.literal(true).optional(),
  /** Set if it runs a runbook. */
  runbook: RunbookRef.optional(),
  status: z.enum(['planning', 'waiting', 'running', 'verifying', 'ended']),
  outcome: RemediationOutcome,
  /** Set with `recovered` and `looks_healthy`, and with `kept` if only another fault keeps the incident from recovering. It stays if the verdict is overturned. */
  recovery: Recovery.optional(),
  /** The later remediation that ended the incident together with this one. */
  completedBy: z.string().optional(),
  /** What happened to it last. While it waits, the API says instead what it waits for. */
  reason: z.string(),
  attempt: z.int().min(1),
  proposal: z.string(),
  openedAt: Instant,
  /** Set while another plan holds a lock that this one needs. */
  blockedSince: Instant.optional(),
  /** Set while its plan waits for the key that signs or verifies its authorization. */
  keyMissingSince: Instant.optional(),
  /** Set while its plan waits, because an alert fires but no check since this time has shown the problem. */
  quietSince: Instant.optional(),
  /** The incident's `alertRevision` at the last verdict of a verification. That verdict covers no later alert. */
  verifiedRevision: z.int().optional(),
  /** The workflow execution that has taken over from the first, and how many before it were lost. */
  execution: z.strictObject({ name: z.string(), queuedAt: Instant, losses: z.int().min(0) }).optional(),
  endedAt: Instant.optional(),
});
export type Remediation = z.infer<typeof Remediation>;
nameSchema({ Remediation }, 'The progress of fixing one finding.');

/** Returns the name of a remediation's current workflow execution. */
export const getExecutionName = ({ id, execution }: Remediation): string => execution?.name ?? id;

/** Another fix, which an approver can select instead of the proposed one. */
export const Alternative = z.strictObject({
  /** Selects it. This is the ID of its action, with a number if several fixes have that action. */
  id: z.string(),
  /** The record of its finding, if that is not the finding of the proposed plan. */
  finding: z.string().optional(),
  action: ActionCall,
  /** Equal for fixes that make the same writes. */
  writesHash: z.string().optional(),
  title: z.string(),
  solution: z.string(),
  confidence: z.number().min(0).max(1),
  opinion: Opinion.optional(),
  /** The rating of its plan. */
  level: SafetyLevel.optional(),
  /** Set if its plan has effects that an approver must confirm separately. */
  needsConfirmation: z.literal(true).optional(),
});
export type Alternative = z.infer<typeof Alternative>;
nameSchema({ Alternative }, 'Another fix that an approver can select.');

const PassiveChoice = z.strictObject({ label: z.string(), next: z.enum(['verify', 'close']) });
/** Many functions can store a question, so a choice that leads to a write has only labels that say so. */
const ConfirmationChoice = z.discriminatedUnion('next', [
  z.strictObject({
    label: z.enum([
      'Continue',
      'Run this step',
      'Skip this step',
      'I ran it',
      'It took effect: continue',
      'It has not run: execute it',
    ]),
    next: z.literal('execute'),
  }),
  z.strictObject({ label: z.enum(['Roll back', 'Stop and roll back', 'I ran it']), next: z.literal('roll_back') }),
  PassiveChoice,
]);

/** A question that a running plan asks a human, with what the workflow does for each result. */
export const Confirmation = z.strictObject({
  /** Identifies the question. A proposal asks each topic at most once. */
  topic: z.string(),
  message: z.string(),
  /** Replaces a message that can quote a log, because the members of a chat channel need not be users. */
  chatMessage: z.string().optional(),
  /** At a checkpoint, the command that runs next, with all values filled in. */
  command: z.string().optional(),
  /** Set if the plan pauses for steps that a user runs. "I ran it" then takes the place of approving. */
  userSteps: UserSteps.optional(),
  approved: ConfirmationChoice,
  rejected: ConfirmationChoice,
  /** Without an answer, nothing more may be changed. */
  expired: PassiveChoice,
  /** Set if approving it replaces the plan's approval, and so needs as many approvers. */
  needsQuorum: z.literal(true).optional(),
});
export type Confirmation = z.infer<typeof Confirmation>;

/** The answers that end a running plan. */
export const stopChoices = {
  rejected: { label: 'Stop and roll back', next: 'roll_back' },
  expired: { label: 'Stop and keep the changes', next: 'close' },
} as const;

/** Returns the third answer to a question whose rejection rolls back: to stop and keep the changes. */
export const getKeepChoice = (confirmation: Confirmation | undefined): Confirmation['expired'] | undefined =>
  confirmation?.rejected.next === 'roll_back' && confirmation.expired.next === 'close'
    ? confirmation.expired
    : undefined;

/** The answer that passes a checkpoint without running its step. */
export const skipChoice = { label: 'Skip this step', next: 'execute' } as const;

/** Returns the answer that a request's status stands for, which is the default if nobody has answered. */
export function getAnswer(
  confirmation: Confirmation,
  { status, keepsChanges, skipsStep }: { status: string } & Pick<ApprovalRequest, 'keepsChanges' | 'skipsStep'>,
): Confirmation['approved'] {
  if (status === 'approved' && skipsStep) return skipChoice;
  if (status === 'approved' || status === 'done') return confirmation.approved;
  return status === 'rejected' && !keepsChanges ? confirmation.rejected : confirmation.expired;
}

/** An approver's change to the parameters of a plan. */
export const PlanEdit = z.strictObject({
  /** The proposal that was edited. */
  proposal: z.string(),
  before: ActionCall.shape.params,
  after: ActionCall.shape.params,
  notes: z.string().optional(),
  by: z.string(),
  at: Instant,
});
export type PlanEdit = z.infer<typeof PlanEdit>;

/** An approver's request to end the verification of a plan. A rollback also needs its authorization. */
export const StopRequest = z.strictObject({
  type: z.enum(['roll_back', 'keep']),
  by: z.string(),
  reason: z.string().optional(),
  at: Instant,
});
export type StopRequest = z.infer<typeof StopRequest>;

/** One remediation attempt: the plan, its dry run and the policy decision. */
export const Proposal = z.strictObject({
  id: z.string(),
  remediation: z.string(),
  incident: z.string(),
  tenant: z.string(),
  /** The project of the incident. */
  project: z.string().optional(),
  attempt: z.int(),
  /** The number of times that the plan was edited or an alternative was selected during this attempt. */
  alternative: z.int(),
  cluster: z.string().optional(),
  plan: Plan,
  planHash: z.string(),
  /** Set if a script or an AI agent submitted the plan. */
  submission: Submitted.optional(),
  /** The users whose questions may have steered the model to this plan. They cannot approve it. */
  askedBy: z.array(z.string()).optional(),
  /** Best first. */
  alternatives: z.array(Alternative).optional(),
  /** Related passages from the knowledge base. They do not affect what runs, so the plan hash excludes them. */
  citations: z.array(Citation).optional(),
  /** Set until an LLM has had the chance to suggest the edit for a Git step. The API leaves it out. */
  editQuestion: EditQuestion.optional(),
  dryRun: DryRunResult.optional(),
  policy: PolicyRecord.optional(),
  status: z.enum([
    'drafted',
    'waiting',
    'approved',
    'rejected',
    'expired',
    'superseded',
    'withdrawn',
    'invalidated',
    'executed',
  ]),
  createdAt: Instant,
  /** The incident's `alertRevision` when the evidence for this plan was collected. */
  alertRevision: z.int().optional(),
  /** Whether the target is the built-in demo cluster, as reported by the cluster adapter. */
  demo: z.boolean(),
  /** Set with the policy decision. The timeout starts when the approval request is opened. */
  approvalTimeoutSeconds: z.int().optional(),
  /** Set if the plan was built from an approver's values. It then always requires approval. */
  hasSuppliedInputs: z.boolean().optional(),
  /** Why the values that an approver supplied for the previous proposal were not accepted. */
  inputError: z.string().optional(),
  /** The edit that this plan was built from. */
  edit: PlanEdit.optional(),
  /** The latest question asked during execution or verification. */
  confirmation: Confirmation.optional(),
  /** Why its approval stopped counting before the plan started. The same plan is then proposed again. */
  lapse: z.string().optional(),
  /** The `lapse` of the proposal that this one repeats. It always requires approval. */
  previousLapse: z.string().optional(),
  /** How often the running plan had to ask, because the kill switch was used or its approval stopped counting. */
  interruptions: z.int().optional(),
  /** The merged incident on which the same fix was rejected. The plan then goes on only if it has begun to write. */
  rejectedOn: z.string().optional(),
  stopRequest: StopRequest.optional(),
  /** Set once its checks have passed and it only waits for an alert to resolve. A rollback takes the locks again. */
  hasReleasedLocks: z.literal(true).optional(),
});
export type Proposal = z.infer<typeof Proposal>;

/** Lists the users who could have submitted or asked for a plan, and therefore cannot approve it. */
export const listAuthors = ({ submission, askedBy = [] }: Pick<Proposal, 'submission' | 'askedBy'>): string[] => [
  ...listSubmitters(submission),
  ...askedBy,
];

/**
 * The status of an approval request. `pending` and `info_needed` are open; the others are final. `done` means that a
 * user has run its steps, which never authorizes Mendgate to run anything.
 */
export const ApprovalStatus = z.enum([
  'pending',
  'approved',
  'done',
  'rejected',
  'info_needed',
  'expired',
  'superseded',
  'withdrawn',
]);
export type ApprovalStatus = z.infer<typeof ApprovalStatus>;
nameSchema({ ApprovalStatus }, 'The status of an approval request.');

/**
 * What every request to users has. The workflow's task token is stored encrypted and is only ever sent back to the
 * workflow. `generation` increases when a retry supplies a new token.
 */
export const RequestBase = z.strictObject({
  id: z.string(),
  /** Why Mendgate withdrew it, as a clause. */
  withdrawnBecause: z.string().optional(),
  /** The question of a plan that has already started. */
  confirmation: Confirmation.optional(),
  tenant: z.string(),
  /** The project of the incident. */
  project: z.string().optional(),
  incident: z.string(),
  remediation: z.string(),
  proposal: z.string(),
  planHash: z.string(),
  /** The severity of the incident when the request opened. Open requests are sorted by it, and then by `risk`. */
  severity: Severity.optional(),
  risk: Risk,
  /** A four-letter code that is easy to type or read aloud. */
  code: z.string(),
  status: ApprovalStatus,
  /** Set if the tenant had no other approver when this and each earlier request of the remediation opened. */
  onlyApprover: z.string().optional(),
  openedAt: Instant,
  expiresAt: Instant,
  /** The reminders and escalations that are still to come, earliest first. */
  followUps: z.array(FollowUp).optional(),
  /** How many levels of the escalation chain have been asked. */
  escalationLevel: z.int().min(1).optional(),
  /** Set if the rejection chose to stop and keep the changes. */
  keepsChanges: z.boolean().optional(),
  /** The edit that superseded this request. */
  replacedBy: PlanEdit.optional(),
  generation: z.int().min(1),
  encryptedToken: z.string(),
  /** Set once the workflow has read the result or withdrawn the request. No callback is needed after that. */
  acknowledged: z.boolean(),
  /** How many questions and answers there have been. */
  questionsAndAnswers: z.int().optional(),
  question: z.string().optional(),
  /** The answer to `question`. Cleared when a new question is asked. */
  response: z.strictObject({ by: z.string(), message: z.string(), at: Instant }).optional(),
  /** The alternative that replaced this plan, or its own action with the values that it asked for. */
  selectedAlternative: z
    .strictObject({
      action: z.string(),
      finding: Alternative.shape.finding,
      inputs: z.record(z.string(), Json).optional(),
      by: z.string(),
      at: Instant,
    })
    .optional(),
});
export type RequestBase = z.infer<typeof RequestBase>;

/** The approvals that a request needs and has. */
export const Votes = z.strictObject({
  requiredApprovals: z.int().min(1),
  approvals: z.array(z.string()),
  /** Set if the approval needed single-approver mode. It counts only while the mode applies. */
  approvedAlone: z.literal(true).optional(),
  /** Set at a checkpoint whose step can be skipped: how many approvers that needs. */
  approvalsToSkip: z.int().min(1).optional(),
  /** Set if `approvals` are for skipping the step, not for running it. */
  skipsStep: z.boolean().optional(),
});
export type Votes = z.infer<typeof Votes>;

/** A request for a decision that lets Mendgate run a plan, or that answers the question of a running one. */
export const ApprovalRequest = RequestBase.extend({
  kind: z.enum(['plan_approval', 'confirmation']),
  ...Votes.shape,
  schedule: Schedule.optional(),
  /** Set if Mendgate must ask before it rolls the plan back, because an approver or the `recovery` setting says so. */
  askBeforeRollback: z.literal(true).optional(),
});
export type ApprovalRequest = z.infer<typeof ApprovalRequest>;

/** One user's decision on an approval request, as users see it. What it permits is in an authorization. */
export const Decision = z.strictObject({
  id: z.string(),
  approvalRequest: z.string(),
  by: z.string(),
  /** How the user was authenticated. */
  credential: z.string().optional(),
  /** The other users who could have cast this vote. They cannot add another approval. */
  countsAs: z.array(z.string()).optional(),
  verdict: z.enum(['approved', 'rejected', 'need_more_info']),
  planHash: z.string(),
  reason: z.string().optional(),
  at: Instant,
});
export type Decision = z.infer<typeof Decision>;
nameSchema({ Decision }, 'A decision by one user on an approval request.');

/** The intent (stored before the write) and result (stored after it) of an operation. Crash recovery relies on both. */
export const OperationRecord = z.strictObject({
  id: z.string(),
  proposal: z.string(),
  direction: z.enum(['forward', 'rollback']),
  /** The position of the step in the plan, from 0. */
  step: z.int(),
  title: z.string(),
  startedAt: Instant,
  /** When the result was recorded. */
  completedAt: Instant.optional(),
  /** `not_needed` (its condition is false, or a user skipped it), `refused` and `skipped` changed nothing. `failed` and `unknown` may have. */
  outcome: z.enum([
    'started',
    'pending',
    'done',
    'already_done',
    'not_needed',
    'refused',
    'skipped',
    'failed',
    'unknown',
  ]),
  message: z.string(),
  output: StepOutput,
});
export type OperationRecord = z.infer<typeof OperationRecord>;
nameSchema({ OperationRecord }, 'The result of an operation.');

/** Whether an operation is the command of a step that a user ran, and that ended with an error. */
export const isFailedCommand = (record: OperationRecord | undefined): boolean =>
  record?.direction === 'forward' && record.outcome === 'failed' && record.output.exitStatus !== undefined;

/** Sorts a plan's operations in the order that they run: steps first to last, then rollbacks last to first. */
export function compareOperations(a: OperationRecord, b: OperationRecord): number {
  if (a.direction !== b.direction) return a.direction === 'forward' ? -1 : 1;
  return a.direction === 'forward' ? a.step - b.step : b.step - a.step;
}

/** The plan that last locked a resource. It holds the lock only while it is running or being verified. */
export const ResourceLock = z.strictObject({ incident: z.string(), remediation: z.string(), proposal: z.string() });
export type ResourceLock = z.infer<typeof ResourceLock>;
