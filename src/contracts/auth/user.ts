import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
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
  /** Until this time, the first sign-in with the verified `email` is linked to this user. */
  invitedUntil: Instant.optional(),
  /** Tokens and sessions created at or before this time are revoked. */
  tokensValidAfter: Instant.optional(),
  /** When each other user last added this one or changed their address, roles or projects. It limits who can vote. */
  accessChanges: z.array(z.strictObject({ by: z.string(), at: Instant })).optional(),
  /** Who replaced this user's address, and may control the new one. Sessions that start before `until` count as theirs. */
  redirect: z.strictObject({ by: z.array(z.string()), until: Instant }).optional(),
  /** Set if the roles were lost with the user's OIDC groups, and return with them. */
  removedByGroups: z.literal(true).optional(),
});
export type User = z.infer<typeof User>;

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

/** The owners who can sign in. Updated in the same transaction as each user, to prevent removal of the last owner. */
export const Owners = z.strictObject({ tenant: z.string(), users: z.array(z.string()) });

/** Finds a user by email address in local mode. `sentAt` is the time of the last sign-in email. */
export const UserEmail = z.strictObject({ tenant: z.string(), user: z.string(), sentAt: Instant.optional() });
export type UserEmail = z.infer<typeof UserEmail>;
