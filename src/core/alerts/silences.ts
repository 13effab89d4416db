import type { Silence } from '../../contracts/alerts/suppression.ts';
import type { CreateSilenceRequest } from '../../contracts/api/lifecycle.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, formatWeekly, type Instant, parseInstant } from '../../contracts/common/time.ts';
import { type AuditEntryDraft, type EventName, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatSelection } from '../../views/alerts/suppression.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys, prefixes, silencePartition } from '../platform/store/keys.ts';
import { listItems, requireItem } from '../platform/store/read.ts';
import { createItem, deleteItem, schemas } from '../platform/store/schemas.ts';

/** Every delivery reads all silences. */
const maxSilences = 200;

const loadSilences = (store: Store, tenant: string) =>
  listItems(store, schemas.silence, silencePartition(tenant), prefixes.silence);

const hasEnded = ({ endsAt }: Silence, now: Instant): boolean => endsAt <= now;

/** Lists the active and scheduled silences, oldest first. */
export async function listSilences(store: Store, tenant: string, now: Instant): Promise<Silence[]> {
  const stored = (await loadSilences(store, tenant)).map(({ value }) => value);
  return stored.filter((silence) => !hasEnded(silence, now));
}

/** Deletes the silences that have ended. The audit log keeps them. */
export async function pruneSilences(store: Store, tenant: string, now: Instant): Promise<void> {
  for (const stored of await loadSilences(store, tenant))
    if (hasEnded(stored.value, now)) await store.write([deleteItem(stored)]);
}

/**
 * Creates a silence.
 *
 * @throws MendgateError `InvalidInput` if its period is over, or `Unprocessable` if there are too many silences.
 */
export async function createSilence(
  { store, clock, ids }: Pick<Ports, 'store' | 'clock' | 'ids'>,
  user: User,
  request: CreateSilenceRequest,
): Promise<Silence> {
  const { tenant } = user;
  const now = clock.now();
  const startsAt = parseInstant(request.startsAt ?? now);
  if (startsAt === undefined || addSeconds(startsAt, request.durationSeconds) <= now)
    throw new MendgateError(
      'InvalidInput',
      `a silence that starts at ${request.startsAt} would have no effect`,
      'Correct the start time or the duration.',
    );
  const silence: Silence = {
    id: ids.next(),
    match: request.match,
    except: request.except,
    weekly: request.weekly,
    comment: redactText(sanitizeLine(request.comment)),
    startsAt,
    endsAt: addSeconds(startsAt, request.durationSeconds),
    createdBy: user.id,
  };
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    if ((await listSilences(store, tenant, now)).length >= maxSilences)
      throw new MendgateError(
        'Unprocessable',
        `there are already ${maxSilences} silences`,
        'Expire some, or use * to match more alerts with one.',
      );
    return {
      output: null,
      writes: [createItem(schemas.silence, keys.silence(tenant, silence.id), silence)],
      log: [buildEntry('silence_created', silence, user, now)],
    };
  });
  return silence;
}

/** Ends a silence now. Throws `NotFound` if it does not exist. */
export async function expireSilence(store: Store, user: User, id: string, now: Instant): Promise<Silence> {
  const load = () => requireItem(store, schemas.silence, keys.silence(user.tenant, id), `silence ${id}`);
  const ended = { ...(await load()).value, endsAt: now };
  await commit(store, { tenant: user.tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: [deleteItem(await load())],
    log: [buildEntry('silence_expired', ended, user, now)],
  }));
  return ended;
}

function buildEntry(event: EventName, silence: Silence, user: User, at: Instant): AuditEntryDraft {
  const { id, weekly, comment, startsAt, endsAt } = silence;
  const message = formatSelection(silence) + (weekly ? `, every ${formatWeekly(weekly)}` : '');
  const detail = { message, reason: comment, startsAt, endsAt };
  return { at, actor: { kind: 'user', id: user.id }, event, subject: id, detail };
}
