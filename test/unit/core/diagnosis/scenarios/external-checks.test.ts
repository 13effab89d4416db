import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { appLog, object } from '../../../../support/builders/network.ts';
import { crashLoopStatus, pod } from '../../../../support/builders/objects.ts';
import {
  appWithService,
  checks,
  diagnoseToSummaries,
  repeatedLog,
  type ScenarioRow,
} from '../../../../support/builders/signals.ts';

const loadBalancerStatus = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };
const ingress = (paths: Record<string, string>, name = 'shop'): KubeObject[] => [
  object('IngressClass', 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
  object('Ingress', name, {
    spec: {
      ingressClassName: 'nginx',
      tls: [{ hosts: ['shop.example.com'], secretName: 'shop-tls' }],
      rules: [
        {
          host: 'shop.example.com',
          http: {
            paths: Object.entries(paths).map(([path, service]) => ({
              path,
              pathType: 'Prefix',
              backend: { service: { name: service, port: { number: 80 } } },
            })),
          },
        },
      ],
    },
    status: loadBalancerStatus,
  }),
];
const web = [...appWithService('web'), ...ingress({ '/': 'web' })];
const scaledToZero = appWithService('web', { pod: 'none', spec: { replicas: 0 } });
const ingressController = appWithService('edge').map((item) =>
  item.kind === 'Service'
    ? { ...item, status: loadBalancerStatus }
    : item.kind === 'Pod'
      ? pod(item.metadata.name, {
          set: item.metadata.ownerReferences?.[0]?.name ?? '',
          statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
        })
      : item,
);

const rows: ScenarioRow[] = [
  [
    'expired certificate',
    web,
    [checks({ 'Host shop.example.com': 'x509: certificate has expired or is not yet valid' })],
    ['Ingress/shop ingress.certificate-invalid'],
  ],
  [
    'the backend is scaled to zero',
    [...scaledToZero, ...ingress({ '/': 'web' })],
    [checks({ 'URL https://shop.example.com/': '503 Service Unavailable' })],
    ['Deployment/web workload.scaled-to-zero'],
  ],
  [
    'the backend logs a missing file',
    web,
    [
      checks({ 'Ingress shop': 'HTTP 500' }),
      appLog('web', repeatedLog('ERROR open /pages/home.html: no such file or directory')),
    ],
    ['Deployment/web pod.file-missing'],
  ],
  [
    'the ingress controller is OOMKilled',
    [...web, ...ingressController],
    [checks({ 'Host 203.0.113.9': 'connection refused' })],
    ['Deployment/edge pod.memory-limit-exceeded'],
  ],
  [
    'no rule matches the path and the backends are healthy',
    [...appWithService('web'), ...appWithService('api'), ...ingress({ '/ap1': 'api', '/': 'web' })],
    [checks({ 'URL https://shop.example.com/api/x': '404 Not Found', 'URL https://shop.example.com/': undefined })],
    ['Ingress/shop route.check-failing'],
  ],
  [
    'two Ingresses with the same host produce one finding',
    [...web, ...ingress({ '/api': 'web' }, 'shop-api')],
    [checks({ 'URL https://shop.example.com/x': 'timeout' })],
    ['Ingress/shop route.check-failing'],
  ],
  [
    'the backend Service check also fails',
    web,
    [checks({ 'Ingress shop': 'HTTP 502', 'Service web': 'connection refused' })],
    ['Service/web service.check-failing'],
  ],
  [
    'healthy: all checks pass',
    web,
    [checks({ 'Ingress shop': undefined, 'URL https://shop.example.com/': undefined, 'Service web': undefined })],
    [],
  ],
  [
    'healthy: the failing URL is not served by this cluster',
    web,
    [checks({ 'URL https://www.example.org/': 'timeout' })],
    [],
  ],
];
test.each(rows)('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));
