import { data, edge, envoyConfig, game, lobbyHpaStatus, registry } from '../../applications/arena.ts';
import {
  containerConfigError,
  crashLoop,
  imagePullError,
  oomKilled,
  readinessFailure,
  restartedByProbe,
  runningPod,
  startingPod,
  volumeFailure,
} from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, patchPodSpec, restart, scale, setEnv, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ${game}/${name}`;
const edgeProxy = `Deployment ${edge}/front-door`;
const goErrorLog = (message: string): string =>
  `{"level":"error","ts":"2026-05-23T19:41:02.118Z","caller":"store/open.go:88","msg":"${message}"}`;
const accessLog = (path: string, code: string): string =>
  `[2026-05-23T19:41:08.224Z] "GET /${path} HTTP/2" ${code} 0 91 2 - "10.72.0.1" "arena/8.2 (win)" "6b1c-90" "play.arena.example" "-"`;
const databaseTimeoutLog = (address: string): string =>
  `19:41:06.502 [error] Postgrex.Protocol (#PID<0.3391.0>) failed to connect: ** (DBConnection.ConnectionError) tcp connect (${address}): timeout`;

/** Workload, configuration and network scenarios for the online game. */
export const arenaScenarios: readonly Scenario[] = [
  {
    slug: 'wallet-env-var-missing',
    description: 'Release 2.8.0 of wallet requires an environment variable that is not set.',
    changes: [setImage(deployment('wallet'), `${registry}/wallet:2.8.0`)],
    pods: [
      {
        target: deployment('wallet'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 101,
          log: [
            ' INFO wallet: starting wallet 2.8.0',
            "thread 'main' panicked at src/config.rs:31:48:",
            'SIGNING_KEY_ID must be set: NotPresent',
            'note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('wallet'), modes: [3] }], healthy: false },
  },
  {
    slug: 'match-server-oom-killed',
    description: 'The match servers exceed their memory limit while loading a new, larger map.',
    minutes: 24,
    changes: [setEnv(deployment('match-server'), { MAP_POOL: 'harbour,ruins,glacier' })],
    pods: [
      {
        target: deployment('match-server'),
        select: 'new',
        behavior: oomKilled({
          ranMinutes: 0.7,
          log: ['[boot] loading map pool: harbour ruins glacier', '[boot] glacier: building navmesh, 41% ...'],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('match-server'), modes: [1] }], healthy: false },
  },
  {
    slug: 'matchmaker-wrong-dependency-port',
    description: 'The matchmaker connects to redis-sessions on port 6380 instead of 6379.',
    changes: [setEnv(deployment('matchmaker'), { REDIS_ADDR: 'redis-sessions.arena-data:6380' })],
    pods: [
      {
        target: deployment('matchmaker'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '{"level":"info","ts":"2026-05-23T19:40:58.004Z","msg":"matchmaker 3.9.0"}',
            goErrorLog('ping sessions: dial tcp 10.72.41.9:6380: connect: connection refused'),
            '{"level":"fatal","ts":"2026-05-23T19:41:02.119Z","msg":"no session store, giving up"}',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('matchmaker'), modes: [105] }],
      affected: [`StatefulSet ${data}/redis-sessions`],
      healthy: false,
    },
  },
  {
    slug: 'chat-selector-mismatch',
    description: 'The chat Service selects a label that its pods do not have yet.',
    changes: [{ target: `Service ${game}/chat`, patch: { spec: { selector: { svc: 'chat-gateway' } } } }],
    pods: [{ target: edgeProxy, behavior: runningPod({ since: 12900, log: [accessLog('chat/socket', '503 UH')] }) }],
    answer: { findings: [{ object: `Service ${game}/chat`, modes: [37] }], affected: [edgeProxy], healthy: false },
  },
  {
    slug: 'inventory-tag-missing',
    description: 'The inventory image tag has a v prefix that the registry tags do not use.',
    changes: [setImage(deployment('inventory'), `${registry}/inventory:v4.12.0`)],
    pods: [{ target: deployment('inventory'), select: 'new', behavior: imagePullError('absent') }],
    answer: { findings: [{ object: deployment('inventory'), modes: [11] }], healthy: false },
  },
  {
    slug: 'leaderboard-probe-wrong-path',
    description: 'The health endpoint moved in leaderboard 3, but the probe still uses the old path.',
    changes: [setImage(deployment('leaderboard'), `${registry}/leaderboard:3.0.0`)],
    pods: [
      {
        target: deployment('leaderboard'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 404', {
          log: [
            '{"level":"info","ts":"2026-05-23T19:25:11.310Z","msg":"http server listening","addr":":8080"}',
            '{"level":"info","ts":"2026-05-23T19:41:51.318Z","msg":"request","method":"GET","path":"/healthz","status":404,"dur":"38µs"}',
          ],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('leaderboard'), modes: [106, 9] }], healthy: false },
  },
  {
    slug: 'lobby-liveness-during-startup',
    description: 'A new liveness probe kills lobby after 15 seconds, but cache warmup takes a minute.',
    changes: [
      patchContainer(deployment('lobby'), {
        livenessProbe: { httpGet: { path: '/internal/alive', port: 'http' }, periodSeconds: 5, failureThreshold: 3 },
      }),
    ],
    pods: [
      {
        target: deployment('lobby'),
        select: 'new',
        behavior: restartedByProbe(
          'Liveness',
          'Get "http://{ip}:4000/internal/alive": dial tcp {ip}:4000: connect: connection refused',
          {
            exitCode: 0,
            previousLog: [
              '19:40:31.920 [info] warming friend lists before the endpoint opens',
              '19:40:41.377 [info] friend lists: 18% of 2140332',
              '19:40:46.801 [notice] SIGTERM received - shutting down',
            ],
          },
        ),
      },
    ],
    answer: { findings: [{ object: deployment('lobby'), modes: [8] }], healthy: false },
  },
  {
    slug: 'shop-secret-key-missing',
    description: 'The shop Deployment references a missing Secret key.',
    changes: [
      patchContainer(deployment('shop'), {
        env: [{ name: 'STRIPE_KEY', valueFrom: { secretKeyRef: { name: 'shop-payments', key: 'STRIPE_API_KEY' } } }],
      }),
    ],
    pods: [
      {
        target: deployment('shop'),
        select: 'new',
        behavior: containerConfigError("couldn't find key STRIPE_API_KEY in Secret {namespace}/shop-payments"),
      },
    ],
    answer: { findings: [{ object: deployment('shop'), modes: [19] }], healthy: false },
  },
  {
    slug: 'profiles-config-map-missing',
    description: 'The profiles pods mount a ConfigMap that exists only in the test environment.',
    changes: [
      patchPodSpec(deployment('profiles'), {
        volumes: [{ name: 'regions', configMap: { name: 'region-map-s9' } }],
        containers: [{ name: 'profiles', volumeMounts: [{ name: 'regions', mountPath: '/etc/regions' }] }],
      }),
    ],
    pods: [
      {
        target: deployment('profiles'),
        select: 'new',
        behavior: volumeFailure('MountVolume.SetUp failed for volume "regions" : configmap "region-map-s9" not found'),
      },
    ],
    answer: { findings: [{ object: deployment('profiles'), modes: [73, 17] }], healthy: false },
  },
  {
    slug: 'anticheat-pull-secret-expired',
    description: 'The restarted anticheat pods cannot pull their image because the registry token expired.',
    changes: [restart(deployment('anticheat'))],
    pods: [
      {
        target: deployment('anticheat'),
        select: 'new',
        behavior: imagePullError(
          'failed to pull and unpack image "{image}": failed to resolve reference "{image}": failed to authorize: failed to fetch oauth token: unexpected status from GET request to https://ghcr.io/token?scope=repository%3Aninth-gate%2Fanticheat%3Apull&service=ghcr.io: 403 Forbidden',
        ),
      },
    ],
    answer: { findings: [{ object: deployment('anticheat'), modes: [12] }], healthy: false },
  },
  {
    slug: 'envoy-upstream-missing',
    description: 'The edge proxy routes to a matchmaker Service that does not exist.',
    changes: [
      {
        target: `ConfigMap ${edge}/front-door-envoy`,
        patch: { data: { 'envoy.yaml': envoyConfig({ match: 'matchmaker-ranked.arena:8080' }) } },
      },
      restart(edgeProxy),
    ],
    pods: [
      {
        target: edgeProxy,
        behavior: runningPod({
          log: [
            accessLog('lobby/news', '200 -'),
            accessLog('match/ticket', '503 UH'),
            accessLog('match/ticket', '503 UH'),
          ],
        }),
      },
    ],
    answer: {
      findings: [
        { object: `ConfigMap ${edge}/front-door-envoy`, modes: [92], or: [{ object: edgeProxy, modes: [92] }] },
      ],
      affected: [deployment('matchmaker')],
      healthy: false,
    },
  },
  {
    slug: 'redis-config-typo-cascade',
    description: 'A configuration typo crashes redis-sessions, which affects lobby, matchmaker and the edge proxy.',
    changes: [
      {
        target: `ConfigMap ${data}/redis-sessions-conf`,
        patch: { data: { 'redis.conf': 'maxmemory 400mb\nmaxmemory-polcy volatile-lru\nappendonly no\n' } },
      },
      restart(`StatefulSet ${data}/redis-sessions`),
    ],
    pods: [
      {
        target: `StatefulSet ${data}/redis-sessions`,
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '*** FATAL CONFIG FILE ERROR (Redis 7.4.3) ***',
            'Reading the configuration file, at line 2',
            ">>> 'maxmemory-polcy volatile-lru'",
            'Bad directive or wrong number of arguments',
          ],
        }),
      },
      {
        target: deployment('matchmaker'),
        behavior: crashLoop({
          exitCode: 1,
          restarts: 6,
          log: [goErrorLog('ping sessions: dial tcp: lookup redis-sessions.arena-data on 10.96.0.10:53: no such host')],
        }),
      },
      {
        target: deployment('lobby'),
        behavior: readinessFailure('HTTP probe failed with statuscode: 503', {
          log: [
            '19:41:17.200 [error] Redix connection (#PID<0.2210.0>) failed to connect: ** (Redix.ConnectionError) non-existing domain',
          ],
        }),
      },
      {
        target: edgeProxy,
        behavior: runningPod({
          since: 12900,
          log: [accessLog('lobby/login', '503 UH'), accessLog('match/ticket', '503 UH')],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: `StatefulSet ${data}/redis-sessions`,
          modes: [3],
          or: [{ object: `ConfigMap ${data}/redis-sessions-conf`, modes: [3] }],
        },
      ],
      affected: [
        deployment('matchmaker'),
        deployment('lobby'),
        edgeProxy,
        `Service ${data}/redis-sessions`,
        `Service ${game}/lobby`,
      ],
      healthy: false,
    },
  },
  {
    slug: 'wrong-architecture-and-missing-account',
    description:
      'Two independent faults: the shop image has the wrong CPU architecture, and the leaderboard ServiceAccount is missing.',
    changes: [
      setImage(deployment('shop'), `${registry}/shop:4.11.7`),
      patchPodSpec(deployment('leaderboard'), { serviceAccountName: 'leaderboard' }),
    ],
    pods: [
      {
        target: deployment('shop'),
        select: 'new',
        behavior: crashLoop({ exitCode: 255, log: ['exec /usr/local/bin/docker-entrypoint.sh: exec format error'] }),
      },
    ],
    answer: {
      findings: [
        { object: deployment('shop'), modes: [6] },
        {
          object: deployment('leaderboard'),
          modes: [65],
          or: [{ object: `ServiceAccount ${game}/leaderboard`, modes: [65] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'network-policy-wrong-namespace',
    description: 'The database NetworkPolicy allows the wrong namespace. Earlier OOM kills of profiles are unrelated.',
    changes: [
      {
        target: `NetworkPolicy ${data}/from-the-game`,
        patch: {
          spec: {
            ingress: [
              { from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'arena-eu1' } } }] },
              { from: [{ podSelector: {} }] },
            ],
          },
        },
      },
    ],
    pods: [
      {
        target: deployment('profiles'),
        behavior: {
          ...readinessFailure('HTTP probe failed with statuscode: 503', {
            log: [goErrorLog('acquire connection: dial tcp 10.72.88.20:26257: i/o timeout')],
          }),
          restarts: 14,
          state: { running: 4400 },
          lastState: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 4401, ranMinutes: 300 },
        },
      },
      {
        target: deployment('wallet'),
        behavior: readinessFailure('HTTP probe failed with statuscode: 503', {
          since: 12900,
          log: ['ERROR wallet::db: pool timed out while waiting for an open connection'],
        }),
      },
      {
        target: deployment('lobby'),
        behavior: runningPod({ since: 12900, log: [databaseTimeoutLog('cockroach.arena-data:26257')] }),
      },
    ],
    answer: {
      findings: [{ object: `NetworkPolicy ${data}/from-the-game`, modes: [45] }],
      affected: [deployment('profiles'), deployment('wallet'), deployment('lobby'), `StatefulSet ${data}/cockroach`],
      healthy: false,
    },
  },
  {
    slug: 'arena-healthy-traffic-peak',
    description: 'The lobby and match servers scaled up normally for peak traffic.',
    minutes: 2,
    changes: [scale(deployment('lobby'), 6), scale(deployment('match-server'), 5)],
    overrides: [{ target: `HorizontalPodAutoscaler ${game}/lobby`, patch: { status: lobbyHpaStatus(6, 69) } }],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'wallet-healthy-rollout',
    description: 'A wallet rollout has just started and is progressing normally.',
    minutes: 0.5,
    changes: [setImage(deployment('wallet'), `${registry}/wallet:2.7.5`)],
    pods: [{ target: deployment('wallet'), select: 'new', behavior: startingPod }],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'inventory-crash-pods-forbidden',
    description: 'The new inventory pods crash, but the reader cannot access pods, events or logs.',
    // The Deployment's progress deadline has not passed yet.
    minutes: 6,
    changes: [setImage(deployment('inventory'), `${registry}/inventory:4.13.0`)],
    pods: [
      {
        target: deployment('inventory'),
        select: 'new',
        behavior: crashLoop({ exitCode: 1, log: ["Error: Cannot find module './routes'"] }),
      },
    ],
    refused: { Pod: 'forbidden', Event: 'forbidden' },
    answer: { findings: [], healthy: false, evidenceGaps: ['Pod'] },
  },
  {
    slug: 'matchmaker-scaled-to-zero',
    description:
      'The matchmaker was left at zero replicas after a load test. Earlier log shipper restarts are unrelated.',
    changes: [scale(deployment('matchmaker'), 0)],
    pods: [
      {
        target: `DaemonSet ${edge}/logship`,
        node: 'gke-eu1-core-b1',
        behavior: runningPod({
          restarts: 9,
          since: 410,
          lastTermination: { exitCode: 139, reason: 'Error', minutesAgo: 411, ranMinutes: 2 },
          log: [
            '[2026/05/23 19:40:44] [ warn] [engine] failed to flush chunk, retry in 7 seconds: task_id=12, input=tail.0 > output=es.0 (out_id=0)',
          ],
        }),
      },
      {
        target: edgeProxy,
        behavior: runningPod({
          since: 12900,
          log: [accessLog('match/ticket', '503 UH'), accessLog('match/ticket', '503 UH')],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('matchmaker'), modes: [95] }],
      affected: [edgeProxy],
      healthy: false,
      forbidden: [{ object: `DaemonSet ${edge}/logship`, reason: 'it last restarted hours ago' }],
    },
  },
  {
    slug: 'match-server-exceeds-quota',
    description: 'The CPU quota prevents the match servers from scaling up for a tournament.',
    changes: [
      { target: `ResourceQuota ${game}/realm`, patch: { spec: { hard: { 'requests.cpu': '12' } } } },
      scale(deployment('match-server'), 7),
    ],
    answer: {
      findings: [
        {
          object: deployment('match-server'),
          modes: [61, 50],
          or: [{ object: `ResourceQuota ${game}/realm`, modes: [61] }],
        },
      ],
      healthy: false,
    },
  },
];
