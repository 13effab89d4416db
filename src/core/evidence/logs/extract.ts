import { LRUCache } from 'lru-cache';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { findVariableMentions } from '../cluster/configuration/missing-variable.ts';
import { type LogEntry, parseLogEntries, summarizeEntry } from './entries.ts';
import { createLineMatcher, type LogMatch, matchLogEntry } from './matcher.ts';
import { findResolvedSignals, isDependencySignal } from './resolved.ts';
import type { LogSignal, LogSignalKind } from './signal.ts';

const cache = new LRUCache<string, { collectedAt: Instant; ages: unknown; signals: readonly LogSignal[] }>({
  max: 200,
});

/**
 * Extracts the signals from a container log. Results are cached by log text.
 *
 * @param collectedAt - When the log was collected.
 * @param ages - Each line's age in seconds, if known.
 * @returns Errors, then warnings, then incidental signals, each group in log order.
 */
export function extractLogSignals(text: string, collectedAt: Instant, ages?: readonly number[]): readonly LogSignal[] {
  const cached = cache.get(text);
  if (cached?.collectedAt === collectedAt && cached.ages === ages) return cached.signals;
  const signals = scanLog(text, collectedAt, ages);
  cache.set(text, { collectedAt, ages, signals });
  return signals;
}

interface Tally {
  signal: LogSignal;
  /** 0 for error, 1 for warning, 2 for info. */
  levelRank: number;
  lastIndex: number;
  /** Timestamps of the last few occurrences. */
  recentTimes?: readonly Instant[];
}
/** An info message counts only within this many entries of the end of the log. */
const tailEntries = 5;
/** An error is persistent if it occurs this often and appears in the last tenth of the log. */
const minPersistentCount = 3;
/** Errors that can resolve without intervention. Occasional occurrences are normal. */
const transientKinds: ReadonlySet<LogSignalKind> = new Set([
  'connection-refused',
  'connection-lost',
  'timed-out',
  'lookup-failed',
  'upstream-error',
  'rate-limited',
  'leader-missing',
]);
/** Retry backoff is typically capped at five minutes, so an ongoing error recurs at least that often. */
const backOffSeconds = 300;
/** An error above this share of the log is not sporadic: the application may try rarely and fail every time. */
const dominantShare = 0.25;
function isSporadic({ signal, recentTimes: [first, ...rest] = [] }: Tally, entries: number): boolean {
  const last = rest.at(-1);
  if (first === undefined || last === undefined || !transientKinds.has(signal.kind)) return false;
  if (signal.count > dominantShare * entries) return false;
  return secondsBetween(first, last) > backOffSeconds * minPersistentCount;
}
const getTailStart = (entries: number): number => entries - Math.max(tailEntries * 2, entries / 10);
/** One error can span a few entries. */
const finalEntries = 2;
const levels = ['error', 'warn', undefined] as const;
/** Limits the work spent on a log with many distinct errors. */
const maxSignals = 300;
/** A process that lacks a variable exits during startup, so its log is short. */
const variableScanChars = 100_000;

function scanLog(log: string, collectedAt: Instant, ages: readonly number[] | undefined): LogSignal[] {
  const entries = parseLogEntries(log, collectedAt, ages);
  const tallies = new Map<string, Tally>();
  const matchLine = createLineMatcher();
  entries.forEach((entry, index) => {
    for (const match of matchLogEntry(entry, matchLine)) recordMatch(tallies, match, entry, index);
  });
  // A variable mentioned only at warning or info level is optional.
  const errorEntries = entries.filter(({ level }) => level === undefined || level === 'error');
  const texts = new Set(errorEntries.flatMap((item) => item.texts));
  for (const { name, line } of findVariableMentions([...texts].join('\n').slice(-variableScanChars))) {
    const mentions = errorEntries.filter((item) => item.texts.some((text) => text.includes(name ?? line)));
    const [first, last] = [mentions[0], mentions.at(-1)];
    tallies.set(`variable ${name}`, {
      signal: {
        kind: 'variable-missing',
        line,
        count: Math.max(1, mentions.length),
        fromEnd: 0,
        ...(name === undefined ? {} : { name }),
        ...(first?.at !== undefined && { firstSeen: first.at }),
        ...(last?.at !== undefined && { lastSeen: last.at }),
      },
      levelRank: 0,
      lastIndex: last === undefined ? entries.length : entries.indexOf(last),
    });
  }
  const all = [...tallies.values()];
  const resolved = findResolvedSignals(entries, all);
  const isRare = createRarityCheck(entries);
  return all
    .map((item) => {
      const incidental = resolved.has(item) || (item.levelRank === 2 && item.lastIndex < entries.length - tailEntries);
      const repeatsUntilEnd = item.signal.count >= minPersistentCount && item.lastIndex >= getTailStart(entries.length);
      const sporadic = isSporadic(item, entries.length);
      const persistent = !incidental && item.levelRank === 0 && repeatsUntilEnd && !sporadic && !isRare(item.signal);
      const fromEnd = Math.max(0, entries.length - 1 - item.lastIndex);
      const finalLevel = incidental || fromEnd > finalEntries ? undefined : levels[item.levelRank];
      return {
        ...item,
        signal: {
          ...item.signal,
          fromEnd,
          ...(item.levelRank > 0 && { belowErrorLevel: true as const }),
          ...(persistent && { persistent }),
          ...(sporadic && { sporadic }),
          ...(finalLevel && { finalLevel }),
        },
        incidental,
      };
    })
    .sort((a, b) => Number(a.incidental) - Number(b.incidental) || a.levelRank - b.levelRank)
    .map(({ signal, incidental }) => (incidental ? { ...signal, incidental } : signal));
}

/** A request failure rate below this is treated as normal. */
const rareShare = 0.1;
function createRarityCheck(entries: readonly LogEntry[]): (signal: LogSignal) => boolean {
  const requestCounts = new Map<string, number>();
  for (const { request } of entries) {
    if (request === undefined) continue;
    const target = request.upstream?.host ?? request.path;
    requestCounts.set(target, (requestCounts.get(target) ?? 0) + 1);
  }
  const getTarget = ({ kind, path, host }: LogSignal): string | undefined =>
    kind === 'requests-failed' ? path : kind === 'upstream-error' ? host : undefined;
  // A proxy logs the upstream address of every request.
  const countProxied = ({ kind, host, port }: LogSignal): number =>
    isDependencySignal(kind) && host !== undefined && port !== undefined
      ? entries.filter(({ request, line }) => request !== undefined && line.includes(`${host}:${port}`)).length
      : 0;
  return (signal) =>
    signal.count < rareShare * Math.max(requestCounts.get(getTarget(signal) ?? '') ?? 0, countProxied(signal));
}

function recordMatch(tallies: Map<string, Tally>, match: LogMatch, entry: LogEntry, index: number): void {
  const key = JSON.stringify([match.kind, match.host, match.port, match.path, match.user, match.name]);
  const levelRank = entry.level === 'info' ? 2 : entry.level === 'warn' ? 1 : 0;
  const existing = tallies.get(key);
  if (existing === undefined) {
    if (tallies.size >= maxSignals) return;
    const times = entry.at === undefined ? {} : { firstSeen: entry.at, lastSeen: entry.at };
    const hasMoreText = entry.texts.length > 1 || entry.line.length > 300;
    const context = hasMoreText && { context: entry.texts.join('\n').slice(0, 2000) };
    tallies.set(key, {
      signal: { ...match, line: summarizeEntry(entry), count: 1, fromEnd: 0, ...times, ...context },
      levelRank,
      lastIndex: index,
      ...(entry.at !== undefined && { recentTimes: [entry.at] }),
    });
    return;
  }
  existing.signal.count += 1;
  existing.levelRank = Math.min(existing.levelRank, levelRank);
  existing.lastIndex = index;
  if (entry.at === undefined) return;
  existing.signal.lastSeen = entry.at;
  existing.recentTimes = [...(existing.recentTimes ?? []), entry.at].slice(-minPersistentCount);
}
