import { describe, expect, test } from 'vitest';
import { imageWrongPlatform } from '../../../../../../src/core/diagnosis/causes/container/image-wrong-platform.ts';
import { startErrorCauses } from '../../../../../../src/core/diagnosis/causes/container/start-failed.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  log,
  pod,
  replicaSetName,
  running,
  terminatedState,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const analyzers = [...startErrorCauses, imageWrongPlatform];
const bad = container({ command: ['serve'] });
const buildPod = (status: Record<string, unknown>, overrides = {}) =>
  pod('cart-b', { set: replicaSetName('cart', 2), containers: [bad], statuses: [status], ...overrides });
const waitingPod = (reason: string, message: string) => buildPod(waiting('app', reason, message), { phase: 'Pending' });
const terminatedPod = (reason: string, message: string) =>
  buildPod(crashLoopStatus('app', 128, reason, 4, { lastState: terminatedState(128, reason, 30, { message }) }));
const runc = (text: string) =>
  `failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: ${text}: unknown`;

const cases: [string, ReturnType<typeof pod>, string[]][] = [
  [
    'executable not in PATH',
    terminatedPod('StartError', runc('exec: "serve": executable file not found in $PATH')),
    ['pod.command-not-found'],
  ],
  [
    'nonexistent path',
    waitingPod('RunContainerError', runc('exec: "/bin/serve": stat /bin/serve: no such file or directory')),
    ['pod.command-not-found'],
  ],
  [
    'not executable',
    waitingPod('RunContainerError', runc('exec: "/app/run.sh": permission denied')),
    ['pod.command-not-found'],
  ],
  [
    'executable not found (crun)',
    waitingPod('CreateContainerError', 'executable file `serve` not found in $PATH: No such file or directory'),
    ['pod.command-not-found'],
  ],
  [
    'an image without a command',
    waitingPod('CreateContainerError', 'failed to generate container "0a" spec: no command specified'),
    ['pod.command-not-found'],
  ],
  [
    'wrong architecture',
    terminatedPod('StartError', runc('exec /app/serve: exec format error')),
    ['pod.image-wrong-platform'],
  ],
  [
    'root in an image that must not run as root',
    waitingPod(
      'CreateContainerConfigError',
      'container has runAsNonRoot and image will run as root (pod: "cart-b_shop(1)", container: app)',
    ),
    ['pod.run-as-user-invalid'],
  ],
  [
    'non-numeric user',
    waitingPod(
      'CreateContainerConfigError',
      'container has runAsNonRoot and image has non-numeric user (node), cannot verify user is non-root',
    ),
    ['pod.run-as-user-invalid'],
  ],
  [
    'a runtime that hangs',
    waitingPod(
      'CreateContainerError',
      'failed to reserve container name "app_cart-b": name "app_cart-b" is reserved for "0a1b"',
    ),
    ['pod.runtime-stuck'],
  ],
  ['ignores: a missing ConfigMap', waitingPod('CreateContainerConfigError', 'configmap "x" not found'), []],
  ['ignores: an exit after a successful start', buildPod(crashLoopStatus('app', 1, 'Error')), []],
  [
    'ignores: an old start error',
    pod('cart-b', {
      set: replicaSetName('cart', 2),
      ready: true,
      statuses: [
        running('app', {
          restartCount: 1,
          lastState: terminatedState(128, 'StartError', 7200, {
            message: runc('exec: "serve": executable file not found'),
          }),
        }),
      ],
    }),
    [],
  ],
];

describe('container start errors', () => {
  test.each(cases)('%s', (_, failingPod, expected) => {
    const record = clusterRecord([...cartWithNewRevision([bad]), failingPod], { reads: [log(failingPod, '')] });
    expect(analyzers.flatMap((item) => (analyzeFixture(item, record).is === 'finding' ? [item.id] : []))).toEqual(
      expected,
    );
  });

  test('falls back to events, and returns unknown without them', () => {
    const failingPod = waitingPod('RunContainerError', '');
    const failedEvent = event(
      failingPod,
      'Failed',
      `Error: ${runc('exec: "serve": executable file not found in $PATH')}`,
    );
    const command = startErrorCauses.find(({ id }) => id === 'pod.command-not-found');
    if (command === undefined) throw new Error('no analyzer');
    const verdict = analyzeFixture(command, clusterRecord([...cartWithNewRevision([bad]), failingPod, failedEvent]));
    expect(verdict.is === 'finding' && verdict.analysis).toMatchObject({
      facts: { container: 'app', name: 'serve' },
      recommendations: [
        { id: 'workload.set-command' },
        { id: 'workload.roll-back', message: 'Roll back to revision 1, which started successfully' },
      ],
    });
    expect(
      analyzeFixture(
        command,
        clusterRecord([...cartWithNewRevision([bad]), failingPod], { unreadable: { Event: 'forbidden' } }),
      ),
    ).toMatchObject({
      cause: 'forbidden',
      reason: 'forbidden',
    });
  });

  test('detects an exec format error in the log', () => {
    const failingPod = buildPod(crashLoopStatus('app', 255, 'Error'));
    const record = clusterRecord([...cartWithNewRevision([bad]), failingPod], {
      reads: [log(failingPod, 'exec /usr/local/bin/serve: exec format error\n')],
    });
    expect(analyzeFixture(imageWrongPlatform, record).is).toBe('finding');
  });

  test.each([
    ['log', 127, '/bin/sh: 1: serve: not found\n', { container: 'app', name: 'serve' }],
    ['exit code', 127, '', { container: 'app' }],
  ])("detects a missing command from the shell's %s", (_, code, text, expected) => {
    const failingPod = buildPod(crashLoopStatus('app', code, 'Error'));
    const record = clusterRecord([...cartWithNewRevision([bad]), failingPod], {
      reads: [log(failingPod, text), log(failingPod, text, false)],
    });
    const findings = analyzers.map((item) => analyzeFixture(item, record)).filter((item) => item.is === 'finding');
    expect(findings.map(verdictFacts)).toEqual([expected]);
  });

  test('ignores a runtime timeout within the grace period', () => {
    const busy = pod('cart-b', {
      set: replicaSetName('cart', 2),
      phase: 'Pending',
      status: { startTime: ago(40) },
      statuses: [waiting('app', 'CreateContainerError', 'context deadline exceeded')],
    });
    expect(
      startErrorCauses.map((item) => analyzeFixture(item, clusterRecord([...cartWithNewRevision([bad]), busy])).is),
    ).not.toContain('finding');
  });
});
