import { compileTrustedPattern, findMatches } from '../../../text/text.ts';
import { getSchemePort } from '../cluster/network/address.ts';

/** The host and port that a log line mentions. Either may be absent. */
export interface LoggedAddress {
  host?: string;
  port?: number;
}

const hostPattern = '[A-Za-z0-9](?:[A-Za-z0-9_-]{0,62})(?:\\.[A-Za-z0-9_-]{1,63}){0,8}\\.?';
const joinPattern = (...parts: string[]) => compileTrustedPattern(parts.join(''), 'g');
const hostGroup = (host: string) => `(?<host>${host})`;
const portPattern = '(?<port>\\d{1,5})\\b';

/** Patterns that capture a remote address, most reliable first. */
const addressPatterns: readonly RegExp[] = [
  joinPattern('\\b(?:lookup|getaddrinfo for) ', hostGroup(`(?!address information)${hostPattern}`), '(?= on |:|,| |$)'),
  joinPattern('\\b(?:ENOTFOUND|EAI_AGAIN|UnknownHostException:) ', hostGroup(hostPattern), `(?::${portPattern})?`),
  // gRPC targets.
  joinPattern('\\bdns:(?:///)?', hostGroup(hostPattern), `(?::${portPattern})?`),
  joinPattern('upstream: "[a-z]{1,12}://', hostGroup(hostPattern), `(?::${portPattern})?`),
  joinPattern('\\bconnect to ', hostGroup(hostPattern), ` port ${portPattern}`),
  joinPattern('host=["\']?', hostGroup(hostPattern), `["']?(?:,? port=["']?${portPattern})?`),
  joinPattern('\\b[Hh]ost: ', hostGroup(hostPattern), `,? [Pp]ort: ${portPattern}`),
  joinPattern(
    '\\bserver (?:at|on) ["\'`]',
    hostGroup(hostPattern),
    `(?::${portPattern})?["'\`](?: \\([^)]{1,60}\\))?(?:, port ${portPattern.replace('port', 'port2')})?`,
  ),
  joinPattern('\\b[a-z][a-z0-9+.-]{1,30}://(?:[^\\s/@"\']{1,200}@)?', hostGroup(hostPattern), `(?::${portPattern})?`),
  joinPattern('(?<![\\w.-])', hostGroup(hostPattern), `/(?:<unresolved>|[0-9a-f.:]{0,45}):${portPattern}`),
  // Node.js prints IPv6 addresses without brackets, followed by the port.
  joinPattern(
    '(?<![\\w:.-])(?=[0-9a-f:]{0,40}::|(?:[0-9a-f]{1,4}:){8})(?<host>[0-9a-f:]{3,39}[0-9a-f]):',
    portPattern,
    '(?![:.\\w])',
  ),
  joinPattern('(?<host>::1|(?<=\\[)[0-9a-f:]{2,45}(?=\\]))\\]?:', portPattern),
  joinPattern(
    '(?<![\\w./-])',
    hostGroup(
      `(?!\\d{1,19}:|\\d{4}-\\d\\d-\\d\\dT|(?:status|code|errno|pid|port|line|exit|level|id|error):)${hostPattern}`,
    ),
    `:${portPattern}`,
  ),
  joinPattern(
    '(?:host(?: ?name)?|address|resolve|translate|upstream|reach|broker|server)[ :=]{1,2}["\'`[]',
    hostGroup(hostPattern),
    '["\'`\\]]',
  ),
  joinPattern(
    '(?:resolve host|resolve|host|address):? ',
    hostGroup(`(?!name\\b|not\\b|is\\b|in\\b|to\\b|for\\b|could\\b)${hostPattern}`),
    '(?=$|[\\s,;:)])',
  ),
  joinPattern(
    ': ',
    hostGroup(`(?!getaddrinfo)(?=[a-z][a-z0-9.-]{1,252}:)${hostPattern}`),
    ': (?:Name does not resolve|Name or service not known)',
  ),
  /(?<![\w@/.-])(?<host>(?!java\.io\b)[a-z0-9][a-z0-9-]{0,62}(?:\.[a-z0-9-]{1,63}){0,6}\.(?:com|org|net|io|dev|app|cloud|example|internal|local|svc|eu|co|ai))(?![\w.(-]*[\w(])/g,
  joinPattern('\\b(\\d{1,3}(?:\\.\\d{1,3}){3})\\b'.replace('(', '(?<host>')),
];
const sourceFileName =
  /\.(?:go|py|js|ts|mjs|cjs|jsx|tsx|rb|rs|java|kt|scala|cs|cc|c|cpp|h|php|ex|exs|erl|lua|pl|conf|ya?ml|json|sh)$/;
/** English words that the patterns can mistake for a host, as in "the server at this address". */
const stopWords = new Set(
  'a all an and any are as at by can could does error failed failure unable for from has host hostname in into is it my name no not on or our that the their this to was we which with your'.split(
    ' ',
  ),
);

/** A link to documentation about an error, which is not an address that the application called. */
const documentationLink =
  /\b(?:see|visit|read|refer to|more (?:info(?:rmation)?|details?)|background on this error)\b[^"'/]{0,40}\bhttps?:\/\/[^\s"')]{1,300}|\bhttps?:\/\/docs?\.[\w-]+\.[^\s"')]{1,300}/gi;

/** Go prints both ends of a connection. On an outbound one, the local end has an ephemeral port. */
const localEnd = /(?<=\btcp )[\d.]{7,15}:[3-6]\d{4}->/g;

/** Loggers print their own location like an address: `c.z.HikariPool:593` or `app.db:connect:42 - `. */
const loggerLocation =
  /(?<![\w.:/-])(?:(?:\w{1,40}\.){0,12}(?:[A-Z][a-z]{1,30}){2,8}:\d{1,4}\b|[\w.]{1,100}:[a-z_]{1,60}:\d{1,5}(?= - ))/g;
/** nginx appends the addresses of the inbound request to every error. */
const inboundField = /, (?:client|server|referrer): [^\s,]{0,300}|, host: "[^"]{0,300}"/g;
const notRemote = [documentationLink, localEnd, loggerLocation, inboundField];

function* matchAddresses(text: string): Generator<RegExpExecArray> {
  for (const pattern of addressPatterns) yield* findMatches(text, pattern);
}

/** Extracts the remote address from a log line. Returns only the port for text such as "port 5432". */
export function parseLoggedAddress(line: string): LoggedAddress {
  const text = notRemote.reduce((rest, pattern) => rest.replace(pattern, ''), line);
  for (const { groups } of matchAddresses(text)) {
    const host = groups?.host?.toLowerCase().replace(/\.$/, '');
    if (host === undefined || sourceFileName.test(host) || stopWords.has(host)) continue;
    const port = groups?.port ?? groups?.port2 ?? inferPort(text, host);
    return port === undefined ? { host } : { host, port: Number(port) };
  }
  const port = /\bport:? ?(\d{1,5})\b/i.exec(text)?.[1];
  return port === undefined ? {} : { port: Number(port) };
}

/**
 * Finds a port that is separate from the host (`Get "http://cart/x": dial tcp 10.96.0.4:80`) or implied by the scheme.
 */
function inferPort(text: string, host: string): string | undefined {
  const dialed = /\b(?:dial|connect)\S{0,12} (?:tcp )?[\w.-]{1,100}:(\d{1,5})\b/.exec(text)?.[1];
  if (dialed !== undefined) return dialed;
  const url = new RegExp(`\\b([a-z]{4,10})://[^\\s/]{0,200}${RegExp.escape(host)}(?::${portPattern})?`, 'i');
  const [, scheme, urlPort] = url.exec(text) ?? [];
  if (urlPort !== undefined) return urlPort;
  const port = scheme === undefined ? undefined : getSchemePort(scheme);
  return port === undefined ? undefined : String(port);
}
