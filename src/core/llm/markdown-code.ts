// Finds the code in a model's prose. Only the parser's rules for code are applied: most displays show prose as plain text,
// so HTML, links and escapes must not hide code. These rules also do not recurse on nested input.
import { Lexer, Tokenizer } from 'marked';

/** A fenced block or a code span. */
export interface Code {
  /** The source, with its delimiters. */
  raw: string;
  /** What a user would copy. */
  text: string;
  /** The text after an opening fence. It should name a language, but in plain text it looks like a first line. */
  info?: string | undefined;
  /** The prose between the previous code and this. */
  before: string;
}

function createTokenizer(): Tokenizer {
  const tokenizer = new Tokenizer();
  // A lexer gives the tokenizer its rules.
  new Lexer({ tokenizer });
  return tokenizer;
}

/** Reads the code that starts a text. Code that is not closed properly ends at the next backticks, or with the text. */
function readCode(source: string, tokenizer: Tokenizer): Omit<Code, 'before'> {
  const block = tokenizer.fences(source);
  if (block) {
    // Models also close a block in the middle of a line, which would otherwise swallow the text after it.
    const [fence = ''] = /^(?:`+|~+)/.exec(source) ?? [];
    const [text = ''] = block.text.split(fence, 1);
    const end = text === block.text ? block.raw.length : source.indexOf(fence, fence.length) + fence.length;
    return { raw: source.slice(0, end), text, info: block.lang };
  }
  const span = tokenizer.codespan(source);
  if (span) return { raw: span.raw.replaceAll('\n', ' '), text: span.text };
  const [raw = source, text = source] = /^`+([^`]*)`*/.exec(source) ?? [];
  return { raw, text };
}

/** Replaces each piece of code in a text, and the prose around it. A line break in a span becomes a space, as it does in Markdown. */
export function replaceCode(
  prose: string,
  replace: (code: Code) => string,
  replaceProse: (text: string) => string,
): string {
  const tokenizer = createTokenizer();
  let result = '';
  let end = 0;
  for (const { index } of prose.matchAll(/`+|(?<!~)~{3,}(?=[ \w]{0,40}\n)/g)) {
    if (index < end) continue;
    const { raw, text, info } = readCode(prose.slice(index), tokenizer);
    const before = prose.slice(end, index);
    result += replaceProse(before) + replace({ raw, text: text.trim(), info, before });
    end = index + raw.length;
  }
  return result + replaceProse(prose.slice(end));
}
