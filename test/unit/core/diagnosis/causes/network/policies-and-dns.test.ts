import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Cause } from '../../../../../../src/core/diagnosis/causes/cause.ts';
import { dnsLookupsFailing, dnsScaledToZero } from '../../../../../../src/core/diagnosis/causes/network/cluster-dns.ts';
import { dnsMisconfigured } from '../../../../../../src/core/diagnosis/causes/network/dns-misconfigured.ts';
import { policyBlocksClient } from '../../../../../../src/core/diagnosis/causes/network/policy-blocks-client.ts';
import { policyBlocksDns } from '../../../../../../src/core/diagnosis/causes/network/policy-blocks-dns.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { app, appLog, cluster, object } from '../../../../../support/builders/network.ts';
import {
  ago,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  service,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

type Loose = Record<string, unknown>;
type Row = [string, KubeObject[], unknown, RecordedQuery[]?];
const table = (analyzer: Cause, kind: string, rows: readonly Row[]) =>
  describe(analyzer.id, () => {
    test.each(rows)('%s', (_, objects, expected, reads = []) => {
      expect(verdictFacts(analyzeFixture(analyzer, cluster(objects, { reads }), kind))).toEqual(expected);
    });
  });

const web = (options = {}) => app('web', { env: { CART_URL: 'http://cart' }, ...options });
const shop = [...app('cart'), service('cart')];
const policy = (name: string, spec: Loose, age = 86400 * 30) =>
  object('NetworkPolicy', name, { metadata: { creationTimestamp: ago(age) }, spec });
const denyAll = (age?: number) => policy('cart', { podSelector: {}, policyTypes: ['Ingress'] }, age);
const allow = (app: string, overrides: Loose = {}) =>
  policy('cart', {
    podSelector: { matchLabels: { app: 'cart' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { app } } }], ...overrides }],
  });
const blocked = { direction: 'ingress', service: 'cart', caller: 'web' };
const timeout = [appLog('web', 'ERROR Get "http://cart": dial tcp 10.96.0.20:80: i/o timeout')];

table(policyBlocksClient, 'NetworkPolicy', [
  ['unhealthy: the caller cannot become ready', [...shop, ...web({ pod: 'unhealthy' }), denyAll()], blocked],
  ['unhealthy: the caller is ready and logs timeouts', [...shop, ...web(), denyAll()], blocked, timeout],
  ['unhealthy: the policy is new', [...shop, ...web(), denyAll(1800)], blocked],
  [
    'unhealthy: the rule allows the wrong port',
    [...shop, ...web({ pod: 'unhealthy' }), allow('web', { ports: [{ port: 80 }] })],
    blocked,
  ],
  [
    'healthy: default deny with a rule for the caller',
    [
      ...shop,
      ...web({ pod: 'unhealthy' }),
      { ...denyAll(), metadata: { ...denyAll().metadata, name: 'deny' } },
      allow('web'),
    ],
    'healthy',
  ],
  ['healthy: blocked for a month without impact', [...shop, ...web(), denyAll()], 'healthy'],
  ['healthy: no callers', [...shop, ...app('web'), denyAll(60)], 'healthy'],
]);

test('reports the policy closest to allowing the traffic and lists the caller as affected', () => {
  const deny = { ...denyAll(), metadata: { ...denyAll().metadata, name: 'deny' } };
  const record = cluster([...shop, ...web({ pod: 'unhealthy' }), deny, allow('web', { ports: [{ port: 80 }] })]);
  const { findings } = diagnose(record, {});
  expect(
    findings.map(({ object: { kind, name }, affected }) => [kind, name, affected.map((workload) => workload.name)]),
  ).toEqual([['NetworkPolicy', 'cart', ['web']]]);
});

const dns = (options: Loose = {}, ready = true): KubeObject[] => [
  service('kube-dns', 'dns', { clusterIP: '10.96.0.10', ports: [{ port: 53, protocol: 'UDP' }] }, 'kube-system'),
  ...deployment('cart', [{ number: 1, template: template('dns'), available: 1 }], { spec: options }, 'kube-system'),
  ...(options.replicas === 0
    ? []
    : [pod('dns-1', { namespace: 'kube-system', set: replicaSetName('cart', 1), ready })]),
];
const nxdomainLog = (name: string) => appLog(name, 'ERROR dial tcp: lookup cart on 10.96.0.10:53: no such host');
const unhealthyApps = ['web', 'api'].flatMap((name) => app(name, { pod: 'unhealthy' }));
const scaledDownDns = dns({ replicas: 0 });
const scaleDownEvent = event(
  scaledDownDns.find(({ kind }) => kind === 'Deployment') as KubeObject,
  'ScalingReplicaSet',
  'Scaled down replica set coredns-5f9 to 0 from 2',
);
table(dnsScaledToZero, 'Deployment', [
  [
    'unhealthy: a lookup fails',
    [...scaledDownDns, ...unhealthyApps, service('cart')],
    { service: 'kube-dns' },
    [nxdomainLog('web')],
  ],
  ['unhealthy: scaled down recently', [...scaledDownDns, scaleDownEvent], { service: 'kube-dns' }],
  ['healthy: no lookups fail', [...scaledDownDns, ...app('web')], 'healthy'],
  ['healthy', dns(), 'healthy'],
]);
table(dnsLookupsFailing, 'Deployment', [
  [
    'unhealthy: two workloads get NXDOMAIN for an existing Service',
    [...dns(), ...unhealthyApps, service('cart')],
    { loop: false },
    [nxdomainLog('web'), nxdomainLog('api')],
  ],
  [
    'unhealthy: forwarding loop',
    dns({}, false),
    { loop: true },
    [
      log(
        pod('dns-1', { namespace: 'kube-system' }),
        '[FATAL] plugin/loop: Loop (127.0.0.1:5 -> :53) detected for zone "."',
      ),
    ],
  ],
  [
    'healthy: the name does not exist',
    [...dns(), ...unhealthyApps],
    'healthy',
    [nxdomainLog('web'), nxdomainLog('api')],
  ],
  [
    'healthy: only one workload is affected',
    [...dns(), ...unhealthyApps, service('cart')],
    'healthy',
    [nxdomainLog('web')],
  ],
]);

const withEgressPolicy = (egress: Loose[], age = 86400 * 30) => [
  ...dns(),
  ...app('web', { env: { API_URL: 'https://api.example.com' } }),
  policy('cart', { podSelector: {}, policyTypes: ['Egress'], egress }, age),
];
const system = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } };
table(policyBlocksDns, 'NetworkPolicy', [
  [
    'unhealthy: all egress is denied',
    withEgressPolicy([]),
    { direction: 'egress' },
    [appLog('web', 'ERROR lookup cart on 10.96.0.10:53: i/o timeout')],
  ],
  ['unhealthy: the policy is new', withEgressPolicy([{ ports: [{ port: 443 }] }], 600), { direction: 'egress' }],
  [
    'healthy: DNS is allowed',
    withEgressPolicy([{ to: [system], ports: [{ port: 53, protocol: 'UDP' }] }], 600),
    'healthy',
  ],
  ['healthy: blocked for a month without impact', withEgressPolicy([]), 'healthy'],
  ['healthy: ingress-only policy', [...dns(), ...app('web'), denyAll(600)], 'healthy'],
]);

const withPodSpec = (spec: Loose, options = {}) => {
  const [original, ...rest] = app('cart', { env: { ORDERS_URL: 'http://orders' }, ...options });
  const cart = structuredClone(original) as KubeObject & { spec: { template: { spec: Loose } } };
  Object.assign(cart.spec.template.spec, spec);
  return [cart, ...rest, service('orders'), ...dns().slice(0, 1)];
};
const customDns = (nameservers: string[], searches = ['shop.svc.cluster.local']) => ({
  dnsPolicy: 'None',
  dnsConfig: { nameservers, searches },
});
table(dnsMisconfigured, 'Deployment', [
  [
    'unhealthy: external nameserver',
    withPodSpec(customDns(['192.0.2.53'])),
    { message: 'dnsPolicy None with nameserver 192.0.2.53, which is not the cluster DNS' },
  ],
  [
    'unhealthy: no search path',
    withPodSpec(customDns(['10.96.0.10'], [])),
    { message: 'dnsPolicy None without shop.svc in dnsConfig.searches' },
  ],
  [
    'unhealthy: hostNetwork with a failing pod',
    withPodSpec({ hostNetwork: true }, { pod: 'unhealthy' }),
    { message: "hostNetwork without dnsPolicy ClusterFirstWithHostNet: pods use the node's DNS servers" },
  ],
  ['healthy: hostNetwork with a healthy pod', withPodSpec({ hostNetwork: true }), 'healthy'],
  [
    'unhealthy: NXDOMAIN for an existing Service',
    withPodSpec({ dnsPolicy: 'Default' }),
    { message: "dnsPolicy Default: pods use the node's DNS servers" },
    [appLog('cart', 'ERROR dial tcp: lookup orders on 192.0.2.53:53: no such host')],
  ],
  [
    'healthy: NXDOMAIN for an external host',
    withPodSpec({ hostNetwork: true }),
    'healthy',
    [appLog('cart', 'ERROR dial tcp: lookup time.example.com on 192.0.2.53:53: no such host')],
  ],
  [
    'healthy: the query log of CoreDNS itself',
    [...dns({ template: template('dns', undefined, { dnsPolicy: 'Default' }) }), service('orders')],
    'healthy',
    [
      log(
        pod('dns-1', { namespace: 'kube-system' }),
        '[INFO] 10.1.0.7:41 - 7 "AAAA IN orders.shop.svc.cluster.local. udp 60 false 1232" NXDOMAIN qr,aa,rd 153 0.0001s',
        false,
      ),
    ],
  ],
  ['healthy: cluster DNS configured explicitly', withPodSpec(customDns(['10.96.0.10'])), 'healthy'],
  ['healthy: node-local DNS cache', withPodSpec(customDns(['169.254.20.10'])), 'healthy'],
  [
    'healthy: extra resolver options',
    withPodSpec({ dnsConfig: { options: [{ name: 'ndots', value: '2' }] } }),
    'healthy',
  ],
]);
