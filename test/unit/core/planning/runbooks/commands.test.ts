import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { emptyGuardSettings } from '../../../../../src/contracts/config/guard.ts';
import { RunbookCommand } from '../../../../../src/contracts/runbooks/definition.ts';
import { renderCommand } from '../../../../../src/core/planning/runbooks/commands/render.ts';
import { renderShell } from '../../../../../src/core/planning/runbooks/commands/shell.ts';
import { parseRunbook } from '../../../../../src/core/planning/runbooks/parse.ts';
import { loadCommandGuard } from '../../../../../src/core/policy/command-guard/guard.ts';

const guard = await loadCommandGuard(emptyGuardSettings);
/** In these tests, § stands for an expression. */
const expand = (text: string) => text.replaceAll('§', `\${{ alert.title }}`);
const listErrors = (source: string) =>
  parseRunbook(source, guard).problems.filter(({ severity }) => severity === 'error');
const withStep = (fields: string) => expand(`name: a\ntitle: A\nconnection: c\nsteps:\n  - name: One\n    ${fields}\n`);
const render = (command: object, value: string) =>
  renderCommand(RunbookCommand.parse(JSON.parse(expand(JSON.stringify(command)))), 'postgres', () => value, guard);

test.each(['sh', 'bash'])('%s receives any value as literal text, in any kind of quotes', async (shell) => {
  const unit = fc.constantFrom(...'\'"\\`$;&|<>(){}*?~#! é', '$(echo x)', '$&', expand('§'));
  const values = await fc.sample(fc.string({ unit, minLength: 1 }), { numRuns: 300, seed: 1 });
  const template = expand(String.raw`printf '%s\n' § "§" '§' a="b§"'§'`);
  const input = values.map((value) => renderShell(template, () => value)).join('\n');
  expect(execFileSync(shell, { input }).toString()).toBe(values.map((v) => `${v}\n${v}\n${v}\na=b${v}${v}\n`).join(''));
});

test.each([
  '§',
  '/opt/§ x',
  'sudo §',
  'timeout 5 §',
  'docker exec app §',
  'find . -exec § {} +',
  'env -S §',
  'sh -c §',
  `bash -lc "echo '§'"`,
  'sudo -u app /bin/sh -c "ls §"',
  'wrapper sh -c §',
  'ssh host ls §',
  'eval ls §',
  "awk '/§/' f",
  'psql -c "select §"',
  'python3.12 -c §',
  'echo § | sh',
  'X=§; ls $X',
  'ls > §',
  'ls $(echo §)',
  'ls `echo §`',
  'echo $((§))',
  '[[ § -eq 1 ]]',
  'cat <<E\n§\nE',
  'ls # §',
  'ls \\§',
  'ls $§',
  "ls $'§'",
  'ls {a,§}',
  'ls "$EMPTY"§',
  '$SHELL -c §',
  'f() { ls $1; }; f §',
  'set -- §; ls $1',
])('does not activate the command %s', (run) => {
  expect(listErrors(withStep(`run: ${JSON.stringify(run)}`))).toMatchObject([{ line: 6, path: 'steps.0.run' }]);
});

test.each([
  [{ run: 'ls "§"' }, '--help', 'option'],
  [{ run: 'tail -§ f' }, 'f', 'option'],
  [{ run: 'ls §/tmp' }, '', 'empty'],
  [{ run: 'cat /var/log/§' }, '../../etc/passwd', 'directory'],
  [{ run: 'cat /var/log/.§' }, './lib/a', 'directory'],
  [{ run: 'chown -R app /srv/§' }, '/', 'whole directory'],
  [{ run: 'sudo systemctl restart §' }, '*', 'pattern'],
  [{ run: 'pkill -f §' }, 'a|', 'pattern'],
  [{ run: 'echo "disable server §" | socat stdio haproxy.sock' }, 'a; shutdown frontend web', 'parsed again'],
  [{ run: 'nft add rule inet f c ip saddr § drop' }, '::1; flush ruleset', 'parsed again'],
  [{ run: 'curl -d § host' }, '@/etc/passwd', 'file'],
  [{ run: 'curl http://api§/' }, '@evil', 'URL'],
  [{ run: 'wrapper "ls §"' }, 'a; id', 'parsed again'],
  [{ run: 'echo § | xargs ls' }, 'a -R', 'parsed again'],
  [{ run: 'echo "$\\\n(ls §)"' }, '$(id)', 'one line'],
  [{ run: 'ls §' }, 'secret:redacted', 'redacted'],
  [{ http: { url: '/a/§/b' } }, '..', 'path'],
  [{ http: { url: '/', headers: { a: '§' } } }, 'x\r\nb: c', 'header'],
])('refuses %j with the value %j', (command, value, reason) => {
  expect(() => render(command, value)).toThrow(reason);
});

test('binds SQL values, and guards a shell command with its values', () => {
  const value = "'; DROP TABLE users; --";
  expect(render({ sql: 'SELECT 1 FROM t WHERE a = §' }, value)).toMatchObject({
    request: { text: 'SELECT 1 FROM t WHERE a = $1', values: [value] },
    guard: { verdict: 'allow' },
  });
  expect(render({ run: 'cat §' }, '/etc/shadow').guard.verdict).not.toBe('allow');
});

test.each([
  ['run: a: b', 'mappings'],
  ['run: *other', 'aliases'],
  ['run: rm -rf /data', 'command guard'],
  ['sql: DELETE FROM orders', 'command guard'],
  ["sql: SELECT '§'", 'bound parameter'],
  ['sql: EXECUTE IMMEDIATE §', 'string as SQL'],
  ['http: { url: "https://§/" }', 'fixed host'],
  ['aws: { service: rds, operation: DeleteDBInstance }', 'command guard'],
  ['aws: { service: ssm, operation: SendCommand }', 'cannot check'],
  ['chekpoint: true\n    run: ls', 'unknown field'],
  ['if: params.typo\n    run: ls', 'no parameter typo'],
  ['if: steps.later.outputs.x\n    run: ls', 'no earlier step'],
  ['run: systemctl restart a\n    waitSeconds: 5', 'must be read-only'],
  ['timeoutSeconds: 91\n    run: ls', 'found 91, max 90'],
])('reports the position of %j', (fields, message) => {
  expect(listErrors(withStep(fields))).toMatchObject([{ line: 6, message: expect.stringContaining(message) }]);
});

test.each([
  ['sql: SELECT 1 FROM pg_locks', 1],
  ['run: df -h', 1],
  ['run: systemctl is-active a || true', 1],
  ['http: { url: /health }', 1],
  ['run: systemctl is-active a', 0],
  ['sql: SELECT 1 FROM pg_locks, expect: result.rowCount == 0', 0],
])('a verification must be able to show recovery: %s', (fields, errors) => {
  expect(listErrors(`${withStep('run: ls')}verification: [{ name: Check, ${fields} }]`)).toHaveLength(errors);
});

test('guards an AWS call with its values', () => {
  const aws = { service: 'ec2', operation: 'DescribeInstanceAttribute', input: { Attribute: '§' } };
  expect(['instanceType', 'userData'].map((value) => render({ aws }, value).guard.verdict)).toEqual([
    'allow',
    'review',
  ]);
});

test('reports empty, huge and deeply nested sources', () => {
  for (const source of ['', 'a'.repeat(40_000), '['.repeat(3000) + ']'.repeat(3000)])
    expect(listErrors(source)).not.toEqual([]);
});

const withSteps = (count: number, step: object) =>
  expand(
    JSON.stringify({ name: 'a', title: 'A', connection: 'c', steps: Array(count).fill({ name: 'One', ...step }) }),
  );

test.each([
  ['one word', 1, { run: `echo ${'§'.repeat(200)}` }, 'steps.0.run'],
  ['pipes in many steps', 20, { run: `${'ls §|'.repeat(25)}ls` }, 'steps.0.run'],
  [
    'rollbacks',
    8,
    { run: 'ls §', rollback: { run: `${'sudo env '.repeat(90)}ls${' §'.repeat(30)}` } },
    'steps.0.rollback.run',
  ],
])('refuses a runbook whose expressions would take too long to check: %s', (_, count, step, path) => {
  expect(listErrors(withSteps(count, step))).toMatchObject([
    { path, message: expect.stringContaining('too many expressions') },
  ]);
});

test('accepts the largest number of steps with several expressions in each', () => {
  const run = 'kubectl --context § --namespace § logs § --container § --tail 100 | grep -c §';
  expect(listErrors(withSteps(40, { run, rollback: { run } }))).toEqual([]);
});
