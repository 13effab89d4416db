import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, appLog } from '../../../../support/builders/network.ts';
import { ago, log, pod } from '../../../../support/builders/objects.ts';
import { appWithService, diagnoseToSummaries } from '../../../../support/builders/signals.ts';

/** Each error in these tests is logged once, so a finding depends on corroboration. */
const db = { port: 5432, container: { ports: [{ containerPort: 8080 }, { containerPort: 5432 }] } };
const usesDb = { env: { DB_HOST: 'db', DB_PORT: '5432' } };
const usesPooler = { env: { DB_HOST: 'pooler' } };
const clients = [...appWithService('db', db), ...app('till', usesDb), ...app('desk', usesDb)];
const secondReplica = (name: string): KubeObject => {
  const firstPod = app(name).find(({ kind }) => kind === 'Pod') as KubeObject;
  return pod(`${name}-0a1b2c-zzzzz`, { set: firstPod.metadata.ownerReferences?.[0]?.name ?? '', ready: true });
};
const singleError = (line: string, seconds = 40): string =>
  `${ago(seconds + 300)} INFO ready\n${ago(seconds)} ERROR ${line}\n`;
const readOnly = 'cannot execute INSERT in a read-only transaction';
const missingFile = "FileNotFoundError: [Errno 2] No such file or directory: '/forms/a.html'";

test.each<[string, KubeObject[], RecordedQuery[], string[]]>([
  [
    'client and server log the same authentication failure',
    [...appWithService('db', db), ...app('till', usesDb)],
    [
      appLog(
        'till',
        singleError(
          'connection to server at "db", port 5432 failed: FATAL: password authentication failed for user "till"',
        ),
      ),
      appLog('db', singleError('FATAL: password authentication failed for user "till"')),
    ],
    ['Deployment/till workload.authentication-failed'],
  ],
  [
    'replicas lack the same variable',
    [...app('till'), secondReplica('till')],
    [
      appLog('till', singleError("KeyError: 'MAIL_REGION'")),
      log(secondReplica('till'), singleError("KeyError: 'MAIL_REGION'"), false),
    ],
    ['Deployment/till pod.variable-missing'],
  ],
  [
    'an expired certificate needs no corroboration',
    [...appWithService('db', db), ...app('till', { env: { LEDGER: 'https://db' } })],
    [
      appLog(
        'till',
        singleError('Get "https://db/a": tls: failed to verify certificate: x509: certificate has expired'),
      ),
    ],
    ['Deployment/till workload.certificate-verification-failed'],
  ],
  [
    'clients log that the database disk is full',
    clients,
    ['till', 'desk'].map((name) =>
      appLog(
        name,
        singleError('SqlExceptionHelper : ERROR: could not extend file "base/16384/2619": No space left on device'),
      ),
    ),
    ['Deployment/db database.read-only'],
  ],
  [
    'two of three clients are rejected and the third is idle',
    [...clients, ...app('office', usesDb)],
    ['till', 'desk'].map((name) =>
      appLog(name, singleError('db:5432: FATAL: password authentication failed for user "shop"')),
    ),
    ['Deployment/db database.rejects-clients'],
  ],
  [
    'healthy: two workloads are throttled by unidentified cloud APIs',
    [...app('till', { env: { REGION: 'eu-west-1' } }), ...app('desk')],
    ['till', 'desk'].map((name) => appLog(name, singleError('api error Throttling: Rate exceeded'))),
    [],
  ],
  [
    'replicas are throttled by the same dependency',
    [...appWithService('db', db), ...app('till', { env: { API: 'http://db' } }), secondReplica('till')],
    [
      appLog('till', singleError('http://db answered 429 Too Many Requests')),
      log(secondReplica('till'), singleError('http://db answered 429 Too Many Requests'), false),
    ],
    ['Deployment/till workload.rate-limited'],
  ],
  [
    'healthy: a single error in one pod',
    [...app('till'), secondReplica('till')],
    [appLog('till', singleError(missingFile))],
    [],
  ],
  [
    'healthy: two clients logged the error an hour ago',
    clients,
    [
      appLog('till', singleError('http://db:5432 returned 503', 3600)),
      appLog('desk', singleError('http://db:5432 returned 503', 3600)),
    ],
    [],
  ],
  [
    'two clients log that the database is read-only',
    clients,
    [appLog('till', singleError(readOnly)), appLog('desk', singleError(readOnly))],
    ['Deployment/db database.read-only'],
  ],
  [
    'read-only errors through a pooler are attributed to the database',
    [
      ...appWithService('db', db),
      ...appWithService('pooler', usesDb),
      ...['till', 'desk'].flatMap((name) => app(name, usesPooler)),
    ],
    [appLog('till', singleError(readOnly)), appLog('desk', singleError(readOnly))],
    ['Deployment/db database.read-only'],
  ],
  [
    'connection limit errors are attributed to the pooler',
    [
      ...appWithService('db', db),
      ...appWithService('pooler', usesDb),
      ...['till', 'desk'].flatMap((name) => app(name, usesPooler)),
    ],
    ['till', 'desk'].map((name) =>
      appLog(name, singleError('pooler:80: FATAL: no more connections allowed (max_client_conn)')),
    ),
    ['Deployment/pooler database.connections-exhausted'],
  ],
])('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));
