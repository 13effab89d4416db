import { execFile } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { buildManifests } from '../../../src/adapters/kubernetes/manifests.ts';
import { buildProgram } from '../../../src/cli/program.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import type { Policy } from '../../../src/contracts/remediation/policy.ts';
import { chainEntry } from '../../../src/core/platform/store/audit-chain.ts';
import { createTempDir, expectCliError, mendgate, repoPath, spawnCli } from '../../support/process/run-cli.ts';

const kubeconfig = (server: string): string => {
  const file = join(createTempDir(), 'config');
  writeFileSync(
    file,
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'c', cluster: { server } }],
      users: [{ name: 'u', user: {} }],
      contexts: [{ name: 'here', context: { cluster: 'c', user: 'u' } }],
    }),
  );
  return file;
};

describe('exit code 0: success', () => {
  test('clusters manifests prints YAML or a JSON List', async () => {
    const yaml = await mendgate('clusters', 'manifests');
    expect(parseAllDocuments(yaml.stdout).map((document) => document.toJS())).toEqual(buildManifests());
    const json = await mendgate('clusters', 'manifests', '--format', 'json');
    expect(JSON.parse(json.stdout)).toEqual({ apiVersion: 'v1', kind: 'List', items: buildManifests() });
    expect([yaml.code, json.code]).toEqual([0, 0]);
  });

  test.for([
    ['causes', 'pod.memory-limit-exceeded'],
    ['actions', 'workload.set-resources'],
    ['sources', 'alertmanager'],
    ['errors', 'InvalidInput'],
  ] as const)('catalog %s lists %s', async ([name, entry]) => {
    expect(await mendgate('catalog', name)).toMatchObject({ code: 0, stdout: expect.stringContaining(entry) });
  });
});

test('the launcher propagates exit codes 0 to 3', async () => {
  const commands = [
    ['--version'],
    ['diagnose', '--snapshot', 'test/fixtures/snapshots/must-gather'],
    ['investigate'],
    ['approvals'],
  ];
  const result = await Promise.all(commands.map((args) => spawnCli(['--data', createTempDir(), ...args])));
  expect(result.map(({ code }) => code)).toEqual([0, 1, 2, 3]);
});

test('a healthy result lists the kinds missing from the snapshot', async () => {
  const args = ['diagnose', '--snapshot', 'test/fixtures/snapshots/cluster-info-dump', '-n', 'default'];
  const [text, json] = [await mendgate(...args), await mendgate(...args, '--format', 'json')];
  expect(text.stdout).toMatch(/^Healthy: no problems found in this snapshot[\s\S]*\bIngress\b/);
  expect(JSON.parse(json.stdout)).toMatchObject({ healthy: true, omittedKinds: expect.arrayContaining(['Ingress']) });
});

test('strips terminal control sequences from resource names', async () => {
  const esc = String.fromCharCode(27);
  const dir = createTempDir();
  const evil = `${esc}[2J${esc}]0;x\u0007\u202eevil`;
  writeFileSync(join(dir, `${evil}.json`), '{');
  const metadata = { name: `${evil}-1`, namespace: evil, creationTimestamp: '2026-03-03T09:00:00Z' };
  const waiting = { reason: 'ErrImagePull', message: `${evil}: not found` };
  const status = { containerStatuses: [{ name: evil, ready: false, restartCount: 0, state: { waiting } }] };
  const pod = { metadata, spec: { containers: [{ name: evil, image: evil }] }, status };
  writeFileSync(join(dir, 'pods.json'), JSON.stringify({ kind: 'PodList', apiVersion: 'v1', items: [pod] }));
  const { stdout, stderr, code } = await mendgate('diagnose', '--snapshot', dir, '--verbose');
  expect(code).toBe(1);
  expect(stdout).toContain('evil');
  expect(stdout + stderr).not.toMatch(new RegExp(`[${esc}\\u0007\\u202e]`));
});

describe('exit code 1: findings or evidence gaps', () => {
  test.for([
    ['an unhealthy cluster', 'loose-files', /OOMKilled: memory limit exceeded/],
    ['a snapshot with missing evidence', 'must-gather', /Health unknown/],
  ] as const)('diagnoses %s', async ([, snapshot, message]) => {
    const { code, stdout } = await mendgate('diagnose', '--snapshot', `test/fixtures/snapshots/${snapshot}`);
    expect(code).toBe(1);
    expect(stdout).toMatch(message);
    expect(stdout).not.toContain('Healthy');
  });

  test.for([
    ['a namespace', ['-n', 'no-such-place']],
    ['an object', ['-n', 'shop', '--object', 'Deployment/no-such-thing']],
  ] as const)('does not report %s that does not exist as healthy', async ([, extraArgs]) => {
    const { code, stdout } = await mendgate(
      'diagnose',
      '--snapshot',
      'test/fixtures/snapshots/cluster-info-dump',
      ...extraArgs,
    );
    expect(code).toBe(1);
    expect(stdout).not.toContain('Healthy');
  });
});

describe('exit code 2: usage error', () => {
  test.for<[string[], RegExp]>([
    [['diagnose'], /no cluster specified/],
    [['snapshot', 'a-folder'], /no cluster specified/],
    [['diagnose', '--snapshot', 'no-such-folder'], /no-such-folder/],
    [['diagnose', '--snapshot', 'test/fixtures/snapshots/loose-files', '--object', 'cart'], /KIND\/NAME/],
    [['diagnose', '--kubeconfig', 'no-such-file', '--context', 'here'], /no-such-file/],
    [['config', 'policy', 'check', 'layers/default-config/workflow.json'], /bands/],
    [['config', 'policy', 'check', 'LICENSE'], /invalid JSON/],
    [['config', 'policy', 'check', 'no-such-file'], /no-such-file/],
    [['alerts', 'parse', '--source', 'pigeon', 'events/alertmanager/minimal.json'], /unknown alert source "pigeon"/],
    [['alerts', 'parse', '--source', 'alertmanager', 'no-such-file'], /no-such-file/],
    [['catalog', 'weather'], /unknown catalog: weather/],
    [['investigate', '--workload', 'cart', '-n', 'shop'], /say what is wrong/],
    [['investigate', 'OOMKilled', '--pod', 'cart-7d'], /--pod needs --namespace/],
    [['--format', 'yaml', 'incidents'], /--format yaml/],
    [['--server', 'nonsense', 'incidents'], /nonsense is not an HTTP or HTTPS URL/],
    [['audit', 'verify', 'no-such-file'], /no-such-file/],
    [['--data', 'no-such-folder', 'audit', 'verify'], /no Mendgate data/],
    [['start', '--port', 'high'], /--port high/],
    [['start', '--port', '65536'], /--port 65536/],
    [['start', '--kubeconfig', 'x'], /--kubeconfig requires --context/],
    [['start', '--executor-context', 'x'], /--executor-context requires --context/],
    [['start', '--dry-run-context', 'x', '--demo'], /--dry-run-context requires --context/],
    [['start', '--cluster', 'x'], /--cluster requires --context/],
    [['start', '--prometheus', 'http://127.0.0.1:9090'], /--prometheus requires --context/],
  ])('%j', async ([args, message]) => expectCliError(await mendgate(...args), 2, message));

  test('a mistyped subcommand gets the list of the valid ones', async () => {
    expect(await mendgate('incidents', 'rolback', 'x')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/unknown command 'rolback' for 'incidents'\nIts commands are: list, .*rollback/),
    });
  });

  test.for([
    ['no-such-command'],
    [],
    ['alerts', 'parse', 'x.json'],
    ['incidents', 'show'],
    ['diagnose', '--no-such-option'],
  ])('%j prints usage help to stderr', async (args) => {
    const { code, stdout, stderr } = await mendgate(...args);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(/Add --help|Usage: mendgate/);
  });

  test('hints mention only options that the command supports', async () => {
    expect((await mendgate('diagnose')).stderr).toContain('--snapshot DIR');
    expect((await mendgate('snapshot', 'a-folder')).stderr).not.toContain('--snapshot');
  });

  test('lists the available contexts for an unknown context', async () => {
    const file = kubeconfig('http://127.0.0.1:1');
    const result = await mendgate('diagnose', '--kubeconfig', file, '--context', 'there');
    expectCliError(result, 2, /no context "there"/);
    expect(result.stderr).toContain('here');
  });
});

test.each(['approve', 'reject'])('%s refuses an ID together with --all', async (command) => {
  const result = await mendgate('--server', 'http://127.0.0.1:9', '--token', 'x', command, 'bcdfg', '--all');
  expectCliError(result, 2, /--all cannot be combined with IDs/);
});

describe('exit code 3: dependency failure', () => {
  test('no server is running for the data directory', async () => {
    const data = createTempDir();
    for (const args of [
      ['incidents'],
      ['approvals'],
      ['approve'],
      ['kill-switch', 'on'],
      ['webhooks'],
      ['incidents', 'watch'],
    ])
      expectCliError(await mendgate('--data', data, ...args), 3, /no server is running/);
  });

  test('the --server URL is unreachable', async () => {
    const result = await mendgate('--server', 'http://127.0.0.1:9', '--token', 'x', 'incidents');
    expectCliError(result, 3, /cannot connect to http:\/\/127\.0\.0\.1:9/);
  });

  test('the cluster cannot be reached', async () => {
    const result = await mendgate('diagnose', '--kubeconfig', kubeconfig('http://127.0.0.1:1'), '--context', 'here');
    expectCliError(result, 3, /cluster here cannot be reached.*127\.0\.0\.1:1/);
  });
});

describe('--format json', () => {
  test.for([
    [['catalog', 'errors'], 0],
    [['config', 'policy', 'check', 'layers/default-config/policy.json'], 0],
    [['diagnose', '--timing', '--snapshot', 'test/fixtures/snapshots/loose-files'], 1],
    [['diagnose', '--plan', '--snapshot', 'test/fixtures/snapshots/loose-files'], 1],
  ] as const)('%j prints only JSON to stdout', async ([args, code]) => {
    const result = await mendgate('--format', 'json', ...args);
    expect(result.code).toBe(code);
    expect(JSON.parse(result.stdout)).toBeTypeOf('object');
  });

  test('diagnose output is deterministic and has the documented structure', async () => {
    const args = ['diagnose', '--snapshot', 'test/fixtures/snapshots/loose-files', '--format', 'json'];
    const [first, second] = await Promise.all([spawnCli(args), spawnCli([...args, '--timing'])]);
    expect(first.stdout).toBe(second.stdout);
    expect(second.stderr).toMatch(/took \d+ ms/);
    expect(JSON.parse(first.stdout)).toMatchObject({
      schema: 'mendgate.diagnosis/1',
      source: 'snapshot',
      healthy: false,
      findings: [
        {
          rank: 1,
          object: { kind: 'Deployment', namespace: 'shop', name: 'cart', container: 'app' },
          cause: { id: 'pod.memory-limit-exceeded' },
          actions: [
            { id: 'workload.set-resources', risk: 'medium', params: { memoryLimit: '256Mi' } },
            { id: 'workload.set-resources', risk: 'medium', params: { memoryLimit: '512Mi' } },
          ],
        },
      ],
    });
  });
});

test('diagnose --plan evaluates policy with high severity because there is no triage result', async () => {
  const policy = JSON.parse(readFileSync(repoPath('layers/default-config/policy.json'), 'utf8')) as Policy;
  const configDir = createTempDir();
  const conditions: Policy['conditions'] = [
    { id: 'routine', band: 'AUTO', when: "incident.severity in ['low', 'medium']" },
    { id: 'urgent', band: 'PROPOSE', when: "incident.severity == 'high'" },
  ];
  writeFileSync(
    join(configDir, 'policy.json'),
    JSON.stringify({ ...policy, conditions, order: conditions.map(({ id }) => id) }),
  );
  const snapshot = createTempDir();
  cpSync(repoPath('test/fixtures/snapshots/loose-files'), snapshot, { recursive: true });
  // Planning requires a UID and an existing memory limit.
  const manifest = join(snapshot, 'workloads', 'shop.yaml');
  const patched = readFileSync(manifest, 'utf8')
    .replace('{ name: cart,', '{ uid: 6f1c0a52-0000-4000-8000-000000000021, name: cart,')
    .replace('{ name: app,', '{ name: app, resources: { limits: { memory: 128Mi } },');
  writeFileSync(manifest, patched);
  writeFileSync(join(snapshot, 'replicasets.json'), '{"kind":"ReplicaSetList","apiVersion":"apps/v1","items":[]}');
  const result = await mendgate(
    '--format',
    'json',
    'diagnose',
    '--plan',
    '--snapshot',
    snapshot,
    '--default-config',
    configDir,
  );
  expect(JSON.parse(result.stdout)).toMatchObject({
    unplanned: [],
    plans: [{ policy: { matched: 'urgent', verdict: 'needs_approval' } }],
  });
});

test('colors are disabled when stdout is a pipe', async () => {
  const results = await Promise.all(
    [
      ['diagnose', '--snapshot', 'test/fixtures/snapshots/loose-files'],
      ['diagnose', '--plan', '--snapshot', 'test/fixtures/snapshots/loose-files'],
      ['config', 'policy', 'check', 'layers/default-config/policy.json'],
    ].map((args) => spawnCli(args, { env: { TERM: 'xterm-256color' } })),
  );
  for (const { stdout, stderr } of results) {
    expect(stdout).not.toBe('');
    expect(stdout + stderr).not.toContain(String.fromCharCode(27));
  }
});

describe('alerts parse', () => {
  const files = ['alertmanager', 'cloudwatch'].flatMap((source) =>
    readdirSync(repoPath(`events/${source}`)).map((name) => [source, name] as const),
  );
  test.for(files)('events/%s/%s', async ([source, name]) => {
    const result = await mendgate('alerts', 'parse', '--source', source, `events/${source}/${name}`);
    if (name === 'invalid.json') return expectCliError(result, 2, /\w+(\[\d+\])?\.\w+/);
    expect(result.code).toBe(0);
    const { alerts, ignored } = JSON.parse(result.stdout) as { alerts: unknown[]; ignored: unknown[] };
    expect(alerts.length + ignored.length).toBeGreaterThan(0);
  });

  test('reads from stdin', async () => {
    const stdin = readFileSync(repoPath('events/alertmanager/minimal.json'), 'utf8');
    const result = await spawnCli(['alerts', 'parse', '--source', 'alertmanager', '-'], { stdin });
    expect(JSON.parse(result.stdout)).toMatchObject({ alerts: [{ title: 'DiskFull', status: 'firing' }] });
    expectCliError(await spawnCli(['alerts', 'parse', '--source', 'alertmanager', '-'], { stdin: '{' }), 2, /not JSON/);
  });

  test('waits for a slow writer on a non-blocking stdin', async () => {
    const script = `import { readInputText } from './src/cli/options.ts';
      process.stdin.pause();
      console.error('reading');
      console.log(readInputText('-'));`;
    const running = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
      cwd: repoPath('.'),
    });
    const { stdin, stderr } = running.child;
    // More than a pipe holds, so that the reader runs out of input before the end.
    const text = 'x'.repeat(900_000);
    stderr?.once('data', () => stdin?.end(text));
    expect((await running).stdout.trim()).toHaveLength(text.length);
  });
});

describe('audit verify FILE', () => {
  const chain = (incident: string, length: number): AuditEntry[] => {
    const entries: AuditEntry[] = [];
    for (let at = 1; at <= length; at++)
      entries.push(
        chainEntry({ tenant: 'default', incident }, entries.at(-1), {
          at: '2026-03-01T08:00:00.000Z',
          actor: { kind: 'user', id: 'ada' },
          event: 'decision_made',
          subject: `approval ${at}`,
          detail: { verdict: 'approved' },
        }),
      );
    return entries;
  };
  const lines = (...entries: AuditEntry[]): string => `${entries.map((entry) => JSON.stringify(entry)).join('\n')}\n`;
  const verify = (text: string) => {
    const file = join(createTempDir(), 'audit.jsonl');
    writeFileSync(file, text);
    return mendgate('--format', 'json', 'audit', 'verify', file);
  };

  test('accepts interleaved chains of two incidents', async () => {
    const [first, second] = [chain('A', 3), chain('B', 3)];
    const result = await verify(lines(...first.flatMap((entry, at) => [entry, second[at] ?? entry])));
    expect(result.code).toBe(0);
    expect(JSON.parse(result.stdout)).toMatchObject({
      ok: true,
      chains: [
        { chain: 'default/A', ok: true, entries: 3 },
        { chain: 'default/B', ok: true, entries: 3 },
      ],
    });
  });

  test.for<[string, (text: string) => string, number]>([
    ['a changed verdict', (text) => text.replace(/approved(?=[^\n]*\n[^\n]*\n$)/, 'rejected'), 2],
    ['a changed user name', (text) => text.replace('ada', 'adb'), 1],
    ['invalid JSON', (text) => text.replace('{', '['), 1],
    ['a changed incident ID', (text) => text.replace('"incident":"A"', '"incident":"B"'), 1],
    ['a deleted line', (text) => text.split('\n').toSpliced(1, 1).join('\n'), 2],
    ['a truncated line', (text) => text.slice(0, -20), 3],
  ])('detects %s', async ([, tamper, at]) => {
    const text = lines(...chain('A', 3));
    expect(tamper(text)).not.toBe(text);
    const result = await verify(tamper(text));
    expect(result.code).toBe(1);
    const { ok, chains } = JSON.parse(result.stdout) as { ok: boolean; chains: { ok: boolean; at?: number }[] };
    expect(ok).toBe(false);
    expect(chains.find((item) => !item.ok)?.at).toBe(at);
  });

  test('warns that signatures are not checked without a public key', async () => {
    const file = join(createTempDir(), 'audit.jsonl');
    writeFileSync(file, lines(...chain('A', 3).slice(0, 2)));
    const table = await mendgate('audit', 'verify', file);
    expect({ code: table.code, stderr: table.stderr }).toEqual({
      code: 0,
      stderr: expect.stringMatching(/Signatures were not checked.*--public-key/),
    });
    expect((await mendgate('--format', 'json', 'audit', 'verify', file)).stderr).toBe('');
  });

  test('rejects an empty file', async () => {
    expectCliError(await verify('\n\n'), 2, /no entries/);
  });
});

const listCommandPaths = (command: Command): string[][] => [
  [],
  ...command.commands.flatMap((child) => listCommandPaths(child).map((path) => [child.name(), ...path])),
];

test('completes commands for the shell', async () => {
  expect((await spawnCli(['complete', '--', 'incidents', 'sh'])).stdout).toMatch(/^show\t/);
  expect((await spawnCli(['complete', '--', 'access', 'users', 'ad'])).stdout).toMatch(/^add\t/);
});

test('every command has an example in its help', async () => {
  for (const path of listCommandPaths(await buildProgram())) {
    const { stdout } = await mendgate(...path, '--help');
    expect(stdout).toContain(`Examples:\n  $ mendgate ${path.join(' ')}`);
  }
});
