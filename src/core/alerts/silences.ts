import type { Silence } from '../../contracts/alerts/suppression.ts';
import { type CreateSilenceRequest, maxSilenceSeconds } from '../../contracts/api/lifecycle.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../contracts/common/time.ts';
import { type AuditEntryDraft, type EventName, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatSilence } from '../../views/alerts/suppression.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys, prefixes, silencePartition } from '../platform/store/keys.ts';
import { listItems, requireItem } from '../platform/store/read.ts';
import { createItem, deleteItem, schemas } from '../platform/store/schemas.ts';
import { checkSelection } from './matching.ts';

/** Every delivery reads all silences. */
const maxSilences = 200;

const loadSilences = (store: Store, tenant: string) =>
  listItems(store, schemas.silence, silencePartition(tenant), prefixes.silence);

const hasEnded = ({ endsAt }: Silence, now: Instant): boolean => endsAt <= now;

/** Whether a silence that has not ended applies now. */
export const isInEffect = ({ startsAt, weekly }: Silence, now: Instant): boolean =>
  startsAt <= now && (!weekly || getEarliestRunTime([weekly], now) === now);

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
 * @throws MendgateError `InvalidInput` if its matchers are invalid or it would never apply, or `Unprocessable` if there are too many silences.
 */
export async function createSilence(
  { store, clock, ids }: Pick<Ports, 'store' | 'clock' | 'ids'>,
  user: User,
  request: CreateSilenceRequest,
): Promise<Silence> {
  checkSelection(request);
  const { tenant } = user;
  const now = clock.now();
  const silence: Silence = {
    id: ids.next(),
    name: request.name,
    match: request.match,
    except: request.except,
    weekly: request.weekly,
    comment: redactText(sanitizeLine(request.comment)),
    ...getPeriod(request, now),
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

/** Returns when a silence starts and ends, or throws `InvalidInput` if it is too long or would never apply. */
export function getPeriod(request: CreateSilenceRequest, now: Instant): Pick<Silence, 'startsAt' | 'endsAt'> {
  const refuse = (message: string): never => {
    throw new MendgateError('InvalidInput', message, 'Correct its start, its end or its duration.');
  };
  const read = (time: string) => parseInstant(time) ?? refuse(`${time} is not between 1970 and 2100`);
  const startsAt = read(request.startsAt ?? now);
  const endsAt = read(request.endsAt ?? addSeconds(startsAt, request.durationSeconds ?? 0));
  if (secondsBetween(startsAt, endsAt) > maxSilenceSeconds) refuse('a silence can last at most a year');
  const firstAt = getEarliestRunTime(request.weekly ? [request.weekly] : [], startsAt > now ? startsAt : now);
  if (firstAt >= endsAt)
    refuse(
      `the silence would have no effect, because it ends at ${formatUtcMinute(endsAt)} and cannot apply before ${formatUtcMinute(firstAt)}`,
    );
  return { startsAt, endsAt };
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
  const { id, comment, startsAt, endsAt } = silence;
  const detail = { message: formatSilence(silence), reason: comment, startsAt, endsAt };
  return { at, actor: { kind: 'user', id: user.id }, event, subject: id, detail };
}
