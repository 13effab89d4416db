import { memoize } from '../../platform/common/redaction.ts';
import { parseLoggedAddress } from './address.ts';
import { type LogEntry, pythonTraceback } from './entries.ts';
import { isDependencySignal } from './resolved.ts';
import type { ErrorSignature, LogSignal, LogSignalKind } from './signal.ts';
import { crashSignatures, failedRequestSignatures } from './signatures/application.ts';
import { networkSignatures } from './signatures/network.ts';
import { orderedSignatures } from './signatures/registry.ts';

/** A single occurrence of a log signal, before aggregation. */
export type LogMatch = Omit<LogSignal, 'line' | 'count' | 'fromEnd'>;

/** Lines that contain error keywords but do not report an error. */
const harmless = new RegExp(
  [
    // Success messages.
    /\b(?:0|no|without(?: any)?|zero) (?:\w{1,20} )?(?:errors?|failures?|problems?)\b/,
    /\berr(?:or)?s?["']?[=:] ?(?:<?nil>?|null|none|false|0|""|\{\}|\[\])(?=[\s,}]|$)/,
    // Usage text.
    /^\s{0,12}-{1,2}[a-z][\w-]{0,40}[ ,=].{0,80}(?:\(default| {2})/,
    // Successful fallbacks.
    /using default (?:config|settings|values)|closing bad idle connection/,
    // A failed reverse lookup of a client address.
    /\baddress '[\d.]{7,15}' could not be resolved/,
    // Client errors: a bad handshake or login, or a request for a nonexistent file.
    /handshake error from |\b(?:login|sign-in|authentication) attempt failed/,
    /finished \w{1,10} call with code (?:Unauthenticated|PermissionDenied)/,
    /(?:\(2: No such file or directory\)|File does not exist|script '[^']{1,200}' not found).{0,200}\bclient: /,
    /\[client [\d.:]{7,25}\].{0,60}(?:File does not exist|script '[^']{1,200}' not found)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'i',
);
/** Conditional or speculative phrases. They are removed, and the rest of the line is still matched. */
const hypothetical =
  /\([^()?]{1,60}\?\)|\bperhaps [^.?]{1,60}\?|\b(?:if|when|unless|in case|whether) (?:the |a |an )?(?:\w{1,20} ){0,4}(?:refused|times? out|timed out|fails|denied|missing|exists?|unavailable)\b/gi;
/** The same line reports that a retry succeeded. */
const recoveredInline =
  /(?:[,;]|\band\b|\bnow\b|\bthen\b) (?:re)?connected\b|\b(?:recovered|succeeded|restored|(?<!not (?:be )?)resolved)\b/i;

/** Whether a line reports no error, although it has the words of one. */
export const isHarmless = (line: string): boolean => harmless.test(line) || recoveredInline.test(line);

/** Client hosts in database errors, and address family labels. Neither is the address of a dependency. */
const clientAddress = /\bipv[46][:#]|@["'][^"']{1,100}["']|(?<=\b(?:entry|connection) for )host "[^"]{1,100}"/g;
const urlPath = /(\b[a-z][a-z0-9+.-]{1,30}:\/\/[^\s/"'?#]{1,300})[/?#][^\s"'<>]{0,2000}/gi;

/** Removes the paths and queries of URLs, which can contain any word. */
export const dropUrlPaths = (text: string): string => text.replace(urlPath, '$1');

/** A fast prefilter: every recognized error contains one of these, and most lines contain none. */
const errorKeywords =
  /err|exce|fail|fatal|panic|crash|refus|denied|reject|not |n't|no[- a]|un[a-z]{2}|non|invalid|illegal|bad|wrong|time|expir|already|missing|limit|only|too |max|recovery|out of|log lock|shutting|loading|ora-|reset|broken|closed|lost|dirty|pending|\b[45]\d\d\b|auth|mem|signal|dump|leader|misconf|slowdown|throttl|nxdomain|servfail|down|gave|length|recogni|[\u00a0-\uffff]|keine? |verweiger|abgelehnt|nicht|rehus|rechaz|rifiut|negat|denegad|desconocid|scadut|esaurit|inconnu|aucun|fichero/;
/** IDs, ports and hashes, which differ between occurrences of the same message. */
const variableTokens = /[0-9a-f]{4,64}/g;

/**
 * Creates a matcher for the lines of one log. Each line yields at most one error, one crash and one failed request.
 * A repeated line is matched once, and pattern selection is cached for lines that differ only in IDs.
 */
export function createLineMatcher(): (line: string) => LogMatch[] {
  const cache = new Map<string, readonly ErrorSignature[]>();
  return memoize((line) => {
    if (!errorKeywords.test(line.toLowerCase())) return [];
    const key = line.replace(variableTokens, '0');
    const cached = cache.get(key);
    if (cached?.length === 0) return [];
    const text = dropUrlPaths(line.replaceAll('\\"', '"')).replace(clientAddress, '').replace(hypothetical, '');
    const patterns = cached ?? findPatterns(line, text);
    cache.set(key, patterns);
    return patterns.map((pattern) => ({
      kind: pattern.kind,
      ...(pattern.hasRemoteAddress ? parseLoggedAddress(text) : {}),
      ...readCaptures(pattern.regex.exec(text)?.groups),
    }));
  });
}

/** A server also closes a connection after it has refused a login, so a lost connection is no reason. */
const unansweredSignatures = networkSignatures.filter(
  ({ kind }) => kind === 'timed-out' || kind === 'connection-refused',
);

/** Errors are wrapped from the outside in, so the reason follows the step that failed. */
function isStated({ regex, namesStep }: ErrorSignature, text: string): boolean {
  const start = text.search(regex);
  return start >= 0 && !(namesStep && unansweredSignatures.some((other) => other.regex.test(text.slice(start))));
}

function findPatterns(line: string, text: string): ErrorSignature[] {
  if (isHarmless(line)) return [];
  const matched = [orderedSignatures, crashSignatures, failedRequestSignatures].flatMap(
    (list) => list.find((signature) => isStated(signature, text)) ?? [],
  );
  // The 5xx status is the application's own response, not that of a dependency.
  const isOwnResponse = matched.some(({ kind }) => kind === 'requests-failed');
  return isOwnResponse ? matched.filter(({ kind }) => kind !== 'upstream-error') : matched;
}

/** Converts capture groups to fields. Group names must be unique, so `name2` also maps to `name`. */
function readCaptures(groups: Record<string, string | undefined> = {}): Partial<LogMatch> {
  const captures: Partial<LogMatch> = {};
  for (const [group, value] of Object.entries(groups)) {
    if (!value) continue;
    const field = group.replace(/\d$/, '');
    if (field === 'port') captures.port = Number(value);
    else if (field === 'host') captures.host = value.toLowerCase().replace(/\.$/, '');
    else if (field === 'path' || field === 'user' || field === 'name') captures[field] = value.trim();
  }
  return captures;
}

/** Messages that servers log when a client disconnects before the response is sent. */
const clientDisconnect =
  /\bClient(?:Abort|Disconnect)\w{0,10}|\bAsyncRequestNotUsable|\bBroken pipe from \(|\b(?:client|downstream) (?:has )?(?:unexpectedly |prematurely )?closed (?:the )?(?:\w{1,10} )?(?:connection|stream|request)/i;

/** Whether an entry only says that a client has left before its response was sent. */
export const isClientDisconnect = ({ texts }: Pick<LogEntry, 'texts'>): boolean =>
  texts.some((text) => clientDisconnect.test(text));

/** Returns the distinct matches in a log entry and its stack trace. For chained exceptions, uses the root cause. */
export function matchLogEntry(
  { texts, request, level, exception }: LogEntry,
  matchLine: (line: string) => LogMatch[],
): LogMatch[] {
  if (request !== undefined) {
    const { status, path, upstream } = request;
    if (status < 500) return [];
    const name = String(status);
    return [
      upstream === undefined ? { kind: 'requests-failed', path, name } : { kind: 'upstream-error', ...upstream, name },
    ];
  }
  if (isClientDisconnect({ texts })) return [];
  // `Error:` is a log level unless a stack trace follows.
  const isThrown =
    level === undefined || (/^Error: /.test(texts[0] ?? '') && texts.some((text) => stackFrame.test(text)));
  const thrown = isThrown
    ? uncaughtException.exec((texts[0] === pythonTraceback ? exception : texts[0]) ?? '')?.groups?.name
    : undefined;
  const byText = texts.map((text, index) =>
    stackFrame.test(text) || isSourceExcerpt(text, texts[index - 1]) ? [] : matchLine(text),
  );
  const all = selectRootCause(texts, byText).map((match) => addAddress(match, texts));
  if (thrown !== undefined && all.every(({ kind }) => kind !== 'crashed')) all.push({ kind: 'crashed', name: thrown });
  return all.filter(
    (match, index) =>
      !all.some((other, otherIndex) => otherIndex !== index && supersedes(other, match, otherIndex < index)),
  );
}

/** The root cause often omits the remote address, so take it from another line of the entry. */
function addAddress(match: LogMatch, texts: readonly string[]): LogMatch {
  if (match.host !== undefined || !isDependencySignal(match.kind) || texts.length === 1) return match;
  for (const text of texts) {
    const address = stackFrame.test(text) ? {} : parseLoggedAddress(text);
    if (address.host !== undefined && address.port !== undefined) return { ...match, ...address };
  }
  return match;
}

/** Stack frames are skipped because class and file names can contain any keyword. */
const stackFrame =
  /^\s{0,20}(?:at |File "|\.{3} \d|goroutine \d|created by |from \/|#\d{1,4} )|^\s{0,20}\S{1,300}:\d{1,6}(?: \+0x[0-9a-f]+)?$/;
/** Python and Node.js print source code below its location. Error text in that code is not an actual error. */
const sourceLocation = /^\s{0,20}(?:File "|\S{1,300}\.[cm]?[jt]sx?:\d{1,6}$)/;
const isSourceExcerpt = (text: string, above = ''): boolean => sourceLocation.test(above) && !exceptionName.test(text);
const exceptionName = /^(?:\w{1,80}\.){0,12}[A-Z]\w{1,80}(?:: |$)/;
const causedBy = /^(?:Caused by: |---> )/;

/** Effects of an error, which are kept regardless of its root cause. */
const outcomeKinds: ReadonlySet<LogSignalKind> = new Set(['crashed', 'requests-failed']);
/** Drops matches from exceptions that only wrap the root cause. */
function selectRootCause(texts: readonly string[], matchesByLine: readonly LogMatch[][]): LogMatch[] {
  const root = matchesByLine.findLast(
    (lineMatches, index) => lineMatches.length > 0 && causedBy.test(texts[index] ?? ''),
  );
  const all = matchesByLine.flat();
  return root === undefined
    ? all
    : all.filter(({ kind }) => outcomeKinds.has(kind) || root.some((deepest) => deepest.kind === kind));
}

/** An exception name at the start of a line indicates that it was not caught. */
const uncaughtException = /^(?:[a-z]\w{0,60}\.){0,12}(?<name>(?:[A-Z]\w{1,80})?(?:Error|Exception))(?::|$)/;

/** Whether `other` is the same error with more detail, or an identical earlier match. */
function supersedes(other: LogMatch, match: LogMatch, isEarlier: boolean): boolean {
  const fields = ['kind', 'host', 'port', 'path', 'user', 'name'] as const;
  const covers = fields.every((field) => match[field] === undefined || match[field] === other[field]);
  return covers && (isEarlier || fields.some((field) => match[field] === undefined && other[field] !== undefined));
}
