import * as z from 'zod';
import type { UserRule } from '../../../contracts/diagnosis/user-rules.ts';
import { CostMeter, compileMeteredCondition, compilePattern } from '../../common/cel.ts';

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

/**
 * Compiles a rule. All work is charged to `meter`.
 *
 * @throws Error if its pattern or condition is invalid or too large.
 */
export function compileRule(rule: UserRule, meter: CostMeter): Matcher {
  const source = rule.log ?? rule.event;
  const regex = source === undefined ? undefined : compileBoundedPattern(source);
  const literal = findRequiredLiteral(regex?.re2().prefilter);
  const condition = rule.condition === undefined ? undefined : compileMeteredCondition(rule.condition, ['object']);
  for (const pattern of condition?.patterns ?? []) compileBoundedPattern(pattern);
  return {
    findLastLine(text) {
      meter.charge(lineCost + text.length / literalSpeedup);
      if (regex === undefined || !text.includes(literal)) return -1;
      meter.charge(text.length);
      return text.split('\n').findLastIndex((line) => {
        if (line === '' || !line.includes(literal)) return false;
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

/** The forms of re2js's prefilter that require literal text: one literal (type 1), or all of several (type 2). */
const Literal = z.object({ type: z.literal(1), str: z.string() });
const AllOf = z.object({ type: z.literal(2), subs: z.array(z.unknown()) });

/** Returns a text that every match contains, which may be empty. */
function findRequiredLiteral(prefilter: unknown): string {
  const literals = (AllOf.safeParse(prefilter).data?.subs ?? [prefilter]).map(
    (node) => Literal.safeParse(node).data?.str ?? '',
  );
  return literals.reduce((a, b) => (b.length > a.length ? b : a), '').slice(0, maxLiteralLength);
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
