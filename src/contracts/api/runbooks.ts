import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { RunbookName, RunbookProblem } from '../runbooks/definition.ts';
import { DraftResult } from '../runbooks/drafting.ts';
import { Runbook, RunbookVersion } from '../runbooks/runbook.ts';
import { ProjectIds } from '../tenancy/project.ts';
import { defineRoutes } from './routes/route.ts';

/** Positions in a list, from 1. */
const Positions = z.array(z.int().min(1)).max(100);
const VersionParam = z.coerce.number().int().min(1).max(1_000_000);

/** All of a tenant's runbooks, by name. */
export const RunbookList = z.strictObject({ items: z.array(Runbook) });
nameSchema({ RunbookList }, 'All runbooks, by name.');

/** Selects a version. The default is the latest. */
const RunbookQuery = z.strictObject({ version: VersionParam.optional() });

/** One version of a runbook, checked against the current command guard. */
export const RunbookDetails = z.strictObject({
  runbook: Runbook,
  version: RunbookVersion,
  /** The latest 50 versions, newest first. */
  history: z.array(RunbookVersion.pick({ version: true, parent: true, author: true, createdAt: true, comment: true })),
  problems: z.array(RunbookProblem),
  /** The numbers of the steps that must be confirmed to activate this version. */
  stepsToConfirm: Positions,
  markdown: z.string(),
});
export type RunbookDetails = z.infer<typeof RunbookDetails>;
nameSchema({ RunbookDetails }, 'A version of a runbook, with its problems and history.');

/** `to` defaults to the latest version, and `from` to the active one or else the parent. */
const RunbookDiffQuery = z.strictObject({ from: VersionParam.optional(), to: VersionParam.optional() });

/** A unified diff, which is empty if the versions are equal. */
const RunbookDiff = z.strictObject({ from: z.int(), to: z.int(), diff: z.string() });
nameSchema({ RunbookDiff }, 'The differences between two versions.');

const RunbookSource = z.strictObject({ source: z.string() });
nameSchema({ RunbookSource }, 'A runbook as YAML.');

/** The problems of a runbook's source. */
const RunbookValidation = z.strictObject({ problems: z.array(RunbookProblem) });
nameSchema({ RunbookValidation }, 'The problems of a runbook.');

/** Saves YAML as the next version of the runbook that it names. */
export const SaveRunbookRequest = z.strictObject({
  ...RunbookSource.shape,
  /**
   * The runbook and its latest version when editing began. If set, any other name must be unused.
   * With `archived: false`, a runbook that was archived since then is not restored.
   */
  base: z
    .strictObject({ name: z.string().max(100), version: z.int().min(0), archived: z.boolean().optional() })
    .optional(),
  comment: z.string().max(500).optional(),
  /** The numbers of the entries of `leftOut` that become steps. */
  select: Positions.optional(),
  /** The projects that can see and run a new runbook until it is shared. */
  limitedTo: ProjectIds.optional(),
});
export type SaveRunbookRequest = z.infer<typeof SaveRunbookRequest>;
nameSchema({ SaveRunbookRequest }, 'A new version of a runbook.');

/** `changed` is false if the latest version already had this source. */
export const SavedRunbook = z.strictObject({ name: z.string(), version: z.int(), changed: z.boolean() });
export type SavedRunbook = z.infer<typeof SavedRunbook>;
nameSchema({ SavedRunbook }, 'The version that has the saved source.');

/** The version is required, so that one saved during the review is not activated unseen. */
export const ActivateRunbookRequest = z.strictObject({
  version: z.int().min(1),
  /** The numbers of the steps that the reviewer has confirmed. */
  confirmedSteps: Positions.optional(),
  base: z
    .strictObject({ activeVersion: z.int().min(1).nullable(), archived: z.boolean() })
    .optional()
    .describe('The state of the runbook that was read. The request is refused once that differs'),
});
export type ActivateRunbookRequest = z.infer<typeof ActivateRunbookRequest>;
nameSchema({ ActivateRunbookRequest }, 'The version to activate.');

/** With a name, a new runbook is drafted even if a similar one exists. */
const DraftRunbookRequest = z.strictObject({ name: RunbookName.optional() });
nameSchema({ DraftRunbookRequest }, 'Options for drafting a runbook.');

/** An incident's latest drafting result, if there is one. */
export const IncidentDraft = z.strictObject({ draft: DraftResult.nullable() });
nameSchema({ IncidentDraft }, 'The runbook that was found or drafted for an incident.');

/** Routes for drafting, editing and activating runbooks. */
export const runbookRoutes = defineRoutes('runbooks', ['clock', 'store', 'settings'], {
  'list-runbooks': {
    endpoint: 'GET /api/v1/runbooks',
    summary: 'List runbooks',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: RunbookList,
  },
  'get-runbook': {
    endpoint: 'GET /api/v1/runbooks/:runbook',
    summary: 'Get a version of a runbook',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: RunbookQuery,
    response: RunbookDetails,
    errors: ['NotFound'],
  },
  'diff-runbook': {
    endpoint: 'GET /api/v1/runbooks/:runbook/diff',
    summary: 'Compare two versions',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: RunbookDiffQuery,
    response: RunbookDiff,
    errors: ['NotFound'],
  },
  'save-runbook': {
    endpoint: 'POST /api/v1/runbooks',
    summary: 'Create a runbook or add a version',
    description: 'The active version does not change. Saving the source of the latest version has no effect.',
    access: { role: 'approver', scope: 'runbooks' },
    body: SaveRunbookRequest,
    maxBodyBytes: 256 * 1024,
    idempotency: 'inherent',
    response: SavedRunbook,
    errors: ['Unprocessable', 'Conflict'],
  },
  'validate-runbook': {
    endpoint: 'POST /api/v1/runbook-validations',
    summary: 'Check a runbook without saving it',
    access: { role: 'approver', scope: 'runbooks' },
    body: RunbookSource,
    maxBodyBytes: 256 * 1024,
    idempotency: 'inherent',
    response: RunbookValidation,
  },
  'activate-runbook': {
    endpoint: 'POST /api/v1/runbooks/:runbook/active',
    summary: 'Make a version the one that runs',
    description: "For a drafted runbook, `confirmedSteps` must include each of the version's `stepsToConfirm`.",
    access: { role: 'owner' },
    body: ActivateRunbookRequest,
    maxBodyBytes: 256 * 1024,
    idempotency: 'response',
    response: Runbook,
    errors: ['NotFound', 'Unprocessable', 'PreconditionFailed'],
  },
  'share-runbook': {
    endpoint: 'POST /api/v1/runbooks/:runbook/share',
    summary: 'Let all projects see and run a drafted runbook',
    description: 'This includes all of its versions and the passages that they cite.',
    access: { role: 'approver' },
    idempotency: 'inherent',
    response: Runbook,
    errors: ['NotFound'],
  },
  'deactivate-runbook': {
    endpoint: 'DELETE /api/v1/runbooks/:runbook/active',
    summary: 'Stop a runbook from running',
    access: { role: 'approver' },
    response: Runbook,
    errors: ['NotFound'],
  },
  'archive-runbook': {
    endpoint: 'DELETE /api/v1/runbooks/:runbook',
    summary: 'Deactivate and archive a runbook',
    description: 'Its versions are kept, and it is not drafted again. Saving or activating a version restores it.',
    access: { role: 'approver' },
    response: Runbook,
    errors: ['NotFound'],
  },
});

/** Routes for drafting a runbook from an incident. */
export const runbookDraftRoutes = defineRoutes('runbook-drafts', ['clock', 'store', 'settings', 'llmJobs'], {
  'draft-runbook': {
    endpoint: 'POST /api/v1/incidents/:incident/runbook-draft',
    summary: 'Find or draft a runbook for an incident',
    description: 'The request is queued. Poll the draft until its status is no longer `pending`.',
    access: { role: 'approver', scope: 'runbooks' },
    body: DraftRunbookRequest,
    maxBodyBytes: 256 * 1024,
    idempotency: 'response',
    response: IncidentDraft,
    statuses: [202],
    errors: ['NotFound', 'Conflict'],
  },
  'get-runbook-draft': {
    endpoint: 'GET /api/v1/incidents/:incident/runbook-draft',
    summary: 'Get the runbook that was found or drafted for an incident',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: IncidentDraft,
    errors: ['NotFound'],
  },
});
