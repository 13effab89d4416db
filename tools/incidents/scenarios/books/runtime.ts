import { containerConfigError, crashLoop, readinessFailure } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, setImage, setMemory } from '../helpers.ts';

const deployment = (name: string): string => `Deployment books/${name}`;
const initOomMessage =
  'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: container init was OOM-killed (memory limit too low?): unknown';

/** Containers that fail at runtime after a pod template change. */
export const booksRuntime: readonly Scenario[] = [
  {
    slug: 'payments-read-only-filesystem',
    description: 'A read-only root filesystem prevents payments from creating its cache.',
    changes: [patchContainer(deployment('payments'), { securityContext: { readOnlyRootFilesystem: true } })],
    pods: [
      {
        target: deployment('payments'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '{"level":"info","msg":"payments 0.44.0"}',
            '{"level":"fatal","msg":"cannot open cache","error":"mkdir /var/cache/payments: read-only file system"}',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('payments'), modes: [22, 113] }], healthy: false },
  },
  {
    slug: 'storefront-post-start-fails',
    description: 'The storefront postStart hook runs a script that is missing from the image.',
    changes: [
      patchContainer(deployment('storefront'), {
        lifecycle: { postStart: { exec: { command: ['sh', '-c', './warm-up.sh'] } } },
      }),
    ],
    pods: [
      {
        target: deployment('storefront'),
        select: 'new',
        behavior: {
          ...crashLoop({ exitCode: 137, reason: 'Error', log: ['{"level":"info","msg":"listening on :3000"}'] }),
          events: [
            {
              reason: 'FailedPostStartHook',
              message: 'PostStartHook failed',
              count: 7,
            },
            { type: 'Normal', reason: 'Killing', message: 'FailedPostStartHook', count: 7 },
            {
              reason: 'BackOff',
              message: 'Back-off restarting failed container {container} in pod {pod}_{namespace}({uid})',
              count: 28,
            },
          ],
        },
      },
    ],
    answer: { findings: [{ object: deployment('storefront'), modes: [24] }], healthy: false },
  },
  {
    slug: 'mailer-pull-policy-never',
    description: 'The mailer pull policy is Never, and no node has the image.',
    changes: [
      patchContainer(deployment('mailer'), { image: 'ghcr.io/paperbound/mailer:4.0.0', imagePullPolicy: 'Never' }),
    ],
    pods: [
      {
        target: deployment('mailer'),
        select: 'new',
        behavior: containerConfigError('Container image "{image}" is not present with pull policy of Never', {
          reason: 'ErrImageNeverPull',
        }),
      },
    ],
    answer: { findings: [{ object: deployment('mailer'), modes: [16] }], healthy: false },
  },
  {
    slug: 'sessions-memory-limit-typo',
    description: 'The sessions memory limit is 4Mi instead of 4Gi, so the container cannot start.',
    changes: [setMemory(deployment('sessions'), '4Mi')],
    pods: [
      {
        target: deployment('sessions'),
        select: 'new',
        behavior: crashLoop({ exitCode: 128, reason: 'StartError', message: initOomMessage }),
      },
    ],
    answer: { findings: [{ object: deployment('sessions'), modes: [109, 1] }], healthy: false },
  },
  {
    slug: 'catalog-readiness-503',
    description: 'The new catalog fails its readiness probe with 503 because a plugin license expired.',
    changes: [setImage(deployment('catalog'), 'ghcr.io/paperbound/catalog:2.33.0')],
    pods: [
      {
        target: deployment('catalog'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 503', {
          log: [
            'INFO 1 --- [main] c.p.Application : Started Application in 7.002 seconds',
            'WARN 1 --- [nio-8080-exec-1] c.p.health.Readiness : search: DOWN (licence ended on 2026-03-10)',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('catalog'), modes: [9, 114, 49] }], healthy: false },
  },
];
