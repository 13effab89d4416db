import * as yaml from 'yaml';
import { decodeText } from './files.ts';

/** Parsing 1 to 2 MB of YAML takes about a second and 100 MB of memory. */
const MAX_YAML_CHARS = 16 * 1024 * 1024;

/** Parses a JSON or YAML file, detecting the format from its content. Errors are passed to `report`, not thrown. */
export function parseDocuments(name: string, bytes: Uint8Array, report: (problem: string) => void): unknown[] {
  const text = decodeText(bytes);
  if (text.includes('\0')) report('binary');
  else if (!/\S/.test(text)) report('empty');
  else if (/^\s*[[{]/.test(text)) return parseJsonDocuments(name, text, report);
  else return parseYamlDocuments(text, report);
  return [];
}

function parseJsonDocuments(name: string, text: string, report: (problem: string) => void): unknown[] {
  const single = tryParseJson(text);
  if (single !== undefined) return [single.value];
  const multiple = parseConcatenatedJson(text);
  if (multiple !== undefined) return multiple;
  // A YAML flow mapping starts with the same character.
  if (!name.toLowerCase().endsWith('.json')) return parseYamlDocuments(text, report);
  report('malformed JSON');
  return [];
}

/**
 * Parses JSON Lines or the standard output of `kubectl cluster-info dump`, which has logs between the Lists. Returns
 * undefined if a document is truncated.
 */
function parseConcatenatedJson(text: string): unknown[] | undefined {
  const documents: unknown[] = [];
  const starts = /^\{/gm;
  for (let start = starts.exec(text); start !== null; start = starts.exec(text)) {
    const from = start.index;
    const lineEnd = indexOrEnd(text.indexOf('\n', from), text);
    const isMultiline = text.slice(from, lineEnd).trimEnd() === '{';
    const close = isMultiline ? text.indexOf('\n}', from) : lineEnd;
    if (close < 0) return undefined;
    const end = isMultiline ? close + 2 : lineEnd;
    const document = tryParseJson(text.slice(from, end));
    // Skip log lines that only resemble JSON.
    if (document !== undefined) documents.push(document.value);
    starts.lastIndex = end;
  }
  return documents.length > 1 ? documents : undefined;
}
const indexOrEnd = (index: number, text: string): number => (index < 0 ? text.length : index);

function tryParseJson(text: string): { value: unknown } | undefined {
  try {
    return { value: JSON.parse(text) };
  } catch {
    return undefined;
  }
}

function parseYamlDocuments(text: string, report: (problem: string) => void): unknown[] {
  if (text.length > MAX_YAML_CHARS) {
    report(`YAML larger than ${MAX_YAML_CHARS / 1048576} MB: create the dump with -o json`);
    return [];
  }
  const documents: unknown[] = [];
  try {
    // Kubernetes uses YAML 1.1, which supports merge keys.
    for (const document of yaml.parseAllDocuments(text, { logLevel: 'silent', prettyErrors: false, merge: true })) {
      if ('errors' in document && document.errors.length > 0) report(`malformed: ${document.errors[0]?.code}`);
      // Limits alias expansion (the "billion laughs" attack).
      else documents.push(document.toJS({ maxAliasCount: 100 }));
    }
  } catch {
    report('malformed');
  }
  return documents;
}
