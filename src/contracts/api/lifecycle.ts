import * as z from 'zod';
import { Alert, Severity } from '../alerts/alert.ts';
import { Selection, Silence, SuppressedAlert } from '../alerts/suppression.ts';
import { nameSchema } from '../common/schema-names.ts';
import { ZonedWeeklyWindow } from '../common/weekly.ts';
import { StopVerificationRequest } from '../incidents/control.ts';
import { IncidentView, Triage, TriageCorrection } from '../incidents/incident.ts';
import { StatusName } from '../incidents/lifecycle.ts';
import { ProjectId } from '../tenancy/project.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** The longest note that says what a user did. */
export const maxFixNoteLength = 500;

const Id = z.string().regex(/^[!-~]{1,256}$/, 'must be an ID');
const Note = z.string().trim().min(1).max(4000);

/** A page of a list with a text search. Every word of `q` must occur, in any case. */
const SearchQuery = PageQuery.extend({ q: z.string().max(200).optional() });

/** Filters for the incident list. `active` selects incidents that are not recovered, mitigated or closed. */
export const IncidentQuery = z.strictObject({
  ...SearchQuery.shape,
  status: z.enum([...StatusName.options, 'active']).optional(),
  severity: Severity.optional(),
  source: Alert.shape.source.optional(),
  cluster: Id.optional(),
  project: ProjectId.optional(),
  namespace: Id.optional(),
  assignee: Id.optional(),
  sort: z
    .enum(['newest', 'urgent'])
    .optional()
    .describe(
      '`newest` is the default. `urgent` starts with the incidents that wait for a user, by severity and then oldest first, and ends with those that have ended.',
    ),
});
export type IncidentQuery = z.infer<typeof IncidentQuery>;

/** An operation that a user performs on an incident. */
export const IncidentCommand = z.discriminatedUnion('command', [
  z.strictObject({ command: z.literal('acknowledge') }),
  z.strictObject({
    command: z.literal('assign'),
    user: Id.nullable(),
    base: Id.nullable().optional().describe('The assignee that was read. The request is refused once that differs'),
  }),
  z.strictObject({ command: z.literal('comment'), text: Note }),
  z.strictObject({ command: z.literal('close'), reason: Note.max(500).optional() }),
  z.strictObject({ command: z.literal('report_fix'), note: Note.max(maxFixNoteLength) }),
  z.strictObject({ command: z.literal('reopen') }),
  z.strictObject({ command: z.literal('investigate') }),
  z.strictObject({ command: z.literal('merge'), into: Id }),
  z.strictObject({ command: z.literal('split'), alerts: z.array(Id).min(1).max(20) }),
]);
export type IncidentCommand = z.infer<typeof IncidentCommand>;
nameSchema({ IncidentCommand }, 'An operation on an incident.');

/** Corrects an incident's triage. An empty `triage` confirms it. `band` overrides the policy band of the next plans. */
export const TriageFeedback = z.strictObject({
  triage: TriageCorrection,
  /** The triage that the user reviewed. If it is set, the request is refused once the triage differs. */
  base: Triage.optional(),
  band: z.string().min(1).max(100).optional(),
  notes: Note.optional(),
});
export type TriageFeedback = z.infer<typeof TriageFeedback>;
nameSchema({ TriageFeedback }, 'A correction or confirmation of the triage.');

/** A silence lasts at most a year. */
export const maxSilenceSeconds = 31_536_000;

/** A new silence. It starts immediately unless `startsAt` is set. */
export const CreateSilenceRequest = z
  .strictObject({
    name: Silence.shape.name,
    ...Selection.shape,
    weekly: ZonedWeeklyWindow.refine(({ days }) => days.length <= 7, 'must have at most 7 days').optional(),
    comment: Note.max(500),
    startsAt: z.iso.datetime({ offset: true }).optional(),
    endsAt: z.iso.datetime({ offset: true }).optional(),
    durationSeconds: z.int().min(1).max(maxSilenceSeconds).optional(),
  })
  .refine(
    ({ endsAt, durationSeconds }) => (endsAt === undefined) !== (durationSeconds === undefined),
    'set either endsAt or durationSeconds',
  );
export type CreateSilenceRequest = z.infer<typeof CreateSilenceRequest>;
nameSchema({ CreateSilenceRequest }, 'A new silence.');

const MatchedAlerts = z.strictObject({
  count: z.int(),
  /** The first 20. */
  items: z.array(
    z.strictObject({
      title: z.string(),
      severity: Alert.shape.severity,
      cluster: z.string().optional(),
      namespace: z.string().optional(),
      resource: z.string().optional(),
      incident: z.string().optional(),
    }),
  ),
});

export const SilencePreview = z.strictObject({
  /** How many firing alerts were checked: those of open incidents, and those that are suppressed. */
  firing: z.int(),
  /** False if there were too many to check them all. */
  isComplete: z.boolean(),
  silenced: MatchedAlerts,
  /** The alerts that match, but that an exception lets through. */
  excepted: MatchedAlerts,
});
export type SilencePreview = z.infer<typeof SilencePreview>;
nameSchema({ SilencePreview }, 'The firing alerts that a silence would match.');

const SilenceList = pageSchema(Silence);
nameSchema({ SilenceList }, 'The active and scheduled silences.');

/** A page of suppressed alerts, in no particular order. */
const SuppressedAlertList = pageSchema(SuppressedAlert);
nameSchema({ SuppressedAlertList }, 'A page of suppressed alerts.');

/** Routes for managing incidents and silences. */
export const lifecycleRoutes = defineRoutes('lifecycle', ['clock', 'ids', 'store', 'settings'], {
  'run-incident-command': {
    endpoint: 'POST /api/v1/incidents/:incident/commands',
    summary: 'Acknowledge, assign, comment on, close, reopen, investigate, merge or split an incident, or report a fix',
    description:
      'Returns the incident. For `merge` and `split`, returns the incident that received the alerts. `report_fix` says "I fixed it another way": it withdraws the pending plans and starts a verification. A service token cannot send it.',
    access: { role: 'approver', scope: 'incidents', projectMembers: true },
    body: IncidentCommand,
    idempotency: 'response',
    response: IncidentView,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
  'erase-incident': {
    endpoint: 'POST /api/v1/incidents/:incident/erase',
    summary: 'Erase the content of an ended incident',
    description:
      'This cannot be undone. The next sweep deletes its alerts, evidence, plans and document, and the text of its audit entries. The audit log still verifies.',
    access: { role: 'owner' },
    idempotency: 'response',
    response: IncidentView,
    statuses: [202],
    errors: ['NotFound', 'Conflict'],
  },
  'list-silences': {
    endpoint: 'GET /api/v1/silences',
    summary: 'List active and scheduled silences',
    access: { role: 'viewer', scope: 'read' },
    response: SilenceList,
  },
  'create-silence': {
    endpoint: 'POST /api/v1/silences',
    summary: 'Keep matching alerts from opening incidents for a period, or weekly during one',
    access: { role: 'approver', scope: 'incidents' },
    body: CreateSilenceRequest,
    idempotency: 'response',
    response: Silence,
    statuses: [201],
    errors: ['Unprocessable'],
  },
  'preview-silence': {
    endpoint: 'POST /api/v1/silence-previews',
    summary: 'List the firing alerts that a silence would match',
    access: { role: 'viewer', scope: 'read' },
    body: Selection,
    idempotency: 'inherent',
    response: SilencePreview,
  },
  'expire-silence': {
    endpoint: 'DELETE /api/v1/silences/:silence',
    summary: 'End a silence now',
    access: { role: 'approver', scope: 'incidents' },
    response: Silence,
    errors: ['NotFound', 'Unprocessable'],
  },
  'list-suppressed-alerts': {
    endpoint: 'GET /api/v1/suppressed-alerts',
    summary: 'List suppressed alerts and heartbeats with the reason',
    access: { role: 'viewer', scope: 'read' },
    query: SearchQuery,
    response: SuppressedAlertList,
  },
});

/** Routes with which a user can allow a write: a rollback, or a band that needs no approval. Both are signed. */
export const overrideRoutes = defineRoutes('overrides', ['clock', 'store', 'settings', 'signer'], {
  'stop-verification': {
    endpoint: 'POST /api/v1/incidents/:incident/stop-verification',
    summary: 'Roll back or keep a plan that is being verified',
    description:
      'Records the request. The workflow acts on it when it next wakes up. A kept plan ends as `looks_healthy` if that is its verdict, and otherwise as `unverified`. Both choices remain after the verdict `unverified`, and a plan that is kept then is still measured.',
    access: { role: 'approver', projectMembers: true },
    isUrgent: true,
    body: StopVerificationRequest,
    idempotency: 'response',
    response: IncidentView,
    statuses: [202],
    errors: ['NotFound', 'Conflict'],
  },
  'submit-triage-feedback': {
    endpoint: 'POST /api/v1/incidents/:incident/feedback',
    summary: 'Correct or confirm the triage of an incident',
    description:
      '`actionable: false` closes the incident as a false positive. Other corrections withdraw pending plans and start a new investigation. The audit log keeps both versions.',
    access: { role: 'approver', projectMembers: true },
    body: TriageFeedback,
    idempotency: 'response',
    response: IncidentView,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
});
