import * as z from 'zod';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { ApprovalRequest, OperationRecord, Remediation } from '../remediation/remediation.ts';
import { RunbookName } from '../runbooks/definition.ts';
import { ProjectId } from '../tenancy/project.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

const IncidentId = z.string().regex(/^\w{1,64}$/, 'must be an incident ID');

/** Starts the active version of a runbook. Policy and approval apply as for any plan. */
export const StartExecutionRequest = z.strictObject({
  runbook: RunbookName,
  version: z.int().min(1).optional().describe('The active version that was read. No other version is run'),
  params: z.record(z.string().max(63), z.union([z.string().max(1000), z.number(), z.boolean()])).default({}),
  /** Runs it for this incident and withdraws its pending plans. By default, an incident is opened. */
  incident: IncidentId.optional(),
  /** The cluster of catalog actions, if no incident is given. */
  cluster: z.string().min(1).max(256).optional(),
  project: ProjectId.optional(),
  /** Builds and dry-runs the plan in an incident of its own, then stops. */
  dryRun: z.boolean().optional(),
});
export type StartExecutionRequest = z.infer<typeof StartExecutionRequest>;
nameSchema({ StartExecutionRequest }, 'The runbook to run and its parameters.');

/** The incident that the runbook will run for. */
const StartExecutionResponse = z.strictObject({ incident: z.string() });
nameSchema({ StartExecutionResponse }, 'The incident that a runbook will run for.');

/** Filters the list of executions. */
const ExecutionQuery = PageQuery.extend({ runbook: RunbookName.optional(), incident: IncidentId.optional() });

/** The remediations that run a runbook, newest first. */
export const ExecutionList = pageSchema(Remediation);
export type ExecutionList = z.infer<typeof ExecutionList>;
nameSchema({ ExecutionList }, 'A page of runbook executions, newest first.');

/** A step or its rollback, with redacted output. */
export const ExecutionStep = z.strictObject({
  /** From 1. */
  number: z.int(),
  direction: OperationRecord.shape.direction,
  title: z.string(),
  /** The type of the connection, `manual`, or the type of a catalog action's step. */
  type: z.string(),
  /** The address of its connection. */
  host: z.string().optional(),
  /** Until the step starts, this shows expressions in place of earlier outputs. */
  command: z.string(),
  outcome: z.enum([...OperationRecord.shape.outcome.options, 'not_started']),
  message: z.string(),
  log: z.string(),
  outputs: Json,
  startedAt: OperationRecord.shape.startedAt.optional(),
  completedAt: OperationRecord.shape.completedAt,
  checkpoint: ApprovalRequest.pick({ status: true, approvals: true, code: true }).optional(),
});
export type ExecutionStep = z.infer<typeof ExecutionStep>;

/** One run of a runbook. */
export const Execution = z.strictObject({
  remediation: Remediation,
  title: z.string(),
  params: z.record(z.string(), Json),
  /** What humans approve: single steps, only the plan, or nothing. A user runs a `suggestion` without an approval. */
  mode: z.enum(['checkpoints', 'plan_approval', 'automatic', 'suggestion']),
  steps: z.array(ExecutionStep),
});
export type Execution = z.infer<typeof Execution>;
nameSchema({ Execution }, 'One run of a runbook, with the output of each step.');

/** Routes for running runbooks. */
export const executionRoutes = defineRoutes('executions', ['inventory', 'clock', 'ids', 'settings', 'store'], {
  'start-execution': {
    endpoint: 'POST /api/v1/executions',
    summary: 'Run the active version of a runbook, subject to policy and approval',
    access: { role: 'approver', scope: 'executions', projectMembers: true },
    body: StartExecutionRequest,
    maxBodyBytes: 32 * 1024,
    idempotency: 'response',
    response: StartExecutionResponse,
    statuses: [202],
    errors: ['NotFound', 'Conflict', 'Unprocessable', 'PreconditionFailed'],
  },
  'list-executions': {
    endpoint: 'GET /api/v1/executions',
    summary: 'List runbook executions',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: ExecutionQuery,
    response: ExecutionList,
  },
  'get-execution': {
    endpoint: 'GET /api/v1/incidents/:incident/executions/:execution',
    summary: 'Get the steps of an execution with their output so far',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: Execution,
    errors: ['NotFound'],
  },
});
