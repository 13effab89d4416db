// A user sees a step with placeholders for its secrets. These jq programs put the real values back before kubectl sends
// them. A value that the object already has is read from it, and any other comes from a variable that the user sets.

import { type Json, mapChildren, type PatchOp } from '../../contracts/common/json.ts';
import { anonymousPlaceholder, splitAtPlaceholders } from '../../contracts/common/placeholders.ts';
import type { ObjectRef } from '../../contracts/kubernetes/core.ts';
import { describeStale, formatJson, formatWords, quoteLines, requireVariable } from './shell.ts';

/** Formats a jq command that reads the live object and prints the patch with its real values. */
export function formatPatchFiller(ops: readonly PatchOp[], { kind, name }: ObjectRef): string {
  const secrets = createSecrets(kind === 'ConfigMap', describeStale(`${kind} ${name}`));
  const filled = ops.flatMap((op) => {
    if (!('value' in op)) return formatJson(op);
    const value = secrets.fill(op.value, toJqPath(op.path, kind), op.op === 'test');
    // Reading the secrets of a text has already compared the rest of it.
    const isCompared = op.op === 'test' && typeof op.value === 'string' && value !== formatJson(op.value);
    return isCompared ? [] : `{"op":"${op.op}","path":${formatJson(op.path)},"value":${value}}`;
  });
  const unchanged = '{"op":"test","path":"/metadata/resourceVersion","value":.metadata.resourceVersion}';
  return secrets.formatJq('-ce', formatList([unchanged, ...filled]));
}

/** Formats a jq command that prints a manifest with its real values. */
export function formatManifestFiller(manifest: Json): string {
  const secrets = createSecrets(false, '');
  return secrets.formatJq('-cn', [secrets.fill(manifest, '', false)]);
}

/** Formats a JSON array with one item on each line. */
export const formatList = (items: readonly string[]): string[] => [
  '[',
  ...items.map((item, index) => `  ${item}${index < items.length - 1 ? ',' : ''}`),
  ']',
];

/**
 * Collects the secrets of one program.
 *
 * @param isByPosition - Set for a ConfigMap, in whose stored steps the credentials of a text keep their order.
 */
function createSecrets(isByPosition: boolean, staleMessage: string) {
  const numbers = new Map<string, number>();
  const reads: string[] = [];
  const options: string[] = [];

  function identify(placeholder: string, path: string, position: number): string {
    if (isByPosition && placeholder.startsWith('secret:')) return `${path} ${position}`;
    return placeholder === anonymousPlaceholder ? `${numbers.size}` : placeholder;
  }

  /** Returns a text in which each secret is `<secret-N>`, and notes where its value comes from. */
  function fillText(text: string, path: string, isLive: boolean): string {
    const parts = splitAtPlaceholders(text);
    if (parts.length === 1) return text;
    const numbered = parts.map((part, index) => {
      if (index % 2 === 0) return part;
      const id = identify(part, path, index);
      const number = numbers.get(id) ?? numbers.size + 1;
      if (!numbers.has(id) && !isLive)
        options.push(
          `--arg secret${number} ${requireVariable(`SECRET_${number}`, `set it to the masked value in ${path}`)}`,
        );
      numbers.set(id, number);
      return number;
    });
    if (isLive) reads.push(formatRead(path, numbered, staleMessage));
    return numbered.map((part) => (typeof part === 'number' ? `<secret-${part}>` : part)).join('');
  }

  function visit(value: unknown, path: string, isLive: boolean): unknown {
    if (typeof value === 'string') return fillText(value, path, isLive);
    if (!Array.isArray(value)) return mapChildren(value, (child, key) => visit(child, path + formatKey(key), isLive));
    return value.map((item, index) => visit(item, `${path}[${index}]`, isLive));
  }

  return {
    /** Formats a value as a jq expression. `isLive` says that the object has this value at the path. */
    fill: (value: Json, path: string, isLive: boolean): string =>
      formatJson(visit(value, path, isLive)).replace(/<secret-(\d+)>/g, '\\($$secret$1)'),
    formatJq: (flags: string, body: readonly string[]): string =>
      [formatWords('jq', flags), ...options, quoteLines([...(reads.length > 0 ? ['', ...reads] : []), ...body])].join(
        ' ',
      ),
  };
}

/** Formats the jq clause that binds the secrets of a text. A number in `parts` stands for a secret. */
function formatRead(path: string, parts: readonly (string | number)[], staleMessage: string): string {
  const names = parts.flatMap((part) => (typeof part === 'number' ? `$secret${part}` : []));
  const fail = `error(${formatJson(staleMessage)})`;
  if (parts.filter((part) => part !== '').length === 1) return `(${path} // ${fail}) as ${names[0]} |`;
  const pattern = parts.map((part) => (typeof part === 'number' ? `(?<secret${part}>.+?)` : RegExp.escape(part)));
  const capture = `capture(${formatJson(`(?s)\\A${pattern.join('')}\\z`)})`;
  return `(${path} | ${capture} // ${fail}) as {${[...new Set(names)].join(', ')}} |`;
}

const formatKey = (key: string): string => (/^[A-Za-z]\w*$/.test(key) ? `.${key}` : `.${formatJson(key)}`);

/** A JSON Pointer does not say whether a number is a position. Only the keys of a ConfigMap are likely to be numbers. */
const toJqPath = (pointer: string, kind: string): string =>
  pointer
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
    .map((key) => (/^\d+$/.test(key) && kind !== 'ConfigMap' ? `[${key}]` : formatKey(key)))
    .join('');
