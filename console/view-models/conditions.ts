// Converts between the rows of the condition form and CEL.

import { Severity } from '../../src/contracts/alerts/alert.ts';
import { Risk } from '../../src/contracts/remediation/plan.ts';
import { recommendedActions } from '../../src/views/diagnosis/recommended-actions.ts';
import { quoteCelString as quote } from '../../src/views/notes/notes.ts';

/** One row of the form. `field` is a label, and `value` can be a comma-separated list. */
export interface Clause {
  field: string;
  operator: string;
  value: string;
}

type Operators = Record<string, (path: string, value: string) => string>;

/** Stands for a missing value. It is not valid CEL, so an unfinished row cannot widen a rule. */
export const missingValue = '…';

const splitValues = (value: string) => value.split(',').flatMap((item) => item.trim() || []);
const toList = (value: string) => `[${splitValues(value).map(quote).join(', ')}]`;
const toNumber = (value: string, max: number) =>
  /^\d+(\.\d+)?$/.test(value) && Number(value) <= max ? value : missingValue;

const text: Operators = {
  is: (path, value) => (value.includes(',') ? `${path} in ${toList(value)}` : `${path} == ${quote(value)}`),
  'is not': (path, value) => (value.includes(',') ? `!(${path} in ${toList(value)})` : `${path} != ${quote(value)}`),
  'starts with': (path, value) => {
    const tests = splitValues(value).map((prefix) => `${path}.startsWith(${quote(prefix)})`);
    return tests.length > 1 ? `(${tests.join(' || ')})` : tests.join();
  },
};
const upTo = (max: number): Operators => ({
  'is at most': (path, value) => `${path} <= ${toNumber(value, max)}`,
  'is at least': (path, value) => `${path} >= ${toNumber(value, max)}`,
});
const number = upTo(Number.POSITIVE_INFINITY);
const flag: Operators = { is: (path, value) => (value === 'yes' ? path : value === 'no' ? `!${path}` : missingValue) };

/** The fields that the form offers, by label, with the values that it suggests. */
export const conditionFields: Record<string, { path: string; operators: Operators; values?: readonly string[] }> = {
  Risk: { path: 'plan.risk', operators: text, values: Risk.options },
  Action: { path: 'plan.action', operators: text, values: Object.keys(recommendedActions) },
  Namespace: { path: 'target.namespace', operators: text },
  Resource: { path: 'target.name', operators: text },
  Cluster: { path: 'target.cluster', operators: text },
  Severity: { path: 'incident.severity', operators: text, values: Severity.options },
  Cause: { path: 'plan.cause', operators: text },
  Confidence: { path: 'plan.confidence', operators: upTo(1), values: ['0.7', '0.8', '0.9'] },
  Workloads: { path: 'plan.workloads', operators: number },
  Pods: { path: 'plan.replicas', operators: number },
  Irreversible: { path: 'plan.irreversible', operators: flag, values: ['yes', 'no'] },
};

function formatClause({ field, operator, value }: Clause): string {
  const { path = '', operators = {} } = conditionFields[field] ?? {};
  return (splitValues(value).length > 0 && operators[operator]?.(path, value.trim())) || missingValue;
}

/** Joins rows with "and" into a CEL expression. */
export const toExpression = (clauses: readonly Clause[]): string => clauses.map(formatClause).join(' && ');

/** Returns the rows that generate exactly this expression, so that the form never changes a meaning. Otherwise undefined. */
export function toClauses(expression: string): Clause[] | undefined {
  const clauses = (expression ? expression.split(' && ') : []).map((part) => {
    const strings = [...part.matchAll(/'([^']*)'/g)].map(([, item]) => item);
    const values = [strings.join(', '), part.split(' ')[2] ?? '', 'yes', 'no'];
    return Object.entries(conditionFields)
      .flatMap(([field, { operators }]) => Object.keys(operators).map((operator) => ({ field, operator })))
      .flatMap((clause) => values.map((value) => ({ ...clause, value })))
      .find((clause) => formatClause(clause) === part);
  });
  return clauses.every((clause) => clause !== undefined) ? clauses : undefined;
}

/** Describes a condition in words, or returns its CEL if it does not fit the form. */
export function describeCondition(expression = ''): string {
  const parts = toClauses(expression)?.map(({ field, operator, value }) => {
    return `${field} ${operator} ${value.replaceAll(', ', ' or ')}`;
  });
  return (parts?.join(' and ') ?? expression) || 'All plans';
}
