// Finds the commands of a page by its Markdown structure. The words around them are not interpreted.

import { Lexer, type Token, type Tokens } from 'marked';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import { joinSections } from '../knowledge/page.ts';
import { isSql, omitComments } from './steps.ts';

/** A code block or an inline command, with the passage that has it. */
export interface PageCommand {
  command: string;
  chunk: Chunk;
}

/** The commands of a page, in order. `isComplete` is false if a part was too large or nested too deeply to be read. */
interface PageCommands {
  commands: PageCommand[];
  isComplete: boolean;
}

const commandLanguages = /^(|sh|bash|zsh|shell|console|shell-session|terminal|sql|psql|pgsql|mysql|postgres(ql)?)$/i;
/** Twice what a runbook can hold. The Markdown parser takes up to 10 microseconds per character. */
const maxDocumentLength = 65_536;
const maxCommands = 200;
/** Some patterns take time quadratic in the length of a block. */
const maxBlockLength = 8000;
/** The parser reads nested quotes and lists recursively. */
const deepNesting = /^[ \t]{0,80}(?:(?:>|[-+*][ \t]|\d{1,9}[.)][ \t])[ \t]{0,8}){20}/m;

/** Lists the shell commands and SQL statements in consecutive chunks of a page, once per section. */
export function listCommands(chunks: readonly Chunk[]): PageCommands {
  const commands: PageCommand[] = [];
  let remaining = maxDocumentLength;
  let isComplete = true;
  for (const section of joinSections(chunks)) {
    remaining -= section.text.length;
    const blocks = remaining < 0 || deepNesting.test(section.text) ? undefined : readBlocks(section.text);
    const readable = blocks?.filter(({ raw }) => raw.length <= maxBlockLength) ?? [];
    isComplete &&= readable.length === blocks?.length;
    for (const command of new Set(readable.flatMap(readCommands))) {
      if (commands.length === maxCommands) return { commands, isComplete: false };
      const start = command.split('\n')[0]?.slice(0, 60) ?? '';
      const chunk = section.chunks.find(({ text }) => text.includes(start)) ?? (section.chunks[0] as Chunk);
      commands.push({ command, chunk });
    }
  }
  return { commands, isComplete };
}

const readBlocks = (markdown: string): Token[] => flatten(new Lexer().blockTokens(markdown));

function flatten(tokens: readonly Token[]): Token[] {
  return tokens.flatMap((token) => {
    if (token.type === 'list') return (token as Tokens.List).items.flatMap((item) => flatten(item.tokens));
    return token.type === 'blockquote' ? flatten((token as Tokens.Blockquote).tokens) : [token];
  });
}

const looksLikeCommand = (code: string) => isSql(code) || /^[a-z./][\w./-]* +[^\s=]/.test(code);

function readCommands(block: Token): string[] {
  if (block.type !== 'code')
    return (
      block.raw
        .split('`')
        .filter((part, index) => index % 2 === 1 && looksLikeCommand(part))
        // In Markdown, a line break in inline code is a space.
        .map((part) => part.replace(/\s*\n\s*/g, ' ').trim())
    );
  const { text, lang = '' } = block as Tokens.Code;
  const language = lang.split(/[\s{]/)[0] ?? '';
  // In a terminal transcript, lines without a prompt are output.
  const prompted = text.match(/(?<=^ {0,8}\$ )(?:.*\\ *\n)*.*/gm);
  const command = (prompted?.join('\n') ?? text).trim();
  const isScript = prompted !== null || /sh$|sql$/i.test(language) || looksLikeCommand(omitComments(command));
  return commandLanguages.test(language) && isScript && omitComments(command) !== '' ? [command] : [];
}
