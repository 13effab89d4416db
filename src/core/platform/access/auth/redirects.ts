import escapeHtml from 'escape-html';
import { listCredentialHolders, type Principal } from '../../../../contracts/auth/principal.ts';
import type { User } from '../../../../contracts/auth/user.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import type { Ports } from '../../ports/ports.ts';

/** Long enough for the user to read the notice, or to find that they were signed out. */
const redirectSeconds = 7 * 24 * 3600;

/** Lists the users who recently replaced a user's email address, and so could sign in as them. */
export const listRedirectors = ({ redirect }: User, now: Instant): string[] =>
  redirect !== undefined && redirect.until > now ? redirect.by : [];

/** Records that the caller replaced a user's address, unless the user did it with their own credential. */
export function recordRedirect(user: User, caller: Principal, now: Instant): User {
  const others = listCredentialHolders(caller).filter((id) => id !== user.id);
  if (others.length === 0) return user;
  const by = [...new Set([...listRedirectors(user, now), ...others])];
  return { ...user, redirect: { by, until: addSeconds(now, redirectSeconds) } };
}

/** Tells the previous address who replaced it. This is not a template, because an owner could edit that. */
export function sendRedirectNotice(
  { site, ids }: Pick<Ports, 'site' | 'ids'>,
  caller: Principal,
  { user, to }: { user: string; to: string },
): void {
  const by = listCredentialHolders(caller).join(' or ');
  const text = `${by} changed the email address of the Mendgate user ${user} (tenant ${caller.tenant}). If you did not ask for this, tell your security team: someone else may be able to sign in as you.`;
  const subject = 'Your Mendgate address was changed';
  site.sendSignInEmail?.({ id: ids.next(), to, subject, text, html: `<p>${escapeHtml(text)}</p>` });
}
