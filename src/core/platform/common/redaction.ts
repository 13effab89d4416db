// The entry points of redaction. The rules are in ./secrets.

import { mapChildren } from '../../../contracts/common/json.ts';
import { hasPlaceholder } from '../../../contracts/common/placeholders.ts';
import { mergeSpans, replaceSpans } from '../../../text/spans.ts';
import { blankIgnoredText, findSecrets } from './secrets/find-secrets.ts';
import {
  classifyName,
  identifierName,
  isPlain,
  isReference,
  isSecretValue,
  isSecretVariable,
} from './secrets/names.ts';
import { findIdentifiers } from './secrets/personal-data.ts';
import { isRouteSegment } from './secrets/words.ts';

/** Returns the placeholder for a secret. */
export type Replacer = (secret: string) => string;

/** The default placeholder reveals nothing. Evidence uses pseudonyms instead; see `createEvidenceRedactor`. */
export const hide: Replacer = () => 'secret:redacted';
/** Whether a whole text stands for a secret. */
export const isPlaceholder = (text: string): boolean => /^(?:secret:(?:[\da-f]{8}|redacted)|<secret-\d+>)$/.test(text);
/** Words, numbers, times and names, including an Event's hexadecimal suffix. They are too common to scan. */
const harmlessText =
  /^(?:[\w./]{0,11}|[\d:.TZ-]{1,40}|(?!xox|sk-|glpat)[a-z\d]{0,15}(?:[./-][a-z\d]{0,15}){0,20}(?:\.[\da-f]{16})?)$/;
const maxPasses = 4;

/** Harmless text is not cached either, because most names are unique and would displace the texts that recur. */
const skipHarmless = (redact: (text: string) => string) => (text: string) =>
  harmlessText.test(text) ? text : redact(text);

function replaceInText(original: string, replace: Replacer, isConfiguration = false): string {
  let text = original;
  // A replacement can change how the surrounding quotes are read, so repeat until nothing is found.
  for (let pass = 0; pass < maxPasses; pass++) {
    const spans = findSecrets(text, isConfiguration);
    if (spans.length === 0) break;
    text = replaceSpans(text, spans, replace);
  }
  return text;
}

/** The forms in which secrets are redacted. Each function is idempotent. */
export interface Redactor {
  text(text: string): string;
  /** Redacts a JSON value that is stored under `key`. Unchanged parts keep their identity. */
  json(value: unknown, key: string): unknown;
}

/** Fields that hold system-generated or public values. */
const generatedFields = new Set(['uid', 'resourceVersion', 'containerID', 'caBundle']);
const maxCachedTexts = 20_000;
/** Stands for a space within one argument of a command line. */
const innerSpace = '\ue001';

/** Replicas share most of their strings, so each string is scanned only once. */
export function memoize<T>(scan: (text: string) => T): (text: string) => T {
  const cache = new Map<string, T>();
  return (input) => {
    const cached = cache.get(input);
    if (cached !== undefined) return cached;
    const output = scan(input);
    if (cache.size >= maxCachedTexts) cache.clear();
    if (input.length <= 500) cache.set(input, output);
    return output;
  };
}

/** Creates a redactor that replaces each secret with the result of `replace`. */
export function createRedactor(replace: Replacer): Redactor {
  const text = skipHarmless(memoize((input) => replaceInText(input, replace)));
  const configuration = skipHarmless(memoize((input) => replaceInText(input, replace, true)));
  const classifyField = memoize(classifyName);
  const cleanCommands = new Set<string>();

  function variable(name: string, value: string): string {
    if (isPlaceholder(value)) return value;
    if (isSecretVariable(name, value)) return replace(value);
    const scanned = identifierName.test(name) && !value.includes('\n') ? text(value) : configuration(value);
    // In a configured URL, a long opaque path segment is usually an API key.
    const isUrl = /^(?:http|ws)s?:\/\/\S+$/.test(value);
    const redacted = isUrl
      ? scanned.replace(/(?<=[^/]\/)(?:[\da-f-]{36}|(?=[a-z]*\d)[a-z\d]{20,})(?=[/?]|$)/gi, (segment) =>
          isRouteSegment(segment) ? segment : replace(segment),
        )
      : scanned;
    return redacted !== value && !isPlaceholder(redacted) && isSecretVariable(name, redacted)
      ? replace(value)
      : redacted;
  }

  function field(name: string, value: string): string {
    const nameClass = classifyField(name);
    if (nameClass === 'other' || isPlaceholder(value)) return generatedFields.has(name) ? value : text(value);
    // In Kubernetes objects, such fields hold the name of a Secret or of a key in it.
    const isName = name === 'key' || (/^(?:[^/]*\/.*)?secret$/i.test(name) && isPlain(value));
    const isText = nameClass === 'suspect' && /\s/.test(value);
    return !isName && !isText && isSecretValue(name, nameClass, value) ? replace(value) : text(value);
  }

  /** An option and its value are separate items, so the items are also scanned as one line. */
  function commandLine(items: readonly string[], program: readonly string[] = []): readonly string[] {
    const words = [...program, ...items].map((item) => item.replace(/[\s"']/g, innerSpace));
    const line = words.join(' ');
    if (cleanCommands.has(line)) return items;
    const spans = findSecrets(line, true);
    if (spans.length === 0) cleanCommands.add(line);
    let offset = program.length === 0 ? 0 : program.join(' ').length + 1;
    let next = 0;
    return mapChildren(items, (child) => {
      const [item, start] = [child as string, offset];
      offset += item.length + 1;
      while ((spans[next]?.[0] ?? offset) < start) next++;
      const from = (spans[next]?.[0] ?? offset) - start;
      // A secret further inside an item is found when the item is scanned as text.
      const isValue = from < item.length && /^(?:-p|-[\w.-]+=|[\w.@-]*:)?$/.test(item.slice(0, from));
      const isScript = from > 0 && / -/.test(item);
      return isValue && !isScript && !isReference(item.slice(from))
        ? item.slice(0, from) + replace(item.slice(from))
        : item;
    }) as string[];
  }

  function json(value: unknown, key: string): unknown {
    if (typeof value === 'string') return field(key, value);
    if (typeof value === 'number') return /^(?:pin|pass(?:word|code))$/i.test(key) ? replace(String(value)) : value;
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) {
      const isCommand =
        isStrings(value) && (key === 'command' || key === 'args' || value.some((item) => /^--?\w/.test(item)));
      return mapChildren(isCommand ? commandLine(value) : value, (item) => json(item, key));
    }
    if (isVariable(value))
      return mapChildren(value, (child, name) =>
        name === 'value' ? variable(value.name, value.value) : json(child, name),
      );
    const { kind, command, args } = value as Record<string, unknown>;
    if (isStrings(command) && isStrings(args))
      return mapChildren(value, (child, name) => json(name === 'args' ? commandLine(args, command) : child, name));
    if (kind !== 'ConfigMap' && kind !== 'Secret') return mapChildren(value, json);
    const entry = (item: unknown, name: string) =>
      typeof item === 'string' ? variable(kind === 'Secret' ? kind : name, item) : json(item, name);
    return mapChildren(value, (child, name) =>
      name === 'data' || name === 'stringData' ? mapChildren(child, entry) : json(child, name),
    );
  }
  return { text, json };
}

/** Whether a value is a list of strings, such as a command line. */
export const isStrings = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string');

const hideCredentials = skipHarmless((text) => replaceInText(text, hide));
const hideIdentifiers = (text: string): string =>
  replaceSpans(text, mergeSpans([...findIdentifiers(blankIgnoredText(text))]), hide);

/** Replaces recognizable credentials and personal identifiers with `secret:redacted`. Existing placeholders are kept. */
export const redactText = (text: string): string => hideIdentifiers(hideCredentials(text));

/** Redacts every string in a JSON value, using field names, name/value pairs and command lines as context. */
export function redactJson<T>(value: T): T {
  const hideInText = memoize(hideIdentifiers);
  const visit = (item: unknown): unknown => (typeof item === 'string' ? hideInText(item) : mapChildren(item, visit));
  return visit(createRedactor(hide).json(value, '')) as T;
}

/** A secret in a manifest, or an expression in a runbook, with the authentication scheme in front of it. */
const reference = /(?:\b(?:basic|bearer|token) )?\$\{(?:secret:\w+|\{[^{}]{0,1000}\})\}/gi;

const hideReferences = (value: unknown): unknown =>
  typeof value === 'string' ? value.replace(reference, hide) : mapChildren(value, hideReferences);

/** Returns the path of the first credential that a definition contains instead of a reference. Viewers can read it. */
export function findLiteralCredential(definition: unknown): (string | number)[] | undefined {
  const literals = hideReferences(definition);
  return findReplacement(literals, createRedactor(markLiteral).json(literals, ''));
}

/** A value with a reference in it, such as `${secret:USER}:${secret:PASSWORD}`, is not a literal. */
const markLiteral: Replacer = (secret) => (secret.includes(hide('')) ? secret : hide(secret));

function findReplacement(original: unknown, redacted: unknown): (string | number)[] | undefined {
  if (original === redacted) return undefined;
  if (typeof original !== 'object' || original === null) return [];
  for (const [key, child] of Object.entries(original)) {
    const path = findReplacement(child, (redacted as Record<string, unknown>)[key]);
    if (path) return [Array.isArray(original) ? Number(key) : key, ...path];
  }
  return undefined;
}

export { hasPlaceholder };

/** Whether a value is a name/value pair, such as an environment variable or a probe header. */
export const isVariable = (value: unknown): value is { name: string; value: string } =>
  typeof value === 'object' &&
  value !== null &&
  typeof (value as { value?: unknown }).value === 'string' &&
  typeof (value as { name?: unknown }).name === 'string';
