import * as z from 'zod';
import type { UserRule } from '../../../../contracts/diagnosis/user-rules.ts';
import { CostMeter, compileMeteredCondition } from '../../../platform/common/cel.ts';
import { compilePattern } from '../../../platform/common/patterns.ts';

/** Tests evidence against one rule. A method throws once the rule has used up its budget. */
export interface Matcher {
  /** Returns the index of the last line of a text that matches the rule's pattern, or -1. */
  findLastLine(text: string): number;
  /** Evaluates the rule's condition. Also throws if a field is missing or has another type. */
  testObject(object: unknown): boolean;
}

/** RE2 takes time in proportion to the length of the text and the number of instructions. */
const maxProgramSize = 500;
const lineCost = 50;
/** Includes the creation of an error. */
const objectCost = 1000;
/** A search for literal text is this much faster than one instruction of a pattern. */
const literalSpeedup = 8;
const maxLiteralLength = 32;
const maxLiterals = 8;

/**
 * Compiles a rule. All work is charged to `meter`.
 *
 * @param countPatterns - Called with patterns before they are compiled.
 * @throws Error if its pattern or condition is invalid or too large.
 */
export function compileRule(rule: UserRule, meter: CostMeter, countPatterns?: (patterns: string[]) => void): Matcher {
  const source = rule.log ?? rule.event;
  if (source !== undefined) countPatterns?.([source]);
  const regex = source === undefined ? undefined : compileBoundedPattern(source);
  const literals = listRequiredLiterals(regex?.re2().prefilter);
  const hasLiteral = (text: string) => literals.some((literal) => text.includes(literal));
  const condition = rule.condition === undefined ? undefined : compileMeteredCondition(rule.condition, ['object']);
  countPatterns?.(condition?.patterns ?? []);
  for (const pattern of condition?.patterns ?? []) compileBoundedPattern(pattern);
  return {
    findLastLine(text) {
      meter.charge(lineCost + (text.length * literals.length) / literalSpeedup);
      if (regex === undefined || !hasLiteral(text)) return -1;
      meter.charge(text.length);
      return text.split('\n').findLastIndex((line) => {
        if (line === '' || !hasLiteral(line)) return false;
        meter.charge(lineCost + line.length * regex.programSize());
        // `test` builds a DFA, which is five times slower in the worst case.
        return regex.matcher(line).find();
      });
    },
    testObject(object) {
      meter.charge(objectCost);
      return condition?.test({ object }, meter) === true;
    },
  };
}

function compileBoundedPattern(source: string) {
  // The compiler folds the case of such a range one character at a time.
  if (/\(\?[msU]*i/.test(source) && /-\\?(?:x\{|[\u0530-\uffff])/.test(source))
    throw new Error('with (?i), use a class such as \\pL instead of a range of Unicode characters');
  const regex = compilePattern(source);
  if (regex.programSize() > maxProgramSize)
    throw new Error(
      `the pattern compiles to ${regex.programSize()} instructions and the limit is ${maxProgramSize}; use + or * instead of large repeat counts`,
    );
  return regex;
}

/** A node of re2js's prefilter. Type 1 requires the literal `str`, type 2 all of `subs`, and type 3 one of them. */
const Prefilter = z.object({ type: z.int(), str: z.string().catch(''), subs: z.array(z.unknown()).catch([]) });

/** Lists texts of which every match contains at least one. Without any, the list has the empty text. */
function listRequiredLiterals(prefilter: unknown): string[] {
  const { type, str = '', subs = [] } = Prefilter.safeParse(prefilter).data ?? {};
  if (type === 1) return [str.slice(0, maxLiteralLength)];
  const lists = subs.map(listRequiredLiterals);
  const getShortest = (list: string[]) => Math.min(...list.map(({ length }) => length));
  const literals =
    type === 3 ? lists.flat() : type === 2 ? lists.sort((a, b) => getShortest(b) - getShortest(a))[0] : [];
  return literals?.length && literals.length <= maxLiterals ? literals : [''];
}

/**
 * Returns a function that creates the meter of the next rule. Each rule has its own allowance and may use half of what
 * is left of a shared reserve, so that a slow rule cannot starve the others. A unit takes up to about 20 ns.
 */
export function createBudget(): () => CostMeter {
  const allowance = 2_000_000;
  let reserve = 100_000_000;
  let previous: CostMeter | undefined;
  return () => {
    if (previous !== undefined) reserve = reserve / 2 + Math.min(reserve / 2, Math.max(0, previous.remaining));
    previous = new CostMeter(allowance + reserve / 2);
    return previous;
  };
}
