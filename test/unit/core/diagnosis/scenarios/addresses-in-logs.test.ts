import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, appLog, object } from '../../../../support/builders/network.ts';
import { service } from '../../../../support/builders/objects.ts';
import {
  appWithService,
  crashingApp,
  diagnoseToSummaries,
  repeatedLog,
  servicePortSpec,
} from '../../../../support/builders/signals.ts';

/** The dependency's address is in a Secret or in code, so it appears only in log errors. */
const secret = {
  container: { env: [{ name: 'SETTINGS', valueFrom: { secretKeyRef: { name: 'login', key: 'all' } } }] },
};
const refused = crashingApp('cart', 'ERROR connect to ledger:7000: connection refused', secret);
const crashingClient = (name: string, message: string) => crashingApp(name, message, secret);
const ledger = appWithService('ledger', { port: 7000 });
const node = object('Node', 'worker-3', { status: { conditions: [{ type: 'Ready', status: 'True' }] } }, undefined);
interface Fixture {
  objects: KubeObject[];
  reads: RecordedQuery[];
}
const withoutLogs = (...objects: KubeObject[]): Fixture => ({ objects, reads: [] });

test.each<[string, Fixture[], string[]]>([
  [
    'misspelled hostname at startup',
    [withoutLogs(...ledger), crashingClient('cart', 'dial tcp: lookup ledgre on 10.96.0.10:53: no such host')],
    ['Deployment/cart address.service-not-found'],
  ],
  [
    'misspelled hostname during requests',
    [
      {
        objects: [...ledger, ...appWithService('cart', secret)],
        reads: [appLog('cart', repeatedLog('ERROR Get "http://ledgre:7000/a": dial tcp: lookup ledgre: no such host'))],
      },
    ],
    ['Deployment/cart address.service-not-found'],
  ],
  [
    'port not exposed by the Service',
    [withoutLogs(...ledger), crashingClient('cart', 'Error: connect to ledger:7001: connection timed out')],
    ['Deployment/cart address.port-not-served'],
  ],
  [
    'deleted Service with two clients',
    [
      withoutLogs(...app('ledger')),
      crashingClient('cart', 'dial tcp: lookup ledger on 10.96.0.10:53: no such host'),
      crashingClient('orders', 'Error: getaddrinfo ENOTFOUND ledger'),
    ],
    ['Service/ledger service.missing'],
  ],
  [
    'deleted workload',
    [withoutLogs(service('ledger', 'ledger', servicePortSpec(7000))), refused],
    ['Service/ledger service.no-workload'],
  ],
  [
    'scaled to zero',
    [withoutLogs(...appWithService('ledger', { port: 7000, pod: 'none', spec: { replicas: 0 } })), refused],
    ['Deployment/ledger workload.scaled-to-zero'],
  ],
  [
    'an error without an address is attributed to the only dependency',
    [
      crashingApp('queue', 'FATAL open /etc/queue.conf: no such file or directory'),
      crashingApp('worker', '[Errno 111] Connection refused', { env: { JOBS: 'http://queue' } }),
    ],
    ['Deployment/queue pod.file-missing'],
  ],
  [
    'healthy: an unresolved node name is not a missing Service',
    [
      {
        objects: [...appWithService('cart'), node],
        reads: [appLog('cart', repeatedLog('ERROR lookup worker-3: no such host'))],
      },
    ],
    [],
  ],
])('%s', (_, fixtures, expected) => {
  const objects = fixtures.flatMap((fixture) => fixture.objects);
  expect(
    diagnoseToSummaries(
      objects,
      fixtures.flatMap((fixture) => fixture.reads),
    ),
  ).toEqual(expected);
});
