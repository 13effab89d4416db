import { expect, test } from 'vitest';
import { parseYaml, parseYamlDocument, parseYamlDocuments } from '../../../../src/shared/common/parse-yaml.ts';
import { createYamlCases } from '../../../support/builders/worst-case-inputs.ts';

const cases = createYamlCases(80_000);

test.each([
  ['aliases of a long list', 'too many values'],
  ['aliases of a short list', 'aliases are expanded'],
  ['aliases of a long text', 'aliases are expanded'],
  ['aliases of aliases', 'aliases are expanded'],
  ['merge keys', 'aliases are expanded'],
  ['nested lists', 'nested too deeply'],
  ['nested keys', 'aliases are expanded'],
])('refuses %s', (name, message) => {
  expect(parseYamlDocument(cases[name] ?? '').document.errors[0]?.message).toContain(message);
});

test('the documents of a file share one limit', () => {
  const document = `a: &a [${'x,'.repeat(100)}]\nb: [${'*a,'.repeat(100)}]\n`;
  expect(parseYamlDocuments(document).documents[0]?.errors).toEqual([]);
  expect(parseYamlDocuments(`---\n${document}`.repeat(10)).documents[0]?.errors[0]?.code).toBe('RESOURCE_EXHAUSTION');
});

test('resolves an alias to the latest anchor, and merges keys', () => {
  const source = 'a: &x {k: 1, l: 2}\nb: {<<: *x, k: 3}\nc: &x [4]\nd: *x\ne: &y text\nf: *y';
  expect(parseYamlDocument(source, { merge: true }).document.toJS()).toMatchObject({
    b: { k: 3, l: 2 },
    d: [4],
    f: 'text',
  });
});

test.each([
  ['a: 1\nb: 2\n"a": 3', 'DUPLICATE_KEY', 3],
  ['a: 1\nb: *a', 'BAD_ALIAS', 2],
  ['a: 1\n---\nb: 2', 'MULTIPLE_DOCS', 2],
])('reports %j with its line', (source, code, line) => {
  const { document, lineCounter } = parseYamlDocument(source);
  expect(document.errors.map((error) => [error.code, lineCounter.linePos(error.pos[0]).line])).toEqual([[code, line]]);
});

test('applies anchors and merge keys, and allows a separator at the end', () => {
  expect(parseYaml('a: &a {x: 1, y: 2}\nb: {<<: *a, y: 3}\n---\n')).toEqual({ a: { x: 1, y: 2 }, b: { x: 1, y: 3 } });
  expect(parseYaml('# Saved on a Mac\ra: 1\r')).toEqual({ a: 1 });
  expect(() => parseYaml('a: &a 1\nb:\n  <<: *a')).toThrow('must be a mapping, or a list of mappings at line 3');
});
