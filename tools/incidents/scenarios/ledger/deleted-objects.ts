import { crashLoop } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';

/** Failures caused by deleted objects. */
export const ledgerDeletedObjects: readonly Scenario[] = [
  {
    slug: 'exports-pvc-lost',
    description: 'The PersistentVolume bound to the exports PVC was deleted manually.',
    overrides: [{ target: 'PersistentVolumeClaim ledger/exports', patch: { status: { phase: 'Lost' } } }],
    events: [
      {
        target: 'PersistentVolumeClaim ledger/exports',
        reason: 'ClaimLost',
        message: 'Bound claim has lost its PersistentVolume. Data on the volume is lost!',
        source: 'persistentvolume-controller',
        minutesAgo: 17,
      },
    ],
    answer: { findings: [{ object: 'PersistentVolumeClaim ledger/exports', modes: [76] }], healthy: false },
  },
  {
    slug: 'rabbitmq-service-deleted',
    description: 'The RabbitMQ Service was deleted with an old chart, so clients cannot resolve it.',
    changes: [{ remove: 'Service ledger-data/rabbitmq' }],
    pods: [
      {
        target: 'Deployment ledger/statements',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'crit: Ledger.Host[0] RabbitMQ.Client.Exceptions.BrokerUnreachableException: None of the specified endpoints were reachable',
            ' ---> System.Net.Sockets.SocketException (00000005, 0xFFFDFFFF): Name or service not known (rabbitmq.ledger-data.svc.cluster.local:5672)',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: 'StatefulSet ledger-data/rabbitmq',
          modes: [54],
          or: [
            { object: 'Service ledger-data/rabbitmq', modes: [54, 110, 41] },
            { object: 'Deployment ledger/statements', modes: [110, 4] },
          ],
        },
      ],
      healthy: false,
    },
  },
];
