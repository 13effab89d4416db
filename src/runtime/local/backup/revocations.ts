// Decides which access and autonomy a restored server has. What may have been revoked after the backup does not return.
import { isDeepStrictEqual } from 'node:util';
import { revokeCredentials, type User } from '../../../contracts/auth/user.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { normalizeEmail } from '../../../core/platform/access/auth/invitations.ts';
import {
  keepsLaterVersions,
  limitRestoredAutonomy,
  limitRestoredUser,
  nameUser,
  resolveConfirmedUsers,
  restoreActorId,
  withholdRoles,
} from '../../../core/platform/access/restored-access.ts';
import type { Item } from '../../../core/platform/ports/storage.ts';
import { findProblem } from '../../../core/platform/store/damage.ts';
import { keys } from '../../../core/platform/store/keys.ts';
import { type ItemSchema, parseItem, type Stored, schemas, toItem } from '../../../core/platform/store/schemas.ts';
import { defaultTenant, ownerUserId } from '../bootstrap.ts';
import { formatKey } from './present-data.ts';

/** The access records of a backup, and what else is known. */
export interface AccessVersions {
  backup: readonly Item[];
  /** Empty if nothing is known about the time after the backup. */
  present: readonly Item[];
  /** The tenants of the backup. */
  tenants: readonly string[];
  /** The users whose roles in the backup the operator has confirmed, as `ID` or `TENANT/ID`. */
  confirmedUsers: readonly string[];
  now: Instant;
}

/** A user who has no access after the restore, although an owner may want them to, with their last known roles. */
export type UnconfirmedUser = Pick<User, 'tenant' | 'id' | 'roles'>;

const select = <T>(schema: ItemSchema<T>, items: readonly Item[]): Stored<T>[] =>
  items
    .filter((item) => item.type === schema.type && findProblem(item) === undefined)
    .map((item) => parseItem(schema, item));
const indexUsers = (items: readonly Item[]) =>
  new Map(select(schemas.user, items).map(({ value }) => [nameUser(value), value]));

/**
 * Returns the access records that replace those of the backup.
 *
 * @throws MendgateError `InvalidInput` if a confirmed user is not in the backup.
 */
export function applyRevocations(versions: AccessVersions): { items: Item[]; unconfirmed: UnconfirmedUser[] } {
  const { users, unconfirmed } = restoreUsers(versions);
  const items = [
    ...buildUserItems(versions, users),
    ...keepCredentials(versions, users),
    ...restoreWebhooksAndTenants(versions),
    ...restoreAutonomy(versions),
    ...turnOnKillSwitches(versions),
  ];
  return { items, unconfirmed };
}

function restoreUsers({ backup, present, tenants, confirmedUsers, now }: AccessVersions) {
  const [before, after] = [indexUsers(backup), indexUsers(present)];
  const confirmed = resolveConfirmedUsers(confirmedUsers, defaultTenant, before);
  const users = new Map<string, User>();
  const unconfirmed: UnconfirmedUser[] = [];
  for (const [name, latest] of new Map([...before, ...after])) {
    const { tenant, id, roles } = latest;
    if (!tenants.includes(tenant)) continue;
    const old = before.get(name);
    let user = after.has(name) ? limitRestoredUser(old, latest, now) : withholdAccess(latest, now);
    if (old && confirmed.includes(name)) user = revokeCredentials({ ...old, revocations: latest.revocations }, now);
    if (user.roles.length === 0 && roles.length > 0) unconfirmed.push({ tenant, id, roles });
    users.set(name, user);
  }
  return { users, unconfirmed };
}

/** The built-in owner stays, so that the operator can confirm the others. Only the server's host can sign in as it. */
function withholdAccess(user: User, now: Instant): User {
  const isBuiltIn = user.tenant === defaultTenant && user.id === ownerUserId;
  if (!isBuiltIn) return withholdRoles(user, now);
  return revokeCredentials({ ...user, email: undefined, identity: undefined }, now);
}

/** Builds the records of the users, and those that are derived from them. */
function buildUserItems({ backup, present, tenants }: AccessVersions, users: ReadonlyMap<string, User>): Item[] {
  const all = [...users.values()];
  const addresses = all.flatMap(({ tenant, id: user, email }) => {
    const address = normalizeEmail(email);
    return address ? toItem(schemas.userEmail, keys.userEmail(address, tenant, user), 1, { tenant, user }) : [];
  });
  const owners = tenants.map((tenant) => {
    const ids = all.filter((user) => user.tenant === tenant && user.roles.includes('owner')).map(({ id }) => id);
    return toItem(schemas.owners, keys.owners(tenant), 1, { tenant, users: ids.toSorted() });
  });
  const identities = select(schemas.identity, [...backup, ...present])
    .filter(({ value: { tenant, user: id, issuer, subject } }) =>
      isDeepStrictEqual(users.get(nameUser({ tenant, id }))?.identity, { issuer, subject }),
    )
    .map(({ key, value }) => toItem(schemas.identity, key, 1, value));
  const records = all.map((user) => toItem(schemas.user, keys.user(user.tenant, user.id), 1, user));
  return [...records, ...addresses, ...owners, ...identities];
}

/** Tokens and Slack links end by being deleted, so only those that the present data has are kept. Sign-in links all end. */
function keepCredentials({ present }: AccessVersions, users: ReadonlyMap<string, User>): Item[] {
  // A credential is checked against its user's count of revocations, which is lost with a damaged record.
  const known = indexUsers(present);
  const isKept = (name: string) => known.has(name) && users.has(name);
  const tokens = select(schemas.token, present).filter(({ value }) => isKept(`${value.tenant}/${value.user}`));
  const accounts = select(schemas.slackAccount, present).filter(
    ({ key, value: { link } }) => link !== undefined && isKept(`${key.pk.split('#')[0]}/${link.user}`),
  );
  return [
    ...tokens.map(({ key, value }) => toItem(schemas.token, key, 1, value)),
    ...accounts.map(({ key, value }) => toItem(schemas.slackAccount, key, 1, value)),
  ];
}

/** Applies a rule to each readable record of a type in the backup, with its present version. */
function mergeType<T>(
  schema: ItemSchema<T>,
  { backup, present }: AccessVersions,
  merge: (before: T, after: T | undefined) => T,
): Item[] {
  const latest = new Map(select(schema, present).map(({ key, value }) => [formatKey(key), value]));
  return select(schema, backup).map(({ key, value }) =>
    toItem(schema, key, 1, merge(value, latest.get(formatKey(key)))),
  );
}

/** A webhook whose present state is unknown stays on, because a missed alert is worse than a false one. */
const restoreWebhooksAndTenants = (versions: AccessVersions): Item[] => [
  ...mergeType(schemas.webhook, versions, (before, after) => after ?? before),
  ...mergeType(schemas.tenants, versions, (before, after) => ({
    ...before,
    items: before.items.map((tenant) =>
      after?.items.some(({ id, suspended }) => id === tenant.id && suspended) ? { ...tenant, suspended: true } : tenant,
    ),
  })),
];

/** Other settings return to the backup, but `autonomy` and `declarations` keep their later versions. */
function restoreAutonomy(versions: AccessVersions): Item[] {
  const { backup, present, tenants, now } = versions;
  const known = new Set(select(schemas.autonomyDecision, present).map(({ key }) => formatKey(key)));
  const later = select(schemas.setting, present)
    .filter(({ value }) => keepsLaterVersions(value.name) && tenants.includes(value.tenant))
    .map(({ key, value }) => toItem(schemas.setting, key, 1, value));
  return [
    ...backup.filter(({ type }) => type === schemas.setting.type),
    ...later,
    ...mergeType(schemas.autonomyDecision, versions, (before, after) => after ?? before).filter(
      (item) => item.body.status === 'revoked' || known.has(formatKey(item)),
    ),
    ...mergeType(schemas.strategy, versions, (before, after) => limitRestoredAutonomy(before, after, now)),
  ];
}

/** Nothing runs under the restored policy and runbooks until an owner turns the switch off. Earlier approvals lapse. */
const turnOnKillSwitches = ({ backup, tenants, now }: AccessVersions): Item[] =>
  tenants.map((tenant) => {
    const stops = select(schemas.killSwitch, backup).find(({ value }) => value.tenant === tenant)?.value.stops ?? 0;
    const record = { tenant, stopped: true, stops: stops + 1, by: restoreActorId, at: now };
    return toItem(schemas.killSwitch, keys.killSwitch(tenant), 1, record);
  });
