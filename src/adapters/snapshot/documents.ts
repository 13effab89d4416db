import { parseYamlDocuments } from '../../shared/common/parse-yaml.ts';
import { decodeLeniently, decodeText, findCertainEncoding } from '../../text/decode.ts';

/** Parsing 1 to 2 MB of YAML takes about a second and 100 MB of memory. */
const maxYamlChars = 16 * 1024 * 1024;
/** The reader's limits grow with a dump, by their usual amount for each part of this length. */
const yamlCharsPerScale = 100_000;

/** Parses a JSON or YAML file, detecting the format from its content. Errors are passed to `report`, not thrown. */
export function parseDocuments(name: string, bytes: Uint8Array, report: (problem: string) => void): unknown[] {
  const encoding = findCertainEncoding(bytes);
  const text = removeTerminalText(decodeText(bytes, { encoding: encoding ?? 'utf-8', allowsDamage: true }));
  if (text.includes('\0')) report('binary');
  else if (encoding === undefined) report('unknown text encoding: save it as UTF-8');
  else if (!/\S/.test(text)) report('empty');
  else if (/^\s*[[{]/.test(text) || objectStart.exec(text)?.[0].startsWith('{'))
    return parseJsonDocuments(name, text, report);
  else return readYamlDocuments(text, report);
  return [];
}

const objectStart = /^(?:\{\s{0,20}"(?:kind|apiVersion|items)"|(?:- )?(?:apiVersion|kind): )/m;

/** Whether the start of a file looks like Kubernetes objects in JSON or YAML. */
export const hasObjects = (head: Uint8Array): boolean => objectStart.test(decodeLeniently(head));

/** Removes shell prompts and kubectl's own messages, which are often captured with its output. */
const removeTerminalText = (text: string): string =>
  text.replace(
    /^(?:Cluster info dumped to |Warning: |[WI]\d{4} \d\d:|(?:\S.{0,80})?[$#>] (?:sudo )?(?:kubectl|oc) (?!.*")).*$/gm,
    '',
  );

function parseJsonDocuments(name: string, text: string, report: (problem: string) => void): unknown[] {
  const single = parseDump(text);
  if (single !== undefined) return [single];
  const multiple = parseConcatenatedJson(text, report);
  if (multiple !== undefined) return multiple;
  // A YAML flow mapping starts with the same character.
  if (!name.toLowerCase().endsWith('.json')) return readYamlDocuments(text, report);
  report('malformed JSON');
  return [];
}

/** Parses JSON Lines or consecutive documents, and reports damaged ones. Returns undefined if none is complete. */
function parseConcatenatedJson(text: string, report: (problem: string) => void): unknown[] | undefined {
  const documents: unknown[] = [];
  const damaged: number[] = [];
  const starts = /^\{/gm;
  for (let start = starts.exec(text); start !== null; start = starts.exec(text)) {
    const from = start.index;
    const lineEnd = indexOrEnd(text.indexOf('\n', from), text);
    const isMultiline = text.slice(from, lineEnd).trimEnd() === '{';
    const close = isMultiline ? indexOrEnd(text.indexOf('\n}', from), text) : lineEnd;
    const end = isMultiline ? close + 2 : lineEnd;
    const document = parseDump(text.slice(from, end));
    // Skip log lines that only resemble JSON.
    if (document !== undefined) documents.push(document);
    else if (objectStart.test(text.slice(from, end))) damaged.push(documents.length + damaged.length + 1);
    starts.lastIndex = end;
  }
  if (documents.length === 0) return undefined;
  for (const number of damaged) report(`document ${number}: malformed JSON`);
  return documents;
}
const indexOrEnd = (index: number, text: string): number => (index < 0 ? text.length : index);

function readYamlDocuments(text: string, report: (problem: string) => void): unknown[] {
  if (text.length > maxYamlChars) {
    report(`YAML larger than ${maxYamlChars / 1048576} MB: create the dump with -o json`);
    return [];
  }
  const documents: unknown[] = [];
  // Appended outputs of kubectl have no separator.
  const separated = text.replace(/^kind: \w*List\r?\nmetadata:.*\r?\n(?: .*\r?\n){0,5}(?=apiVersion: )/gm, '$&---\n');
  const scale = Math.ceil(separated.length / yamlCharsPerScale);
  // Kubernetes uses YAML 1.1, which supports merge keys.
  for (const document of parseYamlDocuments(separated, { merge: true, scale }).documents) {
    const [error] = document.errors;
    if (error === undefined) documents.push(document.toJS());
    else report(`malformed: ${error.code}`);
  }
  return documents;
}

/** The dump of a large cluster exceeds the limits for a response, and the operator chose it. */
function parseDump(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
