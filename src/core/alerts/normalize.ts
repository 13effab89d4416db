import * as z from 'zod';
import { maxDeliveryBytes, type Severity } from '../../contracts/alerts/alert.ts';
import { type Instant, parseInstant } from '../../contracts/common/time.ts';
import { normalizeLine } from '../../text/text.ts';

/**
 * Size limits for webhook deliveries. Longer text is truncated and excess labels are dropped. The original payload is
 * stored separately.
 */
export const alertLimits = {
  bytes: maxDeliveryBytes,
  depth: 32,
  /** The number of JSON values: about twice that of a realistic body of the maximum size. */
  nodes: 600_000,
  /** Twice as many as a realistic body of the maximum size has. */
  alerts: 20_000,
  labels: 100,
  /** How many of a vendor's tags are searched for the resource. */
  tags: 1000,
  labelName: 256,
  labelValue: 1024,
  title: 512,
  description: 8192,
  /** Cluster, namespace, workload, service, environment. */
  name: 256,
  /** The longest query of a PromQL alarm. */
  query: 10_000,
  senderId: 2048,
  deliveryId: 512,
  link: 2048,
  runbookUrl: 2048,
  dashboardUrl: 2048,
} as const;

/**
 * Sanitizes labels and truncates long values. It keeps the first 100 by name, regardless of input order, and skips
 * empty values as Prometheus does.
 *
 * @returns The labels and the number dropped because of the limit.
 */
export function normalizeLabels(labels: Readonly<Record<string, string>>): {
  labels: Record<string, string>;
  dropped: number;
} {
  const clean = new Map<string, string>();
  for (const name of Object.keys(labels).sort()) {
    const key = normalizeLine(name, alertLimits.labelName);
    const value = normalizeLine(labels[name] ?? '', alertLimits.labelValue);
    if (key !== '' && key !== '__proto__' && value !== '' && !clean.has(key)) clean.set(key, value);
  }
  const retained = [...clean].slice(0, alertLimits.labels);
  // fromEntries defines own properties, so names such as `constructor` are safe.
  return { labels: Object.fromEntries(retained), dropped: clean.size - retained.length };
}

// The offset is required, because a time without one would depend on the server's time zone.
const rfc3339 = /^(\d{4}-\d{2}-\d{2})[Tt ](\d{2}:\d{2}:\d{2}(?:\.\d{1,12})?)(?:[Zz]|([+-]\d{2}):?(\d{2}))$/;

/**
 * Parses a timestamp, including CloudWatch's offsets without a colon. Returns undefined if it is invalid or Go's zero
 * time.
 */
export function parseAlertTime(text: string | null | undefined): Instant | undefined {
  if (typeof text !== 'string' || text.length > 64) return undefined;
  const [, day, time, hours, minutes] = rfc3339.exec(text) ?? [];
  if (day === undefined || time === undefined) return undefined;
  return parseInstant(`${day}T${time}${hours === undefined ? 'Z' : `${hours}:${minutes}`}`);
}

/** Severity names used by alert sources, in lowercase and without punctuation. */
const severityAliases: Readonly<Record<Severity, readonly string[]>> = {
  critical: ['critical', 'crit', 'page', 'emergency', 'emerg', 'fatal', 'disaster', 'p1', 'sev1', 'sev0', 'p0'],
  high: ['high', 'error', 'err', 'major', 'urgent', 'p2', 'sev2'],
  medium: ['medium', 'moderate', 'warning', 'warn', 'minor', 'p3', 'sev3'],
  low: ['low', 'info', 'information', 'informational', 'notice', 'debug', 'none', 'p4', 'p5', 'sev4', 'sev5'],
};
const severities = new Map<string, Severity>();
for (const severity of ['critical', 'high', 'medium', 'low'] as const)
  for (const alias of severityAliases[severity]) severities.set(alias, severity);

/** Maps a source's severity name, such as `P1` or `warning`, to a severity. Returns undefined if it is unknown. */
export function parseSeverity(text: string): Severity | undefined {
  return severities.get(
    text
      .slice(0, 64)
      .toLowerCase()
      .replace(/[^a-z0-9]/g, ''),
  );
}

/** Removes the properties that are undefined. */
export function omitUndefined<T extends object>(fields: { [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}

/** Labels, annotations or dimensions. Numbers and booleans are read as text, and null as an empty value. */
export const StringMap = z.record(
  z.string(),
  z.union(
    [z.string(), z.number().transform(String), z.boolean().transform(String), z.null().transform(() => '')],
    'must be a string',
  ),
);
