import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { addSeconds, Instant, toInstant, toMillis } from '../common/time.ts';
import { ProjectIds } from '../tenancy/project.ts';

/** In order of privilege: viewers read, approvers also decide on plans, and owners also administer the tenant. */
export const Role = z.enum(['viewer', 'approver', 'owner']);
export type Role = z.infer<typeof Role>;
nameSchema({ Role }, 'A user role.');
/** A user of a tenant. A user without roles is removed: the record remains for the audit log but grants no access. */
export const User = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  roles: z.array(Role),
  /** The projects that the user is limited to. Absent for access to the whole tenant. */
  projects: ProjectIds.optional(),
  name: z.string(),
  email: z.string().optional(),
  /** The user's OIDC identity, once known. */
  identity: z.strictObject({ issuer: z.string(), subject: z.string() }).optional(),
  /** When the identity provider last authenticated the user, to within a day. */
  signedInAt: Instant.optional(),
  /** Until this time, the first sign-in with the verified `email` is linked to this user. */
  invitedUntil: Instant.optional(),
  /** How often all of the user's credentials were revoked. A credential records this count when it is issued. */
  revocations: z.int().optional(),
  /** The time of the last revocation, for credentials that have no count, such as an identity provider's. */
  tokensValidAfter: Instant.optional(),
  /** When each other user last added this one or changed their address, roles or projects. It limits who can vote. */
  accessChanges: z.array(z.strictObject({ by: z.string(), at: Instant })).optional(),
  /** Who replaced this user's address, and may control the new one. Sessions that start before `until` count as theirs. */
  redirect: z.strictObject({ by: z.array(z.string()), until: Instant }).optional(),
  /** Set if the roles were lost with the user's OIDC groups, and return with them. */
  removedByGroups: z.literal(true).optional(),
});
export type User = z.infer<typeof User>;

/** Returns the user with every session, token, sign-in link, Slack link and approval revoked. */
export function revokeCredentials(user: User, now: Instant): User {
  const { revocations = 0, tokensValidAfter = now } = user;
  return {
    ...user,
    revocations: revocations + 1,
    tokensValidAfter: toInstant(Math.max(toMillis(tokensValidAfter), toMillis(now))),
  };
}

/** Whether a credential or approval was revoked. It compares counts, because the clock can step back. */
export function isRevoked(
  user: User,
  { revocations, at }: { revocations?: number | undefined; at?: Instant | undefined },
): boolean {
  if (revocations !== undefined) return revocations < (user.revocations ?? 0);
  // The startup token has neither field. Anything else that lacks a count ends with the first revocation.
  return at !== undefined && user.revocations !== undefined;
}

/** How often a user of an identity provider must sign in to keep their service tokens and Slack link working. */
export const signInIntervalDays = 30;

/**
 * Returns the time from which a service token or Slack link does not work until its user signs in again. The identity
 * provider does not report that someone has left, so only a sign-in shows that they have not.
 *
 * @returns Undefined for a user without an identity provider.
 */
export function getSignInDeadline({ identity, signedInAt }: User, issuedAt: Instant | undefined): Instant | undefined {
  const latest = [signedInAt, issuedAt]
    .filter((at) => at !== undefined)
    .toSorted()
    .at(-1);
  return identity && latest && addSeconds(latest, signInIntervalDays * 86_400);
}

/** Whether the deadline of `getSignInDeadline` has passed. */
export function isSignInOverdue(user: User, issuedAt: Instant | undefined, now: Instant): boolean {
  const deadline = getSignInDeadline(user, issuedAt);
  return deadline !== undefined && deadline <= now;
}

/** Maps an OIDC subject to a user, until the primary tenant releases it. */
export const OidcIdentity = z.strictObject({
  issuer: z.string(),
  subject: z.string(),
  tenant: z.string(),
  user: z.string(),
  at: Instant,
  /** Set if another tenant than the primary one added the subject, until the person signs in with it. */
  isUnused: z.literal(true).optional(),
});
export type OidcIdentity = z.infer<typeof OidcIdentity>;

/** Links the first sign-in with a verified email address (lowercase) to a user. */
export const Invitation = z.strictObject({
  email: z.string(),
  tenant: z.string(),
  user: z.string(),
  expiresAt: Instant,
});

/** Who has authority in a tenant. It is updated in the same transaction as each user, unlike the index of users. */
export const Owners = z.strictObject({
  tenant: z.string(),
  /** The owners who can sign in. The last one cannot be removed. */
  users: z.array(z.string()),
  /** The users who most recently became approvers or owners. The index may not have them yet. */
  newApprovers: z.array(z.string()).optional(),
  /** Set while a group of the identity provider gives such a role. Its members are unknown until they sign in. */
  hasApproverGroups: z.boolean().optional(),
});

/** Finds a user by email address in local mode. `sentAt` is the time of the last sign-in email. */
export const UserEmail = z.strictObject({ tenant: z.string(), user: z.string(), sentAt: Instant.optional() });
export type UserEmail = z.infer<typeof UserEmail>;
