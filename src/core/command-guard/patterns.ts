import type { ProgramRule } from '../../contracts/config/guard.ts';

interface Option {
  name: string;
  value?: string | undefined;
}
interface Operand {
  text: string;
  /** The position in the argument list. */
  index: number;
  /** It follows an undeclared option, so it may be that option's value. */
  ambiguous: boolean;
}
/** A program's arguments, split into options and operands. */
export interface Arguments {
  options: Option[];
  operands: Operand[];
}

/** Splits a whitespace-separated list. */
export const splitWords = (text = ''): string[] => text.split(/\s+/).filter((word) => word !== '');

/** Compiles words that may contain `*` into an expression that matches any of them in full. */
export function compileGlobs(globs: readonly string[]): RegExp {
  const sources = globs.map((glob) => glob.replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*'));
  return new RegExp(`^(?:${sources.join('|')})$`, 's');
}

/** Creates a parser that follows the GNU conventions: `-abc`, `-ovalue`, `--name=value` and `--`. */
export function createArgumentParser(rule: ProgramRule): (words: readonly string[]) => Arguments {
  const valueOptions = new Set([...splitWords(rule.valueOptions), ...splitWords(rule.code?.options)]);
  const flags = new Set(splitWords(rule.flags));

  function splitOptions(word: string): Option[] {
    if (word.startsWith('--') || rule.singleDashOptions) {
      const equals = word.indexOf('=');
      return [equals < 0 ? { name: word } : { name: word.slice(0, equals), value: word.slice(equals + 1) }];
    }
    const options: Option[] = [];
    for (let index = 1; index < word.length; index++) {
      const name = `-${word[index]}`;
      const rest = word.slice(index + 1);
      if (valueOptions.has(name) && rest !== '') return [...options, { name, value: rest.replace(/^=/, '') }];
      options.push({ name });
    }
    return options;
  }

  return (words) => {
    const parsed: Arguments = { options: [], operands: [] };
    let optionsEnded = false;
    let ambiguous = false;
    for (let index = 0; index < words.length; index++) {
      const word = words[index] ?? '';
      if (optionsEnded || word === '-' || !word.startsWith('-')) {
        parsed.operands.push({ text: rule.ignoreCase ? word.toLowerCase() : word, index, ambiguous });
        ambiguous = false;
      } else if (word === '--') {
        // After an undeclared option, `--` may be a value, and options may follow it.
        optionsEnded = !ambiguous;
      } else {
        for (const option of splitOptions(word)) {
          if (valueOptions.has(option.name)) option.value ??= words[++index];
          ambiguous ||= option.value === undefined && !flags.has(option.name);
          parsed.options.push(option);
        }
      }
    }
    return parsed;
  };
}

/** A compiled pattern. */
export interface Pattern {
  text: string;
  /** The number of operand terms. */
  operandCount: number;
  matches(args: Arguments): boolean;
}

/**
 * Compiles a rule pattern. Doubt is resolved against the command: a pattern that `permits` does not match an ambiguous
 * operand, and one that `restricts` also matches abbreviated long options.
 */
export function compilePattern(text: string, purpose: 'permits' | 'restricts'): Pattern {
  const terms = splitWords(text);
  const isOptionTerm = (term: string) => /^(!|only:)?-/.test(term);
  const optionTests = terms.filter(isOptionTerm).map((term) => compileOptionTerm(term, purpose === 'restricts'));
  const operandTerms = terms.filter((term) => !isOptionTerm(term));
  const operandTests = operandTerms.map(compileValueTest);

  function matchesOperands(operands: readonly Operand[], term: number, position: number): boolean {
    const current = operandTerms[term];
    if (current === undefined) return true;
    if (current === '$') return position === operands.length;
    if (current === '...') {
      for (let next = position; next <= operands.length; next++)
        if (matchesOperands(operands, term + 1, next)) return true;
      return false;
    }
    const operand = operands[position];
    if (operand === undefined || !operandTests[term]?.(operand.text)) return false;
    const canShift = operand.ambiguous && position < operands.length - 1;
    return !(purpose === 'permits' && canShift) && matchesOperands(operands, term + 1, position + 1);
  }

  return {
    text,
    operandCount: operandTerms.filter((term) => term !== '...').length,
    matches: ({ options, operands }) => matchesOperands(operands, 0, 0) && optionTests.every((test) => test(options)),
  };
}

/** Compiles `a|b*`, or its negation `!a|b*`. */
function compileValueTest(term: string): (value: string) => boolean {
  const negated = term.startsWith('!');
  const expression = compileGlobs(term.slice(negated ? 1 : 0).split('|'));
  return (value) => expression.test(value) !== negated;
}

/** Compiles `-a|--all`, `-o|--output=VALUES`, the negation of either, or `only:-a|-b`. */
function compileOptionTerm(term: string, acceptAbbreviations: boolean): (options: readonly Option[]) => boolean {
  if (term.startsWith('only:')) {
    const isListed = compileOptionTerm(term.slice('only:'.length), false);
    return (options) => options.every((option) => isListed([option]));
  }
  if (term.startsWith('!')) {
    const isPresent = compileOptionTerm(term.slice(1), !acceptAbbreviations);
    return (options) => !isPresent(options);
  }
  const [nameList = '', ...values] = term.split('=');
  const names = nameList.split('|');
  const expression = compileGlobs(names);
  const hasValue = values.length === 0 ? () => true : compileValueTest(values.join('='));
  const isAbbreviation = (name: string) => name.startsWith('--') && names.some((full) => full.startsWith(name));
  const hasName = (name: string) => expression.test(name) || (acceptAbbreviations && isAbbreviation(name));
  return (options) => options.some(({ name, value }) => hasName(name) && hasValue(value ?? ''));
}
