import { isDeepStrictEqual } from 'node:util';
import pMap from 'p-map';
import pRetry from 'p-retry';
import type { User } from '../../../src/contracts/auth/user.ts';
import type { Instant } from '../../../src/contracts/common/time.ts';
import { type AuditEntry, tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import { getExecutionName } from '../../../src/contracts/remediation/remediation.ts';
import { interruptStartedPlans, recordRestore } from '../../../src/core/incidents/restore.ts';
import { buildDeferral } from '../../../src/core/incidents/retention/expire.ts';
import { nameUser, resolveConfirmedUsers, restoreActorId } from '../../../src/core/platform/access/restored-access.ts';
import { listTenants } from '../../../src/core/platform/access/tenancy/tenants.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Item, Key, Store, Write } from '../../../src/core/platform/ports/storage.ts';
import { copyToAuditTrail } from '../../../src/core/platform/store/audit/replicate.ts';
import { getPartitionIncident, incidentPartition, keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem, parseList, queryAll, skipUnreadable } from '../../../src/core/platform/store/read.ts';
import { schemas, toItem } from '../../../src/core/platform/store/schemas.ts';
import { readKillSwitch } from '../../../src/core/policy/kill-switch.ts';
import { closeRemediation } from '../../../src/core/steps/close-remediation.ts';
import {
  type ArchivedEntry,
  continuesBackup,
  countEntries,
  isErasure,
  isKept,
  isLogItem,
  isProgress,
  listWrites,
  type MergeContext,
  mergeLog,
  mergeRecords,
  recordLostContent,
  selectType,
  toLogItems,
  type Versions,
} from './merge.ts';

type IncidentRef = { tenant: string; incident: string };

/** The backup, and the deployment that it is restored into. */
export interface RestorePorts extends Pick<Ports, 'store' | 'audit' | 'settings' | 'clock'> {
  backup: Store;
  /** Reads a log from the audit table, by sequence number. */
  readArchive(log: IncidentRef): Promise<Map<number, ArchivedEntry>>;
  /** Stops a workflow execution if it is running. */
  stopExecution(machine: 'investigation' | 'remediation', name: string): Promise<void>;
  /** Brings back the deleted objects that an item refers to. */
  undeleteObjects(item: Item): Promise<void>;
}

/** A backup that {@link inspectBackup} has accepted. */
export interface RestorePlan {
  backupAt: Instant;
  /** The tenants of the backup. */
  tenants: string[];
  /** The entries of the tenant logs that are newer than the backup. */
  laterEntries: AuditEntry[];
  /** The users who get their roles in the backup, as `TENANT/ID`. */
  confirmed: string[];
  /** The users of the backup who return without their roles, because the table has lost their records. */
  unconfirmed: User[];
}

/** What the operator asks {@link inspectBackup} to restore. */
interface RestoreRequest {
  /** The stack's own tenant. */
  primary: string;
  backupAt: Instant;
  /** The keys of the backup's users. */
  users: Iterable<Key>;
  /** The users whose roles in the backup are still right, as `ID` or `TENANT/ID`. */
  confirmUser: readonly string[];
}

/** What an operator must check after a restore. */
export interface RestoreResult {
  changedRecords: number;
  /** Incidents whose records returned to the backup although more had happened, or a plan had started. */
  interrupted: IncidentRef[];
  /** Incidents that were erased after the backup, and have their content again. */
  unerased: IncidentRef[];
  /** Incidents whose log is damaged in every copy. */
  brokenLogs: IncidentRef[];
}

const limits = { concurrency: 8 };

const getTenant = (pk: string): string => pk.slice(0, pk.indexOf('#'));

const readPartitions = async (store: Store, partitions: readonly string[]): Promise<Item[]> =>
  (await Promise.all(partitions.map((pk) => queryAll(store, pk, '')))).flat();

const readVersions = async ({ backup, store }: RestorePorts, partitions: readonly string[]): Promise<Versions> => ({
  backup: await readPartitions(backup, partitions),
  live: await readPartitions(store, partitions),
});

/**
 * Checks that the backup's tenant logs verify, and that the audit table continues them. It changes nothing.
 *
 * @throws Error if not, or if a confirmed user is not in the backup.
 */
export async function inspectBackup(ports: RestorePorts, request: RestoreRequest): Promise<RestorePlan> {
  const { primary, backupAt } = request;
  const tenants = await listTenants(ports.backup, primary);
  const laterEntries = await pMap(
    tenants,
    async (tenant) => {
      const archive = await ports.readArchive({ tenant, incident: tenantLogId });
      const versions = await readVersions(ports, [incidentPartition(tenant, tenantLogId)]);
      const log = mergeLog(versions, archive);
      if (!continuesBackup(versions.backup, log))
        throw new Error(
          `The backup's audit log of tenant ${tenant} is missing, is damaged or differs from the stack's. Nothing was changed. Use another backup. For a backup of another stack, deploy a new stack and add no user to it.`,
        );
      return log.slice(countEntries(versions.backup));
    },
    limits,
  );
  return { backupAt, tenants, laterEntries: laterEntries.flat(), ...(await inspectUsers(ports, request)) };
}

async function inspectUsers({ backup, store }: RestorePorts, { primary, users, confirmUser }: RestoreRequest) {
  const load = async (from: Store, { pk, sk }: Key) =>
    (await loadItem(from, schemas.user, { pk, sk }).catch(skipUnreadable))?.value;
  const earlier = (await pMap(users, (key) => load(backup, key), limits)).filter((user) => user !== undefined);
  const confirmed = resolveConfirmedUsers(confirmUser, primary, new Map(earlier.map((user) => [nameUser(user), user])));
  const others = earlier.filter((user) => user.roles.length > 0 && !confirmed.includes(nameUser(user)));
  const present = await pMap(others, ({ tenant, id }) => load(store, keys.user(tenant, id)), limits);
  return { confirmed, unconfirmed: others.filter((_, index) => present[index] === undefined) };
}

/**
 * Turns on every kill switch and merges the backup into the table, which stays in use. It can be repeated after a failure.
 *
 * @param partitions - The partition keys of both tables.
 */
export async function restoreRecords(
  ports: RestorePorts,
  { backupAt, tenants, laterEntries, confirmed }: RestorePlan,
  partitions: Iterable<string>,
): Promise<RestoreResult> {
  const { store } = ports;
  const now = ports.clock.now();
  const result: RestoreResult = { changedRecords: 0, interrupted: [], unerased: [], brokenLogs: [] };
  const run: Run = { ...ports, now, backupAt, laterEntries: laterEntries.length, confirmed, result };
  // Another writer makes a conditional write fail. The next attempt starts from what that one wrote.
  const retry = (work: () => Promise<void>) => pRetry(work, { retries: 4, minTimeout: 200 });
  // A tenant that was created after the backup stays as it is.
  const covered = [...partitions].filter((pk) => ['*', ...tenants].includes(getTenant(pk)));
  const groups = Map.groupBy(covered, (pk) => {
    const incident = getPartitionIncident(pk);
    return incident === undefined ? pk : incidentPartition(getTenant(pk), incident);
  });
  for (const tenant of tenants) await retry(() => turnOnKillSwitch(run, tenant));
  // The record of the restore makes old plans wait for a decision, so it must exist before they do.
  for (const tenant of tenants) {
    const pk = incidentPartition(tenant, tenantLogId);
    await retry(() => restoreIncident(run, { tenant, incident: tenantLogId }, groups.get(pk) ?? [pk]));
    groups.delete(pk);
    await recordRestore(store, { tenant, backupAt, at: now });
  }
  const restoreGroup = async (pk: string, group: string[]) => {
    const incident = getPartitionIncident(pk);
    if (incident !== undefined) return restoreIncident(run, { tenant: getTenant(pk), incident }, group);
    const versions = await readVersions(ports, group);
    await applyWrites(run, listWrites(versions.live, mergeRecords(versions, run)));
  };
  await pMap(groups, ([pk, group]) => retry(() => restoreGroup(pk, group)), { ...limits, stopOnError: true });
  return result;
}

type Run = RestorePorts & MergeContext & { backupAt: Instant; result: RestoreResult };

/** It is not logged here, because the log may be damaged. `backup_restored` follows. */
async function turnOnKillSwitch(run: Run, tenant: string): Promise<void> {
  const key = keys.killSwitch(tenant);
  const live = await readPartitions(run.store, [key.pk]);
  // An approval records the count, and lapses when it grows.
  const counts = await pMap([run.backup, run.store], (store) => readKillSwitch(store, tenant).catch(skipUnreadable));
  const stops = Math.max(...counts.map((count) => count?.stops ?? 0)) + 1;
  const record = { tenant, stopped: true, stops, by: restoreActorId, at: run.now };
  await applyWrites(run, listWrites(live, [toItem(schemas.killSwitch, key, 1, record)]));
}

async function applyWrites({ store, undeleteObjects, result }: Run, writes: readonly Write[]): Promise<void> {
  const apply = async (write: Write) => {
    if ('put' in write) await undeleteObjects(write.put);
    if (!(await store.write([write])).ok) throw new Error('A record changed during the restore.');
    result.changedRecords += 1;
  };
  await pMap(writes, apply, limits);
}

/** Restores the partitions of an incident, or of anything else that has such keys, like the tenant log. */
async function restoreIncident(run: Run, ref: IncidentRef, partitions: readonly string[]): Promise<void> {
  // The archive is read first, so that it is ahead of the table only if the table has lost entries.
  const archive = await run.readArchive(ref);
  const versions = await readVersions(run, partitions);
  // A log that neither table has was removed before the backup.
  const merged = [...versions.backup, ...versions.live].some(isLogItem) ? mergeLog(versions, archive) : [];
  const log = recordLostContent(merged, run.backupAt, run.now);
  const liveLog = versions.live.filter(isLogItem);
  const isBroken = versions.backup.some(isLogItem) && !continuesBackup(versions.backup, log);
  // A damaged log is evidence, so it is not replaced by the part that verifies.
  const logItems = isBroken
    ? mergeRecords({ backup: versions.backup.filter(isLogItem), live: liveLog }, run)
    : toLogItems(log);
  const [backup = [], live = []] = [versions.backup, versions.live].map((all) =>
    all.filter((item) => !isLogItem(item)),
  );
  const isReplaced = selectType(backup, schemas.incident).length > 0 && !isKept(versions, merged.length);
  const isOther = selectType([...backup, ...live], schemas.incident).length === 0;
  const wanted = isReplaced ? backup : isOther ? mergeRecords({ backup, live }, run) : live;
  const logWrites = log.length === 0 && !isBroken ? [] : listWrites(liveLog, logItems);
  const hasChanges = logWrites.length > 0 || listWrites(live, wanted).length > 0;
  // A query can see part of a transaction, which would look like damage.
  if (hasChanges && !isDeepStrictEqual(await readPartitions(run.store, partitions), versions.live))
    throw new Error(`Incident ${ref.incident} changed during the restore.`);

  const writeLog = async () => {
    const isHead = (write: Write) => 'put' in write && write.put.type === schemas.logHead.type;
    await applyWrites(
      run,
      logWrites.filter((write) => !isHead(write)),
    );
    await applyWrites(run, logWrites.filter(isHead));
  };
  if (isReplaced && hasChanges) {
    const later = merged.slice(countEntries(versions.backup));
    await replaceIncident(run, ref, { backup, live }, later.some(isProgress), writeLog);
    if (later.some(isErasure)) run.result.unerased.push(ref);
  } else {
    await writeLog();
    await applyWrites(run, listWrites(live, wanted));
  }
  await pMap(
    isBroken ? [] : log.filter(({ seq }) => !archive.has(seq)),
    (entry) => copyToAuditTrail(run, entry, run.now),
    limits,
  );
  if (isBroken) run.result.brokenLogs.push(ref);
}

/** The incident's own record goes first and returns last. Without it no step runs, and a repeated restore starts over. */
async function replaceIncident(
  run: Run,
  ref: IncidentRef,
  { backup, live }: Versions,
  hasProgressed: boolean,
  writeLog: () => Promise<void>,
): Promise<void> {
  const withoutIncident = (items: readonly Item[]) => items.filter(({ type }) => type !== schemas.incident.type);
  const has = (schema: { type: string }) => selectType(backup, schema).length > 0;
  await applyWrites(run, listWrites(selectType(live, schemas.incident), []));
  // The sweep escalates an incident that has no execution. One that only waits for an approval continues.
  const isInterrupted = hasProgressed || (has(schemas.active) && has(schemas.operation));
  if (isInterrupted) await stopExecutions(run, ref, [...backup, ...live]);
  await applyWrites(run, listWrites(withoutIncident(live), withoutIncident(backup)));
  await writeLog();
  await applyWrites(run, listWrites([], selectType(backup, schemas.incident)));
  // Retention visits an incident once. If it already has, it would not find the evidence that has just returned.
  for (const { value } of parseList(schemas.incident, selectType(backup, schemas.incident)))
    await applyWrites(run, await buildDeferral(run.store, value, value.updatedAt));
  if (!isInterrupted) return;
  run.result.interrupted.push(ref);
  const restore = { tenant: ref.tenant, backupAt: run.backupAt, at: run.now };
  await interruptStartedPlans(run.store, restore, ref.incident, (input) => closeRemediation.run(run, input)).catch(
    skipUnreadable,
  );
}

async function stopExecutions(
  { stopExecution }: Run,
  { incident }: IncidentRef,
  items: readonly Item[],
): Promise<void> {
  for (const { value } of parseList(schemas.incident, selectType(items, schemas.incident)))
    await stopExecution('investigation', value.investigation?.execution ?? incident);
  for (const { value } of parseList(schemas.remediation, selectType(items, schemas.remediation)))
    await stopExecution('remediation', getExecutionName(value));
}
