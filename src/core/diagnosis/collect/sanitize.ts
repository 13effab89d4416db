import { type ChildMapper, mapChildren, omitField } from '../../../contracts/common/json.ts';
import type { QueryResult } from '../../../contracts/diagnosis/cluster-state.ts';
import type { SignalItem, SignalType } from '../../../contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { maxLogLength } from '../../evidence/logs/fold.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { EvidenceRedactor } from '../../platform/ports/evidence-sources.ts';

/** The characters that are kept of a line of a log. */
export const maxLineLength = 2000;
/** The frames of a stack trace after the first three, where the line breaks are escaped, as in a JSON log. */
const escapedFrames = /((?:\\n(?:\\t| {1,8})at [^\\"]{1,300}){3})(?:\\n(?:\\t| {1,8})at [^\\"]{1,300}){1,1000}/g;
/** ConfigMaps can contain whole dashboards or certificate bundles. Settings are usually short or near the start. */
export const maxConfigValueLength = 32_768;

/** Returns the last lines of a log with ANSI colors and control characters removed and credentials redacted. */
export function sanitizeLog(
  text: string,
  maxLines: number,
  redactor = createEvidenceRedactor(),
  maxLength = maxLogLength,
): string {
  const cut = (log: string, factor: number): string =>
    log
      .split('\n')
      .slice(-factor * maxLines - (log.endsWith('\n') ? 1 : 0))
      // The innermost exception follows the frames, so a cut would lose it.
      .map((line) => (line.length > maxLineLength ? line.replace(escapedFrames, '$1') : line))
      .map((line) => line.slice(0, factor * maxLineLength))
      .join('\n')
      .slice(-factor * maxLength);
  // More is redacted than kept, because a cut could separate a secret from what identifies it.
  return cut(redactor.text(cut(text, 2)), 1);
}

/** Whether a result of {@link sanitizeLog} has reached a limit, so that earlier lines may be missing. */
export const isLogCut = (text: string, maxLines: number): boolean =>
  text.length >= maxLogLength || text.trimEnd().split('\n').length >= maxLines;

/** Prepares an object for storage by removing managed fields and ignored annotations and redacting secrets. */
export function sanitizeObject(
  object: KubeObject,
  ignoredAnnotations: readonly string[],
  redactor = createEvidenceRedactor(),
): KubeObject {
  const trim: ChildMapper = (value, key) => {
    if (key === 'managedFields') return omitField;
    if (key === 'annotations')
      return mapChildren(value, (text, name) =>
        ignoredAnnotations.some((prefix) => name.startsWith(prefix)) ? omitField : text,
      );
    if (key === 'data')
      return mapChildren(value, (text) => (typeof text === 'string' ? text.slice(0, maxConfigValueLength) : text));
    return key === 'status' || key === 'containers' ? value : mapChildren(value, trim);
  };
  return redactor.json(mapChildren(object, trim) as KubeObject);
}

/** Redacts signals for storage. The messages of checks and changes can quote application output. */
export function sanitizeSignals<S extends SignalType>(
  type: S,
  items: readonly SignalItem<S>[],
  redactor: EvidenceRedactor,
): QueryResult {
  // The items match the signal type, so the cast is safe. Metrics are numerous and contain no free text.
  return { is: type, items: type === 'metrics' ? items : redactor.json(items) } as unknown as QueryResult;
}
