import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { TokenScope } from './scopes.ts';
import type { User } from './user.ts';

/** How a caller proved their identity. `cli` is a `mendgate access login`, and `startup` is the token in the data directory. */
export const AuthMethod = z.enum(['oidc', 'email', 'link', 'cli', 'startup', 'service-token', 'slack']);
export type AuthMethod = z.infer<typeof AuthMethod>;

/** Describes the credential of a request. It contains no secret. */
export const CallerCredential = z.strictObject({
  method: AuthMethod,
  /** The ID of the token or session, if Mendgate issued it, or of the Slack account. */
  id: z.string().optional(),
  name: z.string().optional(),
  /** Set only for service tokens. */
  scopes: z.array(TokenScope).optional(),
  /** The other users who could be holding it, because they created its sign-in link or replaced the user's address. */
  issuedBy: z.array(z.string()).optional(),
  expiresAt: Instant.optional(),
});
export type CallerCredential = z.infer<typeof CallerCredential>;

/** An authenticated caller. For a service token, the user is the one who created it. */
export type Principal = User & { credential?: CallerCredential };

/** The caller while a deployment applies its configuration document. No user can have this ID. */
export const deploymentUserId = '(deployment)';

/** Lists the users who could have sent a request: the caller, and whoever issued the caller's credential. */
export const listCredentialHolders = ({ id, credential }: Principal): string[] => [id, ...(credential?.issuedBy ?? [])];
