import { LRUCache } from 'lru-cache';
import { mapChildren, omitField } from '../../../../contracts/common/json.ts';
import { sanitizeText } from '../../../../contracts/common/text.ts';
import type { QueryResult } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { SignalItem, SignalType } from '../../../../contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { isVariable, redactText, redactVariable, withVariableValue } from '../../../policy/redaction.ts';

const MAX_LINE_LENGTH = 2000;
/** Limits storage per log. The end is kept because it is the most relevant part. */
const MAX_LOG_LENGTH = 65_536;

/** Returns the last lines of a log with ANSI colors and control characters removed and credentials redacted. */
export function sanitizeLog(text: string, maxLines: number): string {
  const lines = sanitizeText(text).split('\n');
  const endsWithNewline = lines.at(-1) === '';
  const tail = (endsWithNewline ? lines.slice(0, -1) : lines)
    .slice(-maxLines)
    .map((line) => line.slice(0, MAX_LINE_LENGTH));
  return redactText(tail.join('\n').slice(-MAX_LOG_LENGTH)) + (endsWithNewline && tail.length > 0 ? '\n' : '');
}

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Prepares an object for storage by removing managed fields and ignored annotations and redacting secrets.
 *
 * Control characters are removed first: events and statuses can quote application output, where a color code could
 * split a secret and defeat redaction.
 */
export function sanitizeObject(object: KubeObject, ignoredAnnotations: readonly string[]): KubeObject {
  const isIgnored = (key: string) =>
    key === LAST_APPLIED || ignoredAnnotations.some((prefix) => key.startsWith(prefix));
  const sanitize = (value: unknown, key: string): unknown => {
    if (typeof value === 'string') return GENERATED_FIELDS.has(key) ? value : sanitizeString(value);
    if (typeof value !== 'object' || value === null) return value;
    if (key === 'managedFields') return omitField;
    if (key === 'annotations')
      return mapChildren(value, (text, name) => (isIgnored(name) ? omitField : sanitize(text, name)));
    const sanitized = mapChildren(value, sanitize);
    return isVariable(value)
      ? withVariableValue(sanitized, redactVariable(sanitizeText(value.name), sanitizeText(value.value)))
      : sanitized;
  };
  const isConfigMap = object.kind === 'ConfigMap';
  return mapChildren(object, (inner, key) => {
    if (isConfigMap && key === 'binaryData') return omitField;
    // ConfigMap entries are redacted like environment variables.
    return isConfigMap && key === 'data' ? mapChildren(inner, sanitizeConfigValue) : sanitize(inner, key);
  }) as KubeObject;
}

/** Unique system-generated values that need no redaction. */
const GENERATED_FIELDS: ReadonlySet<string> = new Set(['uid', 'resourceVersion', 'containerID']);

/** Replicas share most of their strings, so each string is scanned only once. */
const safeTextCache = new LRUCache<string, true>({ max: 20_000 });
const MAX_CACHED_LENGTH = 200;
function sanitizeString(text: string): string {
  if (safeTextCache.get(text)) return text;
  const sanitized = redactText(sanitizeText(text));
  if (sanitized !== text || text.length > MAX_CACHED_LENGTH) return sanitized;
  safeTextCache.set(text, true);
  return text;
}

/** ConfigMaps can contain whole dashboards or certificate bundles. Settings are usually short or near the start. */
const MAX_CONFIG_VALUE_LENGTH = 32_768;
const sanitizeConfigValue = (value: unknown, name: string): unknown =>
  typeof value === 'string' ? redactVariable(name, sanitizeText(value.slice(0, MAX_CONFIG_VALUE_LENGTH))) : value;

/** Redacts signals for storage. The messages of checks and changes can quote application output. */
export function sanitizeSignals<S extends SignalType>(type: S, items: readonly SignalItem<S>[]): QueryResult {
  // The items match the signal type, so the cast is safe. Metrics are numerous and contain no free text.
  return {
    is: type,
    items: type === 'metrics' ? items : items.map((item) => redactStrings(item)),
  } as unknown as QueryResult;
}

function redactStrings(value: unknown): unknown {
  return typeof value === 'string' ? redactText(value) : mapChildren(value, redactStrings);
}
