// Reduces a team's PromQL query to the counters that it adds and subtracts. A source can then count their exact rise in
// each slot, see which clusters they are from, and take a counter that does not exist yet for zero.
import { parser } from '@prometheus-io/lezer-promql';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { RequestQueries } from '../../../contracts/probes/request-queries.ts';
import type { ProbeSettings } from '../../../contracts/probes/settings.ts';
import { truncateText } from '../../../text/text.ts';
import { compilePattern, createPatternBudget } from '../../platform/common/patterns.ts';
import type { CounterQueries, CounterTerm } from '../../platform/ports/evidence-sources.ts';

type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];
type PatternBudget = ReturnType<typeof createPatternBudget>;
type Refuse = (node: SyntaxNode, problem: string, hint: string) => never;

/** Each term takes two requests in each round of measuring. */
const maxTerms = 4;
const example = 'sum(rate(orders_total{result="error"}[{{.window}}]))';
const rateFunctions = ['Rate', 'Irate', 'Increase'];
/** A closed string with only the escapes of Go, which Prometheus checks and its editor's parser does not. */
const validString =
  /^(?:`[^`]*`|(["'])(?:(?!\1)[^\\\n]|\\(?:\1|[abfnrtv\\]|[0-7]{3}|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}))*\1)$/;

/**
 * Parses both queries.
 *
 * @param path - Where they are in a document, as the prefix of an error.
 * @throws MendgateError `InvalidInput` with the position of the first part that is not PromQL or not a sum of rates.
 */
export const parseRequestQueries = (
  { totalQuery, errorQuery }: RequestQueries,
  path = '',
  budget = createPatternBudget(),
): CounterQueries => ({
  totalQuery: parseQuery(totalQuery, `${path}totalQuery`, budget),
  errorQuery: parseQuery(errorQuery, `${path}errorQuery`, budget),
});

/** @throws MendgateError `InvalidInput` unless all queries in the setting can be parsed. */
export function assertValidRequestQueries({ verify }: ProbeSettings): void {
  const budget = createPatternBudget();
  for (const [index, { requests }] of verify.entries())
    if (requests) parseRequestQueries(requests, `verify.${index}.requests.`, budget);
}

function parseQuery(query: string, field: string, budget: PatternBudget): CounterTerm[] {
  // The range is not used. Its stand-in has the same length, so that positions stay valid.
  const text = query.replace(/\{\{ *\.window *\}\}/g, ({ length }) => '5m'.padEnd(length));
  const refuse: Refuse = ({ from }, problem, hint) => {
    const rest = query.slice(from).trim();
    const place = rest === '' ? 'its end' : truncateText(rest, 30);
    throw new MendgateError('InvalidInput', `${field} has ${problem} at character ${from + 1} (${place})`, hint);
  };
  const tree = parser.parse(text);
  tree.iterate({ enter: ({ node }) => checkSyntax(node, text, refuse, budget) });
  const terms = listTerms(listChildren(tree.topNode)[0] ?? tree.topNode, text, refuse);
  if (terms.length > 0 && terms.length <= maxTerms) return terms;
  throw new MendgateError(
    'InvalidInput',
    `${field} has ${terms.length} counters`,
    `Use 1 to ${maxTerms}, as in ${example}.`,
  );
}

const listChildren = (node: SyntaxNode): SyntaxNode[] => {
  const children: SyntaxNode[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) children.push(child);
  return children;
};

function checkSyntax(node: SyntaxNode, text: string, refuse: Refuse, budget: PatternBudget): void {
  if (node.type.isError)
    refuse(node, 'a syntax error', `Write PromQL such as ${example}. Other query languages are not supported.`);
  if (node.name === 'LineComment') refuse(node, 'a comment', 'Remove it.');
  if (node.name !== 'StringLiteral') return;
  const literal = text.slice(node.from, node.to);
  if (!validString.test(literal)) refuse(node, 'an invalid string', 'Close its quotes, and double each backslash.');
  if (node.prevSibling?.firstChild?.name.endsWith('Regex') !== true) return;
  const content = literal.slice(1, -1);
  const pattern = literal.startsWith('`') ? content : content.replace(/\\([\\"'])/g, '$1');
  try {
    budget([pattern]);
    compilePattern(pattern, text.length);
  } catch (error) {
    refuse(node, 'an invalid regular expression', `Correct it (${error instanceof Error ? error.message : error}).`);
  }
}

function listTerms(node: SyntaxNode, text: string, refuse: Refuse): CounterTerm[] {
  const list = (operand: SyntaxNode) => listTerms(operand, text, refuse);
  const [first = node, operator = node] = listChildren(node);
  const last = node.lastChild ?? node;
  // The name of a function or an aggregation is the only child of its node.
  const operation = node.name === 'BinaryExpr' ? operator.name : first.firstChild?.name;
  const argument = node.getChild('FunctionCallBody')?.firstChild;

  if (node.name === 'ParenExpr') return list(first);
  if (node.name === 'NumberDurationLiteral' && Number(text.slice(node.from, node.to)) === 0) return [];
  if (argument && argument.nextSibling === null) {
    if (operation === 'Sum' || operation === 'Vector') return list(argument);
    const selector = argument.name === 'MatrixSelector' ? argument.getChild('VectorSelector') : null;
    if (selector && rateFunctions.includes(operation ?? '')) return [toTerm(selector, text, refuse)];
  }
  if (node.name === 'BinaryExpr') {
    if (operation === 'Div')
      refuse(operator, 'a division', 'Give the dividend as errorQuery, and the divisor as totalQuery.');
    const [left, right] = [list(first), list(last)];
    if (operation === 'Add') return [...left, ...right];
    if (operation === 'Sub') return [...left, ...right.map((term) => ({ ...term, sign: -term.sign }))];
    // `or vector(0)`, `or 0 * …` and `> 0` only deal with missing series.
    if (operation === 'Mul' && (left.length === 0 || right.length === 0)) return [];
    if ((operation === 'Or' || operation === 'Gtr') && right.length === 0 && !node.getChild('BoolModifier'))
      return left;
  }
  return refuse(
    node.name === 'BinaryExpr' ? operator : node,
    'a part that is not the rate of a counter',
    `Use only sums of rates, as in ${example}. You can add and subtract them.`,
  );
}

function toTerm(node: SyntaxNode, text: string, refuse: Refuse): CounterTerm {
  const selector = text.slice(node.from, node.to);
  const hasName = !selector.startsWith('{') || /[{,]\s*(?:__name__\s*=|"[^"]+"\s*[,}])/.test(selector);
  return hasName ? { selector, sign: 1 } : refuse(node, 'a selector without a metric', "Add the counter's name.");
}
