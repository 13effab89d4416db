import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { Problem } from '../common/errors.ts';
import { nameSchema } from '../common/schema-names.ts';
import { parseInstant } from '../common/time.ts';
import { StepView } from '../decision/steps.ts';
import { Comments, countComments, Rejection } from '../incidents/comments.ts';
import { Header } from '../incidents/header.ts';
import { hasCaution, maxNoteCount } from '../notes/note.ts';
import { DryRunResult } from '../remediation/plan.ts';
import { PolicyDecision } from '../remediation/policy.ts';
import { Alternative, ApprovalStatus, Decision, Proposal } from '../remediation/remediation.ts';
import { ExpectedStart, Schedule } from '../remediation/timing.ts';
import { ProjectId } from '../tenancy/project.ts';
import { StepReport } from '../user-steps/report.ts';
import { PageQuery, pageSchema } from './common.ts';
import { ApprovalRequestView } from './incidents.ts';
import { defineRoutes } from './routes/route.ts';

/** An answer to the open question on an approval request. It does not approve or reject the plan. */
export const AnswerRequest = z.strictObject({
  message: z.string().trim().min(1, 'the answer must not be empty').max(2000),
});
nameSchema({ AnswerRequest }, 'An answer to a question about a plan.');

export const AnswerResponse = z.strictObject({
  approvalRequest: z.string(),
  status: ApprovalStatus,
  question: z.string(),
  by: z.string(),
});
export type AnswerResponse = z.infer<typeof AnswerResponse>;
nameSchema({ AnswerResponse }, 'The state of an approval request after its question was answered.');

/** The signed token after `/decide#` in an approval link. This schema does not verify the signature. */
export const ApprovalLinkToken = z.string().min(1).max(2048);

/** The hash that binds a decision to the plan that was reviewed. */
const PlanHash = z.string().regex(/^[0-9a-f]{64}$/, 'must be the SHA-256 of the plan (64 hex digits)');

const Timestamp = z.iso
  .datetime({ offset: true })
  .refine((text) => parseInstant(text) !== undefined, 'is out of range');

/** A decision on the plan with the given hash. */
export const DecisionRequest = z
  .strictObject({
    verdict: Decision.shape.verdict,
    planHash: PlanHash,
    reason: z.string().max(2000).optional(),
    /** With a rejection, stops a running plan and keeps its changes instead of rolling them back. */
    keepChanges: z.boolean().optional(),
    /** With an approval at a checkpoint, continues the plan without that step. */
    skipStep: z.boolean().optional(),
    /** With an approval of a plan, makes Mendgate ask before it rolls that plan back. One approver's choice is enough. */
    askBeforeRollback: z.boolean().optional(),
    /** With an approval, confirms each item of the plan's `toConfirm`. A plan that has any cannot be approved without it. */
    confirm: z.boolean().optional(),
    /** The `comments.count` plus `questionsAndAnswers` of the request as it was reviewed. An approval is refused if there are more. */
    seenComments: z.int().min(0).optional(),
    /** The `notes` of the request as it was reviewed, each as `ID.VERSION.AT`. If set, an approval is refused if another one asks for caution. */
    seenNotes: z.array(z.string().max(100)).max(maxNoteCount).optional(),
    expectedStart: ExpectedStart.optional(),
    /** When an approved plan starts. Its preconditions are checked then. */
    runAt: Timestamp.optional(),
    /** The plan does not start after this time. Defaults to an hour after `runAt`. */
    runBefore: Timestamp.optional(),
    /** If set, it must match the signed-in user. */
    by: z.string().max(256).optional(),
    /** The token from an approval email. It must match the request, plan and user, and can be used once. */
    link: ApprovalLinkToken.optional(),
  })
  .refine(({ verdict, runAt }) => runAt === undefined || verdict === 'approved', {
    path: ['runAt'],
    message: 'only an approval can have a time',
  })
  .refine(({ verdict, keepChanges }) => !keepChanges || verdict === 'rejected', {
    path: ['keepChanges'],
    message: 'only a rejection can keep the changes',
  })
  .refine(({ verdict, skipStep }) => !skipStep || verdict === 'approved', {
    path: ['skipStep'],
    message: 'only an approval can skip a step',
  })
  .refine(({ verdict, askBeforeRollback }) => !askBeforeRollback || verdict === 'approved', {
    path: ['askBeforeRollback'],
    message: 'only an approval can have this condition',
  })
  .refine(({ runAt, runBefore }) => runBefore === undefined || runAt !== undefined, {
    path: ['runBefore'],
    message: 'requires runAt',
  })
  .refine((request) => request.verdict !== 'need_more_info' || (request.reason ?? '').trim() !== '', {
    path: ['reason'],
    message: 'the question must not be empty',
  });
export type DecisionRequest = z.infer<typeof DecisionRequest>;
nameSchema({ DecisionRequest }, 'An approval, rejection or question for the plan with the given hash.');

/** What an approver can choose. `kept` stops a running plan and keeps its changes, and `skipped` omits one step. */
export type DecisionChoice = DecisionRequest['verdict'] | 'kept' | 'skipped';

/** Converts a choice to the fields of a decision. */
export function toDecisionFields(
  choice: DecisionChoice,
): Pick<DecisionRequest, 'verdict' | 'keepChanges' | 'skipStep'> {
  if (choice === 'skipped') return { verdict: 'approved', skipStep: true };
  return choice === 'kept' ? { verdict: 'rejected', keepChanges: true } : { verdict: choice };
}

export const DecisionResponse = z.strictObject({
  approvalRequest: z.string(),
  status: ApprovalStatus,
  approvals: z.int().min(0),
  requiredApprovals: z.int().min(1),
  schedule: Schedule.exactOptional(),
  by: z.string(),
});
export type DecisionResponse = z.infer<typeof DecisionResponse>;
nameSchema({ DecisionResponse }, 'The state of an approval request after a decision.');

/** Says that the signed-in user will run the steps of a request, so that teammates see it. */
export const TakeRequest = z.strictObject({
  planHash: PlanHash,
  /** The request's `objections`, as the user has read them. A request that has any cannot be taken without them. */
  acknowledged: z.array(z.string().max(2000)).max(20).optional(),
});
export type TakeRequest = z.infer<typeof TakeRequest>;
nameSchema({ TakeRequest }, 'A statement that the signed-in user will run the steps of a request.');

const PastedOutput = z.string().max(100_000, 'must have at most 100,000 characters; paste the part that matters');

/** "I ran it". It is a claim, so only measurements give the verdict. */
export const ReportRequest = z.strictObject({
  planHash: PlanHash,
  output: PastedOutput.optional().describe(
    'What all commands printed. The status lines in it give the exit status and the output of each step. It is masked, and only its start and end are kept if it is long',
  ),
  steps: z
    .array(StepReport.extend({ output: PastedOutput.optional() }))
    .max(100)
    .refine((steps) => new Set(steps.map(({ number }) => number)).size === steps.length, 'contains a step twice')
    .optional()
    .describe(
      'The result of each command. A step without an exit status counts as run, unless an earlier one has failed',
    ),
  /** The token from an email. It must match the request, plan and user, and can be used once. */
  link: ApprovalLinkToken.optional(),
});
export type ReportRequest = z.infer<typeof ReportRequest>;
nameSchema({ ReportRequest }, 'A statement that the signed-in user has run the steps of a request.');

/**
 * One decision for several plans of an incident. Each is listed with its hash, so that only reviewed plans are
 * affected.
 */
export const BatchDecisionRequest = z.strictObject({
  verdict: z.enum(['approved', 'rejected']),
  reason: z.string().max(2000).optional(),
  approvalRequests: z
    .array(
      z.strictObject({
        approvalRequest: z.string().min(1).max(200).describe('Its `id` or `name`'),
        planHash: PlanHash,
        expectedStart: ExpectedStart.optional(),
      }),
    )
    .min(1)
    .max(100)
    .refine(
      (requests) => new Set(requests.map(({ approvalRequest }) => approvalRequest)).size === requests.length,
      'contains a duplicate approval request',
    ),
});
export type BatchDecisionRequest = z.infer<typeof BatchDecisionRequest>;
nameSchema({ BatchDecisionRequest }, 'One decision for several plans, each identified by its hash.');

/** Errors that skip one request in a batch without failing the others. */
export const SkippableErrorCode = z.enum(['Conflict', 'PreconditionFailed', 'NotFound', 'Forbidden']);

/** The requests that a batch decided, and those it skipped with the reason. */
export const BatchDecisionResponse = z.strictObject({
  decided: z.array(DecisionResponse),
  skipped: z.array(z.strictObject({ approvalRequest: z.string(), code: SkippableErrorCode, reason: z.string() })),
});
export type BatchDecisionResponse = z.infer<typeof BatchDecisionResponse>;
nameSchema({ BatchDecisionResponse }, 'The approval requests that a batch decided or skipped.');

/** Selects an alternative to the plan with the given hash, or supplies the values that it asks for. */
export const AlternativeRequest = z.strictObject({
  action: z.string().min(1).max(100),
  planHash: PlanHash,
  /** The values that the plan asks for, by name. `action` must then be the plan's own action. */
  inputs: z.record(z.string().max(100), z.string().max(4096)).optional(),
});
export type AlternativeRequest = z.infer<typeof AlternativeRequest>;
nameSchema({ AlternativeRequest }, 'A request to plan an alternative fix.');

/** Confirms that the approval request is closed. The plan for `action` gets a new one. */
export const AlternativeResponse = z.strictObject({ approvalRequest: z.string(), action: z.string(), by: z.string() });
export type AlternativeResponse = z.infer<typeof AlternativeResponse>;
nameSchema({ AlternativeResponse }, 'The selected alternative, which gets a new approval request.');

/**
 * An approval request with everything needed to review it. `name` (INCIDENT.APPROVAL) identifies it in URLs. `planHash`
 * is the hash of the stored plan, not of the redacted copy returned here.
 */
export const ApprovalDetails = ApprovalRequestView.extend({
  name: z.string(),
  /** The incident's title, Now and Why, for this plan. A list leaves it out. */
  header: Header.optional(),
  cluster: z.string().optional(),
  /** The severity of the incident, if it was triaged. */
  severity: Severity.optional(),
  plan: Proposal.shape.plan,
  /** The steps with the commands that the signed-in user may see now. */
  steps: z.array(StepView),
  /** The `objections` that the signed-in user must acknowledge, by taking the steps, to see their commands. */
  unacknowledged: z.array(z.string()),
  /** Other fixes for the same finding, best first. */
  alternatives: z.array(Alternative),
  /** The user who submitted the plan, and so can approve it only in single-approver mode. */
  submittedBy: z.string().optional(),
  /** The name of the token that it was submitted with. */
  submitterToken: z.string().optional(),
  askedBy: Proposal.shape.askedBy,
  citations: Proposal.shape.citations,
  edit: Proposal.shape.edit,
  inputError: Proposal.shape.inputError,
  /** The other plans that were rejected, oldest first. Set while a plan waits for approval, if there are any. */
  rejections: z.array(Rejection).optional(),
  /** At an open checkpoint, the end of the latest output of an earlier step, with that step's number. */
  previousOutput: z.strictObject({ step: z.int(), text: z.string() }).optional(),
  /** The comments on the incident, if it has any. */
  comments: Comments.optional(),
  /** The approvals that count, the latest 20 questions and any rejection. */
  votes: z.array(Decision.pick({ by: true, at: true, verdict: true, reason: true })).optional(),
  dryRun: DryRunResult.nullable(),
  policy: PolicyDecision.nullable(),
});
export type ApprovalDetails = z.infer<typeof ApprovalDetails>;
nameSchema({ ApprovalDetails }, 'An approval request with its plan, dry run result and policy decision.');

/** Whether a request is for a plan that has not started, and needs neither a value nor a confirmation. */
export const isCompletePlan = ({ kind, plan }: ApprovalDetails): boolean =>
  kind === 'plan_approval' && plan.inputs === undefined && plan.toConfirm === undefined;

/** Whether teammates have said something that an approver of a request must read. */
export const hasTeamRemarks = (request: ApprovalDetails): boolean =>
  countComments(request) > 0 || hasCaution(request.notes);

/** Whether a request can be decided in bulk. */
export const isDecidableInBulk = (request: ApprovalDetails): boolean =>
  isCompletePlan(request) && !hasTeamRemarks(request);

/** Lists what each approver of a request must confirm separately. */
export const listUnconfirmed = ({ kind, plan }: Pick<ApprovalDetails, 'kind' | 'plan'>): string[] =>
  (kind === 'plan_approval' && plan.toConfirm) || [];

/** Selects a page of pending requests. */
const ApprovalQuery = z.strictObject({
  ...PageQuery.shape,
  cursor: z
    .string()
    .regex(/^\d\d:[\w:.-]{1,200}$/, 'must be the cursor of the previous page')
    .optional(),
  project: ProjectId.optional(),
  sort: z
    .enum(['urgent', 'risk'])
    .optional()
    .describe(
      '`urgent` is the default, and sorts by the severity of the incident and then by the risk of the plan. `risk` starts with the highest risk, whatever the severity is.',
    ),
});

/** A page of pending requests. Those with the same severity and risk are sorted by project, and then oldest first. */
export const ApprovalList = pageSchema(ApprovalDetails);
export type ApprovalList = z.infer<typeof ApprovalList>;
nameSchema({ ApprovalList }, 'A page of pending approval requests.');

/** The route always returns an error, because approved plans run automatically. */
const RunProposalResponse = z.never();

/** The problem document returned when execution is requested for a plan that still needs approval. */
const ApprovalRequired = Problem.extend({
  error: z.literal('approval_required'),
  message: z.string(),
  policy_band: z.string(),
  can_auto_apply: z.boolean(),
  requires_approval: z.boolean(),
  incident_id: z.string(),
});
nameSchema({ ApprovalRequired }, 'The error returned when a plan still needs approval.');

/** Routes for reading approval requests. */
export const approvalRoutes = defineRoutes('approvals', ['store', 'clock', 'settings', 'site'], {
  'list-approvals': {
    endpoint: 'GET /api/v1/approvals',
    summary: 'List pending approval requests, most urgent or highest risk first',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: ApprovalQuery,
    response: ApprovalList,
  },
  'get-approval': {
    endpoint: 'GET /api/v1/approvals/:approvalRequest',
    summary: 'Get an approval request and its plan',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: ApprovalDetails,
    errors: ['NotFound'],
  },
});

/** Routes for voting. They have no `scope`, because a service token must never vote. */
export const decisionRoutes = defineRoutes('decisions', ['clock', 'store', 'secrets', 'settings', 'signer'], {
  'submit-decision': {
    endpoint: 'POST /api/v1/approvals/:approvalRequest/decision',
    summary: 'Approve, reject or ask about a plan',
    access: { role: 'approver', projectMembers: true },
    isUrgent: true,
    body: DecisionRequest,
    idempotency: 'receipt',
    response: DecisionResponse,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
  'take-steps': {
    endpoint: 'POST /api/v1/approvals/:approvalRequest/take',
    summary: 'Take the steps that a user has to run',
    description:
      'Shows teammates who will run the steps. If the policy objects to them, this acknowledges it, tells the other approvers, and reveals the commands.',
    access: { role: 'approver', projectMembers: true },
    isUrgent: true,
    body: TakeRequest,
    idempotency: 'inherent',
    response: DecisionResponse,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
  'report-steps': {
    endpoint: 'POST /api/v1/approvals/:approvalRequest/report',
    summary: 'Report that you ran the steps',
    description:
      'Mendgate then checks the result. Only its measurements give the verdict. If a command has failed, the plan is not verified.',
    access: { role: 'approver', projectMembers: true },
    isUrgent: true,
    body: ReportRequest,
    idempotency: 'inherent',
    response: DecisionResponse,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
  'submit-batch-decision': {
    endpoint: 'POST /api/v1/incidents/:incident/decisions',
    summary: 'Approve or reject several plans of an incident',
    access: { role: 'approver', projectMembers: true },
    isUrgent: true,
    body: BatchDecisionRequest,
    idempotency: 'response',
    response: BatchDecisionResponse,
    errors: ['NotFound'],
  },
});

/** Routes for answering a question about a plan and for selecting an alternative. */
export const feedbackRoutes = defineRoutes('feedback', ['clock', 'store'], {
  'answer-question': {
    endpoint: 'POST /api/v1/approvals/:approvalRequest/answer',
    summary: 'Answer a question about a plan',
    access: { role: 'approver', scope: 'propose', projectMembers: true },
    body: AnswerRequest,
    idempotency: 'receipt',
    response: AnswerResponse,
    errors: ['NotFound', 'Conflict'],
  },
  'select-alternative': {
    endpoint: 'POST /api/v1/approvals/:approvalRequest/alternative',
    summary: 'Select an alternative fix',
    description: 'Does not approve anything. The alternative is planned, dry-run and gets its own approval request.',
    access: { role: 'approver', projectMembers: true },
    body: AlternativeRequest,
    idempotency: 'receipt',
    response: AlternativeResponse,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
});

/** The route that explains why a plan cannot be run directly. */
export const proposalRoutes = defineRoutes('proposals', ['store'], {
  'run-proposal': {
    endpoint: 'POST /api/v1/proposals/:proposal/run',
    summary: 'Request execution of a proposal',
    description:
      'Never starts an execution, because approved plans run automatically. The error response explains the state of the plan.',
    access: { role: 'approver', projectMembers: true },
    idempotency: 'inherent',
    response: RunProposalResponse,
    statuses: [],
    errors: ['NotFound', 'Conflict'],
    errorSchemas: { Forbidden: ApprovalRequired },
  },
});
