import { object } from '../../../../support/builders/network.ts';
import { ago, crashLoopStatus } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { coreDnsFixtures, type Fixture, serviceFixture, timestampedLog, workloadFixtures } from './fixtures.ts';

const crashingWith = (line: string): Fixture[] =>
  workloadFixtures('shop/web', { unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) }, logs: line });

const creationTimestamp = ago(900_000);
/** A ready database with a bound PVC that logs this error. */
const db = (line: string): Fixture[] => [
  ...coreDnsFixtures(),
  object('PersistentVolumeClaim', 'data-db-0', {
    metadata: { creationTimestamp },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } }, volumeName: 'pv-1' },
    status: { phase: 'Bound', capacity: { storage: '10Gi' } },
  }),
  ...workloadFixtures('shop/db', {
    kind: 'StatefulSet',
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }] },
    container: { volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }] },
    logs: timestampedLog((time) => `${time} ERROR:  ${line}`),
  }),
  serviceFixture('shop/db', 5432),
];
const sharedMemoryError =
  'could not resize shared memory segment "/PostgreSQL.1" to 8388608 bytes: No space left on device';

describeScenarios('shared memory and volume exhaustion', {
  'a database exceeds the default 64 MB of shared memory': {
    expected: ['StatefulSet/db pod.disk-full'],
    fixtures: db(sharedMemoryError),
  },
  'its client logs the same error': {
    expected: ['StatefulSet/db pod.disk-full'],
    fixtures: [
      ...db(sharedMemoryError),
      ...workloadFixtures('shop/web', {
        env: { DB: 'postgres://db:5432/a' },
        logs: timestampedLog((time) => `${time} ERROR psycopg2.errors.DiskFull: ${sharedMemoryError}`),
      }),
    ],
  },
  'the data volume is full': {
    expected: ['PersistentVolumeClaim/data-db-0 pvc.filling-up'],
    fixtures: db('could not extend file "base/16384/2619": No space left on device'),
  },
  'DataLoader workers run out of shared memory': {
    expected: ['Deployment/web pod.disk-full'],
    fixtures: crashingWith(
      "RuntimeError: DataLoader worker (pid 44) is killed by signal: Bus error. It is possible that dataloader's workers are out of shared memory.",
    ),
  },
});

describeScenarios('mismatched application configuration', {
  'IPv6 loopback address': {
    expected: ['Deployment/web address.localhost-refused'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/db', { kind: 'StatefulSet' }),
      serviceFixture('shop/db', 5432),
      ...crashingWith('Error: connect ECONNREFUSED ::1:5432'),
    ],
  },
  'external IPv6 address': {
    expected: ['Deployment/web workload.external-dependency-down'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/web', {
        env: { API: 'https://api.example.com' },
        unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) },
        logs: 'Error: connect ETIMEDOUT 2606:4700::6810:84e5:443',
      }),
    ],
  },
  'Python on a read-only file system': {
    expected: ['Deployment/web pod.file-system-read-only'],
    fixtures: crashingWith(
      "FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp', '/var/tmp', '/app']",
    ),
  },
  'certificate and key mismatch in Go': {
    expected: ['Deployment/web pod.configuration-invalid'],
    fixtures: crashingWith('panic: tls: private key does not match public key'),
  },
  'certificate and key mismatch in OpenSSL': {
    expected: ['Deployment/web pod.configuration-invalid'],
    fixtures: crashingWith(
      'nginx: [emerg] SSL_CTX_use_PrivateKey("/etc/tls/tls.key") failed (SSL: error:0B080074:x509 certificate routines:X509_check_private_key:key values mismatch)',
    ),
  },
  'wrong keystore password': {
    expected: ['Deployment/web pod.configuration-invalid'],
    fixtures: crashingWith('Caused by: java.io.IOException: keystore password was incorrect'),
  },
  'image without time zone data': {
    expected: ['Deployment/web pod.library-missing'],
    fixtures: crashingWith('panic: unknown time zone Europe/Berlin'),
  },
});
