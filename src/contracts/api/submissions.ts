import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { PlanRequest } from '../incidents/control.ts';
import { IncidentView } from '../incidents/incident.ts';
import { Risk } from '../remediation/plan.ts';
import { RemediationOutcome } from '../remediation/remediation.ts';
import { SafetyLevel } from '../remediation/safety.ts';
import { ProposedAction } from '../remediation/submission.ts';
import { NamespaceName, ProjectId } from '../tenancy/project.ts';
import { defineRoutes } from './routes/route.ts';

/** Plans to open an incident for. Each is approved and executed on its own. */
export const SubmissionRequest = z.strictObject({
  title: z.string().trim().min(1).max(200).optional().describe('Defaults to the title of the first plan'),
  reference: z.string().trim().min(1).max(100).optional().describe('Your ID for this work, such as a workflow run'),
  cluster: z.string().min(1).max(200).optional().describe('Required for Kubernetes targets'),
  namespace: NamespaceName.optional().describe('The default namespace of the targets'),
  project: ProjectId.optional().describe('Defaults to the project that owns the targets'),
  proposals: z.array(ProposedAction).min(1).max(10),
});
export type SubmissionRequest = z.infer<typeof SubmissionRequest>;
nameSchema({ SubmissionRequest }, 'Plans that a script or an AI agent submits for approval.');

/** The progress of one plan. */
export const ProposalProgress = z.strictObject({
  id: z.string(),
  /** Unlike `id`, this stays the same if the plan is edited or rebuilt. */
  remediation: z.string(),
  title: z.string(),
  level: SafetyLevel,
  risk: Risk,
  /** Set if it has effects that an approver must confirm separately. */
  needsConfirmation: z.literal(true).optional(),
  diff: z.string(),
  /** `checking` covers the dry run and policy, and `pending` the wait for approval. */
  status: z.enum(['checking', 'info_needed', 'approved', 'running', 'verifying', ...RemediationOutcome.options]),
  /** The name of the status that users see. Unlike `status`, it tells `mitigated` from `recovered`. */
  label: z.string(),
  reason: z.string(),
  approvalRequest: z.string().optional(),
  approvedBy: z.array(z.string()),
  /** An approver's open question. */
  question: z.string().optional(),
  /** Set if the plan cannot get its approvals: why, and what to do. */
  blocker: z.string().optional(),
  /** Set if single-approver mode lets this user approve the plan alone. */
  singleApprover: z.string().optional(),
});
export type ProposalProgress = z.infer<typeof ProposalProgress>;

/** The progress of an incident's plans, in the order in which they were submitted. */
export const SubmissionStatus = z.strictObject({
  incident: z.string(),
  project: z.string().optional(),
  /** Whether every plan has ended. */
  done: z.boolean(),
  /** Whether every plan was executed and has recovered or looks healthy. */
  succeeded: z.boolean(),
  proposals: z.array(ProposalProgress),
});
export type SubmissionStatus = z.infer<typeof SubmissionStatus>;
nameSchema({ SubmissionStatus }, "The progress of an incident's plans.");

/** The routes that build a plan while the caller waits. */
export const submissionRoutes = defineRoutes(
  'submissions',
  [
    'clock',
    'inventory',
    'ids',
    'store',
    'settings',
    'clusters',
    'aws',
    'evidence',
    'secrets',
    'git',
    'renderer',
    'parser',
  ],
  {
    'submit-proposals': {
      endpoint: 'POST /api/v1/proposals',
      summary: 'Submit plans for approval',
      description:
        'Opens one incident. Each plan passes the guardrails, dry run and policy, and needs the approval of another user, except in single-approver mode. If any plan cannot be built, nothing is stored.',
      access: { role: 'approver', scope: 'propose', projectMembers: true },
      body: SubmissionRequest,
      idempotency: 'response',
      response: SubmissionStatus,
      statuses: [202],
      errors: ['NotFound', 'Unprocessable'],
    },
    'request-plan': {
      endpoint: 'POST /api/v1/proposals/incidents/:incident',
      summary: 'Ask for a plan that undoes a fix or runs a suggested action',
      description:
        'The plan replaces any that wait for approval, and reopens an ended incident. It passes the dry run and policy, and needs approval. If it cannot be built, nothing is stored.',
      access: { role: 'approver', projectMembers: true },
      body: PlanRequest,
      idempotency: 'response',
      response: IncidentView,
      statuses: [202],
      errors: ['NotFound', 'Conflict', 'Unprocessable'],
    },
  },
);
