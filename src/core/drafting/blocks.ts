// Finds the code of a page by its Markdown structure. The words around it are not interpreted.

import { Lexer, type Token, type Tokens } from 'marked';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import { joinSections } from '../knowledge/page.ts';
import { hasTooManySubstitutions } from '../policy/command-guard/substitutions.ts';
import { splitStatements } from './syntax.ts';

/** A code block or inline code, with the passages of its section. */
export interface CodeBlock {
  code: string;
  /** How the page marks it: with prompts, as a language, as a block of any text, or as inline code. */
  marking: 'prompt' | 'shell' | 'sql' | 'block' | 'inline';
  chunks: Chunk[];
}

/** Twice what a runbook can hold. The Markdown parser takes up to 10 microseconds per character. */
const maxDocumentLength = 65_536;
/** Some patterns take time quadratic in the length of a block. */
const maxBlockLength = 8000;
/** Lower than the guard's limit, because each command of a page is parsed several times. */
const maxSubstitutions = 30;
/** The parser reads nested quotes and lists recursively. */
const deepNesting = /^[ \t]{0,80}(?:(?:>|[-+*][ \t]|\d{1,9}[.)][ \t])[ \t]{0,8}){20}/m;
const prompt = /^ {0,8}\$ /m;

/**
 * Lists the code in consecutive chunks of a page that may be shell commands or SQL, in order. `isComplete` is false if a
 * part was too large or nested too deeply to be read.
 */
export function listCodeBlocks(chunks: readonly Chunk[]): { blocks: CodeBlock[]; isComplete: boolean } {
  const blocks: CodeBlock[] = [];
  let remaining = maxDocumentLength;
  let isComplete = true;
  for (const section of joinSections(chunks)) {
    remaining -= section.text.length;
    const tokens = remaining < 0 || deepNesting.test(section.text) ? undefined : readTokens(section.text);
    const readable = tokens?.filter(isReadable) ?? [];
    isComplete &&= readable.length === tokens?.length;
    for (const block of readable.flatMap(readCode)) blocks.push({ ...block, chunks: section.chunks });
  }
  return { blocks, isComplete };
}

const readTokens = (markdown: string): Token[] => flatten(new Lexer().blockTokens(markdown));

const isReadable = ({ raw }: Token): boolean =>
  raw.length <= maxBlockLength && !hasTooManySubstitutions(raw, maxSubstitutions);

function flatten(tokens: readonly Token[]): Token[] {
  return tokens.flatMap((token) => {
    if (token.type === 'list') return (token as Tokens.List).items.flatMap((item) => flatten(item.tokens));
    return token.type === 'blockquote' ? flatten((token as Tokens.Blockquote).tokens) : [token];
  });
}

function readCode(token: Token): Omit<CodeBlock, 'chunks'>[] {
  if (token.type !== 'code') return readInlineCode(token.raw).map((code) => ({ code, marking: 'inline' }));
  const { text, lang = '' } = token as Tokens.Code;
  const language = lang.split(/[\s{]/)[0]?.toLowerCase() ?? '';
  if (prompt.test(text)) return [{ code: readTranscript(text), marking: 'prompt' }];
  const code = text.trim();
  if (/^(sh|bash|zsh|shell|console|shell-session|terminal)$/.test(language)) return [{ code, marking: 'shell' }];
  if (/^(sql|psql|pgsql|mysql|postgres(ql)?)$/.test(language)) return [{ code, marking: 'sql' }];
  return language === '' ? [{ code, marking: 'block' }] : [];
}

/** In Markdown, a line break in inline code is a space. A single word names something and is not a command to run. */
const readInlineCode = (markdown: string): string[] =>
  markdown
    .split(/`+/)
    .filter((_, index) => index % 2 === 1)
    .map((code) =>
      code
        .replace(/\s*\n\s*/g, ' ')
        .replace(prompt, '')
        .trim(),
    )
    .filter((code) => code.includes(' '));

/** Keeps the statements that start on a line with a prompt. The other lines are output. */
const readTranscript = (text: string): string =>
  text
    .split(prompt)
    .slice(1)
    .flatMap((entry) => splitStatements(entry, `${entry}\n`.indexOf('\n')))
    .join('\n');
