// @module-tag slow
import { expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { applications } from './stacks/applications.ts';
import { buildStackState, buildStackStateWithError, getMaxLogLength, type Stack } from './stacks/builders.ts';
import { cloud } from './stacks/cloud.ts';
import { databases } from './stacks/databases.ts';
import { delivery } from './stacks/delivery.ts';
import { kafka } from './stacks/kafka.ts';
import { mesh } from './stacks/mesh.ts';
import { monitoring } from './stacks/monitoring.ts';
import { platform } from './stacks/platform.ts';

const stacks: Record<string, Stack> = {
  ...applications,
  ...cloud,
  ...delivery,
  ...kafka,
  ...mesh,
  ...monitoring,
  ...platform,
  ...databases,
};

function listResults(cluster: ClusterStateRecord): string[] {
  const { findings, evidenceGaps } = diagnose(cluster, {});
  return [
    ...findings.map(({ cause, object }) => `${object.kind}/${object.name} ${cause.id}`),
    ...evidenceGaps.map(({ source, reason }) => `${source}: ${reason}`),
  ];
}

test.for(Object.entries(stacks))('reports no findings for healthy %s, regardless of the last log line', ([, stack]) => {
  const reported = new Set<string>();
  for (let last = 0; last < getMaxLogLength(stack); last += 1)
    for (const repetitions of [1, 3])
      for (const result of listResults(buildStackState(stack, last, repetitions))) reported.add(result);
  expect([...reported]).toEqual([]);
});

/** Real failures that must still be detected among the normal log noise. */
const failures: [stack: string, workload: string, line: string, reported: string][] = [
  [
    'Elasticsearch by ECK',
    'logs-kb',
    '[<iso>][ERROR][elasticsearch-service] Unable to retrieve version information from Elasticsearch nodes. security_exception: unable to authenticate user [kibana_system] for REST request [/_nodes]',
    'Deployment/logs-kb workload.authentication-failed',
  ],
  [
    'CloudNativePG with a replica',
    'orders',
    '{"level":"error","time":"<iso>","msg":"dial tcp: connect to orders-db:5432: i/o timeout"}',
    'StatefulSet/orders-db workload.ready-but-failing',
  ],
  [
    'cert-manager, external-dns and ingress-nginx',
    'ingress-nginx-controller',
    '<slash> [error] 31#31: *4 upstream timed out (110: Operation timed out) while connecting to upstream, client: 10.0.1.9, server: shop.example, request: "GET / HTTP/2.0", upstream: "http://10.1.0.7:8080/", host: "shop.example"',
    'Deployment/web workload.ready-but-failing',
  ],
  [
    'kube-prometheus-stack',
    'prometheus',
    'ts=<iso> caller=notifier.go:532 level=error component=notifier alertmanager=http://10.1.0.8:9093/api/v2/alerts count=4 msg="Error sending alert" err="Post \\"http://10.1.0.8:9093/api/v2/alerts\\": context deadline exceeded"',
    'StatefulSet/alertmanager workload.ready-but-failing',
  ],
];
test.for(failures)('%s: detects a repeated error in %s', ([stack, workload, line, reported]) => {
  expect(listResults(buildStackStateWithError(stacks[stack] as Stack, workload, line))).toEqual([reported]);
});
