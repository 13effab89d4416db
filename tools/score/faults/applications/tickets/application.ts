// The application that is kept for measuring. Do not read this folder while you work on the diagnosis.
import assert from 'node:assert';
import { setTimeout } from 'node:timers/promises';
import { type Application, readManifests } from '../application.ts';
import {
  buildFlood,
  buildSecretRotation,
  type Hazard,
  listPostgresHazards,
  matchBacklog,
  matchDemand,
  runSql,
} from '../hazards.ts';

const [store, boxoffice, tubes, issuer] = [
  'StatefulSet/store',
  'Deployment/boxoffice',
  'Deployment/tubes',
  'Deployment/issuer',
];
const database = { object: store, secret: 'Secret/store-login' };
const { credentials, lock, pool } = listPostgresHazards(database, 'postgres://store/postgres', 'bookings', 24);
const sendToQueue = (commands: string): string => `(${commands}; printf 'quit\\r\\n') | nc 127.0.0.1 11300 >/dev/null`;
const setReadOnly = (value: string): string =>
  runSql(`ALTER SYSTEM SET default_transaction_read_only = ${value}`, 'SELECT pg_reload_conf()');

const refusals: Hazard[] = [
  {
    type: 'exec',
    object: tubes,
    command: 'kill -USR1 1',
    summary: 'the queue refuses new jobs',
    truth: { resources: [tubes], evidence: /draining/i, fix: 'restart' },
  },
  {
    type: 'exec',
    object: store,
    command: setReadOnly('on'),
    undoCommand: setReadOnly('off'),
    summary: 'the database becomes read-only',
    truth: { resources: [store], evidence: /read.?only/i },
  },
];

const load: Hazard[] = [
  {
    type: 'load',
    object: boxoffice,
    url: '/seatmaps',
    perSecond: 4,
    summary: 'many seat maps',
    truth: { resources: [boxoffice], evidence: matchDemand('/seatmaps|threads are busy'), fix: 'scale' },
  },
  {
    type: 'load',
    object: issuer,
    url: '/reprints',
    perSecond: 2,
    summary: 'many reprints',
    truth: { resources: [issuer], evidence: matchDemand('/reprints|jobs ready'), fix: 'scale' },
  },
  // The requests wait for one row, so more replicas only add waiters.
  {
    type: 'load',
    object: store,
    url: '/raffle',
    perSecond: 3,
    summary: 'many updates of one row',
    truth: { resources: [store], evidence: /\block|ShareLock|ExclusiveLock|raffle/i },
  },
  buildFlood(boxoffice, 'cache-warmer', 'http://boxoffice:9292/seatmaps', 'threads are busy'),
];

const job = '{"booking":0,"pages":20}';

/** Bookings, whose tickets a worker issues. */
export const tickets: Application = {
  name: 'tickets',
  manifests: readManifests('tickets'),
  service: 'edge',
  programs: [
    { image: 'tickets/boxoffice:4.1.2', file: 'tickets/boxoffice.sh', bugs: [] },
    { image: 'tickets/issuer:2.3.1', file: 'tickets/issuer.sh', bugs: [] },
  ],
  delivery: 'apply',
  badSettings: { crash: {}, fail: {} },
  hazards: {
    credentials: [...credentials, buildSecretRotation(database)],
    lock: [...lock, ...refusals],
    pool,
    load,
    // One worker needs 15 minutes for these.
    backlog: [
      {
        type: 'exec',
        object: tubes,
        command: sendToQueue(
          `printf 'use tickets\\r\\n'; for _ in $(seq 900); do printf 'put 65536 0 120 ${job.length}\\r\\n${job}\\r\\n'; done`,
        ),
        summary: '900 long jobs are queued',
        truth: { resources: [issuer], evidence: matchBacklog('jobs ready'), fix: 'scale' },
      },
    ],
  },
  database: { type: 'postgres', name: 'store' },
  partnerClient: issuer,
  stallEvidence: '(?<!\\(0 )jobs ready|No server available| s[HC]-- ',
  createChecks() {
    let visits = 0;
    return {
      async events(send) {
        if (visits++ % 8 === 0) void send('/apple-touch-icon.png').catch(() => undefined);
        assert.equal(JSON.parse(await send('/events')).name, 'Winter concert');
      },
      async ticket(send) {
        const path = `/bookings/${await send('/bookings', { seat: 'F12' })}`;
        let code = 'pending';
        for (let waitMs = 600; code === 'pending'; waitMs = 1000)
          code = await setTimeout(waitMs).then(() => send(path));
        assert.equal(code, 'T-F12');
      },
    };
  },
};
