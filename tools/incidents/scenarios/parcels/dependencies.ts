import { routesConfig } from '../../applications/parcels.ts';
import { crashLoop, readinessFailure, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, setEnv } from '../helpers.ts';

const ns = 'parcels-prod';
const deployment = (name: string): string => `Deployment ${ns}/${name}`;
const errorLog = (message: string): string =>
  `{"severity":"ERROR","time":"2026-04-21T07:39:31Z","message":"${message}"}`;

/** Misconfigured addresses, ports, routes and DNS settings. */
export const parcelsDependencies: readonly Scenario[] = [
  {
    slug: 'gateway-route-to-a-wrong-backend',
    description: 'The gateway configuration routes /booking to a Service that does not exist.',
    changes: [
      {
        target: `ConfigMap ${ns}/gateway-routes`,
        patch: { data: { 'routes.conf': routesConfig({ booking: 'bookings:8080' }) } },
      },
    ],
    pods: [
      {
        target: deployment('gateway'),
        behavior: runningPod({
          since: 12900,
          log: [
            '2026/04/21 07:39:12 [error] 31#31: *5521 bookings could not be resolved (3: Host not found), client: 10.72.1.4, server: _, request: "GET /booking/ HTTP/1.1"',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: `ConfigMap ${ns}/gateway-routes`,
          modes: [92],
          or: [{ object: deployment('gateway'), modes: [92, 110] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'pricing-wrong-dependency-port',
    description: 'The pricing pods are ready but call a port that the tariffs Service does not expose.',
    changes: [setEnv(deployment('pricing'), { TARIFFS_URL: 'http://tariffs:9080' })],
    pods: [
      {
        target: deployment('pricing'),
        behavior: runningPod({
          log: [errorLog('GET http://tariffs:9080/v2/tariffs: connect ETIMEDOUT 10.96.4.4:9080')],
        }),
      },
      {
        target: deployment('booking'),
        behavior: runningPod({ since: 12900, log: [errorLog('pricing answered 500')] }),
      },
    ],
    answer: {
      findings: [{ object: deployment('pricing'), modes: [105] }],
      affected: [deployment('booking'), deployment('gateway')],
      healthy: false,
    },
  },
  {
    slug: 'labels-misspelled-host',
    description: 'The labels Deployment has a typo in a dependency hostname.',
    changes: [setEnv(deployment('labels'), { BARCODES_URL: 'http://barcode:8080' })],
    pods: [
      { target: deployment('labels'), behavior: runningPod({ log: [errorLog('getaddrinfo ENOTFOUND barcode')] }) },
    ],
    answer: { findings: [{ object: deployment('labels'), modes: [110] }], healthy: false },
  },
  {
    slug: 'photos-sidecar-port-conflict',
    description: 'The photos container and its new sidecar both listen on port 8080.',
    changes: [
      patchPodSpec(deployment('photos'), {
        containers: [
          {
            name: 'resizer',
            image: 'registry.parcels.example/prod/resizer:0.3.0',
            ports: [{ containerPort: 8080, name: 'resize' }],
          },
        ],
      }),
    ],
    pods: [
      {
        target: deployment('photos'),
        select: 'new',
        behavior: crashLoop({
          container: 'resizer',
          exitCode: 1,
          log: ['resizer 0.3.0', 'Error: listen EADDRINUSE: address already in use :::8080'],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('photos'), modes: [93] }], healthy: false },
  },
  {
    slug: 'depots-wrong-protocol',
    description: 'The depots Service port was changed to UDP, but the application serves HTTP.',
    changes: [
      { target: `Service ${ns}/depots`, jsonPatch: [{ op: 'replace', path: '/spec/ports/0/protocol', value: 'UDP' }] },
    ],
    pods: [
      {
        target: deployment('slots'),
        behavior: runningPod({ since: 12900, log: [errorLog('connect ECONNREFUSED 10.96.7.31:8080 (depots)')] }),
      },
    ],
    answer: {
      findings: [{ object: `Service ${ns}/depots`, modes: [101] }],
      affected: [deployment('slots'), deployment('routes')],
      healthy: false,
    },
  },
  {
    slug: 'notifications-custom-dns',
    description: 'The notifications pods use a custom DNS server that cannot resolve cluster names.',
    changes: [
      patchPodSpec(deployment('notifications'), { dnsPolicy: 'None', dnsConfig: { nameservers: ['192.0.2.53'] } }),
    ],
    pods: [
      {
        target: deployment('notifications'),
        behavior: runningPod({
          log: [errorLog('getaddrinfo EAI_AGAIN templates'), errorLog('getaddrinfo EAI_AGAIN sms')],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('notifications'), modes: [94] }],
      healthy: false,
      forbidden: [{ modes: [46], reason: 'other workloads resolve names' }],
    },
  },
  {
    slug: 'consents-probe-wrong-path',
    description: 'The consents readiness probe requests a path that returns 404.',
    changes: [
      patchContainer(deployment('consents'), { readinessProbe: { httpGet: { path: '/ready', port: 'http' } } }),
    ],
    pods: [
      {
        target: deployment('consents'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 404', {
          log: ['INFO:     10.72.0.1:41022 - "GET /ready HTTP/1.1" 404 Not Found'],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('consents'), modes: [106, 9] }], healthy: false },
  },
];
