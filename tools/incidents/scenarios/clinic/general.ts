import { buildJob, daten, praxis, registry } from '../../applications/clinic.ts';
import { crashLoop, readinessFailure, runningPod, startingPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { missingFromClusterInfoDump, patchContainer, patchPodSpec, restart, scale, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ${praxis}/${name}`;
const oracle = `StatefulSet ${daten}/oracle`;
const activemq = `StatefulSet ${daten}/activemq`;
const javaErrorLog = (logger: string, message: string): string =>
  `2026-01-19 08:08:41,330 ERROR [http-nio-8080-exec-3] ${logger} - ${message}`;
const unavailable = 'HTTP probe failed with statuscode: 503';

/** Workload, database and network scenarios for the hospital system. */
export const clinicScenarios: readonly Scenario[] = [
  {
    slug: 'oracle-stale-password',
    description: 'The Oracle password changed but the Secret did not, so terminbuch cannot log in after a restart.',
    changes: [restart(deployment('terminbuch'))],
    pods: [
      {
        target: deployment('terminbuch'),
        select: 'new',
        behavior: readinessFailure(unavailable, {
          log: [
            javaErrorLog('o.a.tomcat.jdbc.pool.ConnectionPool', 'Unable to create initial connections of pool.'),
            'java.sql.SQLException: ORA-01017: invalid username/password; logon denied',
            '\tat oracle.jdbc.driver.T4CTTIoer11.processError(T4CTTIoer11.java:494)',
            '\tat oracle.jdbc.driver.T4CTTIoer11.processError(T4CTTIoer11.java:446)',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('terminbuch'), modes: [104] }], affected: [oracle], healthy: false },
  },
  {
    slug: 'ingress-uses-container-port',
    description: 'The Ingress backend specifies the container port instead of the Service port.',
    changes: [
      {
        target: `Ingress ${praxis}/termine`,
        jsonPatch: [
          { op: 'replace', path: '/spec/rules/0/http/paths/1/backend/service/port', value: { number: 8080 } },
        ],
      },
    ],
    pods: [
      {
        target: 'Deployment ingress-nginx/ingress-nginx-controller',
        behavior: runningPod({
          since: 12900,
          log: [
            '10.20.4.17 - - [19/Jan/2026:08:09:10 +0000] "GET /rest/termine HTTP/2.0" 503 190 "-" "Mozilla/5.0" 41 0.000 [praxis-terminbuch-8080] [] - - - - 0c1b7d',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: `Ingress ${praxis}/termine`, modes: [42] }],
      affected: [
        deployment('terminbuch'),
        `Service ${praxis}/terminbuch`,
        'Deployment ingress-nginx/ingress-nginx-controller',
      ],
      healthy: false,
    },
  },
  {
    slug: 'hl7-wrong-target-port',
    description: 'The hl7-empfang pods are ready, but their Service targets an old port.',
    changes: [
      {
        target: `Service ${praxis}/hl7-empfang`,
        patch: { spec: { ports: [{ name: 'mllp', port: 6661, targetPort: 2575 }] } },
      },
    ],
    answer: {
      findings: [{ object: `Service ${praxis}/hl7-empfang`, modes: [39] }],
      affected: [deployment('hl7-empfang')],
      healthy: false,
    },
  },
  {
    slug: 'entrypoint-crlf',
    description: 'The briefe start script has CRLF line endings, so its interpreter is not found.',
    changes: [setImage(deployment('briefe'), `${registry}/briefe:3.7`)],
    pods: [
      {
        target: deployment('briefe'),
        select: 'new',
        behavior: crashLoop({ exitCode: 255, log: ['exec /opt/briefe/start.sh: no such file or directory'] }),
      },
    ],
    refused: missingFromClusterInfoDump,
    answer: { findings: [{ object: deployment('briefe'), modes: [5] }], healthy: false },
  },
  {
    slug: 'migration-checksum-mismatch',
    description: 'The warteliste init container fails because an applied migration was edited.',
    changes: [
      patchPodSpec(deployment('warteliste'), {
        initContainers: [
          {
            name: 'flyway',
            image: 'docker.io/flyway/flyway:11.3-alpine',
            args: ['migrate'],
            resources: { limits: { memory: '256Mi' } },
          },
        ],
      }),
    ],
    pods: [
      {
        target: deployment('warteliste'),
        select: 'new',
        behavior: crashLoop({
          init: true,
          container: 'flyway',
          exitCode: 1,
          log: [
            'Flyway Community Edition 11.3.0 by Redgate',
            'ERROR: Validate failed: Migrations have failed validation',
            'Migration checksum mismatch for migration version 27',
            '-> Applied to database : -1308711243',
            '-> Resolved locally    : 1711203907',
            'Either revert the changes to the migration, or run repair to update the schema history.',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('warteliste'), modes: [23] }], healthy: false },
  },
  {
    slug: 'https-probe-on-http-port',
    description: 'The patienten readiness probe uses HTTPS on a port that serves HTTP.',
    changes: [
      patchContainer(deployment('patienten'), {
        readinessProbe: { httpGet: { path: '/patienten/status', port: 'http', scheme: 'HTTPS' } },
      }),
    ],
    pods: [
      {
        target: deployment('patienten'),
        select: 'new',
        behavior: readinessFailure(
          'Get "https://{ip}:8080/patienten/status": http: server gave HTTP response to HTTPS client',
          {
            log: [
              '19-Jan-2026 07:53:20.640 INFO [main] org.apache.coyote.AbstractProtocol.start Starting ProtocolHandler ["http-nio-8080"]',
              '19-Jan-2026 08:09:40.002 INFO [http-nio-8080-exec-1] org.apache.coyote.http11.Http11Processor.service Error parsing HTTP request header',
              ' java.lang.IllegalArgumentException: Invalid character found in method name [0x160x030x010x010x080x010x000x01]. HTTP method names must be tokens',
            ],
          },
        ),
      },
    ],
    answer: { findings: [{ object: deployment('patienten'), modes: [106, 9] }], healthy: false },
  },
  {
    slug: 'limit-range-rejects-billing',
    description: 'The abrechnung container requests 3Gi of memory, but the LimitRange allows 2Gi.',
    changes: [
      patchContainer(deployment('abrechnung'), {
        resources: { limits: { memory: '3Gi' }, requests: { memory: '3Gi' } },
      }),
    ],
    answer: {
      findings: [
        {
          object: deployment('abrechnung'),
          modes: [67],
          or: [{ object: `LimitRange ${praxis}/container`, modes: [67] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'activemq-volume-permissions',
    description: 'The new ActiveMQ image runs as a user that cannot open its data files, which blocks its clients.',
    changes: [setImage(activemq, 'docker.io/apache/activemq-classic:6.1.5')],
    pods: [
      {
        target: activemq,
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            ' INFO | Using Persistence Adapter: KahaDBPersistenceAdapter[/opt/apache-activemq/data/kahadb]',
            'ERROR | Failed to start Apache ActiveMQ ([localhost, null], {})',
            'java.io.FileNotFoundException: /opt/apache-activemq/data/kahadb/db.data (Permission denied)',
            '\tat java.base/java.io.RandomAccessFile.open0(Native Method)',
          ],
        }),
      },
      {
        target: deployment('hl7-empfang'),
        behavior: runningPod({
          since: 12900,
          log: [
            javaErrorLog(
              'o.a.a.t.failover.FailoverTransport',
              'Failed to connect to [tcp://activemq.praxis-daten:61616] after: 40 attempt(s) with java.net.UnknownHostException: activemq.praxis-daten, continuing to retry.',
            ),
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: activemq, modes: [113, 22] }],
      affected: [deployment('hl7-empfang'), deployment('briefe')],
      healthy: false,
    },
  },
  {
    slug: 'scans-storage-class-missing',
    description: 'The scans PVC requests a StorageClass that exists only in the test cluster.',
    changes: [
      {
        create: buildManifest(`PersistentVolumeClaim ${praxis}/scans`, {
          spec: {
            accessModes: ['ReadWriteMany'],
            storageClassName: 'nfs-ssd',
            resources: { requests: { storage: '200Gi' } },
          },
        }),
      },
      patchPodSpec(deployment('briefe'), {
        volumes: [{ name: 'scans', persistentVolumeClaim: { claimName: 'scans' } }],
        containers: [{ name: 'briefe', volumeMounts: [{ name: 'scans', mountPath: '/scans' }] }],
      }),
    ],
    answer: {
      findings: [{ object: `PersistentVolumeClaim ${praxis}/scans`, modes: [70] }],
      affected: [deployment('briefe')],
      healthy: false,
    },
  },
  {
    slug: 'coredns-node-resolver-loop',
    description: 'The node resolver points at the cluster DNS, so CoreDNS detects a loop and crashes.',
    changes: [restart('Deployment kube-system/coredns')],
    pods: [
      {
        target: 'Deployment kube-system/coredns',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '.:53',
            'CoreDNS-1.12.1',
            '[FATAL] plugin/loop: Loop (127.0.0.1:38126 -> :53) detected for zone ".", see https://coredns.io/plugins/loop#troubleshooting. Query: "HINFO 4547991504243258144.3688648895315093531."',
          ],
        }),
      },
      {
        target: deployment('terminbuch'),
        behavior: readinessFailure(unavailable, {
          since: 12900,
          log: [
            javaErrorLog('o.a.tomcat.jdbc.pool.ConnectionPool', 'Unable to create initial connections of pool.'),
            'java.sql.SQLRecoverableException: IO Error: Unknown host specified ',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: 'Deployment kube-system/coredns',
          modes: [46],
          or: [{ object: 'ConfigMap kube-system/coredns', modes: [46] }],
        },
      ],
      affected: [deployment('terminbuch'), deployment('patienten'), oracle, `Service ${praxis}/terminbuch`],
      healthy: false,
    },
  },
  {
    slug: 'ingress-tls-secret-missing',
    description: 'The Ingress references a missing TLS Secret, so the controller serves its default certificate.',
    changes: [
      {
        target: `Ingress ${praxis}/termine`,
        patch: { spec: { tls: [{ hosts: ['termine.klinikum.example'], secretName: 'termine-tls-2026' }] } },
      },
    ],
    pods: [
      {
        target: 'Deployment ingress-nginx/ingress-nginx-controller',
        behavior: runningPod({
          since: 12900,
          log: [
            'W0119 08:08:33.918424       7 controller.go:1333] Error getting SSL certificate "praxis/termine-tls-2026": local SSL certificate praxis/termine-tls-2026 was not found. Using default certificate',
            'W0119 08:09:11.185132       7 controller.go:1333] Error getting SSL certificate "praxis/termine-tls-2026": local SSL certificate praxis/termine-tls-2026 was not found. Using default certificate',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: `Ingress ${praxis}/termine`, modes: [44] }],
      affected: ['Deployment ingress-nginx/ingress-nginx-controller'],
      healthy: false,
    },
  },
  {
    slug: 'waiting-list-rbac-denied',
    description: 'An RBAC cleanup removed the ConfigMap access that warteliste needs at startup.',
    changes: [restart(deployment('warteliste'))],
    pods: [
      {
        target: deployment('warteliste'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '2026-01-19T08:08:12.401Z ERROR 1 --- [warteliste] [main] o.s.boot.SpringApplication : Application run failed',
            'io.fabric8.kubernetes.client.KubernetesClientException: Failure executing: GET at: https://10.96.0.1:443/api/v1/namespaces/praxis/configmaps. Message: configmaps is forbidden: User "system:serviceaccount:praxis:warteliste" cannot list resource "configmaps" in API group "" in the namespace "praxis". Received status: Status(apiVersion=v1, code=403, reason=Forbidden, status=Failure).',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: deployment('warteliste'),
          modes: [64],
          or: [{ object: `ServiceAccount ${praxis}/warteliste`, modes: [64] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'reminders-suspended',
    description: 'The reminders CronJob was suspended for the holidays and never resumed.',
    changes: [{ target: `CronJob ${praxis}/erinnerungen`, patch: { spec: { suspend: true } } }],
    overrides: [
      {
        target: `CronJob ${praxis}/erinnerungen`,
        patch: { status: { lastScheduleTime: '2025-12-22T05:30:00Z', lastSuccessfulTime: '2025-12-22T05:33:18Z' } },
      },
    ],
    answer: { findings: [{ object: `CronJob ${praxis}/erinnerungen`, modes: [83] }], healthy: false },
  },
  {
    slug: 'oracle-connection-limit',
    description: 'Scaling terminbuch from two to five replicas exhausted the Oracle sessions.',
    changes: [scale(deployment('terminbuch'), 5)],
    pods: [
      {
        target: oracle,
        behavior: runningPod({
          since: 12900,
          log: [
            'ORA-00020: maximum number of processes (320) exceeded',
            ' ORA-20 errors will not be written to the alert log for',
            ' the next minute. Please look at trace files to see all',
            ' the ORA-20 errors.',
          ],
        }),
      },
      {
        target: deployment('patienten'),
        behavior: readinessFailure(unavailable, {
          since: 12900,
          log: [
            javaErrorLog('o.a.tomcat.jdbc.pool.ConnectionPool', 'Unable to create initial connections of pool.'),
            'java.sql.SQLRecoverableException: Listener refused the connection with the following error:',
            'ORA-12519, TNS:no appropriate service handler found',
          ],
        }),
      },
      {
        target: deployment('abrechnung'),
        behavior: runningPod({
          since: 12900,
          log: ['Caused by: java.sql.SQLException: ORA-00020: maximum number of processes (320) exceeded'],
        }),
      },
    ],
    answer: {
      findings: [{ object: oracle, modes: [102], or: [{ object: deployment('terminbuch'), modes: [102] }] }],
      affected: [deployment('patienten'), deployment('abrechnung')],
      healthy: false,
    },
  },
  {
    slug: 'hl7-custom-dns',
    description: 'The hl7-empfang pods use the hospital DNS server, which cannot resolve Services.',
    changes: [
      patchPodSpec(deployment('hl7-empfang'), {
        dnsPolicy: 'None',
        dnsConfig: { nameservers: ['10.20.0.5'], searches: ['klinikum.example'] },
      }),
    ],
    pods: [
      {
        target: deployment('hl7-empfang'),
        select: 'new',
        behavior: runningPod({
          log: [
            javaErrorLog(
              'o.a.a.t.failover.FailoverTransport',
              'Failed to connect to [tcp://activemq.praxis-daten:61616] after: 60 attempt(s) with java.net.UnknownHostException: activemq.praxis-daten, continuing to retry.',
            ),
            javaErrorLog('d.k.hl7.Zuordnung', 'java.net.UnknownHostException: patienten: Name or service not known'),
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('hl7-empfang'), modes: [94] }],
      affected: [activemq, deployment('patienten')],
      healthy: false,
    },
  },
  {
    slug: 'database-node-lost',
    description: 'The Oracle node lost power, which affects terminbuch and patienten.',
    exclusive: true,
    minutes: 4,
    changes: [
      {
        target: 'Node kis-db-1',
        status: {
          conditions: ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => ({
            type,
            status: 'Unknown',
            reason: 'NodeStatusUnknown',
            message: 'Kubelet stopped posting node status.',
            lastTransitionTime: '2026-01-19T08:06:40Z',
          })),
        },
      },
    ],
    pods: [
      { target: oracle, behavior: { ...runningPod({ since: 12900 }), nodeLost: true } },
      {
        target: deployment('patienten'),
        behavior: readinessFailure(unavailable, {
          since: 12900,
          log: [
            'java.sql.SQLRecoverableException: IO Error: The Network Adapter could not establish the connection',
            'Caused by: java.net.NoRouteToHostException: No route to host',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: 'Node kis-db-1', modes: [60, 108] }],
      affected: [deployment('patienten'), deployment('terminbuch'), oracle],
      healthy: false,
    },
  },
  {
    slug: 'healthy-node-maintenance',
    description: 'A node is being drained for maintenance, and its pods were rescheduled successfully.',
    exclusive: true,
    minutes: 40,
    changes: [
      { target: 'Node kis-wrk-3', patch: { spec: { unschedulable: true } } },
      restart(deployment('portal')),
      restart(deployment('warteliste')),
    ],
    events: [
      {
        target: 'Node kis-wrk-3',
        type: 'Normal',
        reason: 'NodeNotSchedulable',
        message: 'Node kis-wrk-3 status is now: NodeNotSchedulable',
        minutesAgo: 39,
      },
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'harmless-trial-leftovers',
    description: 'A removed trial left harmless old events, an unused PVC and a Job that succeeded on retry.',
    minutes: 30,
    changes: [
      { create: buildJob('datenabgleich', { backoffLimit: 3 }) },
      {
        create: buildManifest(`PersistentVolumeClaim ${praxis}/probelauf`, {
          spec: {
            accessModes: ['ReadWriteOnce'],
            storageClassName: 'nfs-csi',
            resources: { requests: { storage: '5Gi' } },
          },
        }),
      },
    ],
    overrides: [{ target: `Job ${praxis}/datenabgleich`, patch: { status: { failed: 1 } } }],
    events: [
      {
        target: `Pod ${praxis}/probelauf-7b9c-4kxzt`,
        reason: 'BackOff',
        message:
          'Back-off restarting failed container probelauf in pod probelauf-7b9c-4kxzt_praxis(5d1f7c52-8a8e-4a3c-9c53-0f9f2f6a5a10)',
        count: 42,
        since: 55,
        minutesAgo: 33,
      },
      {
        target: `Pod ${praxis}/probelauf-7b9c-4kxzt`,
        reason: 'Failed',
        message: 'Error: secret "probelauf" not found',
        count: 9,
        since: 57,
        minutesAgo: 55,
      },
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'clinic-workloads-forbidden',
    description: 'Bookings fail, but the reader cannot list workloads, pods or events.',
    changes: [restart(deployment('terminbuch'))],
    pods: [{ target: deployment('terminbuch'), select: 'new', behavior: startingPod }],
    refused: {
      Pod: 'forbidden',
      Event: 'forbidden',
      Deployment: 'forbidden',
      ReplicaSet: 'forbidden',
      StatefulSet: 'forbidden',
      DaemonSet: 'forbidden',
      Job: 'forbidden',
    },
    answer: { findings: [], healthy: false, evidenceGaps: ['Pod', 'Deployment'] },
  },
];
