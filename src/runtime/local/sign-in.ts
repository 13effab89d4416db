import * as z from 'zod';
import { Role } from '../../contracts/auth/user.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { EmailMessage, EmailSender } from '../../core/platform/ports/notifications.ts';
import type { SingleSignOn } from '../../core/platform/ports/sign-on.ts';
import { defaultTenant } from './bootstrap.ts';

/** Splits at the last `=`, because LDAP group names contain that character. */
const GroupRole = z
  .string()
  .transform((text) => ({ .../^(?<group>.+)=(?<role>[^=]*)$/.exec(text)?.groups }))
  .pipe(z.object({ group: z.string('must be GROUP=ROLE'), role: Role }));

const OidcConfig = z.object({
  issuer: z
    .url('must be the URL of the provider')
    .regex(/^(https:|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(\/|$))/, 'must use HTTPS, except on localhost'),
  clientId: z.string('is required').min(1),
  clientSecret: z.string().min(1).optional(),
  scope: z
    .string()
    .regex(/(^| )openid( |$)/, 'must include openid')
    .default('openid email profile'),
  groupsClaim: z.string().min(1).default('groups'),
  roles: z.array(GroupRole).default([]),
});
/** The `--oidc-*` options of `mendgate start`, not yet validated. */
export type OidcOptions = { [Name in keyof z.input<typeof OidcConfig>]?: z.input<typeof OidcConfig>[Name] | undefined };

/**
 * Sets up single sign-on, unless no option is set.
 *
 * @throws MendgateError `InvalidInput` if an option is missing or invalid.
 */
export async function createSingleSignOn(options: OidcOptions = {}): Promise<SingleSignOn | undefined> {
  const { clientSecret: _, ...flags } = options;
  if (Object.values(flags).every((value) => value === undefined)) return undefined;
  const { data: config, error } = OidcConfig.safeParse(options);
  if (config === undefined)
    throw new MendgateError(
      'InvalidInput',
      `invalid OIDC options: ${formatIssues(error)}`,
      'Example: --oidc-issuer https://login.example.com --oidc-client-id mendgate --oidc-role sre=approver',
    );
  const { createOidcClient } = await import('../../adapters/oidc/client.ts');
  return { issuer: config.issuer, tenant: defaultTenant, groupRoles: config.roles, ...createOidcClient(config) };
}

/** Returns a function that sends a sign-in email in the background and reports failures to the operator. */
export function createSignInMailer(
  mailer: EmailSender,
  onError: (operation: string, error: unknown) => void,
): (message: EmailMessage) => void {
  const send = async (message: EmailMessage) => {
    if ((await mailer.send(message)) === 'refused')
      throw new MendgateError('Unprocessable', `the mail server refused ${message.to}`, 'Check the address.');
  };
  return (message) => void send(message).catch((error) => onError('sign-in email', error));
}
