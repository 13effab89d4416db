import { expect, test } from 'vitest';
import { app, appLog, object } from '../../../../support/builders/network.ts';
import { ago, service } from '../../../../support/builders/objects.ts';
import {
  appWithService,
  diagnoseToSummaries,
  repeatedLog,
  type ScenarioRow,
  servicePortSpec,
  traces,
} from '../../../../support/builders/signals.ts';

/** Traces are the only evidence: there are no log errors, metrics or configured addresses. */
const shop = ['web', 'cart', 'prices', 'cache', 'search'].flatMap((name) => appWithService(name));
const scaledToZero = appWithService('hints', { pod: 'none', spec: { replicas: 0 } });
const fast = { p90Milliseconds: 20, errorPercent: 0.1 };

const rows: ScenarioRow[] = [
  [
    'last slow service in a chain',
    shop,
    [
      traces({
        'web>cart': { p90Milliseconds: 2140 },
        'cart>prices': { p90Milliseconds: 2080 },
        'cart>cache': fast,
        'web>search': fast,
      }),
    ],
    ['Deployment/prices workload.network-degraded'],
  ],
  [
    'healthy: an isolated slow call',
    shop,
    [traces({ 'search>prices': { p90Milliseconds: 4100 }, 'web>cart': fast })],
    [],
  ],
  ['healthy: normal latency', shop, [traces({ 'web>cart': { p90Milliseconds: 210 }, 'cart>prices': fast })], []],
  [
    'last failing service in a chain, with log errors',
    [...shop, ...appWithService('prices-db', { port: 5432 })],
    [
      traces({ 'web>cart': { errorPercent: 38 }, 'cart>prices': { errorPercent: 38 } }),
      appLog('prices', repeatedLog('ERROR FATAL: remaining connection slots are reserved for roles with SUPERUSER')),
    ],
    ['Deployment/prices-db database.connections-exhausted'],
  ],
  [
    'deleted Service whose pods still run',
    [...shop, ...app('hints')],
    [traces({ 'web>hints': { errorPercent: 100 } })],
    ['Service/hints service.missing'],
  ],
  [
    'Service and workload were deleted',
    shop,
    [traces({ 'web>http://hints:8080/top': { errorPercent: 100 }, 'web>cart': fast })],
    ['Service/hints service.missing'],
  ],
  [
    'the workload was deleted',
    [...shop, service('hints', 'hints', servicePortSpec(80))],
    [traces({ 'web>hints': { errorPercent: 97 } })],
    ['Service/hints service.no-workload'],
  ],
  [
    'scaled to zero and called by FQDN',
    [...shop, ...scaledToZero],
    [traces({ 'web>hints.shop.svc.cluster.local:80': { errorPercent: 100 } })],
    ['Deployment/hints workload.scaled-to-zero'],
  ],
  [
    'NetworkPolicy blocks the call',
    [
      ...shop,
      object('NetworkPolicy', 'prices', {
        metadata: { creationTimestamp: ago(900) },
        spec: {
          podSelector: { matchLabels: { app: 'prices' } },
          ingress: [{ from: [{ podSelector: { matchLabels: { app: 'crat' } } }] }],
        },
      }),
    ],
    [traces({ 'cart>prices': { errorPercent: 100 } })],
    ['NetworkPolicy/prices network-policy.blocks-client'],
  ],
  [
    'port not exposed by the Service',
    [...shop, ...appWithService('till', { env: { PRICES: 'http://prices:81' } })],
    [traces({ 'till>prices': { errorPercent: 100 } })],
    ['Deployment/till address.port-not-served'],
  ],
  ['healthy: scaled to zero and never called', [...shop, ...scaledToZero], [traces({ 'web>cart': fast })], []],
  [
    'healthy: trace names that match no cluster object',
    shop,
    [traces({ 'web>Checkout API': fast, 'cart>postgresql': { errorPercent: 60 }, 'web>api.partner.example': fast })],
    [],
  ],
];
test.each(rows)('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));
