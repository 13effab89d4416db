import { settlementPodSpec } from '../../applications/railway/components.ts';
import { evicted, failedPod, type PodBehavior, runningPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { patchPodSpec } from '../helpers.ts';

const condition = (type: string, status: string, reason: string, message: string, since: string) => ({
  type,
  status,
  reason,
  message,
  lastHeartbeatTime: '2026-05-20T07:39:51Z',
  lastTransitionTime: since,
});
const installedAt = '2026-05-11T07:40:00Z';
const runtimeDownMessage =
  'container runtime is down, PLEG is not healthy: pleg was last seen active 4m2.118s ago; threshold is 3m0s';
const job = 'Job ticketing/settlement-29654535';

/** The node controller runs every five seconds, and each settle step takes just over one second. */
const waitForNodeController = Array.from({ length: 6 }, () => ({ settle: true }) as const);
/** Pods on wagon-b1 in the baseline. Empty overrides force their actual placement into the recording. */
const baselinePodsOnNode = [
  'fleet/announcer-pqh4hckq2h-pfjcs',
  'fleet/boards-8nj976t676-dnd5b',
  'front/gateway-mbws2pvqsq-zbhjq',
  'front/portal-89crbzgsfl-kvzxr',
  'kube-system/coredns-m7wxn2st2b-7l596',
  'stores/broker-1',
  'stores/pooler-ckbgzvnl95-t9hpk',
  'ticketing/documents-s282zqqnbt-2psvx',
  'ticketing/fares-lbnrfq29zz-9t7vc',
  'ticketing/payment-nwj42b6hv2-r9g46',
  'ticketing/refunds-6lpvcvrpvm-mmvr2',
  'ticketing/seats-8fb2bkx88s-bxcdq',
];
const announcer = 'Deployment fleet/announcer';
const evictionMessage = 'Usage of EmptyDir volume "spoken" exceeds the limit "2Gi". ';
const evictedForStorage = (minutesAgo: number): PodBehavior => ({
  ...evicted(evictionMessage),
  state: { exitCode: 137, reason: 'Error', minutesAgo, ranMinutes: 40 },
  events: [{ reason: 'Evicted', message: evictionMessage, minutesAgo }],
});
/** Simulates a pod that failed during the nightly run. */
const failedOvernight = (options: Parameters<typeof failedPod>[0]): PodBehavior => ({
  ...failedPod(options),
  state: { exitCode: options.exitCode, reason: 'Error', minutesAgo: 324, ranMinutes: 0.1 },
});

/** Node, disk and batch failures. */
export const railwayInfrastructure: readonly Scenario[] = [
  {
    slug: 'announcer-empty-dir-eviction',
    description: 'The announcer is repeatedly evicted for exceeding its 2Gi emptyDir limit.',
    minutes: 130,
    changes: [
      patchPodSpec(announcer, {
        containers: [{ name: 'announcer', volumeMounts: [{ name: 'spoken', mountPath: '/var/spoken' }] }],
        volumes: [{ name: 'spoken', emptyDir: { sizeLimit: '2Gi' } }],
      }),
    ],
    pods: [
      ...[88, 47, 6].map((minutesAgo) => ({
        target: announcer,
        select: 'new' as const,
        limit: 1,
        behavior: evictedForStorage(minutesAgo),
      })),
      { target: announcer, select: 'new', behavior: runningPod({ since: 5 }) },
    ],
    answer: { findings: [{ object: announcer, modes: [28] }], healthy: false },
  },
  {
    slug: 'containerd-died-on-one-node',
    description: 'The kubelet on wagon-b1 reported four minutes ago that containerd is down.',
    minutes: 4,
    exclusive: true,
    changes: [
      {
        target: 'Node wagon-b1',
        status: {
          conditions: [{ type: 'Ready', status: 'False', reason: 'KubeletNotReady', message: runtimeDownMessage }],
        },
      },
      ...waitForNodeController,
    ],
    events: [
      {
        target: 'Node wagon-b1',
        type: 'Normal',
        reason: 'NodeNotReady',
        message: 'Node wagon-b1 status is now: NodeNotReady',
        minutesAgo: 4,
      },
    ],
    overrides: [
      ...baselinePodsOnNode.map((pod) => ({ target: `Pod ${pod}`, patch: {} })),
      {
        target: 'Node wagon-b1',
        patch: {
          status: {
            conditions: [
              condition(
                'MemoryPressure',
                'False',
                'KubeletHasSufficientMemory',
                'kubelet has sufficient memory available',
                installedAt,
              ),
              condition(
                'DiskPressure',
                'False',
                'KubeletHasNoDiskPressure',
                'kubelet has no disk pressure',
                installedAt,
              ),
              condition(
                'PIDPressure',
                'False',
                'KubeletHasSufficientPID',
                'kubelet has sufficient PID available',
                installedAt,
              ),
              condition('Ready', 'False', 'KubeletNotReady', runtimeDownMessage, '2026-05-20T07:36:04Z'),
            ],
          },
        },
      },
    ],
    answer: { findings: [{ object: 'Node wagon-b1', modes: [108, 60] }], healthy: false },
  },
  {
    slug: 'database-pdb-blocks-drain',
    description: 'The database PodDisruptionBudget allows no disruptions and has blocked a node drain for an hour.',
    minutes: 65,
    exclusive: true,
    changes: [
      { target: 'PodDisruptionBudget stores/ticket-db', patch: { spec: { maxUnavailable: 0 } } },
      {
        target: 'Node wagon-b2',
        patch: { spec: { taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] } },
      },
    ],
    events: [
      {
        target: 'Node wagon-b2',
        reason: 'FailedDraining',
        message: 'Failed to drain node, 1 pods are waiting to be evicted',
        source: 'karpenter',
        count: 31,
        since: 62,
      },
      {
        target: 'Node wagon-b2',
        reason: 'FailedDraining',
        message: 'Failed to drain node, evicting pod stores/ticket-db-0 violates a PDB',
        source: 'karpenter',
        count: 31,
        since: 62,
      },
    ],
    answer: {
      findings: [{ object: 'PodDisruptionBudget stores/ticket-db', modes: [80] }],
      affected: ['StatefulSet stores/ticket-db'],
      healthy: false,
    },
  },
  {
    slug: 'settlement-column-missing',
    description: 'The settlement Job failed three times because a migration removed a column that it reads.',
    minutes: 325,
    changes: [
      {
        create: buildManifest(
          job,
          { spec: { backoffLimit: 2, template: { spec: settlementPodSpec() } } },
          { annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-05-20T02:15:00Z' } },
        ),
      },
    ],
    pods: [
      {
        target: job,
        select: 'new',
        behavior: failedOvernight({
          exitCode: 1,
          log: [
            'INFO:settlement:settling 2026-05-19, 118402 trips',
            'Traceback (most recent call last):',
            '  File "/app/settlement/__main__.py", line 58, in <module>',
            '    totals = sum_up(connection, day)',
            '  File "/app/settlement/totals.py", line 22, in sum_up',
            '    cursor.execute(TOTALS, (day,))',
            'psycopg2.errors.UndefinedColumn: column t.vat_rate does not exist',
            'LINE 1: select t.operator, sum(t.price), t.vat_rate from trip t wher...',
            '                                         ^',
          ],
        }),
      },
    ],
    overrides: [
      {
        target: job,
        patch: {
          metadata: {
            ownerReferences: [
              {
                apiVersion: 'batch/v1',
                kind: 'CronJob',
                name: 'settlement',
                uid: 'd75c8f88-8abd-47b9-a08d-fd558fca5509',
                controller: true,
              },
            ],
          },
        },
      },
    ],
    answer: {
      findings: [{ object: 'CronJob ticketing/settlement', modes: [81, 3], or: [{ object: job, modes: [81, 3] }] }],
      affected: ['StatefulSet stores/ticket-db'],
      healthy: false,
    },
  },
];
