import type { AuthMethod, CallerCredential } from '../../contracts/auth/principal.ts';

const methodLabels: Readonly<Record<AuthMethod, string>> = {
  oidc: 'single sign-on',
  email: 'email link',
  link: 'sign-in link',
  cli: 'CLI login',
  startup: 'startup token',
  'service-token': 'service token',
  slack: 'Slack',
};

/** Describes a credential in a few words, such as `service token "ci"` or `sign-in link issued by ada`. */
export function describeCredential({ method, name, issuedBy = [] }: CallerCredential): string {
  const label = name === undefined ? methodLabels[method] : `${methodLabels[method]} "${name}"`;
  return issuedBy.length === 0 ? label : `${label} issued by ${issuedBy.join(', ')}`;
}

/** Returns the code that a user copies from the terminal to confirm the CLI login with this token ID. */
export const formatLoginCode = (id: string): string => `${id.slice(20, 24)}-${id.slice(40, 44)}`.toUpperCase();
