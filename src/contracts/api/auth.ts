import * as z from 'zod';
import { Token } from '../auth/token.ts';
import { Instant } from '../common/time.ts';
import { pageSchema } from './common.ts';
import { CreateUserRequest, CurrentUser, UserId } from './users.ts';

/** A single-use ticket for connecting to `/live?ticket=…`. */
export const WebSocketTicket = z.strictObject({ ticket: z.string(), expiresAt: Instant });
export type WebSocketTicket = z.infer<typeof WebSocketTicket>;

/** The code from the URL fragment of a sign-in link. */
export const SignInRequest = z.strictObject({ code: z.string().min(1).max(128) });
export type SignInRequest = z.infer<typeof SignInRequest>;

/** The signed-in user and the session's expiry. The session itself is set as an HttpOnly cookie. */
export const SignInResponse = z.strictObject({ me: CurrentUser, expiresAt: Instant });
export type SignInResponse = z.infer<typeof SignInResponse>;

/** Reports whether a session was ended. */
export const SignOutResponse = z.strictObject({ ended: z.boolean() });
export type SignOutResponse = z.infer<typeof SignOutResponse>;

/** A request to create an API token that acts as a user. */
export const CreateTokenRequest = z.strictObject({
  user: UserId,
  /** A label that describes the token's purpose. */
  name: CreateUserRequest.shape.name,
  days: z.int().min(1).max(366).default(90),
});
export type CreateTokenRequest = z.infer<typeof CreateTokenRequest>;

/** The metadata of an API token, a browser session (`sign-in`) or the server's startup token (`start`). */
export const TokenView = Token.omit({ sha256: true }).extend({ id: z.string() });
export type TokenView = z.infer<typeof TokenView>;
/** A page of tokens and sessions. */
export const TokenList = pageSchema(TokenView);
export type TokenList = z.infer<typeof TokenList>;

/** A new token. Its value is returned only once and is not stored. */
export const CreateTokenResponse = z.strictObject({
  id: z.string(),
  user: z.string(),
  token: z.string(),
  expiresAt: Instant,
});
export type CreateTokenResponse = z.infer<typeof CreateTokenResponse>;

/** Identifies a revoked token or session. */
export const RevokeTokenResponse = z.strictObject({ id: z.string(), user: z.string() });
export type RevokeTokenResponse = z.infer<typeof RevokeTokenResponse>;
