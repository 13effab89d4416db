import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { applicationErrorCauses } from '../../../../../../src/core/diagnosis/causes/container/application-errors.ts';
import { nativeCrash } from '../../../../../../src/core/diagnosis/causes/container/native-crash.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  log,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision } from '../../../../../support/builders/verdicts.ts';

const mounted = {
  ...container({
    args: ['--turbo'],
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: 'conf', mountPath: '/etc/cart' },
    ],
  }),
};
const volumes = [
  { name: 'data', persistentVolumeClaim: { claimName: 'cart-data' } },
  { name: 'conf', configMap: { name: 'cart-conf' } },
];
const firstRevision = deployment('cart', [{ number: 2, template: template('cart', [mounted], { volumes }) }]);
const buildPod = (status: Record<string, unknown> = crashLoopStatus('app', 1, 'Error')): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), containers: [mounted], statuses: [status] });
const findings = (text: string, status?: Record<string, unknown>, objects = firstRevision) => {
  const crashed = buildPod(status);
  const record = clusterRecord([...objects, crashed], { reads: [log(crashed, text), log(crashed, text, false)] });
  return [...applicationErrorCauses, nativeCrash].flatMap((item) => {
    const verdict = analyzeFixture(item, record);
    return verdict.is === 'finding' ? [verdict.analysis] : [];
  });
};
const causes = (...args: Parameters<typeof findings>) => findings(...args).map((item) => item.cause.id);

const cases: [string, string, string[]][] = [
  ['an unknown option', 'flag provided but not defined: -turbo\nUsage of serve:\n', ['pod.flag-unknown']],
  [
    'a missing module',
    "Traceback (most recent call last):\nModuleNotFoundError: No module named 'orjson'\n",
    ['pod.library-missing'],
  ],
  [
    'ignores: a port conflict, which has its own analyzer',
    'FATAL listen tcp :8080: bind: address already in use\n',
    [],
  ],
  ['a file missing from a volume', 'fatal: open /etc/cart/app.yaml: no such file or directory\n', ['pod.file-missing']],
  ['permission denied on a volume', 'ERROR mkdir /data/index: permission denied\n', ['pod.permission-denied']],
  ['a read-only file system', 'ERROR open /var/cache/x: read-only file system\n', ['pod.file-system-read-only']],
  ['a full disk', 'FATAL write /data/wal/1: no space left on device\n', ['pod.disk-full']],
  ['an exhausted heap', 'java.lang.OutOfMemoryError: Java heap space\n', ['pod.heap-exhausted']],
  [
    'a missing file followed by a generic configuration error',
    'ERROR open /etc/cart/app.yaml: no such file or directory\nFATAL invalid configuration, exiting\n',
    ['pod.file-missing'],
  ],
  [
    'a panic with no other error',
    'panic: runtime error: index out of range [3] with length 3\n\ngoroutine 1 [running]:\n',
    ['pod.application-crash'],
  ],
  ['ignores: a dependency error', 'FATAL dial tcp 10.0.0.9:5432: connect: connection refused\n', []],
  [
    'ignores: a missing file followed by a dependency error',
    'ERROR open /etc/cart/extra.yaml: no such file or directory\nFATAL dial tcp 10.0.0.9:5432: connect: connection refused\n',
    [],
  ],
  ['ignores: a log without errors', 'serving\n', []],
];

describe('application errors', () => {
  test.each(cases)('%s', (_, text, expected) => {
    expect(causes(text)).toEqual(expected);
  });

  test('names the affected volume in the recommendation', () => {
    const getRecommendations = (text: string) => findings(text)[0]?.recommendations?.map((item) => item.message);
    expect(getRecommendations('FATAL write /data/wal/1: no space left on device')).toEqual([
      'Expand or clean up volume data (PVC cart-data)',
    ]);
    expect(getRecommendations('fatal: open /etc/cart/app.yaml: no such file or directory')?.[0]).toContain(
      'conf (cart-conf), mounted at /etc/cart',
    );
  });

  test('ignores log errors from a killed container', () => {
    const text = 'ERROR mkdir /data/index: permission denied\n';
    expect(causes(text, crashLoopStatus('app', 137, 'OOMKilled'))).toEqual([]);
    expect(causes(text, crashLoopStatus('app', 137, 'Error'))).toEqual([]);
    expect(causes(text, crashLoopStatus('app', 143, 'Error'))).toEqual([]);
  });

  test('lowers confidence for a running, unready container', () => {
    const [first] = findings('ERROR mkdir /data/index: permission denied\n', running('app', { ready: false }));
    expect(first?.confidence).toBeLessThan(0.8);
    expect(causes('ERROR mkdir /data/index: permission denied\n', running('app'))).toEqual([]);
    const missingFileLog = 'ERROR open() "/usr/share/nginx/html/favicon.ico" failed (2: No such file or directory)\n';
    expect(causes(missingFileLog, running('app', { ready: false }))).toEqual([]);
  });

  test('with a working earlier revision, skips generic crashes and recommends a rollback', () => {
    expect(causes('panic: boom\n', undefined, cartWithNewRevision([mounted]))).toEqual([]);
    const [first] = findings(
      'fatal: open /srv/app.js: no such file or directory\n',
      undefined,
      cartWithNewRevision([mounted]),
    );
    expect(first?.recommendations?.at(-1)).toEqual({
      id: 'workload.roll-back',
      message: 'Roll back to revision 1, the last working revision',
    });
  });

  test.each([
    [139, '', ['pod.native-crash']],
    [132, '', ['pod.native-crash']],
    [134, '', []],
    [
      134,
      'FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory\n',
      ['pod.heap-exhausted'],
    ],
    [1, '', []],
  ])('exit %i after %j', (code, text, expected) => {
    expect(causes(text, crashLoopStatus('app', code, 'Error'))).toEqual(expected);
  });

  test('returns unknown without a log', () => {
    const crashed = buildPod();
    const [first] = applicationErrorCauses;
    const refused = {
      ...log(crashed, ''),
      result: { is: 'unknown' as const, cause: 'forbidden' as const, reason: 'forbidden' },
    };
    expect(
      first && analyzeFixture(first, clusterRecord([...firstRevision, crashed], { reads: [refused] })),
    ).toMatchObject({
      is: 'unknown',
      cause: 'forbidden',
      reason: 'forbidden',
    });
  });
});

describe('the title of a finding', () => {
  const findTitle = (line: string) => findings(line).map(({ cause }) => cause.title);

  test.for([
    ['a name', 'flag provided but not defined: -turbo', 'Unknown option or subcommand -turbo'],
    [
      'the end of a long path',
      `open /${'long/'.repeat(20)}rates.json: no such file`,
      /^File ….{28}\/rates\.json is missing$/,
    ],
  ] as const)('has %s from the log', ([, line, title]) => {
    expect(findTitle(line)).toEqual([expect.stringMatching(title)]);
  });

  test('names the variable whose value is invalid', () => {
    const app = container({ env: [{ name: 'PAYMENT_MODE', value: 'captrue' }] });
    const objects = deployment('cart', [{ number: 2, template: template('cart', [app]) }]);
    const line = 'FATAL configuration: invalid value "captrue" for PAYMENT_MODE (see ERROR_CODES)';
    expect(findings(line, undefined, objects)).toMatchObject([
      { cause: { title: 'PAYMENT_MODE has an invalid value' } },
    ]);
  });
});
