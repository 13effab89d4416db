import * as z from 'zod';
import { sanitizeLine } from '../../text/text.ts';
import { CallerCredential } from '../auth/principal.ts';
import { Role, User } from '../auth/user.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { FeatureUse } from '../config/features.ts';
import { ProjectIds } from '../tenancy/project.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** A user ID. It appears in URLs and keys, so it is limited to lowercase ASCII. */
export const UserId = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9._@-]{0,63}$/,
    'must be at most 64 lowercase letters, digits or . _ @ -, and start with a letter or digit',
  );

const singleLine = (maxLength: number) =>
  z
    .string()
    .min(1)
    .max(maxLength)
    .refine(
      (text) => text.trim() !== '' && sanitizeLine(text) === text,
      'must be a single line without control characters',
    );
/** ASCII only, to prevent look-alike addresses. */
const EmailAddress = z.email().max(254);
const Roles = z
  .array(Role)
  .max(Role.options.length)
  .refine((roles) => new Set(roles).size === roles.length, 'contains a duplicate role');

/** A request to create a user. With OIDC, the user is identified by `subject` or invited by `email`. */
export const CreateUserRequest = z
  .strictObject({
    id: UserId,
    name: singleLine(100),
    email: EmailAddress.optional(),
    roles: Roles.min(1),
    /** Limits a user who is not an owner to these projects. */
    projects: ProjectIds.optional(),
    /** Defaults to the deployment's issuer. */
    issuer: z.string().min(1).max(512).optional(),
    subject: z.string().min(1).max(256).optional(),
  })
  .refine(({ issuer, subject }) => issuer === undefined || subject !== undefined, {
    path: ['subject'],
    message: 'subject is required when issuer is set',
  });
export type CreateUserRequest = z.infer<typeof CreateUserRequest>;
nameSchema({ CreateUserRequest }, 'A request to create a user.');

/** A partial update of a user. An empty `roles` list removes the user and revokes their tokens and sessions. */
export const UpdateUserRequest = z
  .strictObject({
    name: singleLine(100).optional(),
    /** Setting an address renews the invitation. Null removes the address. */
    email: EmailAddress.nullable().optional(),
    roles: Roles.optional(),
    /** Null gives access to all projects. */
    projects: ProjectIds.nullable().optional(),
    /** Revokes all of the user's sessions and tokens. */
    signOut: z.literal(true).optional(),
  })
  .refine((edit) => Object.values(edit).some((value) => value !== undefined), 'must change at least one field');
export type UpdateUserRequest = z.infer<typeof UpdateUserRequest>;
nameSchema({ UpdateUserRequest }, 'A partial update of a user.');

/**
 * Whether and how a user can sign in:
 *
 * - `link`: with a sign-in link.
 * - `active`: with their OIDC identity.
 * - `invited`: the first sign-in with their verified email address is pending.
 * - `expired`: the invitation has expired.
 * - `removed`: the user has no roles.
 */
export const SignInState = z.enum(['link', 'active', 'invited', 'expired', 'removed']);
export type SignInState = z.infer<typeof SignInState>;

/** A user as returned to owners. */
export const UserView = User.omit({
  revocations: true,
  tokensValidAfter: true,
  accessChanges: true,
}).extend({
  signIn: SignInState,
  /** The value to send, in quotes, in `If-Match`. */
  version: z.int().min(1),
});
export type UserView = z.infer<typeof UserView>;
nameSchema({ UserView }, 'A user, with the version to send in `If-Match`.');
export const UserList = pageSchema(UserView);
export type UserList = z.infer<typeof UserList>;
nameSchema({ UserList }, 'A page of users.');

/** A single-use link that signs in as the user. It is returned only once and is not stored. */
export const SignInLink = z.strictObject({ link: z.url(), user: z.string(), expiresAt: Instant });
export type SignInLink = z.infer<typeof SignInLink>;
nameSchema({ SignInLink }, 'A single-use sign-in link, which is returned only once.');

/** Set if some plans cannot get their approvals with the new set of approvers: which, and what to do. */
const warning = z.string().optional();

const UpdateUserResponse = UserView.extend({ warning });
nameSchema({ UpdateUserResponse }, 'The updated user.');

export const CreateUserResponse = z.strictObject({ user: UserView, signIn: SignInLink.optional(), warning });
export type CreateUserResponse = z.infer<typeof CreateUserResponse>;
nameSchema({ CreateUserResponse }, 'The new user, with a sign-in link if the server uses them.');

/** How a local server is installed. It names directories of the host, so it is not public. */
export const Installation = z.strictObject({
  /** The invocation of the CLI on the server's host, such as `npx mendgate --data /srv/mendgate`. */
  command: z.string(),
  /** Whether the server reads its options from a file. */
  hasConfigFile: z.boolean().optional(),
  /** Set if the Helm chart installed the server. */
  helm: z.strictObject({ release: z.string(), namespace: z.string() }).optional(),
});
export type Installation = z.infer<typeof Installation>;

export const CurrentUser = User.pick({
  id: true,
  name: true,
  roles: true,
  tenant: true,
  email: true,
  projects: true,
}).extend({
  credential: CallerCredential.optional(),
  /** Set in local mode for the owners of the primary tenant, who set the server up. */
  installation: Installation.optional(),
});
export type CurrentUser = z.infer<typeof CurrentUser>;
nameSchema({ CurrentUser }, 'The signed-in user.');

/** The routes that describe the caller. */
export const currentUserRoutes = defineRoutes('me', ['store', 'site', 'settings'], {
  'get-me': {
    endpoint: 'GET /api/v1/me',
    summary: 'Get the current user',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: CurrentUser,
  },
  'get-features': {
    endpoint: 'GET /api/v1/me/features',
    summary: 'Get which optional features are in use',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: FeatureUse,
  },
});

/** Routes for managing users. */
export const userRoutes = defineRoutes('users', ['clock', 'ids', 'store', 'site', 'settings'], {
  'list-users': {
    endpoint: 'GET /api/v1/users',
    summary: 'List users',
    access: { role: 'owner' },
    query: PageQuery,
    response: UserList,
  },
  'get-user': {
    endpoint: 'GET /api/v1/users/:user',
    summary: 'Get a user',
    access: { role: 'owner' },
    etag: true,
    response: UserView,
    errors: ['NotFound'],
  },
  'add-user': {
    endpoint: 'POST /api/v1/users',
    summary: 'Add a user by OIDC subject, invitation or sign-in link',
    access: { role: 'owner' },
    body: CreateUserRequest,
    idempotency: 'marker',
    etag: true,
    response: CreateUserResponse,
    statuses: [201],
    errors: ['Conflict', 'Unprocessable'],
  },
  'update-user': {
    endpoint: 'PUT /api/v1/users/:user',
    summary: 'Update a user, or remove them by clearing their roles',
    access: { role: 'owner' },
    isUrgent: true,
    body: UpdateUserRequest,
    ifMatch: 'required',
    etag: true,
    response: UpdateUserResponse,
    errors: ['NotFound', 'Conflict', 'Unprocessable'],
  },
  'create-sign-in-link': {
    endpoint: 'POST /api/v1/users/:user/sign-in-link',
    summary: 'Create a single-use sign-in link for a user',
    access: { role: 'owner' },
    isUrgent: true,
    only: 'local',
    idempotency: 'marker',
    response: SignInLink,
    statuses: [201],
    errors: ['NotFound', 'Unprocessable'],
  },
});
