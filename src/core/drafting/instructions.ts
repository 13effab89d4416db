import { Lexer, type Token, type Tokens } from 'marked';
import type { Chunk } from '../../contracts/knowledge/document.ts';

/** The parts of a runbook. */
export const phases = ['prerequisite', 'step', 'verification', 'rollback'] as const;
type Phase = (typeof phases)[number];

/** One thing that a document says to do. */
export interface Instruction {
  phase: Phase;
  text: string;
  command?: string;
  chunk: Chunk;
}
type Entry = Pick<Instruction, 'text' | 'command'>;

/** The first match applies. `context` sections have no instructions. */
const headingPatterns: readonly [Phase | 'context', RegExp][] = [
  ['rollback', /^(roll ?back|undo|revert|back ?out)( plan| steps| procedure)?$/i],
  ['prerequisite', /^(pre-?(requisite|condition|check)|requirements|before you)/i],
  ['verification', /^(verif|validat|confirm (the )?(fix|recovery)|post-?check)/i],
  [
    'step',
    /^(\w+ (and )?|how to )?(steps?|fix(es)?|resol(ve|ution)|remediation|mitigations?|solutions?|procedure|workaround|recovery|diagnos\w+|troubleshoot\w*|investigat\w+|triage|instructions|actions|what to do)\b/i,
  ],
  [
    'context',
    /^(overview|summary|meaning|impact|symptoms?|background|description|(root )?causes?|timeline|lessons|follow|action items|prevent|references|links|related|see also|contacts?|escalation|what not|do not|don't|never)\b/i,
  ],
];
const commandLanguages = /^(|sh|bash|zsh|shell|console|shell-session|sql|psql|pgsql|mysql|postgres(ql)?)$/i;
const prohibition = /\b(never|do not|don['’]t|must not|should not|avoid|no longer|deprecated)\b/i;
const introducesOutput = /\b(output|looks? like|you (will|should) see|prints|error|message)\W*$/i;
const inlineCommand = /(?:^|\b(?:run|ran|execute|with|using) |: )`([^`\n]+)`/i;

/** Whether a command is an SQL statement. */
export const isSql = (command: string): boolean =>
  /^(select|with|show|explain|insert|update|delete|alter|create|drop|vacuum|analyze|reindex|call|grant|revoke|flush|purge)\s/i.test(
    command,
  ) || /^(KILL|SET|TRUNCATE|START|STOP)\s/.test(command);

/** Whether a text warns against doing something. A command in it must not become a step that runs. */
export const isProhibition = (text: string): boolean => prohibition.test(text);

const looksLikeCommand = (code: string) =>
  isSql(code) || /^[a-z./][\w./-]* +[^\s=]/.test(code.replace(/^(#.*\n)+/, ''));

/** Classifies one heading. Returns undefined for one that names a subject, such as an alert. */
export function classifyHeading(heading: string): Phase | 'context' | undefined {
  const words = heading.replace(/^[\W\d]+/, '').replace(/:$/, '');
  return (
    headingPatterns.find(([, pattern]) => pattern.test(words))?.[0] ?? (/^\d+[.)] /.test(heading) ? 'step' : undefined)
  );
}

/** Twice what a runbook can hold. The Markdown parser takes up to 10 microseconds per character. */
const maxDocumentLength = 65_536;
/** The parser reads nested quotes and lists recursively. */
const deepNesting = /^[ \t]{0,80}(?:(?:>|[-+*][ \t]|\d{1,9}[.)][ \t])[ \t]{0,8}){20}/m;

/** Reads the instructions of a document, in order. Prose counts only under a heading such as "Fix". */
export function extractInstructions(chunks: readonly Chunk[]): Instruction[] {
  let remaining = maxDocumentLength;
  const read = chunks.filter(({ text }) => {
    remaining -= text.length;
    return remaining >= 0;
  });
  return [...Map.groupBy(read, ({ title }) => title)].flatMap(([title, section]) => {
    const headings = title.split(' > ');
    const kinds = headings.flatMap((heading) => classifyHeading(heading) ?? []);
    const phase = kinds.find((kind) => kind !== 'step') ?? kinds[0];
    const text = section.map((chunk) => chunk.text).reduce(joinOverlapping);
    if (phase === 'context' || (phase === undefined && !/^\s*(1[.)] |```)/m.test(text))) return [];
    if (deepNesting.test(text)) return [];
    return readEntries(new Lexer().blockTokens(text)).flatMap((entry) => {
      const start = (entry.command ?? entry.text).split('\n')[0]?.slice(0, 60) ?? '';
      const chunk = section.find((candidate) => candidate.text.includes(start)) ?? section[0];
      return chunk
        ? { ...entry, text: entry.text || headings.at(-1) || 'Run the command', phase: phase ?? 'step', chunk }
        : [];
    });
  });
}

const maxOverlapLength = 8000;

/** Consecutive chunks of a section repeat some text. */
function joinOverlapping(first: string, second: string): string {
  for (let length = Math.min(first.length, second.length, maxOverlapLength); length >= 8; length--)
    if (first.endsWith(second.slice(0, length))) return first + second.slice(length);
  return `${first}\n${second}`;
}

const flattenLists = (tokens: readonly Token[]): Token[] =>
  tokens.flatMap((token) =>
    token.type === 'list' ? (token as Tokens.List).items.flatMap((item) => flattenLists(item.tokens)) : token,
  );

function readEntries(tokens: readonly Token[]): Entry[] {
  const entries: Entry[] = [];
  for (const token of flattenLists(tokens)) {
    if (token.type === 'code') {
      const introduction = entries.at(-1)?.command === undefined ? entries.pop() : undefined;
      entries.push(readCodeBlock(introduction?.text ?? '', token as Tokens.Code));
    } else if (/\p{L}{2}/u.test(token.raw)) entries.push(readProse(token.raw.trim()));
  }
  return entries;
}

function readProse(text: string): Entry {
  const command = inlineCommand.exec(text)?.[1];
  const isOnlyCode = text.split('`').length === 3;
  return command && isOnlyCode && looksLikeCommand(command) && !isProhibition(text) ? { text, command } : { text };
}

function readCodeBlock(text: string, block: Tokens.Code): Entry {
  // In a terminal transcript, lines without a prompt are output.
  const prompted = block.text.match(/(?<=^\$ )(?:.*\\\n)*.*/gm);
  const command = (prompted?.join('\n') ?? block.text).trim();
  const isCode = block.lang || prompted || (looksLikeCommand(command) && !introducesOutput.test(text));
  if (command && isCode && commandLanguages.test(block.lang ?? '') && !isProhibition(text)) return { text, command };
  return { text: `${text}\n\n${block.text}`.trim() };
}
