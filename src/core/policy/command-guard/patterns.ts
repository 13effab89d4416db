import type { ProgramRule } from '../../../contracts/config/guard.ts';
import { compileTrustedPattern } from '../../../text/text.ts';

interface Option {
  name: string;
  value?: string | undefined;
  /** The position of the word that has its value. */
  index: number;
  /** The rule declares it, so it is not an abbreviation of a longer option. */
  declared: boolean;
  /** It may be the value of the option before it. */
  ambiguous: boolean;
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
  /** The position of the first `--` that is not the value of a declared option. */
  dashes?: number;
}

/** A call of a program that the guard found in a shell command, also inside a wrapper or a substitution. */
export interface ProgramCall extends Arguments {
  name: string;
  args: readonly string[];
  /** Whether a built-in or configured rule describes the program. */
  isKnown: boolean;
  /** Whether that rule names subcommands, such as `get` and `logs`. */
  hasSubcommands: boolean;
  /** Whether the program is given a command, script or query to run. */
  runsCode: boolean;
  /** Whether that rule names options that select a server. */
  isClient: boolean;
  /** Whether its standard input is a pipe or a redirection. */
  hasInput: boolean;
}

/** Splits a whitespace-separated list. */
export const splitWords = (text = ''): string[] => text.split(/\s+/).filter((word) => word !== '');

/**
 * Parses a list of options. Each is its long name, followed by `/` and its letter if it has one, and by `=` if it takes a
 * value, or by `=?` if that is optional.
 */
export const parseOptionList = (list: string) =>
  splitWords(list).map((option) => {
    const [name = '', letter] = option.replace(/=\??$/, '').split('/');
    const value = option.endsWith('=') ? 'required' : option.endsWith('=?') ? 'optional' : 'none';
    return { name, spellings: [`--${name}`, ...(letter ? [`-${letter}`] : [])], value } as const;
  });

/** Compiles words that may contain `*` into an expression that matches any of them in full. */
export function compileGlobs(globs: readonly string[]): RegExp {
  const sources = globs.map((glob) => glob.replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*'));
  return compileTrustedPattern(`^(?:${sources.join('|')})$`, 's');
}

/** Creates a parser that follows the GNU conventions: `-abc`, `-ovalue`, `--name=value` and `--`. */
export function createArgumentParser(rule: ProgramRule): (words: readonly string[]) => Arguments {
  const listed = [rule.valueOptions, rule.keyOptions, rule.code?.options, rule.server?.options].flatMap((list) =>
    splitWords(list),
  );
  const valueOptions = new Set(listed);
  const acceptsValue = new Set(listed.map((name) => name.replace(/\?$/, '')));
  const declared = new Set([...acceptsValue, ...splitWords(rule.flags)]);

  function splitOptions(word: string): Pick<Option, 'name' | 'value'>[] {
    if (word.startsWith('--') || rule.singleDashOptions) {
      const equals = word.indexOf('=');
      const written = equals < 0 ? word : word.slice(0, equals);
      // MySQL and Kubernetes clients accept both spellings.
      const name = word.startsWith('--') ? written.replaceAll('_', '-') : written;
      return [{ name, value: equals < 0 ? undefined : word.slice(equals + 1) }];
    }
    const options = [];
    for (let index = 1; index < word.length; index++) {
      const name = `-${word[index]}`;
      const rest = word.slice(index + 1);
      if (acceptsValue.has(name) && rest !== '') return [...options, { name, value: rest.replace(/^=/, '') }];
      options.push({ name });
    }
    return options;
  }

  return (words) => {
    const parsed: Arguments = { options: [], operands: [] };
    const addOption = ({ name, value }: Pick<Option, 'name' | 'value'>, index: number, ambiguous: boolean) =>
      parsed.options.push({ name, value, index, declared: declared.has(name), ambiguous });
    let optionsEnded = false;
    let ambiguous = false;
    for (let index = 0; index < words.length; index++) {
      const word = words[index] ?? '';
      if (optionsEnded || word === '-' || !word.startsWith('-')) {
        parsed.operands.push({ text: rule.ignoreCase ? word.toLowerCase() : word, index, ambiguous });
        ambiguous = false;
      } else if (word === '--') {
        parsed.dashes ??= index;
        // After an undeclared option, `--` may be a value, and options may follow it.
        optionsEnded = !ambiguous;
      } else {
        for (const { name, value } of splitOptions(word)) {
          const next = value === undefined && valueOptions.has(name) ? words[++index] : undefined;
          addOption({ name, value: value ?? next }, index, ambiguous);
          ambiguous ||= (value ?? next) === undefined && !declared.has(name);
          // An option may take a value with one subcommand and none with another, as `-f` of docker does.
          if (next && /^--\w/.test(next)) for (const option of splitOptions(next)) addOption(option, index, true);
        }
      }
    }
    return parsed;
  };
}

/** Creates a test for options that have one of the names, or may be an abbreviation of one. */
export function compileOptionNames(names: readonly string[]): (option: Option) => boolean {
  const expression = compileGlobs(names);
  return ({ name, declared }) =>
    expression.test(name) || (!declared && /^--./.test(name) && names.some((full) => full.startsWith(name)));
}

/** A compiled pattern. */
export interface Pattern {
  text: string;
  /** The number of operand terms. */
  operandCount: number;
  /** It ends with `--`. */
  hasDashes: boolean;
  matches(args: Arguments): boolean;
}

/**
 * Compiles a rule pattern. Doubt is resolved against the command: a pattern that `permits` does not match an ambiguous
 * operand or option, and one that `restricts` also matches abbreviated long options.
 */
export function compilePattern(text: string, purpose: 'permits' | 'restricts'): Pattern {
  const terms = splitWords(text).filter((term) => term !== '--');
  const isOptionTerm = (term: string) => /^(!|only:)?-/.test(term);
  // If every option is listed, the rule's author knows which of them take a value.
  const listsOptions = terms.some((term) => term.startsWith('only:'));
  const reading = purpose === 'restricts' ? 'possible' : listsOptions ? 'written' : 'certain';
  const optionTests = terms.filter(isOptionTerm).map((term) => compileOptionTerm(term, reading));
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
    hasDashes: text.endsWith(' --'),
    matches: ({ options, operands }) => matchesOperands(operands, 0, 0) && optionTests.every((test) => test(options)),
  };
}

/** Compiles `a|b*`, or its negation `!a|b*`. */
function compileValueTest(term: string): (value: string) => boolean {
  const negated = term.startsWith('!');
  const expression = compileGlobs(term.slice(negated ? 1 : 0).split('|'));
  return (value) => expression.test(value) !== negated;
}

/** Which options count as present: also abbreviations, all that are written in full, or only unambiguous ones. */
type Reading = 'possible' | 'written' | 'certain';

/** Compiles `-a|--all`, `-o|--output=VALUES`, the negation of either, or `only:-a|-b`. */
function compileOptionTerm(term: string, reading: Reading): (options: readonly Option[]) => boolean {
  if (term.startsWith('only:')) {
    const isListed = compileOptionTerm(term.slice('only:'.length), 'written');
    return (options) => options.every((option) => isListed([option]));
  }
  if (term.startsWith('!')) {
    const isPresent = compileOptionTerm(term.slice(1), reading === 'possible' ? 'certain' : 'possible');
    return (options) => !isPresent(options);
  }
  const [nameList = '', ...values] = term.split('=');
  const names = nameList.split('|');
  const expression = compileGlobs(names);
  const hasValue = values.length === 0 ? () => true : compileValueTest(values.join('='));
  const hasName =
    reading === 'possible'
      ? compileOptionNames(names)
      : ({ name, ambiguous }: Option) => expression.test(name) && !(ambiguous && reading === 'certain');
  return (options) => options.some((option) => hasName(option) && hasValue(option.value ?? ''));
}
