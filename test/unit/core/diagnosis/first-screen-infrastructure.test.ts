import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Symptoms } from '../../../../src/core/diagnosis/symptoms.ts';
import { timedLog } from '../../../support/builders/logs.ts';
import { cluster } from '../../../support/builders/network.ts';
import { kubeletStoppedCondition, node } from '../../../support/builders/nodes.ts';
import { ago, event, running } from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';
import {
  type Fixture,
  isObject,
  serviceFixture,
  type WorkloadOptions,
  workloadFixtures,
} from './scenarios/fixtures.ts';

function show(fixtures: Fixture[], alert: NonNullable<Symptoms['alerts']>[number]) {
  const reads = fixtures.filter((item): item is RecordedQuery => !isObject(item));
  return showFirstScreen(cluster(fixtures.filter(isObject), { reads }), {
    alerts: [{ ...alert, startedAt: ago(600) }],
  });
}

const listPods = (fixtures: Fixture[]) => fixtures.filter(isObject).filter(({ kind }) => kind === 'Pod');
const nodes = ['node-1', 'node-2', 'node-3'];

describe('a failed lookup', () => {
  /** Three DNS servers, of which the last may hang. */
  function dns(hangs: boolean, service = 'kube-dns'): Fixture[] {
    const hung = running('app', { ready: false, state: { running: { startedAt: ago(5000) } } });
    const servers = workloadFixtures('kube-system/coredns', { nodes, unhealthy: hangs ? { 2: hung } : {} });
    const timeout =
      'Readiness probe failed: context deadline exceeded (Client.Timeout exceeded while awaiting headers)';
    const events = listPods(servers)
      .slice(hangs ? 2 : 3)
      .map((pod) => event(pod, 'Unhealthy', timeout, { first: 900, count: 88 }));
    const spec = { clusterIP: '10.96.0.10', selector: { app: 'coredns' }, ports: [{ port: 53, protocol: 'UDP' }] };
    return [...servers, ...events, serviceFixture(`kube-system/${service}`, 53, 53, spec)];
  }

  function client(name: string, error: string, options: WorkloadOptions = {}): Fixture[] {
    const objects = workloadFixtures(`shop/${name}`, { nodes: nodes.slice(1), ...options }).filter(isObject);
    const logs = listPods(objects).map((pod) =>
      timedLog(pod, [
        ['INFO stored order #', 2400, 0, 20],
        [error, 880, 0, 20],
      ]),
    );
    return [...objects, ...logs, serviceFixture(`shop/${name}`, 80)];
  }

  const lookUp = (host: string, server = '10.96.0.10') =>
    `ERROR charge failed: dial tcp: lookup ${host} on ${server}:53: read udp 10.1.0.24:41822->${server}:53: i/o timeout`;
  const vendor = lookUp('payments.example.net');
  const alert = { namespace: 'shop', workload: 'orders' };

  test.each<[string, Fixture[]]>([
    ['of a vendor', [...dns(true), ...client('orders', vendor)]],
    [
      'of a configured host, in words that name no DNS server',
      [
        ...dns(true, 'rke2-coredns'),
        ...client('orders', 'ERROR request timed out: getaddrinfo EAI_AGAIN api.mailer.example', {
          env: { MAIL_URL: 'https://api.mailer.example' },
        }),
      ],
    ],
    [
      'of a healthy Service',
      [
        ...dns(true),
        ...client('orders', lookUp('stock'), { env: { STOCK_URL: 'http://stock' } }),
        ...client('stock', 'INFO counted shelf #'),
      ],
    ],
    [
      'in two workloads',
      [
        ...dns(true),
        ...client('orders', vendor),
        ...client('mail', "ERROR cannot send to host='smtp.example.org': Temporary failure in name resolution"),
      ],
    ],
  ])('%s leads to the DNS pod that hangs', (_, fixtures) => {
    const { result, text, fixes } = show(fixtures, alert);
    expect(result.findings).toMatchObject([
      { object: { name: 'coredns' }, affected: expect.arrayContaining([expect.objectContaining({ name: 'orders' })]) },
    ]);
    expect(fixes).toEqual([]);
    expect(result.findings[0]?.actions).toContainEqual(
      expect.objectContaining({ message: expect.stringMatching(/^Delete pod coredns-\w+-xc2kp$/), onRequest: true }),
    );
    expect(text).toMatch(/lookup|EAI_AGAIN/);
  });

  test.each<[string, Fixture[]]>([
    ['the DNS pods are healthy', [...dns(false), ...client('orders', vendor)]],
    [
      'the workload uses another DNS server',
      [
        ...dns(true),
        ...client('orders', lookUp('payments.example.net', '10.0.0.2'), { spec: { dnsPolicy: 'Default' } }),
      ],
    ],
  ])('is blamed neither on the host nor on a pod if %s', (_, fixtures) => {
    const { overview, fixes } = show(fixtures, alert);
    expect(overview.next.text).toMatch(/DNS/);
    expect(overview.why).not.toContain('External dependency');
    expect(fixes).toEqual([]);
  });
});

describe('a pod that cannot finish terminating on an unreachable node', () => {
  /** A workload whose last pod was marked for deletion 20 minutes ago. */
  function stuck(name: string, options: WorkloadOptions): KubeObject[] {
    const objects = workloadFixtures(`shop/${name}`, { nodes: ['node-3'], ...options }).filter(isObject);
    const pod = listPods(objects).at(-1) ?? expect.unreachable();
    Object.assign(pod.metadata, { deletionTimestamp: ago(1170), deletionGracePeriodSeconds: 30 });
    const marked = { type: 'Normal', count: 1, first: 1200, last: 1200 };
    return [...objects, event(pod, 'TaintManagerEviction', 'Marking for deletion', marked)];
  }

  const lost = (spec: object = {}) => [
    node('node-1'),
    node('node-2'),
    node('node-3', [kubeletStoppedCondition(1500)], { spec: { ...spec } }),
  ];
  const database = stuck('ledger-db', { kind: 'StatefulSet' });
  const onNode = { resource: { kind: 'Node', name: 'node-3' } };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'wiki' } }];

  test.each<[string, RegExp, Fixture[], Parameters<typeof show>[1]]>([
    ['of a database', /ledger-db-0/, [...lost(), ...database, ...stuck('web', { nodes })], onNode],
    [
      'of a broker that alerts, after someone has cordoned the node',
      /kafka-2/,
      [...lost({ unschedulable: true }), ...stuck('kafka', { kind: 'StatefulSet', nodes })],
      { namespace: 'shop', workload: 'kafka' },
    ],
    [
      'that holds a volume on a host that is shut down',
      /wiki-\w+-xa2kp/,
      [
        ...lost({ taints: [{ key: 'node.cloudprovider.kubernetes.io/shutdown', effect: 'NoSchedule' }] }),
        ...stuck('wiki', { spec: { volumes } }),
      ],
      onNode,
    ],
    [
      'beside a pod that tolerates the outage',
      /ledger-db-0/,
      [...lost(), ...database, ...workloadFixtures('shop/cache', { nodes })],
      onNode,
    ],
  ])('is shown with its duration and what ends it: one %s', (_, pod, fixtures, alert) => {
    const { text, overview, result } = show(fixtures, alert);
    expect(overview.why).toContain('node-3');
    expect(text).toMatch(new RegExp(`${pod.source} has been terminating for 20 min`));
    expect(overview.next.text).toMatch(/terminate.* instance.* by force/);
    expect(text).not.toContain('is gone');
    expect(result.findings.flatMap(({ actions }) => actions.map(({ id }) => id))).not.toContain('node.drain');
  });
});
