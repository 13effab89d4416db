// Finds the data that a program has printed beside its error: fields, arguments and the items of structures.

import type { Span } from '../../../../text/spans.ts';
import { isSentenceWord } from '../secrets/words.ts';
import {
  isAboutCredential,
  isAboutSettings,
  isCredentialLabel,
  isDescriptiveLabel,
  isMessage,
  isMessageLabel,
  isSelfEvident,
} from './vocabulary.ts';

/** A name and what assigns to it, in logfmt, JSON, a query string, XML or the printed objects of common languages. */
const fieldStart =
  /(?<![\p{L}\d_.@/-])(?:<(?<element>[\w:.-]{1,60})>(?=[^<]{1,200}<\/)|(?<quote>\\?["'])?(?<name>[\p{L}_@-][\p{L}\d_.@-]{0,80})(?:\\?["'])?\]?(?<operator> ?=> ?| = |=(?!=)| -> |: ?(?![:/])))/gu;
const quotedValue = /(?:[bu]|Some\(|<<)?(\\?["'`])(.*?)(?:(?<!\\)\1|$)/dy;
const valueInStructure = /(?:(?! [\w.-]{1,40}(?:[:=]| =))[^,;(){}[\]<"])*/y;
const valueInSentence = /(?:(?![,;&][\w.-]{1,40}=|[,;.:)\]}"']+(?:\s|$))\S)*/y;
/** Braces, a Go map, or the parentheses or brackets after the name of a type. A cut can have removed either end. */
const structure = /\{[^{}]*(?:\}|$|(?=\{))|(?<=^|\})[^{}]*\}|\bmap\[.*\]|(?<=\w)(?:\([^()]*\)|\[[^[\]]*\])/g;
/** One or two settings in a sentence are what the sentence is about. */
const maxSettings = 2;

/** The form of most names of tables, queues, services, classes and constants. A passphrase usually has more words. */
const nameForm = /^[a-z\d]+(?:_[a-z\d]+)+$|^[a-z]+-(?:[a-z]+|v?\d{1,2})$|^(?:[A-Z][a-z]+){2,}$|^[A-Z]+$/;

interface Field {
  name: string;
  value: string;
  span: Span;
  /** Set on a field of a structure, and on a header. */
  isDumped: boolean;
}

function matchAt(pattern: RegExp, text: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index;
  return pattern.exec(text);
}

function listFields(text: string): Field[] {
  const structures = [...text.matchAll(structure)];
  const fields: Field[] = [];
  let [valueEnd, messageEnd] = [0, 0];
  for (const { 0: head, index, groups = {} } of text.matchAll(fieldStart)) {
    const { element, quote, name = element ?? '', operator = '' } = groups;
    const start = index + head.length;
    const isNested =
      index >= messageEnd && structures.some((it) => it.index < index && start < it.index + it[0].length);
    const isHeader = /^X-[A-Z]/.test(name);
    const isQuotedName = quote !== undefined && /["'\\]/.test(text.charAt(start));
    if (index < valueEnd || name === 'secret') continue;
    if (/:|->/.test(operator) && !isNested && !isHeader && !isQuotedName) continue;
    const bare = matchAt(isNested || element ? valueInStructure : valueInSentence, text, start)?.[0].trimEnd() ?? '';
    const quoted = matchAt(quotedValue, text, start)?.indices?.[2];
    const span: Span = quoted ?? [start, start + bare.length];
    const opensStructure = !quoted && /^&?[\w.]*[{[(]/.test(text.slice(start, start + 80));
    const value = text.slice(...span);
    // A message and a structure can have fields of their own.
    if (isMessageLabel(name)) messageEnd = span[1];
    else if (!opensStructure && !/\w=[^=]/.test(value)) {
      fields.push({ name, value, span, isDumped: isHeader || (isNested && fields.length > 0) });
      valueEnd = span[1];
    }
  }
  return fields;
}

/** Finds the values of credentials. Among credentials or settings, it finds all that do not say what failed, where or how. */
export function findFieldValues(text: string): Span[] {
  const fields = listFields(text);
  const isSensitive = isAboutCredential(text);
  const hasSettings = isAboutSettings(text);
  const isEvidence = ({ name, value, span, isDumped }: Field): boolean => {
    if (/^keys?$/i.test(name) && !isSensitive && !/denied|rejected|invalid|\b40[13]\b/i.test(text)) return true;
    if (isCredentialLabel(name)) return isSentenceWord(value) || (isSelfEvident(value) && !/^\d{5,}$/.test(value));
    if (!isSensitive && (!hasSettings || !(isDumped || fields.length > maxSettings) || nameForm.test(value)))
      return true;
    if (isSelfEvident(value) || isSentenceWord(value) || /^[a-z]{1,4}$/i.test(value)) return true;
    const isBlamed = /(?:invalid|unknown|unsupported|unrecognized)(?: \w+)?:? $/i.test(
      text.slice(0, text.lastIndexOf(name, span[0])),
    );
    return isBlamed || (isDescriptiveLabel(name) && (!value.includes(' ') || isMessage(value)));
  };
  return fields.filter((field) => !isEvidence(field)).map(({ span }) => span);
}

/** Values without names: a Go struct, the arguments of a call, a tuple or a list. */
const sequence = /(?<!\$)\{[^{}:=]*\}|\((?:[^()]|\([^()]*\))*\)|\[[^[\]]*\]/g;
const item = /(\\?["'`])(.*?)\1|[^\s,(){}[\]]+/dg;
/** Precedes a list of names that is itself the error. */
const beforeNames =
  /\b(?:missing|expected|one of|required|allowed|valid|supported|unknown|available|found|among|choices|choose from|columns?|keys|fields|volumes|topics|not in)\b[^,;]{0,30}$/i;

/** Finds the items of sequences. The first one names the program, the host or the error, and a subcommand can follow it. */
export function* findItems(text: string): Generator<Span> {
  const isSensitive = isAboutCredential(text);
  for (const { 0: whole, index } of text.matchAll(sequence)) {
    const before = text.slice(Math.max(0, index - 60), index);
    const isRow = /\b(?:values|contains) ?$/i.test(before);
    // Go prints a struct without the names of its fields, so nothing says which of them is a credential.
    const isDump = isRow || /^\{[^,]*$/.test(whole);
    if (!isDump && !isSensitive && !isAboutSettings(text) && !/^\[["']/.test(whole)) continue;
    if (!isDump && beforeNames.test(before) && !isAboutCredential(before)) continue;
    const isLogin = /\w$/.test(before) && isAboutCredential(before.split(/[ .]/).at(-1) ?? '');
    const isRecord = /\b[A-Z]\w+$/.test(before) && /^\((?:[^\s,=]+, ?){2,}[^\s,=]+\)$/.test(whole);
    const first = isRow ? 0 : /command:? '?$/i.test(before) ? 2 : 1;
    const isData =
      isRow ||
      isLogin ||
      isRecord ||
      whole.startsWith('{') ||
      /\b(?:args|argv|arguments|params|parameters)\W{0,3}$/i.test(before);
    const items = [...whole.matchAll(item)];
    for (const [position, { 0: word, 2: quoted, indices = [] }] of items.entries()) {
      const value = quoted ?? word;
      const previous = items[position - 1]?.[2] ?? items[position - 1]?.[0] ?? '';
      const [start = 0, end = 0] = indices[2] ?? indices[0] ?? [];
      const isNamed = /[:=>] ?[bu]?\\?["'`]$/.test(whole.slice(0, start)) || /^\\?["'`] ?[:=]/.test(whole.slice(end));
      const isListed = quoted === undefined ? isData : isData || /, ?[bu]?\\?["'`]$/.test(whole.slice(0, start));
      if (!isListed || isNamed || position < first || isSelfEvident(value)) continue;
      if (nameForm.test(value) && !isSensitive) continue;
      if (previous === 'error' || (isMessage(value) && !isRow && !isLogin)) continue;
      if (!(previous.startsWith('-') && isHarmlessOption(previous, isSensitive))) yield [index + start, index + end];
    }
  }
}

/**
 * A long option says what its value is. The short ones are those with which most clients take a host, a user, a
 * database, a namespace or a file.
 */
const isHarmlessOption = (option: string, isSensitive: boolean): boolean =>
  /^-[hHuUdnfo]$/.test(option) ||
  isDescriptiveLabel(option) ||
  (!isSensitive && option.startsWith('--') && !isCredentialLabel(option));

const option = /(?<=^|[\s"'`])(--[a-z][\w-]{1,60}|-[A-Za-z]{1,12}) (?:"([^"]*)"|'([^']*)'|([^\s"'`,;-][^\s"'`,;]*))/dg;
/** The arguments of a command that an error quotes, after its program and its subcommand. */
const quotedCommand =
  /(?:\b(?:command|cmd|exec|executing|running)(?: failed)?:? (["'`])|\bcommand failed: |^\+ )[\w./-]+ (?:run |exec )?[\w./:-]+(?<! run| exec) (.+?)(?:["'`](?!\w)|: |$)/dgi;

/** Finds the arguments of command lines. */
export function* findArguments(text: string): Generator<Span> {
  const isSensitive = isAboutCredential(text);
  for (const { 1: name = '', indices } of text.matchAll(option)) {
    const span = indices?.findLast(Boolean) ?? [0, 0];
    const value = text.slice(...span).replace(/[.:)\]]+$/, '');
    if (!isHarmlessOption(name, isSensitive) && !isSelfEvident(value) && !isSentenceWord(value))
      yield [span[0], span[0] + value.length];
  }
  for (const { 2: line = '', indices } of isSensitive ? text.matchAll(quotedCommand) : []) {
    for (const { 0: word, index } of line.matchAll(/(?<=^|\s)(?<!(?:^|\s)-\S+ )[^\s=-][^\s=]*(?!\S)/g)) {
      const start = (indices?.[2]?.[0] ?? 0) + index;
      if (!isSelfEvident(word) && !isSentenceWord(word)) yield [start, start + word.length];
    }
  }
}
