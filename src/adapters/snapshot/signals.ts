import * as z from 'zod';
import { isRecord } from '../../contracts/common/json.ts';
import { parseInstant } from '../../contracts/common/time.ts';
import { isInNamespace, type SignalItem, SignalType, signalSchemas } from '../../contracts/diagnosis/signals.ts';
import type { SignalQuery, SignalSource } from '../../core/platform/ports/evidence-sources.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { decodeText } from '../../text/decode.ts';
import type { SnapshotFile } from './files.ts';

/** The valid rows of a signal file and the errors in the others. */
export interface SignalRows<S extends SignalType> {
  items: SignalItem<S>[];
  /** The first few errors, such as `row 3: …`. */
  problems: string[];
}
type Fields = Record<string, unknown>;

const maxProblems = 5;
/** Properties that may contain the rows when the document is not an array. */
const rowKeys = {
  metrics: ['metrics', 'series', 'items'],
  calls: ['edges', 'calls', 'items'],
  checks: ['probes', 'checks', 'items'],
  changes: ['changes', 'items'],
} as const satisfies Record<SignalType, readonly string[]>;

/**
 * Parses a signal file leniently: numeric strings, nulls and gaps in a series are accepted. Invalid rows are skipped
 * and reported.
 *
 * @returns Undefined if the document has no array of rows.
 */
export function parseSignalRows<S extends SignalType>(signal: S, document: unknown): SignalRows<S> | undefined {
  const rows = findRows(signal, document);
  if (rows === undefined) return undefined;
  const items: SignalItem<S>[] = [];
  const problems: string[] = [];
  let invalidCount = 0;
  for (const [index, row] of rows.entries()) {
    const parsed = isRecord(row) ? signalSchemas[signal].safeParse(normalizers[signal](withoutNulls(row))) : undefined;
    if (parsed?.success) items.push(parsed.data as SignalItem<S>);
    else if (++invalidCount <= maxProblems) problems.push(`row ${index}: ${describeIssue(parsed?.error)}`);
  }
  if (invalidCount > maxProblems) problems.push(`${invalidCount - maxProblems} more invalid rows`);
  return { items, problems };
}

function findRows(signal: SignalType, document: unknown): readonly unknown[] | undefined {
  if (Array.isArray(document)) return document;
  if (!isRecord(document)) return undefined;
  for (const name of rowKeys[signal]) if (Array.isArray(document[name])) return document[name];
  return undefined;
}

const normalizers: Record<SignalType, (row: Fields) => Fields> = {
  metrics: (row) => ({
    ...row,
    labels: stringifyFields(row.labels),
    ...('value' in row && { value: normalizeValue(row.value) }),
    ...(Array.isArray(row.values) && { values: row.values.flatMap(parseSample).sort(([a], [b]) => a - b) }),
  }),
  calls: (row) => ({ ...row, ...parseNumberFields(row, ['callsPerSecond', 'errorPercent', 'p90Milliseconds']) }),
  checks: (row) => row,
  changes: (row) => ({ ...row, at: parseInstant(row.at) ?? row.at }),
};

/** Drops gaps, which are often written as NaN or null. */
function parseSample(value: unknown): [number, number][] {
  if (!Array.isArray(value)) return [];
  const at = toFiniteNumber(value[0]) ?? toEpochSeconds(value[0]);
  const number = toFiniteNumber(value[1]);
  return at === undefined || number === undefined ? [] : [[at, number]];
}
function toEpochSeconds(value: unknown): number | undefined {
  const instant = parseInstant(value);
  return instant === undefined ? undefined : Date.parse(instant) / 1000;
}
function toFiniteNumber(value: unknown): number | undefined {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  return typeof number === 'number' && Number.isFinite(number) ? number : undefined;
}
/** Keeps quantities such as `1500m` unchanged and converts booleans to 0 or 1. */
const normalizeValue = (value: unknown): unknown =>
  typeof value === 'boolean'
    ? Number(value)
    : (toFiniteNumber(value) ?? (parseQuantity(value) === undefined ? undefined : value));
const parseNumberFields = (row: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(names.flatMap((name) => (name in row ? [[name, toFiniteNumber(row[name])]] : [])));
/** Converts primitive values to strings. Objects are left for the schema to reject. */
const stringifyFields = (value: unknown): unknown =>
  isRecord(value)
    ? Object.fromEntries(
        Object.entries(value).map(([key, inner]) => [key, typeof inner === 'object' ? inner : String(inner)]),
      )
    : value;
const withoutNulls = (row: Fields): Fields =>
  Object.fromEntries(
    Object.entries(row).map(([key, inner]) => [
      key,
      isRecord(inner) ? withoutNulls(inner) : inner === null ? undefined : inner,
    ]),
  );
const describeIssue = (error: z.ZodError | undefined): string => {
  const [issue] = error?.issues ?? [];
  return issue === undefined ? 'not an object' : `${issue.path.join('.') || 'row'}: ${issue.message}`;
};

/** The file name of each signal, at the root of a snapshot. */
export const signalFiles = {
  metrics: 'metrics.json',
  calls: 'traces.json',
  checks: 'probes.json',
  changes: 'changes.json',
} as const satisfies Record<SignalType, string>;

/** What `changes.json` says about its own limits. */
const HistoryCoverage = z.object({
  incomplete: z.string().max(2000).optional(),
  namespaces: z.array(z.string()).optional(),
});

/** Serves signals from the files of a snapshot. */
export interface SignalIndex extends SignalSource {
  /** Loads a signal file. Returns false for any other file. */
  add(file: SnapshotFile, report: (problem: string) => void): Promise<boolean>;
  /** Whether any signal file was loaded. */
  hasSignals(): boolean;
}

/** Creates an empty signal index. Files with the same name are merged. */
export function createSignalIndex(): SignalIndex {
  const itemsBySignal = new Map<SignalType, unknown[]>();
  let coverage: z.infer<typeof HistoryCoverage> = {};
  return {
    hasSignals: () => itemsBySignal.size > 0,
    async add(file, report) {
      const segments = file.path.split('/');
      const signal = SignalType.options.find((item) => signalFiles[item] === segments.at(-1)?.toLowerCase());
      // Accept the root or one level below it, since archives often add a wrapper folder.
      if (signal === undefined || segments.length > 2) return false;
      const document = await file
        .read()
        .then((bytes) => JSON.parse(decodeText(bytes)))
        .catch(() => undefined);
      const rows = isKubernetesDocument(document) ? undefined : parseSignalRows(signal, document);
      if (rows === undefined) return false;
      rows.problems.forEach(report);
      if (signal === 'changes') coverage = HistoryCoverage.safeParse(document).data ?? {};
      itemsBySignal.set(signal, [...(itemsBySignal.get(signal) ?? []), ...rows.items]);
      return true;
    },
    async read<S extends SignalType>(signal: S, { namespace, onIncomplete }: SignalQuery) {
      const isLeftOut = namespace !== undefined && coverage.namespaces?.includes(namespace) === false;
      const incomplete = isLeftOut ? 'The snapshot has no history of this namespace.' : coverage.incomplete;
      if (signal === 'changes' && incomplete !== undefined) onIncomplete?.(incomplete);
      const items = itemsBySignal.get(signal) as SignalItem<S>[] | undefined;
      return namespace === undefined ? items : items?.filter((item) => isInNamespace(item, namespace));
    },
  };
}

/** Kubernetes Lists also have `items`, and `metrics.json` may be a PodMetricsList. */
const isKubernetesDocument = (document: unknown): boolean =>
  (Array.isArray(document) ? document : [document]).some(
    (item) => typeof item === 'object' && item !== null && 'apiVersion' in item,
  );
