import { timeSeries, tracedCall, workloadMetrics } from '../../applications/railway/traffic.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { restart } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const uptimeMinutes = 9 * 1440;
const hikari = 'ERROR 1 --- [booking] [nio-8080-exec-7] o.h.engine.jdbc.spi.SqlExceptionHelper   :';

/** Databases, brokers and caches that fail while their pods are ready. */
export const railwayDatabases: readonly Scenario[] = [
  {
    slug: 'ticket-db-read-only',
    description: 'The database was left read-only after a backup, so ticket purchases fail.',
    pods: [
      {
        target: 'StatefulSet stores/ticket-db',
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20 07:22:03.417 UTC [1] LOG:  received SIGHUP, reloading configuration files',
            '2026-05-20 07:22:03.418 UTC [1] LOG:  parameter "default_transaction_read_only" changed to "on"',
            '2026-05-20 07:39:31.944 UTC [88121] ERROR:  cannot execute INSERT in a read-only transaction',
            '2026-05-20 07:39:31.944 UTC [88121] STATEMENT:  insert into reservation (train, coach, seat, trip) values ($1,$2,$3,$4)',
          ],
        }),
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            `2026-05-20T07:39:31.950Z  WARN 1 --- [booking] [nio-8080-exec-7] o.h.engine.jdbc.spi.SqlExceptionHelper   : SQL Error: 0, SQLState: 25006`,
            `2026-05-20T07:39:31.950Z ${hikari} ERROR: cannot execute INSERT in a read-only transaction`,
          ],
        }),
      },
      {
        target: deployment('ticketing/seats'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"time":"2026-05-20T07:39:31.946Z","level":"ERROR","msg":"hold seat","train":"IC-712","err":"ERROR: cannot execute UPDATE in a read-only transaction (SQLSTATE 25006)"}',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/booking', { success: 44 }),
      ...workloadMetrics('ticketing/seats', { success: 51 }),
      ...workloadMetrics('front/portal', { success: 90 }),
      ...workloadMetrics('stores/ticket-db', { cpu: 0.4 }),
    ],
    calls: [
      tracedCall('booking', 'ticketing/seats', { errorPercent: 49 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 56 }),
      tracedCall('gateway', 'ticketing/booking', { errorPercent: 55 }),
    ],
    answer: {
      findings: [{ object: 'StatefulSet stores/ticket-db', modes: [99] }],
      affected: [
        deployment('ticketing/booking'),
        deployment('ticketing/seats'),
        deployment('stores/pooler'),
        deployment('front/portal'),
      ],
      healthy: false,
    },
  },
  {
    slug: 'pooler-connection-limit',
    description: 'The connection pooler allows 20 clients instead of 2000.',
    changes: [
      {
        target: 'ConfigMap stores/pooler-ini',
        patch: {
          data: {
            'pgbouncer.ini': `[databases]
tickets = host=ticket-db.stores.svc port=5432 dbname=tickets

[pgbouncer]
listen_addr = 0.0.0.0
listen_port = 6432
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
pool_mode = transaction
max_client_conn = 20
default_pool_size = 40
`,
          },
        },
      },
      restart(deployment('stores/pooler')),
    ],
    pods: [
      {
        target: deployment('stores/pooler'),
        select: 'new',
        behavior: runningPod({
          log: [
            '2026-05-20 07:22:31.004 UTC [1] LOG process up: PgBouncer 1.24.1, libevent 2.1.12-stable (epoll), adns: c-ares 1.34.5, tls: OpenSSL 3.3.3 11 Feb 2025',
            '2026-05-20 07:39:44.510 UTC [1] LOG C-0x7f1e0c2a4d50: (nodb)/(nouser)@10.72.18.77:52110 closing because: no more connections allowed (max_client_conn) (age=0s)',
            '2026-05-20 07:39:44.510 UTC [1] WARNING C-0x7f1e0c2a4d50: (nodb)/(nouser)@10.72.18.77:52110 pooler error: no more connections allowed (max_client_conn)',
          ],
        }),
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:39:44.512Z  WARN 1 --- [booking] [nio-8080-exec-7] o.h.engine.jdbc.spi.SqlExceptionHelper   : SQL Error: 0, SQLState: 08P01',
            `2026-05-20T07:39:44.512Z ${hikari} HikariPool-1 - Connection is not available, request timed out after 30001ms (total=4, active=4, idle=0, waiting=57)`,
            `2026-05-20T07:39:44.512Z ${hikari} FATAL: no more connections allowed (max_client_conn)`,
          ],
        }),
      },
      {
        target: deployment('ticketing/seats'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"time":"2026-05-20T07:39:43.101Z","level":"ERROR","msg":"free seats","train":"IR-2119","err":"failed to connect to `user=seats database=tickets`: 10.96.139.177:6432 (pooler.stores.svc): server error: FATAL: no more connections allowed (max_client_conn) (SQLSTATE 08P01)"}',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/booking', { success: 31, p90: 30010, connectionsWaiting: 57 }),
      ...workloadMetrics('ticketing/seats', { success: 40 }),
      ...workloadMetrics('front/portal', { success: 85, p90: 9800 }),
      ...workloadMetrics('stores/ticket-db', { cpu: 0.15 }),
    ],
    calls: [
      tracedCall('booking', 'stores/pooler', { errorPercent: 70 }),
      tracedCall('seats', 'stores/pooler', { errorPercent: 61 }),
      tracedCall('booking', 'ticketing/seats', { errorPercent: 60 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 69, p90Milliseconds: 30010 }),
    ],
    answer: {
      findings: [
        {
          object: 'ConfigMap stores/pooler-ini',
          modes: [102, 3],
          or: [{ object: deployment('stores/pooler'), modes: [102, 3, 114] }],
        },
      ],
      affected: [deployment('ticketing/booking'), deployment('ticketing/seats'), 'StatefulSet stores/ticket-db'],
      healthy: false,
    },
  },
  {
    slug: 'broker-volume-full',
    description: 'Unconsumed messages filled the volume of broker-0. It stays ready but blocks publishers.',
    minutes: 35,
    pods: [
      {
        target: 'Pod stores/broker-0',
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20 07:05:12.904512+00:00 [info] <0.297.0> Free disk space is insufficient. Free bytes: 48193536. Limit: 50000000',
            "2026-05-20 07:05:12.904730+00:00 [warning] <0.293.0> disk resource limit alarm set on node 'rabbit@broker-0'.",
            '2026-05-20 07:05:12.904730+00:00 [warning] <0.293.0> ',
            '2026-05-20 07:05:12.904730+00:00 [warning] <0.293.0> **********************************************************',
            '2026-05-20 07:05:12.904730+00:00 [warning] <0.293.0> *** Publishers will be blocked until this alarm clears ***',
            '2026-05-20 07:05:12.904730+00:00 [warning] <0.293.0> **********************************************************',
          ],
        }),
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:38:02.664Z ERROR 1 --- [booking] [   ticket-mail-1] ch.rail.booking.events.Outbox           : 4127 events wait; publisher confirm for trip.paid not received within 10000 ms',
          ],
        }),
      },
    ],
    metrics: [
      timeSeries('volume_used_percent', { namespace: 'stores', claim: 'data-broker-0' }, 98.1, 99.8, 35),
      timeSeries('volume_used_percent', { namespace: 'stores', claim: 'data-broker-1' }, 31),
      timeSeries('volume_used_percent', { namespace: 'stores', claim: 'data-broker-2' }, 30),
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim stores/data-broker-0',
          modes: [74],
          or: [{ object: 'StatefulSet stores/broker', modes: [74] }],
        },
      ],
      affected: [deployment('ticketing/booking')],
      healthy: false,
    },
  },
  {
    slug: 'cache-service-deleted',
    description: 'The cache Service was deleted, which slows fares and timetable.',
    changes: [{ remove: 'Service stores/cache' }],
    pods: [
      {
        target: deployment('ticketing/fares'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:39:40.118223Z  WARN quote{from=8503000 to=8507000}: fares::cache: computing without cache error=failed to lookup address information: Name or service not known',
          ],
        }),
      },
      {
        target: deployment('fleet/timetable'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20 07:39:38,402 WARN  [io.lettuce.core.protocol.ConnectionWatchdog] (lettuce-eventExecutorLoop-1-1) Cannot reconnect to [cache.stores.svc/<unresolved>:6379]: java.net.UnknownHostException: cache.stores.svc: Name or service not known',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/fares', { p90: 480, cpu: 1.4 }),
      ...workloadMetrics('fleet/timetable', { p90: 910, cpu: 1.1 }),
      ...workloadMetrics('front/portal', { p90: 1450 }),
      ...workloadMetrics('stores/cache', { cpu: 0.001 }),
    ],
    calls: [
      tracedCall('fares', 'stores/cache', { callsPerSecond: 0 }),
      tracedCall('timetable', 'stores/cache', { callsPerSecond: 0 }),
      tracedCall('portal', 'ticketing/fares', { p90Milliseconds: 480 }),
      tracedCall('portal', 'fleet/timetable', { p90Milliseconds: 910 }),
      tracedCall('gateway', 'front/portal', { p90Milliseconds: 1450 }),
    ],
    answer: {
      findings: [
        {
          object: 'Service stores/cache',
          modes: [110, 41, 37],
          or: [
            { object: deployment('ticketing/fares'), modes: [110] },
            { object: deployment('fleet/timetable'), modes: [110] },
          ],
        },
      ],
      affected: [deployment('front/portal')],
      healthy: false,
    },
  },
];
