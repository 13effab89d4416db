// @module-tag slow
// A retried workflow step must produce the same result, so the core and its lower layers get time, randomness and I/O from ports.
import { expect, test } from 'vitest';
import { isNode, listFiles, type Node, readText, visitNodes } from '../../support/source-files.ts';

const forbiddenGlobals =
  /^((set|clear)(Timeout|Interval|Immediate)|queueMicrotask|fetch|WebSocket|EventSource|navigator|process|performance|global(This)?|eval|Function|require|crypto|Intl|console)$/;
/** Functions and methods that are random, or depend on the host's locale or time zone. */
const forbiddenMembers =
  /^(random(UUID|Bytes|Int|Fill|FillSync)?|getRandomValues|toLocale\w+|localeCompare|get(FullYear|Month|Date|Day|Hours|Minutes|Seconds|TimezoneOffset)|to(Date|Time)String)$/;

/** Lists the nondeterministic APIs that a file uses. Matches by name, so a variable named `process` is reported too. */
function findNondeterministicApis(path: string, text: string): string[] {
  const names = new Set<string>();
  const typeNodes = new Set<Node>();
  visitNodes(path, text, (node, parent, field = '') => {
    if (parent === undefined) return;
    const isTypePosition =
      parent.type.startsWith('TS') && !(field === 'expression' && parent.type.endsWith('Expression'));
    if (isTypePosition || typeNodes.has(parent)) {
      typeNodes.add(node);
      return;
    }
    if (node.type !== 'Identifier' && node.type !== 'Literal') return;
    const name = String(node.name ?? node.value);
    const isMember = ['property', 'key', 'imported'].includes(field);
    const isForbidden = isMember
      ? forbiddenMembers.test(name)
      : node.type === 'Identifier' &&
        (forbiddenGlobals.test(name) || (name === 'Date' && !isDeterministicDate(parent)));
    if (isForbidden) names.add(name);
  });
  return [...names];
}

/** Whether the expression is `new Date(instant)`, `Date.parse`, `Date.UTC` or `instanceof Date`. */
function isDeterministicDate(expression: Node): boolean {
  if (expression.type === 'NewExpression') return (expression.arguments as Node[]).length === 1;
  if (isNode(expression.property)) return ['parse', 'UTC'].includes(String(expression.property.name));
  return expression.operator === 'instanceof';
}

/** They name the locale and, for a time, the time zone, so they do not depend on the host's. */
const explicitLookups = [
  'src/contracts/common/time-zone.ts: Intl',
  'src/core/knowledge/formats/pages/pdf/drawing.ts: Intl',
  'src/core/knowledge/ticket-times.ts: Intl',
  'src/shared/configuration/parse.ts: localeCompare',
  'src/views/common/time-zone.ts: Intl',
];

test('the core and its lower layers use no clock, randomness, locale or I/O', () => {
  const files = listFiles('src/{text,contracts,shared,views,core}/**/*.ts');
  expect(files).toContain('src/core/platform/ports/ports.ts');
  expect(
    files.flatMap((path) => findNondeterministicApis(path, readText(path)).map((name) => `${path}: ${name}`)),
  ).toEqual(explicitLookups);
});

test.each([
  ['Date.now();', 'Date'],
  ['new Date();', 'Date'],
  ['new Date(2026, 1, 1);', 'Date'],
  ['(Date as any).now();', 'Date'],
  ['date.getHours();', 'getHours'],
  ["Math['random']();", 'random'],
  ['const { random } = Math;', 'random'],
  ["import { randomBytes as bytes } from 'node:crypto';", 'randomBytes'],
  ['a.localeCompare(b);', 'localeCompare'],
  ['setTimeout(run, 5);', 'setTimeout'],
  ['await fetch(url);', 'fetch'],
  ['const context = { process };', 'process'],
])('rejects %s', (text, name) => {
  expect(findNondeterministicApis('a.ts', text)).toEqual([name]);
});

test.each([
  'new Date(now); Date.parse(now); value instanceof Date;',
  'type Fetch = typeof fetch; let date: Date;',
  "const value = { process: 'fetch' }; value.process; // Math.random()",
])('allows %s', (text) => {
  expect(findNondeterministicApis('a.ts', text)).toEqual([]);
});
