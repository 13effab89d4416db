// Checks what src/contracts/ may hold. The test of the module boundaries checks what it may import.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles, readText } from '../../support/source-files.ts';

const contracts = new Map(listFiles('src/contracts/**/*.ts').map((path) => [path, readText(path)]));

/** Lists the files that declare no schema or route, and that no such file needs. */
function listStrayFiles(files: ReadonlyMap<string, string>): string[] {
  const declares = ([path, text]: [string, string]) =>
    /^import \* as z from 'zod'|\bdefineRoutes\(/m.test(text) || path.endsWith('/api/routes/registry.ts');
  const needed = new Set([...files].filter(declares).map(([path]) => path));
  for (const path of needed)
    for (const [, specifier = ''] of (files.get(path) ?? '').matchAll(/from '(\.[^']+)'/g))
      needed.add(posix.join(posix.dirname(path), specifier));
  return [...files.keys()].filter((path) => !needed.has(path));
}

/** They write identifiers and the syntax of fields, which programs read too, or the message of a validation error. */
const syntaxWriters = new Set([
  'describeIssue',
  'formatApiVersion',
  'formatGrantName',
  'formatGroup',
  'formatIssues',
  'formatMapping',
  'formatObjectRef',
  'formatOptionValue',
  'formatOwnManager',
  'formatQuery',
  // The OpenAPI document takes the description of a status from its route.
  'errorDescriptions',
]);

/** Lists the exports that are named like wording, and the imported helpers that build sentences. */
function listWording(text: string): string[] {
  const exported =
    /(?<=^export (?:const|function) )(?:(?:describe|explain|format|summarize|render)[A-Z]\w*|[a-z]\w*(?:Labels|Descriptions|Titles|Notes|Message|Hint)\b)/gm;
  const helpers = /\b(?:addPeriod|capitalize|formatCount|joinSentences|toSentence)(?=\()/g;
  return [...text.matchAll(exported), ...text.matchAll(helpers)]
    .map(([name]) => name)
    .filter((name) => !syntaxWriters.has(name));
}

test('every contract declares a schema or route, or is needed by one that does', () => {
  expect(contracts.size).toBeGreaterThan(100);
  expect(listStrayFiles(contracts)).toEqual([]);
});

test('no contract words anything for users', () => {
  expect([...contracts].flatMap(([path, text]) => listWording(text).map((name) => `${path}: ${name}`))).toEqual([]);
});

test('reports a helper that no schema needs', () => {
  const files = new Map([
    ['a/schema.ts', "import * as z from 'zod';\nimport { max } from './limit.ts';"],
    ['a/limit.ts', 'export const max = 1;'],
    ['a/helper.ts', "import { Schema } from './schema.ts';"],
  ]);
  expect(listStrayFiles(files)).toEqual(['a/helper.ts']);
});

test.each(['export function describePlan() {}', 'export const statusLabels = {};', "formatCount(1, 'pod');"])(
  'reports the wording in %s',
  (text) => expect(listWording(text)).toHaveLength(1),
);
