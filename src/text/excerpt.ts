import { mergeSpans, type Span } from './spans.ts';
import { truncateText } from './text.ts';

/** A clause, or a few words of a clause that is too long to be kept whole. It includes the spaces that follow it. */
interface Piece {
  start: number;
  text: string;
  /** The offset at which its clause ends. */
  clauseEnd: number;
}

const gap = ' … ';
const clauseBreak = /[.!?;:,](?=\s)\s*|[\n。！？；：，、]\s*/g;

/** Words that say why something failed. */
const causeWords =
  /\b(?:reached|exceed(?:s|ed)|exhausted|denied|refused|rejected|forbidden|unauthori[sz]ed|invalid|illegal|malformed|unknown|unexpected|unsupported|undefined|missing|required|expired|insufficient|violates|conflict|deadlock|duplicate|mismatch|unavailable|unreachable|killed|corrupt(?:ed)?|reset by|timed? ?out|out of|too (?:many|large|long)|no (?:such|space|route)|not (?:found|set|allowed|permitted|authori[sz]ed|supported|valid)|does(?: not|n't)|already|must)\b|拒否|拒绝|超时|超过|不足|不正|无效|上限|タイムアウト|見つかりません|不存在|거부|초과/i;
/** Words that only say that something failed. */
const failureWords =
  /(?:error|exception)\b|\b(?:err|fatal|panic|fail(?:s|ed|ure)?|unable|cannot|can't|could(?: not|n't))\b|失敗|失败|错误|异常|エラー|できません|无法|실패|오류/i;
/** A pointer to documentation or support, a request's ID or a stack frame. */
const asidePattern =
  /^(?:(?:for (?:more|further|additional) |to learn more|learn more|more info|(?:please )?(?:see|refer to|visit|consult) )[^\n]{0,300}?|\(?request ?id\b[^\n]{0,80}?|at [\w$.<>/]{1,300} ?\([^\n]{0,300}?)(?:\.\s+|\n\s*|\.?$)/i;

/**
 * Shortens text to at most `maxLength` UTF-16 code units, and marks each omission with an ellipsis. It cuts between
 * clauses, or else between words, and takes linear time. Mask secrets first, because a cut can hide their context.
 *
 * @param terms - Words to look for, in any case. The passage that has the most of them is kept. If none occurs, the
 *   clause that states the failure is kept, and if there is no such clause, the start and the end.
 */
export function shortenAround(text: string, maxLength: number, terms: readonly string[] = []): string {
  if (text.length <= maxLength) return text.toWellFormed();
  const room = maxLength - 2 * gap.length;
  if (room < 8) return truncateText(text, maxLength);
  const pieces = splitPieces(text, room);
  const passage = findDensestPassage(pieces, terms, room);
  if (passage.length > 0) return joinPieces(text, keepAround(pieces, passage, maxLength));
  const statements = dropAsides(text, pieces);
  return joinPieces(text, keepAround(statements, rankFailures(statements), maxLength));
}

/** Shortens the output of a program around its failures. It also keeps the end, where a program reports its result. */
export function shortenOutput(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text.toWellFormed();
  const endLength = Math.floor(maxLength / 4);
  const end = text.slice(-endLength).replace(/^[^\n]{0,200}\n(?=.)/, '');
  return `${shortenAround(text.slice(0, -end.length), maxLength - end.length - 1)}\n${end}`.toWellFormed();
}

/** Like `shortenAround`, but returns one unbroken part of the text, without ellipses, so that it can be found again. */
export function selectPassage(text: string, maxLength: number, terms: readonly string[] = []): string {
  if (text.length <= maxLength) return text;
  const room = maxLength - 2 * gap.length;
  const pieces = splitPieces(text, room);
  const passage = findDensestPassage(pieces, terms, room);
  const [span = [0, 0]] = keepAround(
    pieces,
    passage.length > 0 ? passage : rankFailures(pieces).slice(0, 1),
    maxLength,
  );
  return text.slice(...span).trim();
}

function splitPieces(text: string, room: number): Piece[] {
  const pieces: Piece[] = [];
  const ends = Array.from(text.matchAll(clauseBreak), (match) => match.index + match[0].length);
  let start = 0;
  for (const end of [...ends, text.length]) {
    const isLong = end - start > room;
    while (start < end) {
      const cut = isLong ? findCut(text, start, end, room) : end;
      pieces.push({ start, text: text.slice(start, cut), clauseEnd: end });
      start = cut;
    }
  }
  return pieces;
}

/** Returns the end of the next few words. Text without spaces is cut at punctuation, or else between characters. */
function findCut(text: string, start: number, end: number, room: number): number {
  const step = Math.min(Math.ceil(room / 3), 40);
  if (end - start <= step) return end;
  const ahead = text.slice(start, Math.min(end, start + room));
  const near = ahead.slice(0, step);
  if (start + ahead.length === end && /^[!-~]+$/.test(ahead)) return end;
  const words = /^.*\s/s.exec(near) ?? /^[!-~]*\s/.exec(ahead) ?? /^.*[,;&/]/s.exec(near);
  if (words) return start + words[0].length;
  return start + step - (near.isWellFormed() ? 0 : 1);
}

/** Returns the indexes of the shortest run of pieces that fits and has the most different terms. */
function findDensestPassage(pieces: readonly Piece[], terms: readonly string[], room: number): number[] {
  const wanted = [...new Set(terms.filter(Boolean).map((term) => term.toLowerCase()))];
  const found = pieces.map(({ text }, index) => {
    // A term that starts in this piece can end in the next one.
    const extended = (text + (pieces[index + 1]?.text ?? '')).toLowerCase();
    return wanted.filter((term) => extended.slice(0, text.length + term.length - 1).includes(term));
  });
  const counts = new Map<string, number>();
  let best = { first: 0, last: -1, terms: 0, length: 0 };
  let [first, length] = [0, 0];
  for (const [last, piece] of pieces.entries()) {
    length += piece.text.length;
    for (const term of found[last] ?? []) counts.set(term, (counts.get(term) ?? 0) + 1);
    while (first < last && (length > room || found[first]?.every((term) => counts.get(term) !== 1))) {
      for (const term of found[first] ?? []) {
        if (counts.get(term) === 1) counts.delete(term);
        else counts.set(term, (counts.get(term) ?? 0) - 1);
      }
      length -= pieces[first++]?.text.length ?? 0;
    }
    if (counts.size > best.terms || (counts.size === best.terms && length < best.length)) {
      best = { first, last, terms: counts.size, length };
    }
  }
  return listIndexes(best.first, best.last);
}

function dropAsides(text: string, pieces: readonly Piece[]): readonly Piece[] {
  let asideEnd = 0;
  const rest = pieces.filter(({ start }) => {
    if (start < asideEnd) return false;
    asideEnd = start + (asidePattern.exec(text.slice(start, start + 700))?.[0].length ?? 0);
    return start === asideEnd;
  });
  return rest.length > 0 ? rest : pieces;
}

/**
 * Returns the indexes of the pieces that matter most, in order. Later clauses come first, because a wrapped error ends
 * with its cause. The first piece names the operation.
 */
function rankFailures(pieces: readonly Piece[]): number[] {
  const [main, ...others] = new Set([...findPieces(pieces, causeWords), ...findPieces(pieces, failureWords)]);
  if (main === undefined) return [0, pieces.length - 1];
  let last = main;
  while (pieces[last + 1]?.clauseEnd === pieces[main]?.clauseEnd && last < main + 4) last++;
  if (/[:：]\s*$/.test(pieces[last]?.text ?? '')) last++;
  return [...listIndexes(main, last), 0, ...others.slice(0, 3)];
}

/** Returns the indexes of the pieces in which a match starts, last first. */
function findPieces(pieces: readonly Piece[], pattern: RegExp): number[] {
  const hasMatch = ({ text }: Piece, index: number) => {
    const offset = (text + (pieces[index + 1]?.text ?? '')).search(pattern);
    return offset >= 0 && offset < text.length;
  };
  return pieces.flatMap((piece, index) => (hasMatch(piece, index) ? [index] : [])).reverse();
}

const listIndexes = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, offset) => first + offset);

/** Keeps the preferred pieces that fit, and then their neighbors, nearest first. */
function keepAround(pieces: readonly Piece[], preferred: readonly number[], maxLength: number): Span[] {
  const kept = new Map<number, Span>();
  const queue = [...preferred];
  let length = gap.length;
  for (const index of queue) {
    const piece = pieces[index];
    if (!piece || kept.has(index)) continue;
    const [start, end] = [piece.start, piece.start + piece.text.length];
    const joins = Number(kept.get(index - 1)?.[1] === start) + Number(kept.get(index + 1)?.[0] === end);
    const cost = piece.text.length + (1 - joins) * gap.length;
    if (length + cost > maxLength) continue;
    length += cost;
    kept.set(index, [start, end]);
    queue.push(index + 1, index - 1);
  }
  return mergeSpans([...kept.values()]);
}

function joinPieces(text: string, spans: readonly Span[]): string {
  const parts = spans.map(([start, end]) => text.slice(start, end).trim());
  const before = spans[0]?.[0] === 0 ? [] : [''];
  const after = spans.at(-1)?.[1] === text.length ? [] : [''];
  return [...before, ...parts, ...after].join(gap).replaceAll('… …', '…').trim().toWellFormed();
}
