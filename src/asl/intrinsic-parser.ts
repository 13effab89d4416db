import { intrinsics } from './intrinsics.ts';
import type { Json } from './json.ts';
import { InvalidPath, parseReferencePath, type ReferencePath } from './reference-path.ts';

/** A parsed argument of an intrinsic function. */
export type IntrinsicArgument =
  | { is: 'value'; value: Json }
  /** A string literal. `raw` keeps the escapes so that States.Format can distinguish `{}` from `\{\}`. */
  | { is: 'text'; value: string; raw: string }
  | { is: 'path'; path: ReferencePath }
  | { is: 'call'; call: IntrinsicCall };

/** A parsed call to an intrinsic function. */
export interface IntrinsicCall {
  readonly name: string;
  readonly arguments: readonly IntrinsicArgument[];
}

/** AWS: "You can nest up to 10 intrinsic functions within a field". */
const MAX_DEPTH = 10;
// Not an AWS limit. It keeps definitions readable.
const MAX_LENGTH = 4_096;

class ParseError extends Error {}

/**
 * Parses an expression such as `States.Format('…', $.a)`.
 *
 * @returns The call, or an error message if the expression is invalid.
 */
export function parseIntrinsicCall(text: string): IntrinsicCall | string {
  if (text.length > MAX_LENGTH) return `an intrinsic call is limited to ${MAX_LENGTH} characters, found ${text.length}`;
  try {
    const cursor: Cursor = { text, offset: 0 };
    const call = parseCall(cursor, 1);
    if (cursor.offset !== text.length) return `${text}: unexpected text after the closing parenthesis`;
    return call;
  } catch (error) {
    if (error instanceof ParseError) return `${text}: ${error.message}`;
    throw error;
  }
}

interface Cursor {
  readonly text: string;
  offset: number;
}

const NAME = /States\.[A-Za-z0-9]+/y;
const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?(?![\w.])/y;
const KEYWORD = /(?:true|false|null)(?!\w)/y;
const PATH = /\$(?:[^\s,()'[\]]|\[(?:'(?:[^'\\]|\\.)*'|[^\]']*)\])*/y;
const STRING = /'((?:[^'\\]|\\.)*)'/sy;

function consume(cursor: Cursor, pattern: RegExp): RegExpExecArray | undefined {
  pattern.lastIndex = cursor.offset;
  const match = pattern.exec(cursor.text);
  if (match === null) return undefined;
  cursor.offset = pattern.lastIndex;
  return match;
}

function skipSpace(cursor: Cursor): void {
  while (/\s/.test(cursor.text[cursor.offset] ?? '')) cursor.offset += 1;
}

function parseCall(cursor: Cursor, depth: number): IntrinsicCall {
  if (depth > MAX_DEPTH) throw new ParseError(`intrinsics can be nested at most ${MAX_DEPTH} deep`);
  const name = consume(cursor, NAME)?.[0];
  if (name === undefined || cursor.text[cursor.offset] !== '(')
    throw new ParseError("expected States.Name(…) with no space before '('");
  const intrinsic = Object.hasOwn(intrinsics, name) ? intrinsics[name] : undefined;
  if (intrinsic === undefined) throw new ParseError(describeUnsupported(name));
  cursor.offset += 1;
  const args: IntrinsicArgument[] = [];
  skipSpace(cursor);
  if (cursor.text[cursor.offset] !== ')') {
    for (;;) {
      skipSpace(cursor);
      args.push(parseArgument(cursor, depth, name === 'States.Format' && args.length === 0));
      skipSpace(cursor);
      if (cursor.text[cursor.offset] === ')') break;
      if (cursor.text[cursor.offset] !== ',')
        throw new ParseError(`expected ',' or ')' at character ${cursor.offset + 1}`);
      cursor.offset += 1;
    }
  }
  cursor.offset += 1;
  const [min, max] = intrinsic.arity;
  if (args.length < min || args.length > max) {
    throw new ParseError(`${name} takes ${min === max ? min : `at least ${min}`} arguments, found ${args.length}`);
  }
  return { name, arguments: args };
}

function parseArgument(cursor: Cursor, depth: number, isTemplate: boolean): IntrinsicArgument {
  if (cursor.text.startsWith('States.', cursor.offset)) return { is: 'call', call: parseCall(cursor, depth + 1) };
  const start = cursor.offset;
  const text = consume(cursor, STRING);
  if (text !== undefined) return parseString(text[1] as string, isTemplate);
  const path = consume(cursor, PATH);
  if (path !== undefined) {
    const parsed = parseReferencePath(path[0]);
    if (parsed instanceof InvalidPath) throw new ParseError(parsed.message);
    return { is: 'path', path: parsed };
  }
  const literal = consume(cursor, KEYWORD) ?? consume(cursor, NUMBER);
  if (literal !== undefined) return { is: 'value', value: JSON.parse(stripLeadingZeros(literal[0])) as Json };
  throw new ParseError(
    `character ${start + 1}: expected a path, a string in single quotes, a number, true, false, null or another intrinsic`,
  );
}

// JSON.parse rejects numbers such as `007`.
const stripLeadingZeros = (word: string): string => word.replace(/^(-?)0+(?=\d)/, '$1');

/** The characters ' { } and \ must be escaped (AWS, "Reserved characters in intrinsic functions"). */
function parseString(raw: string, isTemplate: boolean): IntrinsicArgument {
  if (/\\[^'{}\\]/s.test(raw.replace(/\\\\/g, '')))
    throw new ParseError(`'${raw}': a backslash can only escape ' { } or \\`);
  const unescaped = raw.replace(/\\./gs, '');
  if (/[{}]/.test(isTemplate ? unescaped.replaceAll('{}', '') : unescaped)) {
    throw new ParseError(
      `'${raw}': use \\{ and \\} for literal braces${isTemplate ? ', and {} for a placeholder' : ''}`,
    );
  }
  return { is: 'text', value: raw.replace(/\\(.)/gs, '$1'), raw };
}

function describeUnsupported(name: string): string {
  if (name === 'States.UUID')
    return 'executions must be deterministic: use $$.Execution.Name or generate the ID in a task';
  if (name === 'States.MathRandom') return 'executions must be deterministic: generate the number in a task';
  return `${name} is not an intrinsic; expected one of ${Object.keys(intrinsics).join(', ')}`;
}
