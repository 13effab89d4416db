import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { canAccessProject } from '../../contracts/tenancy/project.ts';
import { canApprove } from '../approvals/approvers.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { buildEntry, type Origin, type TemporaryRef } from './records.ts';

const maxIntervalDays = 30;

/** Returns the time of the next reminder. The first comes after a day, and each doubles the interval. */
export const scheduleReminder = (now: Instant, sent: number): Instant =>
  addSeconds(now, 86_400 * Math.min(2 ** sent, maxIntervalDays));

/** Whether a user may act on a change, and can therefore own it. */
export async function canOwn(store: Store, { tenant, project }: TemporaryChange, id: string): Promise<boolean> {
  const user = (await loadItem(store, schemas.user, keys.user(tenant, id)))?.value;
  return user !== undefined && canApprove(user) && canAccessProject(user, project);
}

/** Builds the notification that a change is still in place. Without an owner, it goes to all approvers. */
export function queueReminder(change: TemporaryChange, owner: string | undefined, { at, actor }: Origin): Write {
  const { tenant, incident, id } = change;
  return queueAnnouncement({ tenant, id: incident }, `${id} ${owner}`, {
    at,
    event: 'temporary_change',
    audience: 'approvers',
    news: { type: 'temporary_change', change: id, ...(owner !== undefined && { owner }) },
    ...(owner !== undefined && { users: [owner] }),
    ...(actor.kind === 'user' && { except: actor.id }),
  });
}

/** Sends the reminder of a change if it is due. An owner who has left or lost access does not count. */
export async function remindIfDue(store: Store, { tenant, incident, id }: TemporaryRef, origin: Origin): Promise<void> {
  await commit(store, { tenant, incident }, async () => {
    const stored = await loadItem(store, schemas.temporaryChange, keys.temporaryChange(tenant, incident, id));
    if (stored?.value.remindAt === undefined || stored.value.remindAt > origin.at) return { output: null };
    const change = stored.value;
    const owner = change.owner !== undefined && (await canOwn(store, change, change.owner)) ? change.owner : undefined;
    const reminders = change.reminders + 1;
    const next = { ...change, reminders, remindAt: scheduleReminder(origin.at, reminders) };
    return {
      output: null,
      writes: [updateItem(schemas.temporaryChange, stored, next), queueReminder(change, owner, origin)],
      log: [buildEntry(origin, 'temporary_change_reminded', change, `Reminded ${owner ?? 'all approvers'}`)],
    };
  });
}
