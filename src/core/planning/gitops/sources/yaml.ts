// The `yaml` package reformats a document when it prints it. This module uses its node ranges to replace text instead.

import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Scalar,
  stringify,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { copyAsJson, type Json } from '../../../../contracts/common/json.ts';
import type { FieldPath } from '../../../../contracts/gitops/source.ts';
import { parseYamlDocuments } from '../../../../shared/common/parse-yaml.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { findElement, readField, withField } from '../../source-changes.ts';
import { cannotEdit } from './checkout.ts';

type Collection = YAMLMap | YAMLSeq;

/** Kubernetes reads YAML 1.1, in which strings such as `no` need quotes. */
const printOptions = { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false } as const;

/** The file is parsed again for each one that is replaced. */
const maxAliases = 50;

/** Prints a value in block style. */
export const printYaml = (value: unknown): string => stringify(value, printOptions);

/** Whether the last line break of a text belongs to a value, as it does in a literal block. */
export function endsInValue(text: string): boolean {
  let last: Scalar | undefined;
  visit(parseYamlDocuments(text).documents.at(-1) ?? null, {
    Scalar(_, node) {
      last = node;
    },
  });
  if (!last?.type?.startsWith('BLOCK')) return false;
  return String(last.value).endsWith('\n') && text.slice(last.range?.[1]).trim() === '';
}

/** Parses every document of a file. Errors do not quote the content, which may be secret. */
export function parseYaml(text: string, name: string): Json[] {
  const { documents } = parseYamlDocuments(text, { merge: true });
  if (documents[0]?.errors[0]?.code === 'RESOURCE_EXHAUSTION') throw cannotEdit(`${name} is too large or too complex`);
  try {
    return documents.map((document) => {
      if (document.errors.length > 0) throw document.errors[0];
      return copyAsJson(document.toJS());
    });
  } catch {
    throw cannotEdit(`${name} is not valid YAML`);
  }
}

/**
 * Sets or removes one value in a document and keeps the rest of the text as it is. Aliases that would change with it are
 * replaced by their old value.
 *
 * @throws MendgateError `Unprocessable` if any other value would change.
 */
export function setYamlValue(text: string, document: number, path: FieldPath, value: Json | undefined): string {
  const expected = parseYaml(text, 'the source');
  const current = expected[document];
  if (readField(current, ['sops']) !== undefined) throw cannotEdit('the source is encrypted with SOPS');
  expected[document] = withField(current, path, value) ?? null;
  let edited = writeValue(text, document, path, value);
  let actual = parseYaml(edited, 'the edited source');
  for (const alias of listAliases(text, document)) {
    const old = readField(expected[document], alias);
    if (isJsonEqual(readField(actual[document], alias), old)) continue;
    edited = writeValue(edited, document, alias, old);
    actual = parseYaml(edited, 'the edited source');
  }
  if (!isJsonEqual(actual, expected))
    throw cannotEdit(`${formatFieldPath(path)} is shared with other fields through a YAML anchor`);
  return text.includes('\r\n') ? edited.replace(/\r?\n/g, '\r\n') : edited;
}

function writeValue(text: string, document: number, path: FieldPath, value: Json | undefined): string {
  const current = parseYaml(text, 'the source')[document];
  const root = parseYamlDocuments(text).documents[document]?.contents;
  return isCollection(root)
    ? editCollection(text, root, current, path, value)
    : `${text.replace(/[^\n]$/, '$&\n')}${printYaml(withField(current, path, value))}`;
}

/** Lists the paths of a document's aliases. That of a merge key is the path of its mapping. */
function listAliases(text: string, document: number): string[][] {
  const paths: string[][] = [];
  visit(parseYamlDocuments(text).documents[document] ?? null, (role, node, parents) => {
    if (!isAlias(node) || role === 'key') return;
    const path = parents.flatMap((parent, depth) => {
      if (isPair(parent)) return readKey(parent.key);
      return isSeq(parent) ? String(parent.items.indexOf(parents[depth + 1] ?? node)) : [];
    });
    paths.push(path.includes('<<') ? path.slice(0, path.indexOf('<<')) : path);
  });
  return paths.filter(({ length }) => length > 0).slice(0, maxAliases);
}

/** A key may be an alias, which the parser has already linked to its anchor. */
const readKey = (key: unknown): string => String(isAlias(key) ? key.toJSON() : key);

function editCollection(
  text: string,
  node: Collection,
  current: Json | undefined,
  path: FieldPath,
  value: Json | undefined,
): string {
  const [segment = '', ...rest] = path;
  const index = isMap(node)
    ? node.items.findIndex(({ key }) => readKey(key) === segment)
    : findElement(current as Json[], segment);
  const item = node.items[index];
  const child = isPair(item) ? item.value : item;
  const updated = withField(current, path, value);
  const next = readField(updated, [segment]);
  // An empty collection has no block form, so one that is or becomes empty is printed again.
  if (rest.length > 0 && isCollection(child) && child.items.length > 0 && Object.keys(next ?? {}).length > 0)
    return editCollection(text, child, readField(current, [segment]), rest, value);
  const scalar = isScalar(child)
    ? (printBlock(text, child, next) ?? printScalar(child, next, node.flow === true))
    : undefined;
  if (scalar !== undefined) return splice(text, getStart(child), getEnd(text, child), scalar);
  if (node.flow)
    return splice(text, getStart(node), getEnd(text, node), printFlow(updated, text.slice(getStart(node))));
  if (next === undefined) return item === undefined ? text : removeItem(text, node, index);
  return writeItem(text, node, index, isMap(node) ? { [String(segment)]: next } : [next]);
}

/** Keeps the quoting style. Returns undefined unless the old and new value are both scalars on one line. */
function printScalar(
  { type = 'PLAIN', source }: Scalar,
  value: Json | undefined,
  isInFlow: boolean,
): string | undefined {
  if (value === undefined || typeof value === 'object' || String(value).includes('\n')) return undefined;
  if (type.startsWith('BLOCK') || (type === 'PLAIN' && source === '')) return undefined;
  const defaultStringType = isInFlow && /[,[\]{}]/.test(String(value)) ? 'QUOTE_DOUBLE' : type;
  return stringify(value, { ...printOptions, defaultStringType }).trimEnd();
}

/** Keeps the header and indentation of a literal block, so that only the edited lines differ. */
function printBlock(text: string, node: Scalar, value: Json | undefined): string | undefined {
  const [, header, indent = ''] = /^(\|[^\n]*\n)( +)\S/.exec(text.slice(getStart(node))) ?? [];
  if (header === undefined || typeof value !== 'string' || !/^\S/.test(value) || !/^\S/.test(String(node.value)))
    return undefined;
  // The header decides how the text ends.
  const getEnding = (content: string) => content.slice(content.trimEnd().length);
  if (getEnding(value) !== getEnding(String(node.value)) || value.includes('\r')) return undefined;
  return header + value.trimEnd().replace(/^(?=.)/gm, indent);
}

/** JSON must stay JSON. */
const printFlow = (value: unknown, original: string): string =>
  /^[[{\s]+"/.test(original)
    ? JSON.stringify(value)
    : stringify(value, { ...printOptions, collectionStyle: 'flow' }).trimEnd();

/** Replaces an item of a block collection, or appends one if `index` is -1. */
function writeItem(text: string, node: Collection, index: number, content: Json): string {
  const first = getItemStart(text, node, 0);
  const indent = ' '.repeat(first - getLineStart(text, first));
  const printed = printYaml(content)
    .slice(0, -1)
    .replace(/\n(?=.)/g, `\n${indent}`);
  if (index !== -1) return splice(text, getItemStart(text, node, index), getEnd(text, node.items[index]), printed);
  const end = getLineEnd(text, getEnd(text, node));
  return splice(text, end, end, `\n${indent}${printed}`);
}

function removeItem(text: string, node: Collection, index: number): string {
  const start = getItemStart(text, node, index);
  const lineStart = getLineStart(text, start);
  // The first key of a list element shares its line with the dash.
  if (text.slice(lineStart, start).trim() !== '') return splice(text, start, getItemStart(text, node, index + 1), '');
  return text.slice(0, lineStart) + text.slice(getLineEnd(text, getEnd(text, node.items[index]))).replace(/^\r?\n/, '');
}

function getItemStart(text: string, node: Collection, index: number): number {
  const item = node.items[index];
  return isPair(item) ? getStart(item.key) : text.lastIndexOf('-', getStart(item) - 1);
}

/** Returns the end of a node's last value, before any comment or blank line. */
function getEnd(text: string, node: unknown): number {
  if (isPair(node)) return getEnd(text, node.value ?? node.key);
  if (isCollection(node) && !node.flow) return getEnd(text, node.items.at(-1));
  return text.slice(0, isNode(node) ? node.range?.[1] : 0).trimEnd().length;
}

const getStart = (node: unknown): number => (isNode(node) ? (node.range?.[0] ?? 0) : 0);
const getLineStart = (text: string, offset: number): number => text.lastIndexOf('\n', offset) + 1;
const getLineEnd = (text: string, offset: number): number => offset + text.slice(offset).search(/\r?\n|$/);
const splice = (text: string, start: number, end: number, insert: string): string =>
  text.slice(0, start) + insert + text.slice(end);
