import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { Subscription } from '../incidents/event-stream.ts';
import { AuthMethod, type CallerCredential } from './principal.ts';
import { TokenScope } from './scopes.ts';

/** Starts every service and CLI token, so that gateways and secret scanners can recognize them. */
export const tokenPrefix = 'mgt_';

/**
 * On AWS, CloudFront adds this prefix to the path of a request that has a Mendgate token. API Gateway's JWT authorizer
 * would reject the token, so the function checks it instead.
 */
export const tokenPathPrefix = '/token';

/** The ways to sign in with a browser. */
export const SessionMethod = AuthMethod.extract(['oidc', 'email', 'link']);
export type SessionMethod = z.infer<typeof SessionMethod>;

/** A token or browser session, stored by its hash. */
export const Token = z.strictObject({
  sha256: z.string(),
  tenant: z.string(),
  user: z.string(),
  /** The server's start (valid until the next one), a user's CLI login, a browser sign-in or a service token. */
  origin: z.enum(['start', 'user', 'sign-in', 'service']),
  method: SessionMethod.optional(),
  scopes: z.array(TokenScope).optional(),
  /** Limits a service token to these projects. */
  projects: z.array(z.string()).optional(),
  /** The other users who created a sign-in link that it derives from. */
  issuedBy: z.array(z.string()).optional(),
  /** A user-supplied label. */
  name: z.string().optional(),
  at: Instant.optional(),
  /** The user's `revocations` when it was issued. */
  revocations: z.int().optional(),
  /** Set if it was revoked on its own. The record stays until `expiresAt`, to void the approvals given with it. */
  wasRevoked: z.literal(true).optional(),
  /** The approximate time at which a session was last used. */
  lastUsedAt: Instant.optional(),
  expiresAt: Instant.optional(),
});
export type Token = z.infer<typeof Token>;

/** Describes a token or session as the credential of a request. */
export function toCallerCredential(token: Omit<Token, 'sha256'> & { id: string }): CallerCredential {
  const { id, origin, method = 'link', name, scopes, issuedBy, expiresAt } = token;
  const methods = { start: 'startup', user: 'cli', 'sign-in': method, service: 'service-token' } as const;
  return { method: methods[origin], id, name, scopes, issuedBy, expiresAt };
}

/** A single-use credential, stored by its hash and deleted on use. */
export const Ticket = z.strictObject({
  sha256: z.string(),
  purpose: z.enum(['websocket', 'sign-in']),
  tenant: z.string(),
  user: z.string(),
  /** The address that a sign-in link was emailed to. */
  email: z.string().optional(),
  /** The other users who could see a sign-in link. */
  issuedBy: z.array(z.string()).optional(),
  /** The user's `revocations` when it was issued. */
  revocations: z.int().optional(),
  at: Instant.optional(),
  expiresAt: Instant,
  ...Subscription.shape,
});
export type Ticket = z.infer<typeof Ticket>;
