import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { type Repeated, timedLog } from '../../../support/builders/logs.ts';
import { ago, running } from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';
import { diagnoseExample, fromCluster } from './causes/examples/example.ts';
import {
  type Fixture,
  isObject,
  serviceFixture,
  type WorkloadOptions,
  workloadFixtures,
} from './scenarios/fixtures.ts';

const isPod = (fixture: Fixture): fixture is KubeObject => isObject(fixture) && fixture.kind === 'Pod';
/** A workload and its Service, with one pod for each log. */
function app(name: string, logs: Repeated[][], options: WorkloadOptions = {}, namespace = 'shop'): Fixture[] {
  const objects = workloadFixtures(`${namespace}/${name}`, { nodes: logs.map(() => 'node-1'), ...options }).filter(
    isObject,
  );
  const reads = objects.filter(isPod).map((pod, index) => timedLog(pod, logs[index] ?? []));
  return [...objects, ...reads, serviceFixture(`${namespace}/${name}`, 80, 8080)];
}
const calling = (...names: string[]) => ({
  env: Object.fromEntries(names.map((name) => [`${name.toUpperCase()}_URL`, `http://${name}`])),
});
/** The pod became unready 900 s ago, long after its container started. */
const lostReadiness = running('app', { ready: false, state: { running: { startedAt: ago(5000) } } });

const work: Repeated[] = [['order # stored', 300, 0]];
const stopped: Repeated[] = [['order # stored', 300, 100]];
const failing = (line: string): Repeated[] => [...stopped, [line, 96, 0]];
const timeout = (host: string) => `ERROR Get "http://${host}/v1/#": dial tcp ${host}:80: i/o timeout`;
const request = (status: number) => `10.0.0.# - - [x] "GET /tickets/# HTTP/1.1" ${status} 17 "-" "curl"`;
const gateway: Repeated[] = [
  [request(200), 300, 100],
  [request(502), 96, 0],
];
const tcpProbe = { container: { readinessProbe: { tcpSocket: { port: 8080 } } } };

test('a restart is planned for a full emptyDir', async () => {
  const evidence = app('render', [failing('ERROR ENOSPC: no space left on device, write')], {
    spec: { volumes: [{ name: 'spool', emptyDir: { sizeLimit: '1Gi' } }] },
    container: { volumeMounts: [{ name: 'spool', mountPath: '/spool' }] },
  });
  const { suggestions } = await diagnoseExample({ cause: '', evidence });
  expect(suggestions[0]).toMatchObject({ message: 'Restart render', executable: true });
});

describe('an alert on the front', () => {
  async function investigate(fixtures: Fixture[]) {
    const { record } = await fromCluster({ fixtures })();
    const resource = { kind: 'Deployment', namespace: 'shop', name: 'front' };
    const { text, fixes, result } = showFirstScreen(record, { alerts: [{ resource }] });
    const options = result.findings.flatMap(({ actions }) => actions.filter(({ onRequest }) => onRequest));
    return { text, fixes, objects: result.findings.map(({ object }) => object.name), option: options[0]?.message };
  }

  test('leads to a silent server two calls behind it', async () => {
    const fixtures = [
      ...app('front', [gateway], calling('orders')),
      ...app('orders', [failing(timeout('stock'))], { ...calling('stock'), unhealthy: { 0: lostReadiness } }),
      ...app('stock', [[]], tcpProbe),
    ];
    expect(await investigate(fixtures)).toMatchObject({ objects: ['stock'], fixes: [], option: 'Restart stock' });
  });

  test('leads to one bad replica behind it in a namespace whose logs are sampled', async () => {
    const fixtures = [
      ...app('front', [[...work, [request(500), 96, 0]]], calling('orders')),
      ...app('orders', [work, work, failing('ERROR pool # is closed')]),
      ...Array.from({ length: 14 }, (_, index) => app(`other${index}`, [[], [], []])).flat(),
    ];
    expect(await investigate(fixtures)).toMatchObject({
      objects: ['orders'],
      text: expect.stringMatching(/pool .* is closed.*works with the same template/s),
      fixes: [],
      option: expect.stringMatching(/^Evict pod orders-.*c2kp/),
    });
  });
});

describe('new log errors that nothing explains', () => {
  const errors = failing('注文#を保存できません');

  test('are reported instead of "healthy", without a finding', async () => {
    const { record } = await fromCluster({ fixtures: app('orders', [errors, errors]) })();
    expect(diagnose(record, {})).toMatchObject({
      healthy: false,
      findings: [],
      evidenceGaps: [{ source: 'cause of deployment/shop/orders' }],
      observations: expect.arrayContaining([expect.objectContaining({ example: expect.stringContaining('注文') })]),
    });
  });

  test('are reported for an alert although the namespace has an unrelated finding', async () => {
    const fixtures = [
      ...app('orders', [errors, errors]),
      ...app('search', [work, []], { unhealthy: { 1: lostReadiness } }),
    ];
    const { record } = await fromCluster({ fixtures })();
    const resource = { kind: 'Deployment', namespace: 'shop', name: 'orders' };
    const diagnosis = diagnose(record, { alerts: [{ resource }] });
    expect(diagnosis.findings).toMatchObject([{ object: resource, cause: { id: 'workload.failure-starts-here' } }]);
  });
});

describe('a process that is killed inside a running container', () => {
  const findCauses = async (...log: Repeated[]) =>
    (await diagnoseExample({ cause: '', evidence: app('render', [log]) })).causes;

  test.each([
    'Killed',
    '[ERROR] Worker (pid:#) was sent SIGKILL! Perhaps out of memory?',
    'WARNING: [pool www] child # exited on signal 9 (SIGKILL) after 4.1 seconds from start',
    '[alert] 1#1: worker process # exited on signal 9',
    'WARN exited: encoder (exit status 137; not expected)',
  ])('is found from "%s"', async (line) => {
    expect(await findCauses([line, 90, 0, 10])).toEqual(['pod.process-killed']);
  });

  test('is not blamed on memory after a timeout, or long ago', async () => {
    const kill = 'Worker (pid:#) was sent SIGKILL!';
    expect(await findCauses(['WORKER TIMEOUT (pid:#)', 91, 1, 10], [kill, 90, 0, 10])).not.toContain(
      'pod.process-killed',
    );
    expect(await findCauses([kill, 900, 800, 10])).toEqual([]);
  });
});
