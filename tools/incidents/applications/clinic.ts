import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application, Manifest } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const selectorLabels = (name: string) => ({ 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': 'kis' });
const component = createComponentBuilder({
  labels: (name) => ({ ...selectorLabels(name), 'app.kubernetes.io/managed-by': 'Helm' }),
  selector: selectorLabels,
});
export const [praxis, daten] = ['praxis', 'praxis-daten'];
export const registry = 'harbor.klinikum.example/kis';

const oracle = {
  DB_URL: 'jdbc:oracle:thin:@//oracle.praxis-daten:1521/KIS',
  DB_PASSWORD: { secretKeyRef: { name: 'oracle-users', key: 'kis' } },
};
const broker = { BROKER_URL: 'failover:(tcp://activemq.praxis-daten:61616)' };

const cronJob = (name: string, schedule: string): Manifest =>
  buildManifest(`CronJob ${praxis}/${name}`, {
    spec: {
      schedule,
      concurrencyPolicy: 'Forbid',
      jobTemplate: { spec: { backoffLimit: 2, template: { spec: jobPodSpec(name) } } },
    },
  });
const jobPodSpec = (name: string) => ({
  restartPolicy: 'Never',
  containers: [
    {
      name,
      image: `${registry}/nachtlauf:7.3`,
      args: [name],
      resources: { requests: { cpu: '200m', memory: '512Mi' }, limits: { memory: '512Mi' } },
    },
  ],
});
/** Builds a Job in the application namespace, with optional Job spec overrides. */
export const buildJob = (name: string, overrides: Record<string, unknown> = {}): Manifest =>
  buildManifest(`Job ${praxis}/${name}`, {
    spec: { backoffLimit: 0, ...overrides, template: { spec: jobPodSpec('task') } },
  });

/** An on-premises hospital scheduling system: legacy Java with Oracle and ActiveMQ. Names and logs are in German. */
export const clinic: Application = {
  name: 'clinic',
  at: '2026-01-19T08:10:00Z',
  nodes: [
    {
      name: 'kis-cp-1',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      labels: { 'node-role.kubernetes.io/control-plane': '' },
    },
    {
      name: 'kis-db-1',
      zone: 'keller',
      labels: { zweck: 'oracle' },
      taints: [{ key: 'zweck', value: 'oracle', effect: 'NoSchedule' }],
      memory: '64Gi',
    },
    ...['kis-wrk-1', 'kis-wrk-2', 'kis-wrk-3'].map((name) => ({ name, zone: 'keller', cpu: '12', memory: '48Gi' })),
  ],
  defaultLog: [
    '19-Jan-2026 07:58:12.101 INFO [main] org.apache.catalina.startup.Catalina.start Server startup in [21877] milliseconds',
    '2026-01-19 08:03:40,512 WARN  [http-nio-8080-exec-4] d.k.k.Sperrliste - 0 Fehler, 3 Hinweise',
    '2026-01-19 08:09:02,007 INFO  [scheduler-1] d.k.k.Abgleich - finished in 311 ms',
  ],
  objects: [
    ...systemComponents({ class: 'nfs-csi', driver: 'nfs.csi.k8s.io' }),
    buildManifest('IngressClass nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    buildManifest(`Namespace ${praxis}`),
    buildManifest(`Namespace ${daten}`),
    buildManifest('Namespace ingress-nginx'),
    buildManifest(`ServiceAccount ${praxis}/warteliste`),
    buildManifest(`LimitRange ${praxis}/container`, {
      spec: { limits: [{ type: 'Container', max: { memory: '2Gi' } }] },
    }),
    ...component({
      namespace: 'ingress-nginx',
      name: 'ingress-nginx-controller',
      image: 'registry.k8s.io/ingress-nginx/controller:v1.12.3',
      replicas: 2,
      port: 80,
    }),
    buildManifest(`Ingress ${praxis}/termine`, {
      spec: {
        ingressClassName: 'nginx',
        tls: [{ hosts: ['termine.klinikum.example'], secretName: 'termine-tls' }],
        rules: [
          {
            host: 'termine.klinikum.example',
            http: {
              paths: [
                { path: '/', pathType: 'Prefix', backend: { service: { name: 'portal', port: { name: 'http' } } } },
                {
                  path: '/rest',
                  pathType: 'Prefix',
                  backend: { service: { name: 'terminbuch', port: { number: 80 } } },
                },
              ],
            },
          },
        ],
      },
    }),
    ...component({
      namespace: praxis,
      name: 'portal',
      image: `${registry}/portal:14.2.0`,
      replicas: 2,
      env: { BACKEND: 'http://terminbuch' },
    }),
    ...component({
      namespace: praxis,
      name: 'terminbuch',
      image: `${registry}/terminbuch:9.18.3`,
      replicas: 2,
      memory: '1536Mi',
      readiness: '/terminbuch/status',
      env: { ...oracle, ...broker, PATIENTEN_URL: 'http://patienten' },
    }),
    ...component({
      namespace: praxis,
      name: 'patienten',
      image: `${registry}/patienten:9.18.1`,
      replicas: 2,
      memory: '1Gi',
      readiness: '/patienten/status',
      env: { ...oracle, LDAP_URL: 'ldap://ldap:389' },
    }),
    ...component({
      namespace: praxis,
      name: 'warteliste',
      image: `${registry}/warteliste:2.4.0`,
      memory: '768Mi',
      readiness: '/actuator/health/readiness',
      env: { TERMINBUCH_URL: 'http://terminbuch' },
      pod: { serviceAccountName: 'warteliste' },
    }),
    ...component({
      namespace: praxis,
      name: 'abrechnung',
      image: `${registry}/abrechnung:31.0`,
      memory: '2Gi',
      readiness: '/abrechnung/',
      env: oracle,
    }),
    ...component({
      namespace: praxis,
      name: 'briefe',
      image: `${registry}/briefe:3.6`,
      memory: '512Mi',
      port: 0,
      env: broker,
    }),
    ...component({
      namespace: praxis,
      name: 'hl7-empfang',
      image: `${registry}/hl7-empfang:5.0.2`,
      port: 6661,
      portName: 'mllp',
      readiness: 'tcp',
      memory: '512Mi',
      env: { ...broker, PATIENTEN_URL: 'http://patienten' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: praxis,
      name: 'ldap',
      image: 'docker.io/osixia/openldap:1.5.0',
      port: 389,
      portName: 'ldap',
      readiness: 'tcp',
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: daten,
      name: 'oracle',
      image: 'container-registry.oracle.com/database/free:23.7.0.0',
      port: 1521,
      portName: 'tns',
      readiness: 'tcp',
      memory: '8Gi',
      // Runs on a dedicated node because Oracle is licensed per CPU.
      pod: {
        nodeSelector: { zweck: 'oracle' },
        tolerations: [{ key: 'zweck', value: 'oracle', effect: 'NoSchedule' }],
      },
      disk: { name: 'oradata', path: '/opt/oracle/oradata', size: '400Gi', class: 'nfs-csi' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: daten,
      name: 'activemq',
      image: 'docker.io/apache/activemq-classic:5.18.6',
      port: 61616,
      portName: 'openwire',
      readiness: 'tcp',
      memory: '1Gi',
      disk: { name: 'data', path: '/opt/apache-activemq/data', size: '20Gi', class: 'nfs-csi' },
    }),
    // Services for systems outside the cluster: the imaging archive and a laboratory.
    buildManifest(`Service ${praxis}/pacs`, { spec: { ports: [{ port: 11112, targetPort: 11112 }] } }),
    buildManifest(`Service ${praxis}/labor`, {
      spec: { type: 'ExternalName', externalName: 'lis.labor-nord.example' },
    }),
    buildManifest(`PodDisruptionBudget ${praxis}/terminbuch`, {
      spec: { maxUnavailable: 1, selector: { matchLabels: selectorLabels('terminbuch') } },
    }),
    cronJob('erinnerungen', '30 5 * * *'),
    cronJob('kassenexport', '10 2 * * *'),
    buildJob('umzug-2025'),
  ],
  noise: {
    pods: [
      {
        target: `Deployment ${praxis}/terminbuch`,
        limit: 1,
        behavior: {
          ready: true,
          restarts: 2,
          state: { running: 11300 },
          lastState: { exitCode: 143, reason: 'Error', minutesAgo: 11301, ranMinutes: 4000 },
          log: [
            '2026-01-19 08:04:11,870 ERROR [http-nio-8080-exec-9] d.k.k.Kalender - Termin 4471120 bereits vergeben',
            '2026-01-19 08:09:33,101 INFO  [http-nio-8080-exec-2] d.k.k.Kalender - 212 Termine heute',
          ],
        },
      },
      {
        target: `Deployment ${praxis}/abrechnung`,
        behavior: {
          ready: true,
          state: { running: 12900 },
          events: [
            {
              reason: 'Unhealthy',
              message:
                'Readiness probe failed: Get "http://{ip}:8080/abrechnung/": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
              count: 3,
              since: 49,
              minutesAgo: 31,
            },
          ],
        },
      },
    ],
    overrides: [
      // The Job succeeded on its second attempt.
      { target: `Job ${praxis}/umzug-2025`, patch: { status: { failed: 1 } } },
      {
        target: `CronJob ${praxis}/erinnerungen`,
        patch: { status: { lastScheduleTime: '2026-01-19T05:30:00Z', lastSuccessfulTime: '2026-01-19T05:33:40Z' } },
      },
      {
        target: `CronJob ${praxis}/kassenexport`,
        patch: { status: { lastScheduleTime: '2026-01-19T02:10:00Z', lastSuccessfulTime: '2026-01-19T02:26:02Z' } },
      },
      { target: `Ingress ${praxis}/termine`, patch: { status: { loadBalancer: { ingress: [{ ip: '10.20.0.80' }] } } } },
    ],
    events: [
      {
        target: `Pod ${praxis}/briefe-5c7f-q8wzk`,
        reason: 'FailedScheduling',
        message:
          '0/5 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, 1 node(s) had untolerated taint {zweck: oracle}, 3 Insufficient memory. preemption: 0/5 nodes are available: 2 Preemption is not helpful for scheduling, 3 No preemption victims found for incoming pod.',
        source: 'default-scheduler',
        since: 58,
        minutesAgo: 56,
      },
      {
        target: `ReplicaSet ${praxis}/warteliste`,
        reason: 'FailedCreate',
        message:
          'Error creating: pods "warteliste-" is forbidden: error looking up service account praxis/warteliste: serviceaccount "warteliste" not found',
        source: 'replicaset-controller',
        count: 4,
        since: 55,
        minutesAgo: 54,
      },
    ],
  },
};
