import type { IncidentCommand, TriageFeedback } from '../../contracts/api/lifecycle.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { addComments } from '../../contracts/incidents/comments.ts';
import type { BandOverride, Incident, TriageCorrection } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { canAccessProject } from '../../contracts/tenancy/project.ts';
import { sanitizeLine, sanitizeText, truncateText } from '../../text/text.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { canApprove } from '../approvals/approvers.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { assertBase } from '../platform/store/versions.ts';
import { buildEscalation, updateEscalationMarker } from './escalation.ts';
import {
  buildClosing,
  buildEntry,
  buildIncidentVeto,
  buildReinvestigation,
  combine,
  type Origin,
  type Transition,
  withChanges,
} from './transitions.ts';
import { overturnRecovery } from './verification/reopen.ts';

const cleanText = (text: string): string => redactText(sanitizeText(text));

const buildUpdate = (stored: Stored<Incident>, changes: Partial<Incident>, { at }: Origin) =>
  updateItem(schemas.incident, stored, { ...stored.value, ...changes, updatedAt: at });

/**
 * Builds the transition for a user's command on one incident. A command that is already in effect changes nothing.
 *
 * @throws MendgateError `Conflict` if the incident's state does not allow it, or `InvalidInput` for an unknown assignee.
 */
export async function buildCommand(
  store: Store,
  stored: Stored<Incident>,
  command: Exclude<IncidentCommand, { command: 'merge' | 'split' | 'report_fix' }>,
  origin: Origin,
): Promise<Transition> {
  const { status } = stored.value;
  switch (command.command) {
    case 'acknowledge':
      return acknowledge(stored, origin);
    case 'assign':
      return assign(store, stored, command, origin);
    case 'comment':
      return addComment(stored, cleanText(command.text), origin);
    case 'close': {
      const note = command.reason && sanitizeLine(cleanText(command.reason));
      // The status can be forged, so the veto is written in either case.
      if (hasEnded(status)) return combine({ writes: await buildIncidentVeto(store, stored.value, origin) });
      return buildClosing(
        store,
        stored,
        { reasons: [{ type: 'closed', by: origin.actor.id, note }], closedAs: 'manual' },
        origin,
      );
    }
    case 'reopen':
      return hasEnded(status) ? reopen(store, stored, origin) : combine();
    case 'investigate':
      return investigate(store, stored, origin);
  }
}

function addComment(stored: Stored<Incident>, message: string, origin: Origin): Transition {
  const comment = { by: origin.actor.id, at: origin.at, text: sanitizeLine(message) };
  const comments = addComments(stored.value.comments, { count: 1, latest: [comment] });
  return {
    writes: [updateItem(schemas.incident, stored, { ...stored.value, comments })],
    log: [buildEntry(origin, 'comment_added', stored.value.id, { message })],
  };
}

function acknowledge(stored: Stored<Incident>, origin: Origin): Transition {
  const by = origin.actor.id;
  const { id, acknowledged, assignee = by } = stored.value;
  if (acknowledged !== undefined) return combine();
  return {
    writes: [buildUpdate(stored, { acknowledged: { by, at: origin.at }, assignee }, origin)],
    log: [buildEntry(origin, 'incident_acknowledged', id)],
  };
}

async function assign(
  store: Store,
  stored: Stored<Incident>,
  command: Extract<IncidentCommand, { command: 'assign' }>,
  origin: Origin,
): Promise<Transition> {
  const { tenant, id, assignee: value = null } = stored.value;
  if (command.user === value) return combine();
  await assertBase(store, command.base, { tenant, incident: id, type: 'the assignee of incident', name: id, value });
  const assignee = command.user ?? undefined;
  const writes = [buildUpdate(stored, { assignee }, origin)];
  if (assignee !== undefined) {
    const user = await loadItem(store, schemas.user, keys.user(tenant, assignee));
    if (user === undefined || !canApprove(user.value) || !canAccessProject(user.value, stored.value.project))
      throw new MendgateError(
        'InvalidInput',
        `${assignee} is not an approver or owner with access to this incident`,
        'Find the user ID with `mendgate access users list`.',
      );
    writes.push(
      queueAnnouncement(stored.value, stored.rev, {
        at: origin.at,
        event: 'assigned',
        audience: 'assignee',
        except: origin.actor.id,
      }),
    );
  }
  const message = assignee === undefined ? 'unassigned' : `assigned to ${assignee}`;
  return { writes, log: [buildEntry(origin, 'incident_assigned', id, { message })] };
}

/** Hands the incident to users. An investigation would close it again at once if its alerts have resolved. */
async function reopen(store: Store, stored: Stored<Incident>, origin: Origin): Promise<Transition> {
  const reasons: StatusReason[] = [{ type: 'reopened', by: origin.actor.id }];
  const reason = describeReasons({ ...stored.value, reasons });
  return combine(
    {
      writes: [
        ...(await updateEscalationMarker(store, stored.value, 'escalated', origin.at)),
        ...(await overturnRecovery(store, stored.value, origin)),
      ],
      log: [buildEntry(origin, 'incident_reopened', stored.value.id, { reason })],
    },
    buildEscalation(withChanges(stored, { acknowledged: undefined }), { reasons }, origin),
  );
}

async function investigate(store: Store, stored: Stored<Incident>, origin: Origin): Promise<Transition> {
  const { tenant, id, correction } = stored.value;
  const alerts = await store.query({ pk: incidentPartition(tenant, id), prefix: prefixes.alert, limit: 1 });
  if (alerts.items.length === 0)
    throw new MendgateError(
      'Conflict',
      `incident ${id} has no alerts to investigate`,
      'Fix the problem that it reports, then close it.',
    );
  const actionable = withChanges(stored, { correction: { ...correction, actionable: true } });
  return buildReinvestigation(store, actionable, { reason: `requested by ${origin.actor.id}` }, origin);
}

/**
 * Records a user's correction of the triage, then closes the incident or plans again with it.
 *
 * @throws MendgateError `Conflict` before triage, or while a fix is being executed or verified.
 */
export async function buildTriageFeedback(
  store: Store,
  stored: Stored<Incident>,
  feedback: TriageFeedback & { bandOverride?: BandOverride | undefined },
  origin: Origin,
): Promise<Transition> {
  const { tenant, id, status, review, triage: before } = stored.value;
  if (before === undefined)
    throw new MendgateError(
      'Conflict',
      `incident ${id} has not been triaged`,
      'Wait for the triage, or close the incident.',
    );
  const record = { tenant, incident: id, name: id, value: before };
  await assertBase(store, feedback.base, { ...record, type: 'the triage of incident' });
  const edit = cleanCorrection(feedback.triage);
  const after = { ...before, ...edit };
  const corrected = withChanges(stored, { triage: after, correction: { ...stored.value.correction, ...edit } });
  const detail: Record<string, Json> = { type: 'triage', before, edit, message: cleanText(feedback.notes ?? '') };
  const recorded = { log: [buildEntry(origin, 'triage_reviewed', id, detail)] };
  const user = origin.actor.id;
  const { bandOverride } = feedback;
  if (bandOverride !== undefined) return combine(recorded, await overrideBand(store, corrected, bandOverride, origin));

  if (edit.actionable === false && !hasEnded(status)) {
    const reasons: StatusReason[] = [{ type: 'false_positive', by: user }];
    return combine(recorded, await buildClosing(store, corrected, { reasons, closedAs: 'false_positive' }, origin));
  }
  const isChanged = hashJson(before) !== hashJson(after);
  const needsPlan = hasEnded(status) ? !before.actionable : isChanged || review !== undefined;
  if (!needsPlan || !after.actionable) return combine(recorded, { writes: [buildUpdate(corrected, {}, origin)] });
  return combine(
    recorded,
    await buildReinvestigation(store, corrected, { reason: `${user} reviewed the triage` }, origin),
  );
}

async function overrideBand(
  store: Store,
  stored: Stored<Incident>,
  bandOverride: BandOverride,
  origin: Origin,
): Promise<Transition> {
  const { tenant, id, status, triage } = stored.value;
  if (hasEnded(status) || !triage?.actionable)
    throw new MendgateError('Conflict', 'an ended incident or a false positive gets no plans', 'Omit the band.');
  const proposals = await loadItems(store, schemas.proposal, incidentPartition(tenant, id), prefixes.proposal);
  const latest = proposals
    .map(({ value }) => value)
    .sort((a, b) => (a.createdAt < b.createdAt ? -1 : 1))
    .at(-1);
  const before = latest?.policy?.band ?? stored.value.bandOverride?.band ?? null;
  const reason = `${bandOverride.by} changed the band${before ? ` from ${before}` : ''} to ${bandOverride.band}`;
  return combine(
    { log: [buildEntry(origin, 'band_overridden', id, { before, after: bandOverride.band, reason })] },
    await buildReinvestigation(store, stored, { reason, bandOverride }, origin),
  );
}

/** Redaction can lengthen text, and the result must still fit the schema. */
const cleanField = (text: string): string => truncateText(cleanText(text), Math.max(text.length, 300)) || '-';

function cleanCorrection(correction: TriageCorrection): TriageCorrection {
  const cleaned = { ...correction };
  for (const field of ['summary', 'likelyCause'] as const)
    if (cleaned[field]) cleaned[field] = cleanField(cleaned[field]);
  for (const field of ['affectedServices', 'recommendedActions'] as const)
    if (cleaned[field]) cleaned[field] = cleaned[field].map(cleanField);
  return cleaned;
}
