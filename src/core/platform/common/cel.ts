import { type ASTNode, Environment } from '@marcbachmann/cel-js';
import { LRUCache } from 'lru-cache';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Json, parseTrustedJson } from '../../../contracts/common/json.ts';
import { normalizeLine } from '../../../text/text.ts';
import { compilePattern, createPatternBudget, estimatePatternCost } from './patterns.ts';

const maxSourceLength = 8192;
/** The budget of one evaluation. A character costs 1; an operation or any other value costs `stepCost`. */
const maxCost = 20_000_000;
const maxPredicateCost = 200_000;
const stepCost = 20;
/** `all`, `exists` and `||` continue after an error, and creating one takes as long as many operations. */
const errorCost = 500;
/** Converts the cost of compiling a pattern to that of an evaluation. */
const patternCost = 100;
const loopMacros = ['all', 'exists', 'exists_one', 'filter', 'map'];
/** The functions whose time is bounded by what the meter counts. Others, such as `lastIndexOf`, take far longer. */
const meteredFunctions = [
  ...['has', ...loopMacros, 'orValue', 'hasValue', 'size', 'int', 'double', 'string'],
  ...['contains', 'startsWith', 'endsWith', 'lowerAscii', 'matches'],
  ...['split', 'substring', 'trim', 'upperAscii'],
];

/**
 * Evaluates an expression. JSON numbers are CEL doubles. In the result, timestamps are RFC 3339 strings.
 *
 * @throws MendgateError `InvalidInput` if evaluation fails or exceeds the cost limit.
 */
export type Expression = (variables: Readonly<Record<string, unknown>>) => Json;

/** Estimates the memory of a compiled expression in bytes. It is several hundred times that of the source. */
export const estimateCompiledBytes = (source: string): number => 40_000 + 250 * source.length;

const cache = new LRUCache<string, Expression>({
  maxSize: 24_000_000,
  sizeCalculation: (_, key) => estimateCompiledBytes(key),
});

/**
 * Compiles a user's CEL expression, with optional field selection (`a.?b.orValue("")`) and RE2 regular expressions.
 *
 * @param variables - The names that the expression may refer to.
 * @throws MendgateError `InvalidInput` for a syntax error, a type error or an unknown variable.
 * @see https://github.com/google/cel-spec/blob/master/doc/langdef.md
 */
export function compileExpression(source: string, variables: readonly string[]): Expression {
  const key = JSON.stringify([source, variables]);
  const expression = cache.get(key) ?? translateErrors(() => compile(source, variables));
  cache.set(key, expression);
  return expression;
}

function compile(source: string, variables: readonly string[]): Expression {
  const { run } = parse(source, maxCost, (environment) => {
    for (const name of variables) environment.registerVariable(name, 'dyn');
  });
  return (values) =>
    translateErrors(() => {
      const json = JSON.stringify(run(values), (_, value) => (typeof value === 'bigint' ? Number(value) : value));
      return parseTrustedJson(json ?? 'null') as Json;
    });
}

/** A type-checked boolean expression. */
export interface Predicate {
  /** Takes `int` fields as bigints. @throws MendgateError `InvalidInput` if evaluation fails. */
  test(variables: Readonly<Record<string, unknown>>): boolean;
  /** The regular expressions that it contains. */
  patterns: string[];
  /** The string literals that it compares fields such as `plan.risk` with. */
  comparisons: { field: string; value: string }[];
  /** Whether it uses `has` or optional selection, so that a missing field is not an error. */
  testsPresence: boolean;
  /** The estimated cost of an evaluation that skips nothing, in the units of {@link CostMeter}. */
  cost: number;
}

/**
 * Compiles a condition over objects with known fields.
 *
 * @param variables - The CEL type of each field of each variable.
 * @throws MendgateError `InvalidInput` for a syntax or type error, an unknown field or an invalid pattern.
 */
export function compilePredicate(source: string, variables: Record<string, Record<string, string>>): Predicate {
  return translateErrors(() => {
    const { run, type, ast, patterns } = parse(source, maxPredicateCost, (environment) => {
      for (const [name, schema] of Object.entries(variables)) environment.registerVariable({ name, schema });
    });
    if (type !== 'bool') throw new Error(`the result must be true or false, but has type ${type}`);
    for (const pattern of patterns) compilePattern(pattern);
    return {
      test: (values) => translateErrors(() => run(values) === true),
      patterns,
      comparisons: listNodes(ast).flatMap(listComparisons),
      testsPresence: listNodes(ast).some(
        (node) => node.op === '.?' || node.op === '[?]' || (node.op === 'call' && node.args[0] === 'has'),
      ),
      cost: estimateCost(ast),
    };
  });
}

function parse(source: string, budget: number, declare: (environment: Environment) => void) {
  if (source.length > maxSourceLength) throw new Error(`longer than ${maxSourceLength} characters`);
  const meter = new CostMeter(budget);
  const environment = new Environment({
    enableOptionalTypes: true,
    homogeneousAggregateLiterals: false,
    limits: { maxAstNodes: 2000, maxDepth: 50 },
  });
  declare(environment);
  environment.registerFunction('string.matchesRE2(string): bool', (text: string, pattern: string) => {
    if (!literals.includes(pattern)) meter.charge(patternCost * estimatePatternCost(pattern.slice(0, 2000)));
    const regex = compilePattern(pattern);
    meter.charge(regex.programSize() * (text.length + stepCost));
    return regex.matcher(text).find();
  });
  const program = environment.parse(source);
  instrument(program.ast, meter);
  const literals = listPatternNodes(program.ast).flatMap(listStrings);
  createPatternBudget()(literals);
  const { valid, error, type } = program.check();
  if (!valid) throw error;
  function run(values: Readonly<Record<string, unknown>>): unknown {
    meter.remaining = budget;
    return program(values);
  }
  return { run, type, ast: program.ast, patterns: literals };
}

function listOperands(node: ASTNode): ASTNode[] {
  const operands: unknown[] = [node.args];
  return operands.flat(3).filter(isNode);
}

const listNodes = (node: ASTNode): ASTNode[] => [node, ...listOperands(node).flatMap(listNodes)];

const listPatternNodes = (ast: ASTNode): ASTNode[] =>
  listNodes(ast).flatMap((node) => (node.op === 'rcall' && node.args[0] === 'matchesRE2' ? node.args[2] : []));

function listStrings(node: ASTNode): string[] {
  if (node.op === 'list') return node.args.flatMap(listStrings);
  return node.op === 'value' && typeof node.args === 'string' ? [node.args] : [];
}

/** Estimates the cost of an expression whose variables hold no lists. Work that cannot be foreseen counts as the limit. */
function estimateCost(node: ASTNode): number {
  if (node.op === 'value') return 2 * stepCost + String(node.args).length;
  const costs = listOperands(node).map(estimateCost);
  const total = costs.reduce((sum, cost) => sum + cost, 2 * stepCost);
  if (node.op !== 'rcall') return total;
  const [name, receiver, [argument]] = node.args;
  const [receiverCost = 0] = costs;
  const isLoop = loopMacros.includes(name);
  if (isLoop && receiver.op === 'list') return receiverCost + receiver.args.length * (total - receiverCost + errorCost);
  if (name === 'matchesRE2' && argument?.op === 'value')
    return total + receiverCost * estimatePatternCost(String(argument.args));
  const isLinear = !isLoop && meteredFunctions.includes(name);
  return isLinear ? total : total + maxPredicateCost;
}

function listComparisons(node: ASTNode): Predicate['comparisons'] {
  if (!['==', '!=', 'in', '<', '<=', '>', '>='].includes(node.op)) return [];
  const operands = listOperands(node);
  const selection = operands.find((operand) => operand.op === '.');
  if (selection?.args[0].op !== 'id') return [];
  const field = `${selection.args[0].args}.${selection.args[1]}`;
  const values = operands.flatMap(listStrings);
  if (values.length > 0 && /[<>]/.test(node.op))
    throw new Error(`${node.op} would compare ${field} alphabetically; list the values with "in" instead`);
  return values.map((value) => ({ field, value }));
}

/** Limits work by counting it, so that a result does not depend on the machine's speed. */
class CostMeter {
  /** Negative once the limit is exceeded. */
  remaining: number;
  // Created once, because `all` and `exists` continue after an error.
  readonly #exceeded = new Error('the cost limit is exceeded');

  constructor(budget: number) {
    this.remaining = budget;
  }

  charge(cost: number): void {
    this.remaining -= cost;
    if (this.remaining < 0) throw this.#exceeded;
  }

  chargeValue(value: unknown): void {
    if (typeof value === 'string' || value instanceof Uint8Array) this.charge(value.length);
    else if (typeof value === 'object' && value !== null)
      for (const child of Object.values(value)) this.chargeValue(child);
    this.charge(stepCost);
  }
}

type Evaluate = (...args: unknown[]) => unknown;
const isNode = (value: unknown): value is ASTNode => typeof value === 'object' && value !== null && 'op' in value;

/** cel-js has no cost limit and matches with backtracking regular expressions. This corrects both in the syntax tree. */
function instrument(node: ASTNode, meter: CostMeter, isSelectedFrom = false): void {
  if (node.op === 'rcall' && node.args[0] === 'matches') Object.assign(node.args, ['matchesRE2']);
  const isSelection = ['.', '.?', '[]', '[?]'].includes(node.op);
  for (const [index, child] of listOperands(node).entries()) instrument(child, meter, isSelection && index === 0);

  const { evaluate } = node as unknown as { evaluate: Evaluate };
  Object.assign(node, { meter, isSelectedFrom, unmetered: evaluate } satisfies MeteredNode);
  Object.defineProperty(node, 'evaluate', meteredProperty);
}

interface MeteredNode {
  meter: CostMeter;
  isSelectedFrom: boolean;
  unmetered: Evaluate;
}

/** All nodes share these functions. With functions of its own, a node takes several times the memory. */
const meteredProperty = {
  get: () => evaluateMetered,
  // A node replaces its own `evaluate` on first use.
  set(this: MeteredNode, replacement: Evaluate) {
    this.unmetered = replacement;
  },
};

function evaluateMetered(this: MeteredNode, ...args: unknown[]): unknown {
  const { meter } = this;
  meter.charge(stepCost);
  try {
    const value = this.unmetered(...args);
    // Selecting a field does not read the rest of the object.
    if (!this.isSelectedFrom) meter.chargeValue(value);
    return value;
  } catch (error) {
    meter.charge(errorCost);
    throw error;
  }
}

function translateErrors<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    const [summary = ''] = (error instanceof Error ? error.message : String(error)).split('\n');
    throw new MendgateError(
      'InvalidInput',
      `CEL expression: ${normalizeLine(summary, 300)}`,
      'Correct or simplify the expression. Read a field that may be missing with a.?b.orValue("").',
    );
  }
}
