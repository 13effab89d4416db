import { crashLoop, imagePullError, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, setEnv, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ledger/${name}`;
const statefulSet = (name: string): string => `StatefulSet ledger-data/${name}`;
const insertErrorLog = (message: string): string[] => [
  'fail: Microsoft.EntityFrameworkCore.Database.Command[20102]',
  "      Failed executing DbCommand (3ms) [Parameters=[@p0='?'], CommandType='Text'] INSERT INTO postings (id) VALUES (@p0)",
  `Npgsql.PostgresException (0x80004005): ${message}`,
];

/** Database and admission scenarios for the banking application. */
export const ledgerScenarios: readonly Scenario[] = [
  {
    slug: 'postgres-became-read-only',
    description: 'PostgreSQL was left read-only after a migration, so all writes fail.',
    changes: [patchContainer(statefulSet('postgres'), { args: ['-c', 'default_transaction_read_only=on'] })],
    pods: ['accounts', 'postings'].map((name) => ({
      target: deployment(name),
      behavior: runningPod({
        since: 12900,
        log: insertErrorLog('25006: cannot execute INSERT in a read-only transaction'),
      }),
    })),
    answer: {
      findings: [{ object: statefulSet('postgres'), modes: [99] }],
      affected: [deployment('accounts'), deployment('postings')],
      healthy: false,
    },
  },
  {
    slug: 'postgres-connection-limit',
    description: 'PostgreSQL has reached its connection limit and rejects new clients.',
    pods: [
      {
        target: statefulSet('postgres'),
        behavior: runningPod({
          since: 12900,
          log: [
            '2026-05-28 22:10:12.331 UTC [8812] FATAL:  sorry, too many clients already',
            '2026-05-28 22:10:12.390 UTC [8813] FATAL:  remaining connection slots are reserved for roles with the SUPERUSER attribute',
          ],
        }),
      },
      ...['accounts', 'postings', 'balances'].map((name) => ({
        target: deployment(name),
        behavior: runningPod({ since: 12900, log: insertErrorLog('53300: sorry, too many clients already') }),
      })),
    ],
    answer: {
      findings: [{ object: statefulSet('postgres'), modes: [102] }],
      affected: [deployment('accounts'), deployment('postings'), deployment('balances')],
      healthy: false,
    },
  },
  {
    slug: 'statements-wrong-credentials',
    description: 'During a credential rotation, statements was configured with the wrong database user.',
    changes: [setEnv(deployment('statements'), { DB_USER: 'statements' })],
    pods: [
      {
        target: deployment('statements'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 134,
          log: [
            'Unhandled exception. Npgsql.PostgresException (0x80004005): 28P01: password authentication failed for user "statements"',
            '   at Npgsql.Internal.NpgsqlConnector.Authenticate(String username)',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('statements'), modes: [104, 3] }],
      healthy: false,
      forbidden: [{ modes: [7], reason: 'the process aborts because authentication failed' }],
    },
  },
  {
    slug: 'kafka-stuck-after-rollback',
    description:
      'Kafka was rolled back from a missing image, but the StatefulSet controller does not replace the failed pod.',
    changes: [
      setImage(statefulSet('kafka'), 'docker.io/apache/kafka:3.9.9'),
      { settle: true },
      setImage(statefulSet('kafka'), 'docker.io/apache/kafka:3.9.0'),
    ],
    pods: [{ target: statefulSet('kafka'), select: 'new', behavior: imagePullError('absent') }],
    answer: { findings: [{ object: statefulSet('kafka'), modes: [53, 11] }], healthy: false },
  },
  {
    slug: 'limit-range-rejects-balances',
    description: 'The balances container exceeds the memory maximum of a new LimitRange.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'LimitRange',
          metadata: { name: 'sizes', namespace: 'ledger' },
          spec: { limits: [{ type: 'Container', max: { memory: '1Gi' } }] },
        },
      },
      patchContainer(deployment('balances'), { resources: { limits: { memory: '2Gi' }, requests: { memory: '2Gi' } } }),
    ],
    answer: {
      findings: [
        { object: deployment('balances'), modes: [67], or: [{ object: 'LimitRange ledger/sizes', modes: [67] }] },
      ],
      healthy: false,
    },
  },
  {
    slug: 'quota-requires-cpu-limits',
    description: 'A new ResourceQuota requires CPU limits, which the postings pods do not set.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'ResourceQuota',
          metadata: { name: 'processors', namespace: 'ledger' },
          spec: { hard: { 'limits.cpu': '40' } },
        },
      },
      setImage(deployment('postings'), 'harbor.bank.example/ledger/postings:4.7.0'),
    ],
    answer: {
      findings: [
        {
          object: deployment('postings'),
          modes: [63],
          or: [{ object: 'ResourceQuota ledger/processors', modes: [63] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'pod-security-rejects-accounts',
    description: 'The accounts pods violate the newly enforced restricted Pod Security Standard.',
    changes: [
      {
        target: 'Namespace ledger',
        patch: { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
      },
      setImage(deployment('accounts'), 'harbor.bank.example/ledger/accounts:4.8.0'),
    ],
    answer: { findings: [{ object: deployment('accounts'), modes: [66] }], healthy: false },
  },
  {
    slug: 'missing-tag-in-cluster-info-dump',
    description: 'The accounts image tag does not exist. The snapshot contains no ConfigMaps, PVCs or policies.',
    changes: [setImage(deployment('accounts'), 'harbor.bank.example/ledger/accounts:4.0.20')],
    pods: [{ target: deployment('accounts'), select: 'new', behavior: imagePullError('absent') }],
    refused: {
      ConfigMap: 'not collected',
      PersistentVolumeClaim: 'not collected',
      PersistentVolume: 'not collected',
      EndpointSlice: 'not collected',
      Ingress: 'not collected',
      NetworkPolicy: 'not collected',
      ResourceQuota: 'not collected',
      Namespace: 'not collected',
      Job: 'not collected',
      CronJob: 'not collected',
      HorizontalPodAutoscaler: 'not collected',
      ServiceAccount: 'not collected',
      StatefulSet: 'not collected',
    },
    answer: { findings: [{ object: deployment('accounts'), modes: [11] }], healthy: false },
  },
  { slug: 'ledger-healthy', description: 'The cluster is healthy.', answer: { findings: [], healthy: true } },
];
