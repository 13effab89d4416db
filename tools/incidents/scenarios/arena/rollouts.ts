import { data, game, registry } from '../../applications/arena.ts';
import { crashLoop } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { setImage } from '../helpers.ts';

const cockroach = `StatefulSet ${data}/cockroach`;

/** Stalled rollouts. */
export const arenaRollouts: readonly Scenario[] = [
  {
    slug: 'inventory-rollout-paused',
    description: 'The inventory rollout was paused two days ago and never resumed.',
    minutes: 2900,
    changes: [
      { target: `Deployment ${game}/inventory`, patch: { spec: { paused: true } } },
      setImage(`Deployment ${game}/inventory`, `${registry}/inventory:4.11.7`),
    ],
    answer: { findings: [{ object: `Deployment ${game}/inventory`, modes: [51] }], healthy: false },
  },
  {
    slug: 'cockroach-stuck-after-rollback',
    description:
      'A CockroachDB update was rolled back, but the StatefulSet controller does not replace the crashing pod.',
    minutes: 40,
    changes: [
      setImage(cockroach, 'docker.io/cockroachdb/cockroach:v25.4.0'),
      { settle: true },
      setImage(cockroach, 'docker.io/cockroachdb/cockroach:v24.3.11'),
    ],
    pods: [
      {
        target: cockroach,
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'ERROR: cockroach server exited with error: store last used with cockroach version v24.3 is too old for running version v25.4 (which requires data from v25.2 or later)',
          ],
        }),
      },
    ],
    // After the rollback, the current and update revisions match, so the two old pods count as updated.
    overrides: [{ target: cockroach, patch: { status: { updatedReplicas: 2 } } }],
    answer: { findings: [{ object: cockroach, modes: [53] }], healthy: false },
  },
];
