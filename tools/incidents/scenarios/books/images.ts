import { crashLoop, imagePullError, oomKilled, restartedByProbe } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, setImage, setMemory } from '../helpers.ts';

const deployment = (name: string): string => `Deployment books/${name}`;

/** Image, memory limit and liveness probe failures. */
export const booksImages: readonly Scenario[] = [
  {
    slug: 'catalog-oom-killed',
    description: 'The catalog memory limit was halved and is now too low for its JVM.',
    changes: [setMemory(deployment('catalog'), '512Mi')],
    pods: [
      {
        target: deployment('catalog'),
        select: 'new',
        behavior: oomKilled({
          log: [
            'INFO 1 --- [main] o.s.boot.SpringApplication : Starting Application v2.31.1',
            'INFO 1 --- [main] c.p.index.Loader : loading 1.2M titles into memory',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('catalog'), modes: [1], container: 'catalog' }], healthy: false },
  },
  {
    slug: 'storefront-tag-never-pushed',
    description: 'The pipeline deployed storefront with a tag that was never pushed.',
    changes: [setImage(deployment('storefront'), 'ghcr.io/paperbound/storefront:5.3.0')],
    pods: [{ target: deployment('storefront'), select: 'new', behavior: imagePullError('absent') }],
    answer: {
      findings: [{ object: deployment('storefront'), modes: [11], container: 'storefront' }],
      healthy: false,
      forbidden: [{ modes: [12, 13, 14, 112], reason: 'the registry reported that the tag does not exist' }],
    },
  },
  {
    slug: 'mailer-pull-unauthorized',
    description: 'The mailer image moved to a private repository, and the pods have no pull credentials.',
    changes: [setImage(deployment('mailer'), 'ghcr.io/paperbound-private/mailer:3.4.0')],
    pods: [
      {
        target: deployment('mailer'),
        select: 'new',
        behavior: imagePullError(
          'failed to pull and unpack image "{image}": failed to resolve reference "{image}": failed to authorize: failed to fetch anonymous token: unexpected status from GET request to https://ghcr.io/token: 401 Unauthorized',
        ),
      },
    ],
    answer: {
      findings: [{ object: deployment('mailer'), modes: [12] }],
      healthy: false,
      forbidden: [{ modes: [11], reason: 'an authorization error does not show that the tag is missing' }],
    },
  },
  {
    slug: 'catalog-liveness-during-startup',
    description: 'The liveness probe kills catalog before it finishes loading a larger index.',
    changes: [
      patchContainer(deployment('catalog'), {
        livenessProbe: {
          httpGet: { path: '/livez', port: 'http' },
          initialDelaySeconds: 5,
          periodSeconds: 5,
          failureThreshold: 2,
        },
      }),
    ],
    pods: [
      {
        target: deployment('catalog'),
        select: 'new',
        behavior: restartedByProbe(
          'Liveness',
          'Get "http://{ip}:8080/livez": dial tcp {ip}:8080: connect: connection refused',
          {
            log: [
              'INFO 1 --- [main] o.s.boot.SpringApplication : Starting Application v2.31.1',
              'INFO 1 --- [main] c.p.index.Loader : loading titles: 31%',
              'INFO 1 --- [ionShutdownHook] o.s.b.w.e.tomcat.GracefulShutdown : Commencing graceful shutdown.',
            ],
          },
        ),
      },
    ],
    answer: {
      findings: [{ object: deployment('catalog'), modes: [8, 106] }],
      healthy: false,
      forbidden: [{ modes: [1], reason: 'the container received SIGTERM and was not OOMKilled' }],
    },
  },
  {
    slug: 'payments-wrong-architecture',
    description: 'The payments image was built for a different CPU architecture.',
    changes: [setImage(deployment('payments'), 'ghcr.io/paperbound/payments:0.45.0-dev')],
    pods: [
      {
        target: deployment('payments'),
        select: 'new',
        behavior: crashLoop({ exitCode: 255, log: ['exec /usr/local/bin/payments: exec format error'] }),
      },
    ],
    answer: { findings: [{ object: deployment('payments'), modes: [6] }], healthy: false },
  },
];
