import type { LogEntry } from './entries.ts';
import type { LogSignal, LogSignalKind } from './signal.ts';

/** Dependency errors, which are resolved when the application logs a successful connection. */
const dependencyKinds: ReadonlySet<LogSignalKind> = new Set([
  'connection-refused',
  'connection-lost',
  'timed-out',
  'name-not-found',
  'lookup-failed',
  'upstream-error',
  'authentication-failed',
  'leader-missing',
  'read-only',
  'too-many-connections',
  'access-denied',
  'database-missing',
  'certificate-refused',
  'protocol-mismatch',
  'rate-limited',
  'license-invalid',
]);
/** Whether signals of this kind concern a dependency rather than the container itself. */
export const isDependencySignal = (kind: LogSignalKind): boolean => dependencyKinds.has(kind);
/** Startup errors, which are resolved when the application logs that it is serving. */
const startupKinds: ReadonlySet<LogSignalKind> = new Set([
  'file-missing',
  'command-missing',
  'library-missing',
  'configuration-invalid',
  'flag-unknown',
  'variable-missing',
  'port-in-use',
  'permission-denied',
  'migration-failed',
]);

const connected =
  /\b(?:re-?)?connected(?: successfully)?(?: to\b|$|[.!,;])|connection (?:to .{1,80} )?(?:was |is |has been |successfully )?(?:re-?)?(?:established|restored|successful|ok|ready)\b|successfully (?:re-?)?connected/i;
const serving =
  /\b(?:listening|serving|accepting connections|ready to accept|now ready|started (?:on|in|successfully)|server (?:is )?(?:started|running|ready|up))\b/i;
const negated =
  /\b(?:process|program|else|that(?:'s| is)) (?:is )?listening\b|\b(?:not?|never|no longer|un|dis|fail\w{0,3}|waiting|until|before|cannot|can't|once) ?(?:\w{1,20} )?(?:be(?:ing)? )?(?:connected|established|listening|ready|started|serving)\b/i;

interface Tally {
  signal: LogSignal;
  lastIndex: number;
}

/** Returns the signals that a later success message in the same log resolves. */
export function findResolvedSignals<T extends Tally>(entries: readonly LogEntry[], tallies: readonly T[]): Set<T> {
  const resolved = new Set<T>();
  if (tallies.length === 0) return resolved;
  const hosts = new Set(
    tallies.filter(({ signal }) => dependencyKinds.has(signal.kind)).map(({ signal }) => signal.host ?? ''),
  );
  entries.forEach(({ texts: [text = ''] }, index) => {
    const isConnected = connected.test(text);
    const isServing = serving.test(text);
    if ((!isConnected && !isServing) || negated.test(text)) return;
    for (const tally of tallies) {
      if (tally.lastIndex >= index || resolved.has(tally)) continue;
      const { kind, host = '' } = tally.signal;
      if (isServing && startupKinds.has(kind)) resolved.add(tally);
      // The message applies if it mentions this host, or if only one host had errors.
      if (isConnected && dependencyKinds.has(kind) && (hosts.size === 1 || (host !== '' && text.includes(host))))
        resolved.add(tally);
    }
  });
  return resolved;
}
