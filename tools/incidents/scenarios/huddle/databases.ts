import type { Scenario } from '../../scenario.ts';
import { patchContainer, scale } from '../helpers.ts';
import { newPodLogs, podLogs, pvcSeries, timeSeries } from './helpers.ts';

const accounts = 'Deployment meet/accounts';
const rooms = 'Deployment meet/rooms';
const signaling = 'Deployment meet/signaling';
const recorder = 'StatefulSet media/recorder';
const database = 'StatefulSet records/room-db';
const broker = 'StatefulSet records/broker';

/** Databases, brokers and volumes that reject requests while their pods are ready. */
export const huddleDatabases: readonly Scenario[] = [
  {
    slug: 'broker-blocks-publishers-on-a-full-disk',
    description: 'The broker stays ready but blocks publishers because its disk is full.',
    metrics: [
      pvcSeries('volume_used_percent', 'records/data-broker-0', 72, 99.6),
      pvcSeries('volume_used_percent', 'records/data-room-db-0', 44),
    ],
    pods: [
      podLogs(
        broker,
        '2026-05-20 08:21:44.494092+00:00 [info] <0.297.0> Free disk space is insufficient. Free bytes: 48889856. Limit: 50000000',
        "2026-05-20 08:21:44.494174+00:00 [warning] <0.293.0> disk resource limit alarm set on node 'rabbit@broker-0'.",
        '2026-05-20 08:21:44.494174+00:00 [warning] <0.293.0> ',
        '2026-05-20 08:21:44.494174+00:00 [warning] <0.293.0> **********************************************************',
        '2026-05-20 08:21:44.494174+00:00 [warning] <0.293.0> *** Publishers will be blocked until this alarm clears ***',
        '2026-05-20 08:21:44.494174+00:00 [warning] <0.293.0> **********************************************************',
      ),
      podLogs(
        recorder,
        'W0520 08:21:45.020118       1 amqp.cc:77] connection to broker.records.svc:5672 blocked: low on disk',
        'E0520 08:38:12.114012       1 announce.cc:52] 812 finished segments not announced, publish timed out after 30s',
      ),
      podLogs(
        rooms,
        '08:38:30.110 request_id=GEx1 [error] publish to exchange "events" not confirmed within 15000 ms',
        '08:38:30.112 request_id=GEx1 [info] Sent 504 in 15006ms',
      ),
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim records/data-broker-0',
          modes: [74],
          or: [{ object: broker, modes: [74, 99] }],
        },
      ],
      affected: [recorder, rooms],
      healthy: false,
    },
  },
  {
    slug: 'reports-exhaust-connections',
    description: 'Scaling reports from one to seven replicas exhausted the database connections.',
    changes: [scale('Deployment records/reports', 7)],
    pods: [
      podLogs(
        database,
        '2026-05-20 08:24:10.482 UTC [9120] FATAL:  sorry, too many clients already',
        '2026-05-20 08:38:11.009 UTC [9614] FATAL:  sorry, too many clients already',
        '2026-05-20 08:38:11.740 UTC [9615] FATAL:  remaining connection slots are reserved for roles with the SUPERUSER attribute',
      ),
      podLogs(
        accounts,
        'ERROR:    Exception in ASGI application',
        'Traceback (most recent call last):',
        '  File "/app/accounts/db.py", line 41, in session',
        'psycopg.OperationalError: connection failed: connection to server at "10.96.40.11", port 5432 failed: FATAL:  sorry, too many clients already',
      ),
      podLogs(
        rooms,
        '08:38:11.010 [error] Postgrex.Protocol (#PID<0.412.0>) failed to connect: ** (Postgrex.Error) FATAL 53300 (too_many_connections) sorry, too many clients already',
        '08:38:13.972 request_id=GEx1 [error] ** (DBConnection.ConnectionError) connection not available and request was dropped from queue after 2962ms. This means requests are coming in and your connection pool cannot serve them fast enough.',
      ),
    ],
    answer: {
      findings: [{ object: database, modes: [102], or: [{ object: 'Deployment records/reports', modes: [102, 114] }] }],
      affected: [accounts, rooms],
      healthy: false,
    },
  },
  {
    slug: 'presence-read-only-filesystem',
    description: 'A read-only root filesystem prevents Redis from saving snapshots, so it rejects writes.',
    changes: [patchContainer('Deployment meet/presence', { securityContext: { readOnlyRootFilesystem: true } })],
    pods: [
      newPodLogs(
        'Deployment meet/presence',
        '1:M 20 May 2026 08:22:40.001 * Ready to accept connections tcp',
        '1:M 20 May 2026 08:27:41.002 * 10 changes in 300 seconds. Saving...',
        '1:M 20 May 2026 08:27:41.004 * Background saving started by pid 21',
        '21:C 20 May 2026 08:27:41.006 # Failed opening the temp RDB file temp-21.rdb (in server root dir /var/lib/redis) for saving: Read-only file system',
        '1:M 20 May 2026 08:27:41.105 # Background saving error',
      ),
      podLogs(
        signaling,
        'ts=2026-05-20T08:38:30.114Z level=error msg="join failed" room=kfw-29 err="MISCONF Redis is configured to save RDB snapshots, but it\'s currently unable to persist to disk. Commands that may modify the data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option)."',
      ),
      podLogs(
        rooms,
        "08:38:31.870 request_id=GEx7 [error] ** (Redix.Error) MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.",
        '08:38:31.871 request_id=GEx7 [info] Sent 500 in 3ms',
      ),
    ],
    answer: {
      findings: [{ object: 'Deployment meet/presence', modes: [22, 99, 113] }],
      affected: [signaling, rooms],
      healthy: false,
    },
  },
  {
    slug: 'database-certificate-expired',
    description: 'The database certificate expired, so clients that verify it cannot connect.',
    minutes: 40,
    pods: [
      podLogs(
        database,
        '2026-05-20 08:38:10.482 UTC [9120] LOG:  could not accept SSL connection: ssl/tls alert certificate expired',
        '2026-05-20 08:38:11.009 UTC [9121] LOG:  could not accept SSL connection: ssl/tls alert certificate expired',
      ),
      podLogs(
        rooms,
        '08:38:10.480 [notice] TLS :client: In state :certify at ssl_handshake.erl:2186 generated CLIENT ALERT: Fatal - Certificate Expired',
        '08:38:10.483 [error] Postgrex.Protocol (#PID<0.412.0>) failed to connect: ** (DBConnection.ConnectionError) ssl connect (room-db.records.svc:5432): TLS client: In state certify received CLIENT ALERT: Fatal - Certificate Expired - {:bad_cert, :cert_expired}',
      ),
      podLogs(
        accounts,
        'ERROR:    Exception in ASGI application',
        'psycopg.OperationalError: connection failed: connection to server at "10.96.40.11", port 5432 failed: SSL error: certificate verify failed',
      ),
    ],
    answer: {
      findings: [{ object: 'Secret records/room-db-tls', modes: [44], or: [{ object: database, modes: [44] }] }],
      affected: [rooms, accounts],
      healthy: false,
    },
  },
  {
    slug: 'recorder-inodes-exhausted',
    description: 'Small files exhausted the inodes of a recorder volume that is less than half full.',
    metrics: [
      pvcSeries('volume_inodes_used_percent', 'media/spool-recorder-0', 81, 100),
      pvcSeries('volume_inodes_used_percent', 'media/spool-recorder-1', 23),
      pvcSeries('volume_used_percent', 'media/spool-recorder-0', 38),
      pvcSeries('volume_used_percent', 'media/spool-recorder-1', 35),
      timeSeries('requests_per_second', 'media/recorder', 14),
    ],
    pods: [
      {
        ...podLogs(
          recorder,
          'E0520 08:38:12.114012       1 spool.cc:88] open /spool/8f/c1/seg-004411.m4s.tmp: No space left on device',
          'E0520 08:38:12.114090       1 segment.cc:149] segment 4411 of kfw-29 lost',
        ),
        limit: 1,
      },
    ],
    answer: {
      findings: [
        {
          object: 'PersistentVolumeClaim media/spool-recorder-0',
          modes: [75, 74],
          or: [{ object: recorder, modes: [75, 74] }],
        },
      ],
      healthy: false,
    },
  },
];
