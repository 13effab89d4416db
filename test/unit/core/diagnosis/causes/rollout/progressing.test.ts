import { expect, test } from 'vitest';
import type { Alert } from '../../../../../../src/contracts/alerts/alert.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  container,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';

const alert = {
  source: 'alertmanager',
  status: 'firing',
  title: 'KubeDeploymentReplicasMismatch',
  severity: 'critical',
  namespace: 'shop',
  workload: 'cart',
  labels: {},
} as Alert;
const refused = 'dial tcp 10.0.0.7:8080: connect: connection refused';

function diagnoseRollout({
  age = 90,
  change = {},
  probe = refused,
  text = 'INFO loading the catalog',
  hasLog = true,
  restartCount = 0,
  isOldReady = true,
}) {
  const containers = [container({ image: 'registry.example/shop/cart:1.5.0', ...change })];
  const fresh = pod('cart-new', {
    set: replicaSetName('cart', 2),
    containers,
    readySince: age,
    metadata: { creationTimestamp: ago(age) },
    status: { startTime: ago(age) },
    statuses: [running('app', { ready: false, restartCount, state: { running: { startedAt: ago(age - 1) } } })],
  });
  const objects = [
    ...deployment('cart', [
      { number: 1, template: template('cart'), available: Number(isOldReady), replicas: 1, age: 86_400 },
      { number: 2, template: template('cart', containers), available: 0, replicas: 1, age },
    ]),
    pod('cart-old', {
      set: replicaSetName('cart', 1),
      ready: isOldReady,
      readySince: 590,
      statuses: [running('app', { ready: isOldReady })],
    }),
    fresh,
    event(fresh, 'Unhealthy', `Readiness probe failed: ${probe}`, { first: age - 5, last: 2 }),
  ];
  return diagnose(clusterRecord(objects, { reads: hasLog ? [log(fresh, text, false)] : [] }), { alerts: [alert] });
}

test.each([
  ['does not listen yet', {}],
  ['answers that it is not ready', { probe: 'HTTP probe failed with statuscode: 503', text: 'listening on :8080' }],
  [
    'has a startup probe with time left',
    { change: { startupProbe: { ...(container().readinessProbe as object), failureThreshold: 60 } }, hasLog: false },
  ],
])('a new pod that %s gets its time', (_, options) => {
  expect(diagnoseRollout(options)).toMatchObject({ findings: [], starting: [{ object: { name: 'cart' } }] });
});

test.each([
  ['the deadline has passed', { age: 601 }],
  ['the old pod does not serve', { isOldReady: false }],
  ['the new pod has restarted', { restartCount: 1 }],
  ['it logs an error', { text: 'ERROR the catalog is corrupt' }],
  ['its log was not read', { hasLog: false }],
  ['it listens on another port', { text: 'listening on :9090' }],
  ['its probe gets a 404', { probe: 'HTTP probe failed with statuscode: 404' }],
  ['the release changed the probe', { change: { readinessProbe: { httpGet: { path: '/healthz', port: 9090 } } } }],
])('a rollout is reported if %s', (_, options) => {
  expect(diagnoseRollout(options).findings).toMatchObject([{ object: { name: 'cart' } }]);
});
