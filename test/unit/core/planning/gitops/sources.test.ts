import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import { renderFileDiff } from '../../../../../src/core/planning/gitops/sources/edit.ts';
import { setYamlValue } from '../../../../../src/core/planning/gitops/sources/yaml.ts';
import { withField } from '../../../../../src/core/planning/source-changes.ts';
import { editFiles } from '../../../../support/builders/gitops-files.ts';

describe('YAML edits', () => {
  test.each<[string, string, Json | undefined, string]>([
    ["a:   'x'  # why\n\nb: [ 1,2 ]\n", 'a', 'z', "a:   'z'  # why\n\nb: [ 1,2 ]\n"],
    ['a: x\r\nb: 1\r\n', 'c', 'no', 'a: x\r\nb: 1\r\nc: "no"\r\n'],
    ['a:\n    b: 1 # one\n# next\nd: 2', 'a.c', 2, 'a:\n    b: 1 # one\n    c: 2\n# next\nd: 2'],
    ['a: {}\n  # b: 1\nc: 1\n', 'a.b', 2, 'a:\n  b: 2\n  # b: 1\nc: 1\n'],
    ['a:\n- b: 1\n  c: 2\n', 'a.0.b', undefined, 'a:\n- c: 2\n'],
    ['a:\nb: 1\n', 'a.c', 1, 'a:\n  c: 1\nb: 1\n'],
    ['{"a": {"b": "x"}}', 'a.c', 'z', '{"a": {"b":"x","c":"z"}}'],
    ['a: &x {b: 1}\nc: *x\n', 'c.b', 2, 'a: &x {b: 1}\nc:\n  b: 2\n'],
    ['a: &x {b: 1}\nc: *x\nd: 3\n', 'a.b', 2, 'a: &x {b: 2}\nc:\n  b: 1\nd: 3\n'],
    ['a: &x 1 # one\nc: [*x]\n', 'a', 2, 'a: &x 2 # one\nc: [ 1 ]\n'],
    ['n: &n a\n*n :\n  b: 1\n', 'a.b', 2, 'n: &n a\n*n :\n  b: 2\n'],
  ])('keeps the rest of %j', (text, path, value, expected) => {
    expect(setYamlValue(text, 0, path.split('.'), value)).toBe(expected);
  });

  test('sets any value in any layout', async () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const leaf = fc.constantFrom<Json>(-1, true, null, '', '1.10', 'a: b', '# c', 'x\ny\n', 'x, y', '- z');
    const nest = (inner: fc.Arbitrary<Json>) => fc.dictionary(key, fc.oneof(inner, leaf), { noNullPrototype: true });
    const style = fc.record({
      indent: fc.constantFrom(2, 4),
      indentSeq: fc.boolean(),
      collectionStyle: fc.constantFrom('any', 'flow'),
    });
    const values = fc.oneof(leaf, nest(leaf), fc.array(leaf, { maxLength: 2 }));
    const property = fc.property(
      nest(nest(values)),
      fc.array(key, { minLength: 1, maxLength: 2 }),
      values,
      style,
      (root, path, value, options) => {
        expect(parse(setYamlValue(stringify(root, options), 0, path, value))).toEqual(withField(root, path, value));
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });
});

const path = [
  'spec',
  'template',
  'spec',
  'containers',
  { key: 'name', value: 'app', index: 0 },
  'resources',
  'limits',
  'memory',
];
const edit = {
  object: { kind: 'Deployment', namespace: 'shop', name: 'shop-cart' },
  directory: '',
  changes: [{ path, before: '64Mi', after: '1Gi' }],
};
const manifest = stringify(
  withField({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'shop-cart' } }, path, '64Mi'),
);
const resources = { resources: { limits: { memory: '64Mi' } } };
const chart = (values: object, ...limits: string[]) => ({
  'Chart.yaml': '',
  'values.yaml': stringify(values, { aliasDuplicateObjects: false }),
  'templates/all.yaml': limits.map((limit) => manifest.replace('64Mi', limit)).join('---\n'),
});

test.each<[Record<string, string>, RegExp]>([
  [{ 'a.yaml': manifest, 'b.yaml': manifest }, /both a.yaml and b.yaml/],
  [{ 'a.yaml': manifest.replace('metadata:', 'metadata:\n  namespace: other') }, /no manifest/],
  [{ 'a.yaml': manifest.replace('64Mi', '96Mi') }, /differs between Git and the cluster/],
  [{ 'a.yaml': manifest.replace('name: app', 'name: other') }, /does not come from/],
  [{ 'a.yaml': `${manifest}sops: {}` }, /SOPS/],
  [{ 'kustomization.yaml': 'resources: [.]' }, /include each other/],
  [{ 'kustomization.yaml': 'resources: [../other]' }, /outside the repository/],
])('does not guess in case %#', async (files, reason) => {
  await expect(editFiles(files, edit)).rejects.toThrow(reason);
});

test.each([
  [chart({ ...resources, worker: resources, cart: resources }), 'cart.resources.limits.memory'],
  [chart({ cache: '64Mi', size: '64Mi' }, '{{ .Values.size | quote }}'), 'size'],
])('finds the Helm value in case %#', async (files, name) => {
  const edited = await editFiles(files, edit);
  expect(parse(edited['values.yaml'] ?? '')).toEqual(withField(parse(files['values.yaml']), name.split('.'), '1Gi'));
});

describe('text that is written out in a chart', () => {
  const settings = '[a]\non = true\n[b]\non = true\nsize = 1\n';
  const block = (text: string) =>
    `kind: Deployment\nname: {{ .Release.Name }}\ntext: |\n${text.replace(/^(?=.)/gm, '  ')}`;
  const editChart = (files: object, before: Json, after: Json) =>
    editFiles({ 'Chart.yaml': '', ...files }, { ...edit, changes: [{ path: ['spec', 'text'], before, after }] });

  test.each([
    settings.replace('size = 1', 'size = 2'),
    settings.replace('true\nsize', 'false\nsize'),
    settings.replace('size = 1\n', ''),
    `top = 1\n${settings}  more = 2\n`,
  ])('becomes %j in a template, or in a file that one includes', async (after) => {
    expect(await editChart({ 'templates/a.yaml': block(settings) }, settings, after)).toEqual({
      'templates/a.yaml': block(after),
    });
    const files = { 'templates/a.yaml': '{{ (.Files.Glob "conf/*").AsConfig }}', 'conf/a.ini': settings };
    expect(await editChart(files, settings, after)).toEqual({ 'conf/a.ini': after });
  });

  test.each([
    ['args:\n  - "on"\n  - ~a:*\n', 'args:\n  - "on"\n  - "~b:*"\n'],
    ['args: ["on", "~a:*"]\n', 'args: ["on", "~b:*"]\n'],
  ])('is edited in the list %j', async (text, expected) => {
    expect(await editChart({ 'templates/a.yaml': text }, ['on', '~a:*'], ['on', '~b:*'])).toEqual({
      'templates/a.yaml': expected,
    });
  });

  test('gains a field in the object that it belongs to, and keeps its actions', async () => {
    const define = (name: string) =>
      `{{- if .Values.on }}\n#{{ .Chart.Name }}\nkind: Deployment\nmetadata:\n  name: ${name}\nspec:\n  a: {{ .Values.a }}\n{{- end }}\n`;
    const template = `${define('other')}---\n${define('shop-cart')}`;
    const add = (after: Json) =>
      editFiles(
        { 'Chart.yaml': '', 'templates/a.yaml': template },
        { ...edit, changes: [{ path: ['spec', 'extra'], after }] },
      );
    expect(await add({ b: 1 })).toEqual({
      'templates/a.yaml': template.replace(/\{\{- end \}\}\n$/, '  extra:\n    b: 1\n$&'),
    });
    await expect(add('{{ now }}')).rejects.toThrow(/no Helm value/);
  });

  test.each([
    ['stands twice', block(settings).repeat(2), 'size = 2'],
    ['would become an action', block(settings), 'size = {{ lookup "v1" "Secret" "" "" }}'],
    ['is in an action', 'text: {{ print "size = 1" }}', 'size = 2'],
  ])('is left alone if it %s', async (_, text, line) => {
    const edited = editChart({ 'templates/a.yaml': text }, settings, settings.replace('size = 1', line));
    await expect(edited).rejects.toThrow(/no Helm value/);
  });
});

test('does not edit a Helm value that is overridden outside the files', async () => {
  await expect(editFiles(chart(resources), { ...edit, overriddenValues: ['resources'] })).rejects.toThrow(/overridden/);
});

test('the diff hides secrets in the surrounding lines', () => {
  const before =
    'env:\n- {value: hunter2a, name: DB_PASSWORD}\nadminPassword: hunter2b\nmemory: 64Mi\npatch: |\n  - name: PASSWORD\n    value: hunter2c\n';
  const diff = renderFileDiff({ path: 'a.yaml', before, after: before.replace('64Mi', '1Gi') });
  expect(diff).toContain('+memory: 1Gi');
  expect(diff).not.toContain('hunter2');
});

test.each([
  ['pool.ini', 'size = 5\ntls = require\n', 'size = 5\n', 'conf/pool.ini', 'size = 5\n'],
  ['MODE', 'fast', 'safe', 'kustomization.yaml', expect.stringContaining('MODE=safe')],
])('edits the key %s of a generated ConfigMap', async (key, before, after, file, text) => {
  const files = {
    'kustomization.yaml': 'configMapGenerator: [{name: pool, files: [conf/pool.ini], literals: [MODE=fast]}]',
    'conf/pool.ini': 'size = 5\ntls = require\n',
  };
  const object = { kind: 'ConfigMap', namespace: 'shop', name: 'pool-5f7k2m9b8c' };
  expect(await editFiles(files, { ...edit, object, changes: [{ path: ['data', key], before, after }] })).toEqual({
    [file]: text,
  });
});
