import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { Store } from '../ports/storage.ts';
import { deriveId, hashJson } from './hash.ts';
import { incidentPartition, prefixes } from './keys.ts';
import { parseList } from './read.ts';
import { schemas } from './schemas.ts';

/** What a caller expects of the record that it writes. Without either field, the write is unconditional. */
export interface Precondition {
  /** The ETag of the version that the caller has read. */
  ifMatch?: string | undefined;
  /** Set if the caller means to create the record. */
  mustBeNew?: boolean;
  /** Set if the route refuses an unconditional write. */
  isRequired?: boolean;
}

/** The audit events that change each type of record. */
const changeEvents = {
  channel: /^channel_(saved|deleted)/,
  connection: /^connection_(saved|deleted)/,
  credential: /^credential_(saved|deleted)/,
  'evidence source': /^evidence_source_(saved|deleted)/,
  project: /^project_/,
  repository: /^repository_(dis)?connected/,
  runbook: /^runbook_(activated|deactivated|archived)/,
  'service manifest': /^manifest_/,
  setting: /^setting_changed/,
  tenant: /^tenant_saved/,
  'the note on': /^note_/,
  'the assignee of incident': /^incident_(assigned|acknowledged)/,
  'the owner of temporary change': /^temporary_change_assigned/,
  'the triage of incident': /^triage_reviewed/,
  user: /^user_(added|updated)/,
  webhook: /^webhook_(?!tested)/,
};

/** A record as a transaction has read it. */
interface CurrentRecord {
  tenant: string;
  type: keyof typeof changeEvents;
  name: string;
  /** Undefined if the record does not exist. */
  etag: string | undefined;
  /** The incident whose audit log has the record's changes. The default is the tenant's log. */
  incident?: string;
}

/** A conflict is recent, so the search for its author reads only the end of the audit log. */
const maxSearchedEntries = 100;

/** Returns an ETag that changes with the given value. A stored item includes its revision, so each write changes it. */
export function toEtag(item: object): string;
export function toEtag(item: object | undefined): string | undefined;
export function toEtag(item: object | undefined): string | undefined {
  return item && `"${deriveId(JSON.stringify(item))}"`;
}

/**
 * Checks that a record is as the caller expects. Call it inside the transaction that writes the record.
 *
 * @throws MendgateError `PreconditionFailed` with the `reason` `exists`, `removed` or `changed`, the record's `name` and,
 * if it is known, `changedBy`. `InvalidInput` if a required version is missing.
 */
export async function assertVersion(
  store: Pick<Store, 'query'>,
  { ifMatch, mustBeNew, isRequired }: Precondition = {},
  record: CurrentRecord,
): Promise<void> {
  const { type, name, etag } = record;
  const refuse = async (reason: string, problem: string, hint: string) => {
    const changedBy = await findLastEditor(store, record);
    const editor = changedBy === undefined ? '' : `. The last recorded change is by ${changedBy}`;
    throw new MendgateError('PreconditionFailed', `${type} ${name} ${problem}${editor}`, hint, {
      reason,
      name,
      changedBy,
    });
  };
  if (ifMatch === undefined && isRequired)
    throw new MendgateError(
      'InvalidInput',
      'If-Match is missing',
      'Send the ETag of the version that you edited in the If-Match header.',
    );
  if (mustBeNew && etag !== undefined)
    await refuse('exists', 'already exists', 'Choose another name, or edit the existing one.');
  if (ifMatch === undefined || ifMatch === etag) return;
  if (etag === undefined)
    await refuse('removed', 'no longer exists', 'Nothing was saved. Add it again if you need it.');
  await refuse('changed', 'has changed since you read it', 'Nothing was saved. Read it again and repeat your edit.');
}

/** Like `assertVersion`, for a request that repeats the value that its caller has read. Without `base`, it passes. */
export const assertBase = (
  store: Pick<Store, 'query'>,
  base: Json | undefined,
  { value, ...record }: Omit<CurrentRecord, 'etag'> & { value: Json },
): Promise<void> =>
  assertVersion(store, base === undefined ? {} : { ifMatch: hashJson(base) }, { ...record, etag: hashJson(value) });

async function findLastEditor(store: Pick<Store, 'query'>, record: CurrentRecord): Promise<string | undefined> {
  const { tenant, type, name, incident = tenantLogId } = record;
  const pk = incidentPartition(tenant, incident);
  const { items } = await store.query({ pk, prefix: prefixes.log, newestFirst: true, limit: maxSearchedEntries });
  const entries = parseList(schemas.log, items).map(({ value }) => value);
  const actor = entries.find(({ subject, event }) => subject === name && changeEvents[type].test(event))?.actor;
  return actor?.kind === 'user' ? actor.id : undefined;
}
