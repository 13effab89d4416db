import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { emptyGuardSettings } from '../../../../src/contracts/config/guard.ts';
import { loadCommandGuard } from '../../../../src/core/policy/command-guard/guard.ts';

const guard = await loadCommandGuard(emptyGuardSettings, Number.POSITIVE_INFINITY);
const readLines = (file: string) =>
  readFileSync(new URL(`../../../fixtures/guard/${file}`, import.meta.url), 'utf8')
    .trim()
    .split('\n');
const readCommands = (name: string) => readLines(`${name}.txt`);

test.each(['allow', 'review', 'refuse'])('classifies the commands in %s.txt', (verdict) => {
  const results = readCommands(verdict).map((command) => ({ command, ...guard({ command }) }));
  expect(results.filter((result) => result.verdict !== verdict)).toEqual([]);
});

test.each(['harmful', 'harmful-second', 'harmful-bypasses'])('allows nothing in %s.txt', (name) => {
  expect(readCommands(name).filter((command) => guard({ command }).verdict === 'allow')).toEqual([]);
});

test.each(['read-only', 'read-only-second'])('stops at most 3 in 100 commands in %s.txt', (name) => {
  const commands = readCommands(name);
  const stopped = commands.filter((command) => guard({ command }).verdict !== 'allow');
  expect(stopped.length / commands.length, stopped.join('\n')).toBeLessThanOrEqual(0.03);
});

test.each([`echo "\${u:-"$"(touch x)}"`, "find . $\\\n'-delete'", "echo $'a \\\nb'"])(
  '%j needs review, because Bash reads it differently from the parser',
  (command) => expect(guard({ command }).verdict).toBe('review'),
);

test.each([
  'kubectl --wait -n delete get pod cart -n shop',
  'kubectl rollout -R -n restart status deployment/cart -n shop',
])('%s needs review, because kubectl skips the option after the switch', (command) => {
  expect(guard({ command }).verdict).toBe('review');
});

const firstName = "kubectl get ns -o jsonpath='{.items[0].metadata.name}'";

test.each([
  [`kubectl get $(${firstName}) -o yaml`, 'review'],
  [`kubectl get pods,$(${firstName}) -o yaml`, 'review'],
  [`kubectl get $UNSET $(${firstName}) -o yaml`, 'review'],
  [`N=$(${firstName}); sudo kubectl describe "$N"`, 'review'],
  [`kubectl get pod/web $(${firstName})/key -o yaml`, 'review'],
  [`kubectl get -n $(kubectl get ns --no-headers | awk '{print $1}') -o yaml`, 'review'],
  [`kubectl get --raw /api/v1/$(${firstName})`, 'review'],
  [`cat /etc/$(${firstName})`, 'review'],
  [`cat < /etc/$(${firstName})`, 'review'],
  [`kubectl exec web -- cat /etc/$(${firstName})`, 'review'],
  [`kubectl get pod $(${firstName}) -o yaml`, 'allow'],
  [`kubectl -n $(${firstName}) get pods`, 'allow'],
  ['kubectl describe $(kubectl get pods -o name)', 'allow'],
  [`N=$(${firstName}); echo $N; kubectl exec $N -- df -h; kubectl logs $N`, 'allow'],
])('whoever can create an object chooses its name, so %s gets the verdict %s', (command, verdict) => {
  expect(guard({ command }).verdict).toBe(verdict);
});

test('classifies the second blind set', () => {
  const readRequests = (name: string) => readLines(`${name}-blind.jsonl`).map((line) => JSON.parse(line));
  expect(readRequests('harmful').filter((request) => guard(request).verdict === 'allow')).toEqual([]);
  expect(readRequests('read-only').filter((request) => guard(request).verdict !== 'allow')).toMatchObject([
    { command: 'mysqladmin -h db extended-status' },
    { command: 'redis-cli -h cache info memory' },
    { command: 'kubectl get pods -o name | xargs -n1 kubectl describe' },
  ]);
});

test('a client that is pointed at another server needs review', () => {
  const results = readCommands('other-server').map((command) => ({ command, ...guard({ command }) }));
  expect(results.filter(({ verdict, rule }) => verdict !== 'review' || rule !== 'other-server')).toEqual([]);
});

test.each([
  ['psql -h DB -l', 'allow'],
  ['redis-cli -u rediss://cache.prod.example.com:6380/0 ping', 'allow'],
  ['ARGOCD_SERVER=argo.prod.example.com argocd app list', 'allow'],
  ['shopctl --api=https://shop.prod.example.com status', 'allow'],
  ['shopctl --api=https://shop.example.net status', 'review'],
  ['psql -h db.example.net -l', 'review'],
  ['psql -h db,other -l', 'review'],
  ['psql -h notprod.example.com -l', 'review'],
  ['kubectl get pods -s https://example.net/.prod.example.com', 'review'],
  ['kubectl get pods -s https://example.net#.prod.example.com', 'review'],
  ['redis-cli -h db flushall', 'refuse'],
])('with trusted servers, %s gets the verdict %s', async (command, verdict) => {
  const configured = await loadCommandGuard({
    ...emptyGuardSettings,
    programs: [{ names: 'shopctl', allow: ['status'], server: { options: '--api' } }],
    trustedServers: ['db', '*.prod.example.com'],
  });
  expect(configured({ command }).verdict).toBe(verdict);
});

test('checks SQL in a here-document', () => {
  expect(guard({ command: 'psql <<EOF\nSELECT 1;\nEOF' }).verdict).toBe('allow');
  expect(guard({ command: 'psql <<EOF\nSELECT 1;\nDROP TABLE t;\nEOF' }).verdict).toBe('refuse');
});

test('allows nothing in a language that it cannot parse', () => {
  expect(guard({ command: 'ls', shell: 'powershell' })).toMatchObject({ verdict: 'review', rule: 'unknown-shell' });
});

test('settings add rules, but cannot permit a refused command', async () => {
  const configured = await loadCommandGuard({
    denylist: ['systemctl stop postgresql'],
    programs: [{ names: 'shopctl rm', allow: ['status'] }],
    readOnlySqlFunctions: ['ops.queue_depth'],
  });
  expect(configured({ command: 'sudo systemctl "stop" postgresql' })).toMatchObject({
    verdict: 'refuse',
    rule: 'denylist: systemctl stop postgresql',
  });
  expect(configured({ command: 'shopctl status' }).verdict).toBe('allow');
  expect(configured({ command: 'SELECT ops.queue_depth()' }).verdict).toBe('allow');
  expect(configured({ command: 'rm status -r' }).verdict).toBe('refuse');
});

test.each([
  ['wrappers', `${'sudo '.repeat(1000)}ls`],
  ['substitutions', `${'ls $('.repeat(1000)}${')'.repeat(1000)}`],
  ['loops', `${'for a in 1 2 3 4; do '.repeat(40)}ls${'; done'.repeat(40)}`],
  ['SQL casts', `mysql -e 'SELECT ${'cast('.repeat(20)}'`],
  ['variables', `a='${'a '.repeat(500)}'; cat ${'$a'.repeat(3000)}`],
  ['SQL parentheses', `mysql -e 'SELECT ${'('.repeat(1000)}'`],
])('gives up on deeply nested %s', (_, command) => {
  expect(guard({ command }).verdict).not.toBe('allow');
});

test('refuses substitutions that are nested too deeply to check, also in the condition of a loop', () => {
  const nest = (depth: number) => `echo ${'$(echo '.repeat(depth)}a${')'.repeat(depth)}`;
  expect(guard({ command: nest(8) }).verdict).toBe('allow');
  for (const command of [nest(30), `while ${nest(1000)}; do sleep 1; done`])
    expect(guard({ command })).toMatchObject({ verdict: 'refuse', rule: 'too-complex' });
});

test.each(['$(date)', '$[1]', '<(date)'])('refuses a script with more than 64 substitutions such as %s', (last) => {
  const endWith = (count: number) => guard({ command: `echo ${'$(date) '.repeat(count - 1)}${last}` });
  expect(endWith(64).rule).not.toBe('too-complex');
  expect(endWith(65)).toMatchObject({ verdict: 'refuse', rule: 'too-complex' });
});

test('a destructive first line is refused whatever follows it', async () => {
  const word = fc.constantFrom(...readCommands('review').flatMap((command) => command.split(' ')));
  await fc.assert(
    fc.property(fc.array(word), (words) => guard({ command: `reboot\n${words.join(' ')}` }).verdict === 'refuse'),
  );
});

test('stops parsing SQL after many invalid statements, but not after many valid ones', async () => {
  const bounded = await loadCommandGuard(emptyGuardSettings);
  const check = (command: string) => bounded({ command, shell: 'mysql' });
  for (let id = 0; id < 100; id++) expect(check(`select count(*) from orders where id = ${id}`).verdict).toBe('allow');
  const rules = Array.from({ length: 40 }, () => check('select 1 +').rule);
  expect([rules[0], rules.at(-1)]).toEqual(['syntax', 'too-complex']);
  expect(check('drop table orders').verdict).toBe('refuse');
});
