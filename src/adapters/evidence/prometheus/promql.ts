import { parser } from '@prometheus-io/lezer-promql';
import { type AlertRule, type Measure, Threshold } from '../../../contracts/alerts/query.ts';
import { measuresWork } from '../../../shared/alerts/work-metrics.ts';

/** A node of the syntax tree, without comments. */
interface Node {
  name: string;
  text: string;
  children: Node[];
}
type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];
type Operator = Threshold['operator'];

const maxLength = 6000;
const maxMeasures = 4;
/** Most recording rules aggregate five minutes. */
const recordedWindowSeconds = 300;
const unitSeconds: Record<string, number> = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86_400, w: 604_800, y: 31_536_000 };
/** The functions of a range whose value does not depend on its length, and those whose value grows with it. */
const rangeFunctions = {
  level: ['rate', 'irate', 'avg_over_time', 'min_over_time', 'max_over_time', 'quantile_over_time'],
  sum: ['increase', 'sum_over_time', 'count_over_time', 'changes'],
};
const mirrored: Record<Operator, Operator> = { '>': '<', '>=': '<=', '<': '>', '<=': '>=', '==': '==', '!=': '!=' };
const arithmetic: Record<string, (a: number, b: number) => number> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '^': (a, b) => a ** b,
};

/**
 * Finds what an alerting expression measures. The expression itself returns nothing both without a violation and
 * without data, so it cannot show a recovery.
 *
 * @returns Undefined if the text is not PromQL, is too long, or alerts on the mere existence of a series.
 */
export function analyzeExpression(
  text: string,
): Pick<AlertRule, 'measures' | 'windowSeconds' | 'isWork' | 'isObjectStatus'> | undefined {
  const root = parse(text);
  if (root === undefined) return undefined;
  const found = listMeasured(root).slice(0, maxMeasures);
  if (found.some(({ node }) => node === unwrap(root))) return undefined;
  const names = found.flatMap(({ node }) => listMetricNames(node));
  return {
    measures: found.map(({ measure }) => measure),
    windowSeconds: Math.max(...found.map(({ node }) => getWindow(node))),
    ...(measuresWork(names.map((name) => ({ name }))) && { isWork: true }),
    ...(names.length > 0 && names.every((name) => name.startsWith('kube_')) && { isObjectStatus: true }),
  };
}

/** Returns how much earlier data a query reads for one sample, or undefined if it cannot be parsed. */
export function findWindowSeconds(text: string): number | undefined {
  const root = parse(text);
  return root && getWindow(root);
}

/** Rewrites a query to read at most `seconds` for each sample, wherever its values can keep their scale. */
export function shortenWindows(text: string, seconds: number): string {
  const root = parse(text);
  const windows = (root ? listNodes(root) : []).filter(({ name }) => name === 'MatrixSelector').map(getWindow);
  // A query with different windows may compare them.
  return root && new Set(windows).size === 1 ? shortenNode(root, seconds) : text;
}

function shortenNode(node: Node, seconds: number): string {
  const name = findChild(node, 'FunctionIdentifier')?.text ?? '';
  const range = findChild(node, 'FunctionCallBody')?.children.find((child) => child.name === 'MatrixSelector');
  const isSum = rangeFunctions.sum.includes(name);
  const window = range && (isSum || rangeFunctions.level.includes(name)) ? getWindow(range) : 0;
  const selector = range?.children[0];
  if (range && selector && window > seconds && getWindow(selector) === 0) {
    const call = node.text.replace(range.text, () => `${selector.text}[${seconds}s]`);
    return isSum ? `(${call} * ${window} / ${seconds})` : call;
  }
  let [text, position] = ['', 0];
  for (const child of node.children) {
    const start = node.text.indexOf(child.text, position);
    text += node.text.slice(position, start) + shortenNode(child, seconds);
    position = start + child.text.length;
  }
  return text + node.text.slice(position);
}

function parse(text: string): Node | undefined {
  const convert = (node: SyntaxNode): Node => {
    const children: Node[] = [];
    for (let child = node.firstChild; child !== null; child = child.nextSibling)
      if (child.name !== 'LineComment') children.push(convert(child));
    return { name: node.name, text: text.slice(node.from, node.to), children };
  };
  try {
    return text.length > maxLength
      ? undefined
      : convert(parser.configure({ strict: true }).parse(text).topNode).children[0];
  } catch {
    return undefined;
  }
}

const unwrap = (node: Node): Node => (node.name === 'ParenExpr' && node.children[0] ? unwrap(node.children[0]) : node);
const listNodes = (node: Node): Node[] => [node, ...node.children.flatMap(listNodes)];
const findChild = ({ children }: Node, name: string) => children.find((child) => child.name === name);

function splitBinary(node: Node) {
  const [left, operator] = node.children;
  const right = node.children.at(-1);
  if (node.name !== 'BinaryExpr' || !left || !operator || !right) return undefined;
  // With `bool`, a comparison returns 0 or 1 and filters nothing.
  const comparison = findChild(node, 'BoolModifier')
    ? undefined
    : Threshold.shape.operator.safeParse(operator.text).data;
  const matching = findChild(node, 'MatchingModifierClause')?.text;
  return { left, right, operator: operator.text.toLowerCase(), comparison, matching };
}

interface Measured {
  node: Node;
  measure: Measure;
}

function listMeasured(expression: Node): Measured[] {
  const node = unwrap(expression);
  const binary = splitBinary(node);
  if (binary?.operator === 'or') return [...listMeasured(binary.left), ...listMeasured(binary.right)];
  if (binary?.operator === 'unless') return listMeasured(binary.left);
  if (binary?.operator === 'and') return selectOperand(binary.left, listMeasured(binary.right));
  if (binary?.comparison === undefined) return findInner(node) ?? [{ node, measure: { query: node.text } }];
  const { left, right, comparison, matching = '' } = binary;
  const [leftValue, rightValue] = [evaluate(left), evaluate(right)];
  if (rightValue !== undefined) return compare(left, { operator: comparison, value: rightValue });
  if (leftValue !== undefined) return compare(right, { operator: mirrored[comparison], value: leftValue });
  const query = `(${left.text}) -${matching && ` ${matching}`} (${right.text})`;
  const measure = { query, threshold: { operator: comparison, value: 0 } };
  return findInner(left) ?? [{ node: { ...node, text: query }, measure }];
}

/** The other operand of `and` is a precondition, such as enough traffic or a time of day. */
function selectOperand(leftOperand: Node, right: Measured[]): Measured[] {
  const left = listMeasured(leftOperand);
  const [[a], [b]] = [left, right];
  if (a === undefined || b?.measure.threshold === undefined || listMetricNames(b.node).length === 0) return left;
  if (a.node === unwrap(leftOperand) || listMetricNames(leftOperand).length === 0) return right;
  // A burn rate has one threshold for two windows, and ends with the shorter one.
  const isSameValue = a.measure.threshold?.value === b.measure.threshold.value && b.measure.threshold.value !== 0;
  return isSameValue && getWindow(b.node) < getWindow(a.node) ? right : left;
}

function compare(operand: Node, threshold: Threshold): Measured[] {
  const node = unwrap(operand);
  // The threshold of `count(up == 0) > 2` is not one for `up`, and neither is the inner one alone.
  const inner = findInner(node)?.map((item) => ({ ...item, measure: { query: item.measure.query } }));
  return inner ?? [{ node, measure: { query: fillRatios(node), threshold } }];
}

/** Looks into an expression that has series only in a violation: `absent`, or an aggregation or join of a filter. */
function findInner(expression: Node): Measured[] | undefined {
  const node = unwrap(expression);
  const binary = splitBinary(node);
  if (binary?.comparison !== undefined) return listMeasured(node);
  if (binary?.operator === 'or') return undefined;
  if (binary !== undefined) return findInner(evaluate(binary.left) === undefined ? binary.left : binary.right);
  const argument = findChild(node, 'FunctionCallBody')?.children.at(-1);
  if (argument === undefined) return undefined;
  if (node.name === 'AggregateExpr') return findInner(argument);
  const name = findChild(node, 'FunctionIdentifier')?.text;
  if (name !== 'absent' && name !== 'absent_over_time') return undefined;
  const query = name === 'absent' ? argument.text : `last_over_time(${argument.text})`;
  // The return of the series shows at once, whatever the range.
  return [{ node: { name: 'Absent', text: query, children: [] }, measure: { query } }];
}

/** A new process has no series for errors until its first one. Their share is 0 as long as it counts other requests. */
function fillRatios(node: Node): string {
  const ratio = listNodes(node).find((item) => {
    const { left, right, operator, matching } = splitBinary(item) ?? {};
    if (operator !== '/' || !left || !right || matching !== undefined) return false;
    const names = [listMetricNames(left), listMetricNames(right)];
    return names.every((list) => list.length === 1 && list[0] !== '') && new Set(names.flat()).size === 1;
  });
  const total = ratio?.children.at(-1)?.text;
  return ratio ? node.text.replace(ratio.text, () => `(${ratio.text} or 0 * (${total} > 0))`) : node.text;
}

/** Returns the value of an expression of numbers only. */
function evaluate(expression: Node): number | undefined {
  const node = unwrap(expression);
  const binary = splitBinary(node);
  const operand = node.children.at(-1);
  let value = Number.NaN;
  if (node.name === 'NumberDurationLiteral') value = parseNumber(node.text);
  else if (node.name === 'UnaryExpr' && operand)
    value = (evaluate(operand) ?? value) * (node.text.startsWith('-') ? -1 : 1);
  else if (binary)
    value = arithmetic[binary.operator]?.(evaluate(binary.left) ?? value, evaluate(binary.right) ?? value) ?? value;
  return Number.isFinite(value) ? value : undefined;
}

/** Parses a number, or a duration such as `1h30m` as seconds. */
function parseNumber(text: string): number {
  const parts = [...text.matchAll(/(\d+)(ms|[smhdwy])/g)];
  if (parts.length === 0 || !Number.isNaN(Number(text))) return Number(text.replaceAll('_', ''));
  const seconds = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitSeconds[unit] ?? 0), 0);
  return text.startsWith('-') ? -seconds : seconds;
}

const listMetricNames = (node: Node): string[] =>
  listNodes(node)
    .filter(({ name }) => name === 'VectorSelector')
    .map((selector) => findMetricName(selector) ?? '');

/** A selector has its metric's name before the braces or, since Prometheus 3, in quotes anywhere between them. */
function findMetricName(selector: Node): string | undefined {
  const unquote = (node: Node | undefined) => node?.text.replace(/^["'`]|["'`]$/g, '');
  const stated = (findChild(selector, 'LabelMatchers')?.children ?? []).flatMap((item) => {
    if (item.name === 'QuotedLabelName') return item;
    const [label, operator, value] = item.children;
    return unquote(label) === '__name__' && operator?.text.startsWith('=') && value ? value : [];
  });
  return findChild(selector, 'Identifier')?.text ?? unquote(stated[0]);
}

/** The ranges of nested subqueries add up. A recording rule's name often ends with its range, such as `:rate5m`. */
function getWindow(node: Node): number {
  if (node.name === 'VectorSelector') {
    const name = findMetricName(node) ?? '';
    if (!name.includes(':')) return 0;
    return parseNumber(/\d+[smhd](?![a-z])/.exec(name.slice(name.lastIndexOf(':')))?.[0] ?? `${recordedWindowSeconds}`);
  }
  const isRange = node.name === 'MatrixSelector' || node.name === 'SubqueryExpr';
  const own = isRange ? parseNumber(findChild(node, 'DurationExpr')?.text ?? '') || 0 : 0;
  return own + Math.max(0, ...node.children.map(getWindow));
}
