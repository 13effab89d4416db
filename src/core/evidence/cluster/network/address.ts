import ipaddr from 'ipaddr.js';

const defaultPorts: Readonly<Record<string, number>> = {
  http: 80,
  ws: 80,
  https: 443,
  wss: 443,
  redis: 6379,
  rediss: 6379,
  postgres: 5432,
  postgresql: 5432,
  mysql: 3306,
  mariadb: 3306,
  mongodb: 27017,
  amqp: 5672,
  amqps: 5671,
  nats: 4222,
  ldap: 389,
};

/** Returns the default port of a URL scheme, or undefined if the scheme is unknown. */
export const getSchemePort = (scheme: string): number | undefined => {
  const name = scheme.toLowerCase();
  return Object.hasOwn(defaultPorts, name) ? defaultPorts[name] : undefined;
};

/** A network address found in configuration. */
export interface Address {
  /** The original text, without credentials. */
  text: string;
  /** A lowercase hostname or IP address. */
  host: string;
  port?: number;
  /** The port is not explicit and was derived from the URL scheme. */
  isDefaultPort?: true;
  /** The name of the separate setting that contains the port. */
  portSetting?: string;
}

const label = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';
const hostPattern = `${label}(?:\\.${label}){0,9}`;

/** Matches a scheme, an optional empty gRPC resolver authority, optional credentials, and one or more hosts. */
const url = /([a-z][a-z0-9+.-]{1,30}):\/\/((?<=(?:dns|passthrough|xds):\/\/)\/)?([^\s/?#;"'`<>\\(){}|]{1,500})/gi;
/** Matches `cart:8080` alone, in a list, after a flag or in `tcp(…)`, but not in a time, digest or version. */
const hostPortPair = new RegExp(`(?<=^|[\\s"'\`=,;@([|]|//)(${hostPattern}):(\\d{2,5})(?![\\w.:-])`, 'gi');
/** A fully qualified Service name is recognizable without a scheme or port. */
const serviceFqdn = new RegExp(
  `(?<![\\w.$-])(${label}(?:\\.${label}){1,3}\\.svc(?:\\.${label}){0,6})(?::(\\d{2,5}))?(?![\\w-])`,
  'gi',
);
const hostPort = new RegExp(`^(${hostPattern})(?::(\\d{1,5}))?$`, 'i');

/** Schemes that identify a file, image or resource instead of a host. */
const hostlessSchemes = new Set([
  'file',
  'unix',
  'sqlite',
  'data',
  'classpath',
  'docker',
  'oci',
  's3',
  'gs',
  'arn',
  'urn',
  'php',
]);

/** Extracts the distinct URLs, `host:port` pairs and fully qualified Service names from text. */
export function parseAddresses(text: string): Address[] {
  // Fast path: most values contain no address.
  const hasUrl = text.includes('://');
  const isOneUrl = hasUrl && /^[a-z][\w+.:-]{1,60}:\/\/[^\s,;(]{1,2000}$/i.test(text);
  const [hasPort, hasName] = isOneUrl ? [false, false] : [/:\d/.test(text), /\.svc\b/i.test(text)];
  if (!hasUrl && !hasPort && !hasName) return [];
  const addresses = new Map<string, Address>();
  const add = (original: string, host: string, port: number | undefined, isDefaultPort = false) => {
    const isValid = isHost(host) && (port === undefined || (port > 0 && port < 65536));
    const key = `${host.toLowerCase()}:${port ?? ''}`;
    if (isValid && !addresses.has(key))
      addresses.set(key, {
        text: original,
        host: host.toLowerCase(),
        ...(port === undefined ? {} : { port }),
        ...(isDefaultPort && port !== undefined && { isDefaultPort: true }),
      });
  };
  for (const [, scheme = '', , authority = ''] of hasUrl ? text.matchAll(url) : []) {
    if (hostlessSchemes.has(scheme.toLowerCase())) continue;
    for (const entry of authority.slice(authority.lastIndexOf('@') + 1).split(',')) {
      const [, host, port] = hostPort.exec(entry.replace(/[.:]$/, '')) ?? [];
      if (host === undefined) continue;
      add(`${scheme}://${entry}`, host, port === undefined ? getSchemePort(scheme) : Number(port), port === undefined);
    }
  }
  for (const [, host = '', port] of hasPort ? text.matchAll(hostPortPair) : []) {
    // Low numbers are usually image tags (`postgres:14`), except for SSH, SMTP and DNS.
    if (Number(port) >= 80 || ['22', '25', '53'].includes(port ?? '')) add(`${host}:${port}`, host, Number(port));
  }
  for (const [original, host = '', port] of hasName ? text.matchAll(serviceFqdn) : []) {
    if (port !== undefined) add(original, host, Number(port));
    else if (!addresses.values().some((entry) => entry.host === host.toLowerCase())) add(original, host, undefined);
  }
  return [...addresses.values()];
}

/** Logging settings name the standard streams where they could name a server, as in Python's `ext://sys.stderr`. */
const standardStream = /^(?:sys\.)?std(?:in|out|err)$/i;

/** Requires a letter or a complete IP address, which excludes times such as `12:30`. */
const isHost = (text: string): boolean =>
  (/[a-z]/i.test(text) && !standardStream.test(text)) || ipaddr.IPv4.isValidFourPartDecimal(text);

/** Parses a value that consists of only a host. Returns it in lowercase, or undefined if it is invalid. */
export function parseBareHost(value: string): string | undefined {
  const host = new RegExp(`^${hostPattern}$`, 'i').exec(value.trim())?.[0];
  return host !== undefined && isHost(host) ? host.toLowerCase() : undefined;
}

/** Whether a line mentions exactly this host. `shop.example.com` matches `*.example.com` but not `example.com`. */
export function mentionsHost(line: string, host: string): boolean {
  const isWildcard = host.startsWith('*.');
  const name = isWildcard ? host.slice(1) : host;
  if (name === '') return false;
  for (let index = line.indexOf(name); index >= 0; index = line.indexOf(name, index + 1)) {
    const [before = '', after] = [line[index - 1], line.slice(index + name.length, index + name.length + 2)];
    if (/[\w-]/.test(before) === isWildcard && before !== '.' && !/^(?:[\w-]|\.\w)/.test(after)) return true;
  }
  return false;
}
