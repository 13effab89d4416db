import { AlertMatcher, Silence } from '../../contracts/alerts/suppression.ts';

/** Formats a matcher as `name=value` pairs. */
const formatMatcher = (matcher: AlertMatcher): string =>
  Object.entries(matcher)
    .map(([name, pattern]) => `${name}=${pattern}`)
    .join(' ');

/** Formats the alerts that a silence selects. */
export const formatSelection = ({ match, except = [] }: Silence): string =>
  [match, ...except].map(formatMatcher).join(', except ');
