import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, appLog, object } from '../../../../support/builders/network.ts';
import { ago, replicaSetName, running } from '../../../../support/builders/objects.ts';
import { appWithService, crashingApp, diagnoseToSummaries, repeatedLog } from '../../../../support/builders/signals.ts';

/** In these scenarios, the evidence often comes from a different workload than the one at fault. */
const postgres = { port: 5432, container: { ports: [{ containerPort: 8080 }, { containerPort: 5432 }] } };
const broken = crashingApp('db', 'FATAL: unrecognized configuration parameter "shared_bufers"', postgres);
const usesDb = { env: { DB_HOST: 'db', DB_PORT: '5432', DB_USER: 'till' } };
const node = (name: string): KubeObject =>
  object('Node', name, { status: { conditions: [{ type: 'Ready', status: 'True' }] } }, undefined);

/** A workload whose init container has been running for half an hour. */
const blockedInInit = (name: string, command: string): KubeObject[] =>
  appWithService(name, { pod: 'unhealthy' }).map((item) => {
    if (item.kind !== 'Pod') return item;
    const init = { name: 'wait', image: 'busybox', command: ['sh', '-c', command] };
    const status = {
      phase: 'Pending',
      startTime: ago(1900),
      conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: ago(1900) }],
      initContainerStatuses: [running('wait', { ready: false, state: { running: { startedAt: ago(1900) } } })],
      containerStatuses: [],
    };
    const metadata = { ...item.metadata, creationTimestamp: ago(1900) };
    return { ...item, metadata, spec: { ...(item.spec as object), initContainers: [init] }, status };
  });
/** A workload that was updated twenty minutes ago. */
const released = (name: string, options: object = {}): KubeObject[] =>
  appWithService(name, options).flatMap((item) => {
    if (item.kind !== 'ReplicaSet') return item;
    const { metadata } = item;
    const olderSpec = JSON.parse(JSON.stringify(item.spec).replace(':1.4.2', ':1.4.1'));
    const older = {
      ...metadata,
      name: replicaSetName(name, 0),
      annotations: { 'deployment.kubernetes.io/revision': '0' },
    };
    return [
      { ...item, metadata: { ...metadata, creationTimestamp: ago(1200) } },
      { ...item, metadata: older, spec: { ...olderSpec, replicas: 0 }, status: { replicas: 0 } },
    ];
  });
const readySinceYesterday = (item: KubeObject): KubeObject =>
  item.kind === 'Pod'
    ? {
        ...item,
        status: {
          ...(item.status as object),
          conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(80000) }],
        },
      }
    : item;
const nullPointer = repeatedLog(
  'ERROR Servlet.service() for servlet [main] threw exception\njava.lang.NullPointerException: "p" is null\n\tat org.example.Till.sum(Till.java:41)',
);

test.each<[string, KubeObject[], RecordedQuery[], string[]]>([
  [
    'only the database logs the rejected user',
    [...appWithService('db', postgres), ...crashingApp('till', '', usesDb).objects],
    [appLog('db', repeatedLog('FATAL:  password authentication failed for user "till"'))],
    ['Deployment/till workload.authentication-failed'],
  ],
  [
    'healthy: failed logins for an unrelated user',
    [...appWithService('db', postgres), ...appWithService('till', usesDb)],
    [appLog('db', repeatedLog('FATAL:  password authentication failed for user "admin"'))],
    [],
  ],
  [
    'only the database logs connection exhaustion',
    [...appWithService('db', postgres), ...appWithService('till', usesDb)],
    [appLog('db', repeatedLog('FATAL:  sorry, too many clients already'))],
    ['Deployment/db database.connections-exhausted'],
  ],
  [
    'an init container waits for a crashing database',
    [...broken.objects, ...blockedInInit('till', 'until nc -z db 5432; do sleep 2; done')],
    broken.reads,
    ['Deployment/db pod.configuration-invalid'],
  ],
  [
    'a client fails because of a transitive dependency',
    [...broken.objects, ...appWithService('till', usesDb), ...app('web', { env: { TILL: 'http://till' } })],
    [
      ...broken.reads,
      appLog('till', repeatedLog('ERROR dial tcp db:5432: connection refused')),
      appLog('web', repeatedLog('ERROR http://till/a returned 502 Bad Gateway')),
    ],
    ['Deployment/db pod.configuration-invalid'],
  ],
  [
    'the last service in a chain times out for an unknown reason',
    [
      ...appWithService('db', postgres),
      ...appWithService('till', usesDb),
      ...app('web', { env: { TILL: 'http://till' } }),
    ].map(readySinceYesterday),
    [
      appLog('till', repeatedLog('ERROR dial tcp db:5432: i/o timeout')),
      appLog('web', repeatedLog('ERROR GET http://till/a: context deadline exceeded')),
    ],
    ['Deployment/db workload.ready-but-failing'],
  ],
  [
    'two workloads on one node cannot create threads',
    [node('node-1'), node('node-2'), ...appWithService('till'), ...appWithService('db', postgres)],
    [
      appLog('till', repeatedLog("ERROR RuntimeError: can't start new thread")),
      appLog('db', repeatedLog('ERROR fork: retry: Resource temporarily unavailable')),
    ],
    ['Node/node-1 node.pid-pressure'],
  ],
  [
    'requests throw exceptions after a release',
    released('till'),
    [appLog('till', nullPointer)],
    ['Deployment/till change.preceded-failure'],
  ],
  ['healthy: the same exceptions without a recent release', appWithService('till'), [appLog('till', nullPointer)], []],
  [
    'a crashing database takes precedence over a recent release',
    [...released('till', usesDb), ...broken.objects],
    [
      ...broken.reads,
      appLog('till', repeatedLog('ERROR Exception in ASGI application\nOSError: dial tcp db:5432: connection refused')),
    ],
    ['Deployment/db pod.configuration-invalid'],
  ],
])('%s', (_, objects, reads, expected) => expect(diagnoseToSummaries(objects, reads)).toEqual(expected));
