import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, appLog, configMap, namespace, object } from '../../../../support/builders/network.ts';
import { ago, service } from '../../../../support/builders/objects.ts';
import {
  diagnoseToSummaries,
  repeatedLog,
  type ScenarioRow,
  servicePortSpec,
} from '../../../../support/builders/signals.ts';

/** All pods are ready. Failures appear only in logs or traces, often without the dependency's address. */
const ledger = [...app('ledger'), service('ledger', 'ledger', servicePortSpec(7000))];
const edge = {
  'envoy.yaml': 'clusters:\n- name: ledger\n  socket_address:\n    address: ledger\n    port_value: 7001\n',
};
const appWithConfigMap = (name: string, configMapName: string): KubeObject[] =>
  app(name).map((item) => {
    if (item.kind !== 'Deployment') return item;
    const updated = structuredClone(item) as { spec: { template: { spec: object } } } & KubeObject;
    Object.assign(updated.spec.template.spec, { volumes: [{ name: 'c', configMap: { name: configMapName } }] });
    return updated;
  });

const rows: ScenarioRow[] = [
  [
    'misspelled address that the client library does not log',
    [...app('cart', { env: { LEDGER: 'ledgr:7000' } }), ...ledger],
    [
      appLog(
        'cart',
        repeatedLog('ERROR rpc error: code = Unavailable desc = name resolver error: produced zero addresses'),
      ),
    ],
    ['Deployment/cart address.service-not-found'],
  ],
  [
    'proxy returns 503 because its ConfigMap has the wrong port',
    [...appWithConfigMap('edge', 'edge'), configMap('edge', edge), ...ledger],
    [appLog('edge', repeatedLog('"GET /api HTTP/1.1" 503 UF 0 91 10 - "curl"'))],
    ['ConfigMap/edge address.port-not-served'],
  ],
  [
    'healthy: same ConfigMap, but the proxy returns 200',
    [...appWithConfigMap('edge', 'edge'), configMap('edge', edge), ...ledger],
    [appLog('edge', repeatedLog('"GET /api HTTP/1.1" 200 - 0 91 10 - "curl"'))],
    [],
  ],
  [
    'missing table, logged without the database name',
    [
      ...app('cart', { env: { DB: 'postgres://db:5432/cart' } }),
      ...app('db'),
      service('db', 'db', servicePortSpec(5432)),
    ],
    [appLog('cart', repeatedLog('ERROR relation "invoices" does not exist at character 15'))],
    ['Deployment/cart workload.database-missing'],
  ],
  [
    'expired certificate on the only TLS dependency',
    [...app('cart', { env: { LEDGER: 'https://ledger:7000', CACHE: 'redis://cache' } }), ...ledger],
    [appLog('cart', repeatedLog('ERROR error trying to connect: invalid peer certificate: Expired'))],
    ['Deployment/ledger workload.certificate-expired'],
  ],
  [
    'certificate from an untrusted issuer',
    [...app('cart', { env: { LEDGER: 'https://ledger:7000', CACHE: 'redis://cache' } }), ...ledger],
    [appLog('cart', repeatedLog('ERROR error trying to connect: invalid peer certificate: UnknownIssuer'))],
    ['Deployment/cart workload.certificate-verification-failed'],
  ],
  [
    'external dependency outage that affects clients',
    [
      ...app('pay', { env: { PARTNER: 'https://api.partner.example/v1' } }),
      service('pay', 'pay', servicePortSpec(80)),
      ...app('cart', { env: { PAY: 'http://pay' } }),
    ],
    [
      appLog('pay', repeatedLog('ERROR Connection to api.partner.example timed out. (connect timeout=5)')),
      appLog('cart', repeatedLog('ERROR http://pay/charge returned 504 Gateway Timeout')),
    ],
    ['Deployment/pay workload.external-dependency-down'],
  ],
  [
    'healthy: a telemetry endpoint is down and no client is affected',
    app('pay', { env: { SENTRY: 'https://errors.partner.example/1' } }),
    [appLog('pay', repeatedLog('ERROR Connection to errors.partner.example timed out. (connect timeout=5)'))],
    [],
  ],
  [
    'controller without RBAC permissions',
    app('operator'),
    [
      appLog(
        'operator',
        'E0303 09:58:01.1 1 reflector.go:147] configmaps is forbidden: User "system:serviceaccount:shop:default" cannot list resource "configmaps" in API group "" in the namespace "shop"\n'.repeat(
          12,
        ),
      ),
    ],
    ['Deployment/operator workload.rbac-denied'],
  ],
  [
    'a blocking NetworkPolicy is reported instead of the server',
    [
      ...app('cart', { env: { LEDGER: 'http://ledger:7000' } }),
      ...ledger,
      object('NetworkPolicy', 'ledger', {
        metadata: { creationTimestamp: ago(900) },
        spec: {
          podSelector: { matchLabels: { app: 'ledger' } },
          ingress: [{ from: [{ podSelector: { matchLabels: { app: 'crat' } } }] }],
        },
      }),
    ],
    [appLog('cart', repeatedLog('ERROR Get "http://ledger:7000/x": context deadline exceeded'))],
    ['NetworkPolicy/ledger network-policy.blocks-client'],
  ],
];
const webhookSender = [
  namespace('dev'),
  ...app('pay', { env: { WEBHOOK_URL: 'https://webhooks.acme.dev/v1' } }),
  service('pay', 'pay', servicePortSpec(80)),
  ...app('cart', { env: { PAY: 'http://pay' } }),
];
const webhookErrors = appLog('pay', repeatedLog('ERROR https://webhooks.acme.dev/v1 returned 503 Service Unavailable'));
const hostNetworkApp = app('ledger').map((item) => {
  const updated = structuredClone(item) as { spec: { template?: { spec: object } } } & KubeObject;
  if (updated.spec.template !== undefined) Object.assign(updated.spec.template.spec, { hostNetwork: true });
  return updated;
});
rows.push(
  ['healthy: external domain ending in a namespace name, no client affected', webhookSender, [webhookErrors], []],
  [
    'external domain ending in a namespace name',
    webhookSender,
    [webhookErrors, appLog('cart', repeatedLog('ERROR http://pay/charge returned 504 Gateway Timeout'))],
    ['Deployment/pay workload.external-dependency-down'],
  ],
  [
    'healthy: a monitor detects an expired external certificate',
    app('monitor'),
    [appLog('monitor', repeatedLog('ERROR Get "https://partner.example": x509: certificate has expired'))],
    [],
  ],
  [
    'localhost refers to the node with hostNetwork',
    [...hostNetworkApp, ...ledger.slice(-1), ...app('cart', { env: { LEDGER: 'http://ledger:7000' } })],
    [
      appLog('ledger', repeatedLog('ERROR dial tcp 127.0.0.1:6443: connect: connection refused')),
      appLog('cart', repeatedLog('ERROR http://ledger:7000/a returned 500 Internal Server Error')),
    ],
    ['Deployment/ledger workload.ready-but-failing'],
  ],
);
const traceEdge = (from: string, to: string, errorPercent: number) => ({ from, to, namespace: 'shop', errorPercent });
const traces = (items: object[]): RecordedQuery =>
  ({ query: { verb: 'signals', of: 'calls', namespace: 'shop' }, result: { is: 'calls', items } }) as RecordedQuery;
const chain = [
  ...app('web', { env: { CART: 'http://cart:80' } }),
  ...app('cart', { env: { LEDGER: 'http://ledger:7000' } }),
  service('cart', 'cart', servicePortSpec(80)),
  ...ledger,
];
rows.push(
  [
    'traces identify the last failing service in a chain',
    chain,
    [traces([traceEdge('web', 'cart', 45), traceEdge('cart', 'ledger', 46)])],
    ['Deployment/ledger workload.failure-starts-here'],
  ],
  ['healthy: low error rate', chain, [traces([traceEdge('web', 'cart', 4), traceEdge('cart', 'ledger', 5)])], []],
  [
    'a full disk is reported without client errors',
    chain,
    [appLog('ledger', repeatedLog('ERROR write /var/spool/a: no space left on device'))],
    ['Deployment/ledger pod.disk-full'],
  ],
  [
    'requests fail because a file is not mounted',
    chain,
    [
      appLog('ledger', repeatedLog("ERROR FileNotFoundError: [Errno 2] No such file or directory: '/forms/a.html'")),
      appLog('cart', repeatedLog('ERROR http://ledger:7000/a returned 500 Internal Server Error')),
    ],
    ['Deployment/ledger pod.file-missing'],
  ],
  [
    'server listens only on loopback and has no probe',
    [
      ...app('ledger', { container: { readinessProbe: undefined } }),
      ...ledger.slice(-1),
      ...app('cart', { env: { LEDGER: 'http://ledger:7000' } }),
    ],
    [
      appLog('ledger', 'INFO: Uvicorn running on http://127.0.0.1:8080 (Press CTRL+C to quit)'),
      appLog('cart', repeatedLog('ERROR connect to ledger:7000: connection refused')),
    ],
    ['Deployment/ledger pod.listen-address-mismatch'],
  ],
  [
    'database address is still localhost',
    [
      ...app('ledger', { env: { DB: 'postgres://localhost:5432/a' } }),
      ...chain.filter(({ metadata }) => !/ledger/.test(metadata.name)),
      ...ledger.slice(-1),
    ],
    [
      appLog('ledger', repeatedLog('ERROR connect ECONNREFUSED 127.0.0.1:5432')),
      appLog('cart', repeatedLog('ERROR http://ledger:7000/a returned 500 Internal Server Error')),
    ],
    ['Deployment/ledger address.localhost-refused'],
  ],
  [
    'requests exhaust the heap',
    chain,
    [
      appLog('ledger', repeatedLog('ERROR java.lang.OutOfMemoryError: Java heap space')),
      appLog('cart', repeatedLog('ERROR http://ledger:7000/a returned 500 Internal Server Error')),
    ],
    ['Deployment/ledger pod.heap-exhausted'],
  ],
  [
    'missing bucket',
    [
      ...app('cart', { env: { S3_ENDPOINT: 'http://minio:9000' } }),
      ...app('minio'),
      service('minio', 'minio', servicePortSpec(9000)),
    ],
    [appLog('cart', repeatedLog('ERROR An error occurred (NoSuchBucket) when calling the PutObject operation'))],
    ['Deployment/cart workload.database-missing'],
  ],
  [
    'a client disconnect is not a dependency error',
    chain,
    [
      appLog('cart', repeatedLog('WARN socket closed: read: connection reset by peer remote=198.51.100.7')),
      traces([traceEdge('web', 'cart', 45), traceEdge('cart', 'ledger', 46)]),
    ],
    ['Deployment/ledger workload.failure-starts-here'],
  ],
  [
    'healthy: trace export fails',
    chain,
    [appLog('ledger', repeatedLog('ERROR traces export: dial tcp 127.0.0.1:4317: connect: connection refused'))],
    [],
  ],
  [
    'healthy: a missing file affects no client',
    chain,
    [appLog('ledger', repeatedLog("ERROR FileNotFoundError: [Errno 2] No such file or directory: '/forms/a.html'"))],
    [],
  ],
);
test.each(rows)('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));
