import { MendgateError } from '../../../contracts/common/errors.ts';
import { isLoopback } from '../../../contracts/common/hosts.ts';

/** SMTP connection settings. `tls` selects implicit TLS, mandatory STARTTLS, STARTTLS if available, or plain text. */
export interface SmtpServer {
  host: string;
  port: number;
  user?: string;
  tls: 'implicit' | 'required' | 'opportunistic' | 'never';
}

/**
 * Parses an SMTP URL. `smtps://[user@]host[:465]` uses implicit TLS. `smtp://[user@]host[:587]` requires STARTTLS,
 * except with `?tls=off` or on loopback, where servers rarely have a trusted certificate.
 *
 * @throws MendgateError `InvalidInput` if the URL is invalid or contains a password, which would be exposed in the
 * process list and shell history.
 */
export function parseSmtpUrl(address: string): SmtpServer {
  const url = URL.parse(address);
  const invalidUrl = (
    message: string,
    hint = 'For example --smtp smtp://mendgate@mail.example.com:587',
  ): MendgateError => new MendgateError('InvalidInput', `--smtp: ${message}`, hint);
  if (url === null || !/^smtps?:$/.test(url.protocol) || url.hostname === '') throw invalidUrl('not a valid SMTP URL');
  if (url.password !== '')
    throw invalidUrl(
      'the URL must not contain a password',
      'Set MENDGATE_SMTP_PASSWORD, or write the password to secrets/smtp in the data directory.',
    );
  const tlsDisabled = url.search === '?tls=off';
  if ((url.pathname !== '' && url.pathname !== '/') || url.hash !== '' || (url.search !== '' && !tlsDisabled))
    throw invalidUrl('only ?tls=off may follow the host and port');
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const user = decodeUsername(url.username);
  if (user === undefined) throw invalidUrl('the username is not correctly percent-encoded');
  const secure = url.protocol === 'smtps:';
  if (tlsDisabled && (secure || user !== ''))
    throw invalidUrl(
      '?tls=off cannot be combined with smtps or a username',
      'Authentication requires TLS. Remove one of the two settings.',
    );
  const port = url.port === '' ? (secure ? 465 : 587) : Number(url.port);
  const isLocal = isLoopback(host);
  const tls = secure
    ? 'implicit'
    : tlsDisabled || (isLocal && user === '')
      ? 'never'
      : isLocal
        ? 'opportunistic'
        : 'required';
  return { host, port, tls, ...(user !== '' && { user }) };
}

function decodeUsername(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
