import { expect, test } from 'vitest';
import type { PlanStep } from '../../../src/contracts/remediation/step.ts';
import { buildDeleteStep, buildPatchStep } from '../../../src/core/actions/kubernetes-steps.ts';
import { shortenDiff } from '../../../src/views/decision/short-diff.ts';
import { deployment } from '../../support/builders/actions.ts';

function shorten(lines: string[], ...observed: string[]) {
  const evidence = observed.map((message) => ({ id: 'e1', from: 'logs', message }));
  const { text, isCut } = shortenDiff([{ step: 0, object: 'a', lines }], { steps: [], evidence });
  return { lines: text.split('\n'), isCut };
}

test('the keys that lead to a change become one path', () => {
  const parents = [' spec:', '   template:', '     spec:', '       containers:', '         - name: app'];
  expect(shorten([...parents, '-          image: b', '+          image: a'])).toEqual({
    lines: ['a', ' containers[app]:', '-  image: b', '+  image: a'],
    isCut: false,
  });
});

test('changes of two containers keep the name of each', () => {
  const items = ['   - name: app', '-    image: b', '   - name: proxy', '+    image: c'];
  expect(shorten([' spec:', '  containers:', ...items]).lines).toEqual(['a', ' spec.containers:', ...items]);
});

const unchanged = Array.from({ length: 30 }, (_, index) => `   - --option-${index}`);

test('a long diff keeps the flag before a changed argument, but no part of another item', () => {
  expect(shorten([' args:', ...unchanged, '   - --port', '+  - "80"'])).toEqual({
    lines: ['a', ' args:', '   - --port', '+  - "80"'],
    isCut: false,
  });
  const other = ['   - cidr: 0.0.0.0/0', '     except:', '       - 10.0.0.0/8'];
  expect(shorten([' egress:', ...unchanged, ...other, '+  - port: 53']).lines).toEqual([
    'a',
    ' egress:',
    '+  - port: 53',
  ]);
});

test('a change in a long file keeps the name of the file and its section, even after a blank line', () => {
  const settings = Array.from({ length: 15 }, (_, index) => `     option${index} = 1`);
  const file = ['   db.ini: |', '     [replica]', ...settings, ' ', '     [primary]', ...settings, ' '];
  const change = ['-    host = a', '+    host = b'];
  expect(shorten([' data:', ...file, ...change])).toEqual({
    lines: ['a', ' data:', '   db.ini: |', '     [primary]', ...change],
    isCut: false,
  });
});

test.for([0, 11, 45, 79])('of 80 changed lines, number %i is kept if an error names it', (position) => {
  const changed = Array.from(
    { length: 80 },
    (_, index) => `-  ${index === position ? 'pool_size' : `key${index}`}: invalid`,
  );
  const { lines, isCut } = shorten([' data:', ...changed], 'FATAL: invalid POOL_SIZE');
  expect(lines).toEqual(
    expect.arrayContaining(['a', '-  pool_size: invalid', expect.stringMatching(/^… \d+ more lines$/)]),
  );
  expect([lines.length <= 20, isCut]).toEqual([true, true]);
});

test('a very long line is shortened around what differs, and counts as cut only if that is too long itself', () => {
  const line = (sign: string, middle: string) => `${sign}  json: ${'a'.repeat(900)}${middle}${'z'.repeat(900)}`;
  const { lines, isCut } = shorten([line('-', '"tls":false'), line('+', '"tls":true')]);
  expect(lines).toEqual([
    'a',
    expect.stringMatching(/^- {2}json: a+…a+"tls":falsez+…$/),
    expect.stringContaining('"tls":true'),
  ]);
  expect(isCut).toBe(false);
  expect(shorten([line('-', 'x'), line('+', 'y'.repeat(300))]).isCut).toBe(true);
});

const checksum = { 'example.com/checksum': '0123abcd' };

function setAnnotations(change: { before?: Record<string, string>; after: Record<string, string> }): PlanStep {
  const workload = deployment({ metadata: change.before ? { annotations: change.before } : {} });
  return buildPatchStep(workload, [{ path: '/spec/template/metadata/annotations', ...change }], { source: 'state' });
}

test.each<[string, PlanStep, string]>([
  ['a first checksum', setAnnotations({ after: checksum }), ': a new checksum restarts the pods'],
  ['a checksum beside another annotation', setAnnotations({ after: { ...checksum, mesh: 'off' } }), '\n-the change'],
  ['a checksum in place of annotations', setAnnotations({ before: { mesh: 'on' }, after: checksum }), '\n-the change'],
  ['a deletion', buildDeleteStep(deployment(), { source: 'state' }), ': deleted'],
])('a short diff has words in place of lines only if they tell the whole change: %s', (_, step, expected) => {
  const name = 'deployment/shop/cart';
  const parts = [{ step: 0, object: name, lines: ['-the change'] }];
  expect(shortenDiff(parts, { steps: [step], evidence: [] }).text).toBe(name + expected);
});

test('a smaller screen gets fewer lines, and still the one that the evidence mentions', () => {
  const parts = [{ step: 0, lines: Array.from({ length: 15 }, (_, index) => `+key${index}: 1`) }];
  const plan = { steps: [], evidence: [{ id: 'e1', from: 'logs', message: 'key12 is invalid' }] };
  const { text, isCut } = shortenDiff(parts, plan, 10);
  expect([shortenDiff(parts, plan).isCut, isCut]).toEqual([false, true]);
  expect(text.split('\n').length).toBeLessThanOrEqual(10);
  expect(text).toContain('+key12');
});
