// Parses the code of a page, which is not valid shell syntax while it has placeholders.

import { forEachChild, parse, type SyntaxNode } from 'unbash';

/** `<pod>` or `<name of the pod>`. kubectl prints `<none>`, so a command that has it searches for that text. */
export const anglePlaceholder = /(?<!<)<(?!none>)([A-Za-z](?:[\w .:/|-]{0,60}\w)?)>/g;
/** `{{ name }}`, `{{ $labels.name }}` or `{{ .Labels.name }}`. */
export const bracePlaceholder = /(?<!\$)\{\{ ?(\$labels\.|\.(?:Common)?Labels\.)?([A-Za-z][\w-]{0,60}) ?\}\}/g;
const expression = /\$\{\{ [\w.]+ \}\}/g;
/** The variables that a command can rely on. */
const loginVariables = ['HOME', 'PATH'];

/** New text for a part of a command. */
export interface Edit {
  pos: number;
  end: number;
  text: string;
}

/** Whether a command is an SQL statement. Lower-case prose, such as "select the pod", is not. */
export function isSql(command: string): boolean {
  const code = omitComments(command);
  if (/^(KILL|SET|TRUNCATE|START|STOP)\s/.test(code)) return true;
  const start =
    /^(select|with|show|explain|insert|update|delete|alter|create|drop|vacuum|analyze|reindex|call|grant|revoke|flush|purge)\s/i;
  return start.test(code) && /^[A-Z]{2}|;$|\s(from|into|set|table)\s|\w\(/.test(code);
}

/** Removes the lines of a script that are only comments. */
export const omitComments = (code: string): string => code.replace(/^[ \t]*(?:#|-- ).*\n?/gm, '').trim();

/** Parses shell code. Each placeholder and expression is read as a plain word of its length, so positions are kept. */
export const parseCode = (code: string): ReturnType<typeof parse> =>
  parse(
    [expression, bracePlaceholder, anglePlaceholder].reduce(
      (text, pattern) => text.replace(pattern, (match) => 'x'.repeat(match.length)),
      code,
    ),
  );

/** Lists a node and all nodes below it. */
export function listNodes(root: SyntaxNode): SyntaxNode[] {
  const nodes: SyntaxNode[] = [];
  // A long sum is nested too deeply for recursion.
  const pending = [root];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    nodes.push(node);
    // The positions in a script with escaped backticks refer to another text.
    if (node.type === 'Script' && node.source !== undefined) continue;
    const children: SyntaxNode[] = [];
    forEachChild(node, (child) => void children.push(child));
    pending.push(...children.reverse());
  }
  return nodes;
}

/** Returns the text of a node. */
export const getText = (code: string, { pos, end }: Omit<Edit, 'text'>): string => code.slice(pos, end);

/** Removes the quotes around a text. */
export const unquote = (text: string): string => text.replace(/^(['"])(.*)\1$/s, '$2');

/** Applies edits that do not overlap. */
export const applyEdits = (code: string, edits: readonly Edit[]): string =>
  edits
    .toSorted((a, b) => b.pos - a.pos)
    .reduce((result, { pos, end, text }) => result.slice(0, pos) + text + result.slice(end), code);

/**
 * Splits shell code into its statements, up to the first line that is not valid.
 *
 * @param lastStart - Statements that start after this position are ignored.
 */
export function splitStatements(code: string, lastStart = code.length): string[] {
  const { commands, errors = [] } = parseCode(code);
  const firstError = Math.min(...errors.map(({ pos }) => pos));
  const limit = errors.length === 0 ? code.length : code.lastIndexOf('\n', firstError - 1);
  return commands
    .filter(({ pos }) => pos <= lastStart)
    .flatMap((statement) => {
      // The body of a here-document is outside the range of its statement.
      const ends = listNodes(statement).map((node) => (node.type === 'HereDoc' ? (node.closing?.end ?? Infinity) : 0));
      const end = Math.max(statement.end, ...ends);
      return end <= limit ? code.slice(statement.pos, end).trim() : [];
    });
}

/** Lists the variables that the code or a login shell sets. */
export function listBoundVariables(code: string): string[] {
  const own = listNodes(parseCode(code)).flatMap((node) => {
    if (node.type === 'For') return node.name.value;
    if (node.type === 'Command' && node.name?.value === 'read') return node.args.map(({ text }) => text);
    return node.type === 'Assignment' ? node.name : [];
  });
  return [...own, ...loginVariables];
}

/** Lists the uses of the other variables, such as `$POD` and `${POD}`. */
export function listFreeVariables(code: string): { name: string; pos: number; end: number }[] {
  const bound = listBoundVariables(code);
  return listNodes(parseCode(code)).flatMap((node) => {
    if (node.type !== 'SimpleExpansion' && node.type !== 'ParameterExpansion') return [];
    const name = /^\$\{?([A-Za-z]\w*)\}?$/.exec(node.text)?.[1];
    return name === undefined || bound.includes(name) ? [] : { name, pos: node.pos, end: node.end };
  });
}
