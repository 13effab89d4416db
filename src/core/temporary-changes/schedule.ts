// The sweep's part. It reads only the store, and has a resource read only if that may have changed.
import { AwsRef } from '../../contracts/aws/resources.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { loadBaseline } from '../evidence/history/aws/compare.ts';
import { getAwsHistory, getHistoryNamespace } from '../evidence/history/list-changes.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { iterateList, loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import type { SweepShare } from '../platform/store/visit-in-turn.ts';
import { ranges } from './records.ts';
import { remindIfDue } from './reminders.ts';

type SchedulePorts = Pick<Ports, 'store' | 'checkJobs'>;

/** The history can be turned off, and it does not show every deployment that keeps a value. */
const maxUnreadSeconds = 900;

/** Sends the reminders that are due, and queues the checks. What is left stays due for the next sweep. */
export async function sweepTemporaryChanges(ports: SchedulePorts, share: SweepShare): Promise<void> {
  const { store } = ports;
  const { tenant, now, onError } = share;
  const query = { list: indexes.temporaryChanges(tenant), range: ranges.open, limit: 100 };
  for await (const stored of iterateList(store, schemas.temporaryChange, query)) {
    if (share.isSpent()) return;
    await queueCheck(ports, stored, now).catch(onError);
    if ((stored.value.remindAt ?? now) <= now)
      await remindIfDue(store, stored.value, { at: now, actor: { kind: 'system', id: 'sweep' } }).catch(onError);
  }
}

async function queueCheck({ store, checkJobs }: SchedulePorts, stored: Stored<TemporaryChange>, now: string) {
  const { tenant, incident, id, checked, isUndoable, fields } = stored.value;
  // Mendgate cannot see what a command has changed.
  if (!isUndoable && fields.length === 0) return;
  const version = await findVersion(store, stored.value);
  if (checked && checked.version === version && now < addSeconds(checked.at, maxUnreadSeconds)) return;
  // The write fails if the index was out of date.
  const claim = updateItem(schemas.temporaryChange, stored, { ...stored.value, checked: { at: now, version } });
  if ((await store.write([claim])).ok)
    await checkJobs.send(JSON.stringify({ step: 'Check temporary change', tenant, incident, id }));
}

/** Returns the version of a resource in the change history, if it has one. */
async function findVersion(store: Store, { tenant, cluster = '', resource }: TemporaryChange) {
  const ref = AwsRef.safeParse(resource).data;
  if (ref) {
    const location = { account: resource.account ?? '', region: resource.region ?? '' };
    return (await loadBaseline({ store, tenant, cluster: getAwsHistory(location.region), location }, ref))?.value
      .readAt;
  }
  const key = keys.objectVersions(tenant, cluster, getHistoryNamespace(resource), resource.kind);
  const versions = await loadItem(store, schemas.objectVersions, key);
  return versions?.value.objects.find(({ name }) => name === resource.name)?.version;
}
