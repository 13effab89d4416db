import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { formatUnexplained } from '../../../../src/cli/output/evidence-gaps.ts';
import { formatEvidence } from '../../../../src/cli/output/finding.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { buildUnexplainedGap } from '../../../../src/views/diagnosis/gaps.ts';
import { citeObject, toCitedLine } from '../../../../src/views/diagnosis/provenance.ts';
import { kubeletStoppedCondition, node } from '../../../support/builders/nodes.ts';
import {
  collectedAt,
  container,
  crashLoopStatus,
  deployment,
  event,
  pod,
  replicaSetName,
  template,
} from '../../../support/builders/objects.ts';
import { createTempDir, mendgate, repoPath } from '../../../support/process/run-cli.ts';

/** Writes the objects to a directory in the format of `kubectl get -o json`. */
function writeSnapshot(objects: readonly KubeObject[], extraFiles: Record<string, string> = {}): string {
  const directory = createTempDir();
  writeFileSync(join(directory, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  for (const [name, text] of Object.entries(extraFiles)) writeFileSync(join(directory, name), text);
  return directory;
}
const diagnose = async (directory: string, ...extraArgs: string[]) =>
  (await mendgate('diagnose', '--snapshot', directory, ...extraArgs)).stdout;
const onNode = (name: string, object: KubeObject): KubeObject => ({
  ...object,
  spec: { ...(object.spec as object), nodeName: name },
});

const small = container({ resources: { limits: { memory: '64Mi' } } });
const killed = onNode(
  'node-2',
  pod('cart-a', {
    set: replicaSetName('cart', 1),
    containers: [small],
    statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
  }),
);
const stranded = onNode('node-1', pod('web-a', { set: replicaSetName('web', 1) }));
const objects = [
  node('node-1', [kubeletStoppedCondition()]),
  node('node-2'),
  ...deployment('cart', [{ number: 1, template: template('cart', [small]) }]),
  killed,
  event(killed, 'BackOff', 'Back-off restarting failed container app in pod cart-a_shop(0f538bf4-50ed)'),
  ...deployment('web', [{ number: 1, template: template('web') }]),
  stranded,
];

test('prints evidence, affected workloads and fixes for each finding within 80 columns', async () => {
  const text = await diagnose(writeSnapshot(objects));
  expect(text.split('\n').filter((line) => line.length > 80)).toEqual([]);
  expect(text).toMatch(/^2 problems, worst first\. The snapshot is from 2026-03-03 /);
  const problems = text.split(/\n\n(?=\d\. )/).slice(1);
  expect(problems).toHaveLength(2);
  const memory = problems.find((item) => item.includes('Deployment shop/cart')) ?? '';
  expect(memory.replace(/\s+/g, ' ')).toMatch(/ Why .* Next Review ".*to 128Mi"\./);
  expect(memory).toContain('was OOMKilled');
  expect(memory).not.toContain('Back-off restarting');
  const nodeFinding = problems.find((item) => item.includes('Node node-1')) ?? '';
  expect(nodeFinding.replace(/\s+/g, ' ')).toMatch(
    /Why .*Kubelet stopped posting node status.*Affected Deployment shop\/web Next Review "/,
  );
});

/** Commands are shown in full, so they do not count toward the height of a screen. */
const omitCommands = (text: string): string[] =>
  text
    .replace(/(\n +To undo [^\n]*)?\n\nkubectl .*?\n(?=\n)/gs, '')
    .trimEnd()
    .split('\n');

test('the commands of a plan follow every warning, and their undos come last', async () => {
  const { stdout } = await mendgate(
    'diagnose',
    '--plan',
    '--snapshot',
    repoPath('examples/incidents/two-faults.tar.gz'),
  );
  expect(stdout).toMatch(/\n {3}Danger .*\nkubectl .* 2\. .*\nkubectl .*To undo step 2:.*To undo step 1:\n\nkubectl /s);
  expect(stdout).not.toMatch(/\nkubectl .*Warning|Confirm\s+separately/s);
});

test.for(['two-faults', 'memory-leak', 'slow-partner'])(
  'the plan for %s fits on a screen, and says each thing once',
  async (name) => {
    const { stdout } = await mendgate(
      'diagnose',
      '--plan',
      '--snapshot',
      repoPath(`examples/incidents/${name}.tar.gz`),
    );
    const lines = omitCommands(stdout);
    expect(lines.length, stdout).toBeLessThanOrEqual(40);
    // Without its label or its sign, a line of the cause's diff would equal one of the plan's.
    const statements = lines
      .map((line) => line.replace(/^ {3}[A-Z][a-z ]{8}|^ +[-+]/, '').trim())
      .filter((line) => line.length > 12);
    expect(statements).toEqual([...new Set(statements)]);
    expect(stdout.match(/%\s+confidence|\[(Routine|Review|Danger)\]/g)).toHaveLength(1);
    expect(stdout.includes('[Danger]')).toBe(name === 'two-faults');
    expect(stdout.match(/Revert|Roll /g) ?? []).toHaveLength(name === 'slow-partner' ? 0 : 1);
  },
);

test("times are in the terminal's time zone, except in JSON", async () => {
  const directory = writeSnapshot(objects);
  const json = await diagnose(directory, '--format', 'json');
  vi.stubEnv('TZ', 'Asia/Tokyo');
  const text = (await diagnose(directory)).replace(/\s+/g, ' ');
  expect(text).toMatch(/snapshot is from 2026-03-03 1\d:\d\d GMT\+9\..* 18:59 GMT\+9/);
  expect(text).not.toContain('UTC');
  expect(await diagnose(directory, '--format', 'json')).toBe(json);
});

test('an evidence gap counts toward the height of the screen', async () => {
  const directory = createTempDir();
  const archive = repoPath('examples/incidents/wrong-database-port.tar.gz');
  execFileSync('tar', ['-xzf', archive, '-C', directory, '--strip-components=1']);
  writeFileSync(join(directory, 'broken.json'), '{');
  // At this width, the observations alone would fill the screen.
  vi.stubEnv('COLUMNS', '64');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { stdout } = await mendgate('diagnose', '--plan', '--snapshot', directory);
  expect(stdout).toContain('unreadable files: broken.json');
  expect(omitCommands(stdout).length, stdout).toBeLessThanOrEqual(40);
});

test('uses the terminal width and prints all evidence with --verbose', async () => {
  const before = process.env.COLUMNS;
  onTestFinished(() => {
    if (before === undefined) delete process.env.COLUMNS;
    else process.env.COLUMNS = before;
  });
  process.env.COLUMNS = '120';
  const text = await diagnose(writeSnapshot(objects), '--verbose');
  const widths = text.split('\n').map((line) => line.length);
  expect(Math.max(...widths)).toBeGreaterThan(90);
  expect(Math.max(...widths)).toBeLessThanOrEqual(120);
  expect(text).toContain('Back-off restarting');
  expect(text).toContain('pod/shop/cart-a');
  expect(text).toContain('pod.memory-limit-exceeded');
});

test('groups evidence gaps by reason and prints a hint', async () => {
  const text = await diagnose(writeSnapshot([pod('web-a', { set: 'web-1' })], { 'a.json': '{', 'b.json': '{' }));
  expect(text).toMatch(/Evidence gaps\n/);
  expect(text.match(/not in the snapshot: /g)).toHaveLength(1);
  expect(text).toMatch(/mendgate snapshot DIR/);
  expect(text).toMatch(/unreadable files: a\.json \(.*\), b\.json/);
});

test('strips escape sequences and line breaks from cluster data', async () => {
  const malicious = 'x\u001b[2J\u0007\n9. Injected line';
  const [first, ...rest] = objects;
  const maliciousNode = {
    ...(first as KubeObject),
    ...node('node-1', [{ ...kubeletStoppedCondition(), message: malicious }]),
  };
  const text = await diagnose(writeSnapshot([maliciousNode, ...rest]));
  expect(text).toMatch(/x 9\.\s+Injected line/);
  expect(text).not.toMatch(/\n9\. /);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: asserts that these characters are stripped
  expect(text).not.toMatch(/[\u0007\u001b]/);
});

test('reports a node shared by unexplained failures once', () => {
  const unhealthy = ['cart', 'web'].map((name) => ({
    ...buildUnexplainedGap({ kind: 'Deployment', namespace: 'shop', name }, 'running but not ready for 900 s'),
    observations: [
      toCitedLine({
        from: citeObject({ kind: 'Node', name: 'node-1' }),
        message: 'Deployment zones is also unhealthy on this node',
      }),
    ],
  }));
  const text = formatUnexplained(unhealthy, { at: collectedAt, width: 80, verbose: false }).join('\n');
  expect(text).toMatch(
    /unhealthy with no known cause\n {3}All unhealthy pods run on node node-1\. Check that node first\.\n/,
  );
  expect(text).not.toContain('also unhealthy');
});

test.each([
  '(status 403, request id 7b1e0c52-93aa-4f0e-8c41-5d27e6f0a9b3, correlation id 2f6d8a10-c4b7-41d9-b3e5-90a7c1d4e862)',
  'status code: 400, RequestID: 7b1e0c52-93aa-4f0e-8c41-5d27e6f0a9b3, HostID: c4b741d9b3e590a7c1d4e8622f6d8a10c4b741d9b3e5',
  'x-ms-request-id=7b1e0c52-93aa-4f0e-8c41-5d27e6f0a9b3; x-ms-correlation-id=2f6d8a10-c4b7-41d9-b3e5-90a7c1d4e862',
])('a long cloud error keeps its reason and loses %s', (ids) => {
  const reason = 'AddressQuotaReached: this project may hold 8 public addresses and holds 8.';
  const message = `Error syncing load balancer: failed to ensure load balancer: could not create the listener: ${reason} Ask for more. ${ids}`;
  const object = { kind: 'Service', namespace: 'shop', name: 'web' };
  const evidence = [{ from: 'service/shop/web', message }];
  expect(formatEvidence({ evidence, object }, { at: collectedAt, width: 80, verbose: false })[0]).toContain(reason);
});
