import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Cause } from '../../../../../../src/core/diagnosis/causes/cause.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import type { CauseResult } from '../../../../../../src/core/evidence/types.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  log,
  pod,
  replicaSetName,
  running,
  service,
  template,
} from '../../../../../support/builders/objects.ts';

type Env = Record<string, unknown>[];
/** A client of `ledger-db`. If it has a log message, its pod is crash looping by default. */
export interface Client {
  name: string;
  message?: string;
  /** Keeps the pod ready despite the log message. */
  ready?: true;
  env?: Env;
  /** In seconds, like `unavailableFor`. */
  revisionAge?: number;
  unavailableFor?: number;
}
const databaseEnv: Env = [
  { name: 'DB_HOST', value: 'ledger-db' },
  { name: 'DB_PORT', value: '5432' },
  { name: 'DB_PASSWORD', valueFrom: { secretKeyRef: { name: 'ledger-login', key: 'password' } } },
];

/** Builds a cluster state with a database, its Service and the given clients. */
export function buildDatabaseScenario(
  clients: readonly Client[],
  database: { name?: string; readySince?: number } = {},
) {
  const { name = 'ledger-db', readySince = 5000 } = database;
  const objects: KubeObject[] = [
    ...deployment(name, [{ number: 1, template: template(name), available: 1 }]),
    service(name, name, { ports: [{ port: 5432 }] }),
    pod(`${name}-a`, {
      set: replicaSetName(name, 1),
      labels: { app: name },
      ready: true,
      readySince,
      statuses: [running('app')],
    }),
  ];
  const reads: RecordedQuery[] = [];
  for (const { name: clientName, message, ready, env = databaseEnv, revisionAge = 600, unavailableFor } of clients) {
    const isHealthy = ready ?? message === undefined;
    const spec = [container({ env })];
    const status = {
      conditions: [
        {
          type: 'Available',
          status: isHealthy ? 'True' : 'False',
          lastTransitionTime: ago(unavailableFor ?? revisionAge),
        },
      ],
    };
    const statuses = [isHealthy ? running('app') : crashLoopStatus('app', 1, 'Error')];
    const clientPod = pod(`${clientName}-b`, {
      set: replicaSetName(clientName, 1),
      labels: { app: clientName },
      containers: spec,
      statuses,
      ready: isHealthy,
    });
    objects.push(
      ...deployment(clientName, [{ number: 1, template: template(clientName, spec), age: revisionAge }], { status }),
      clientPod,
    );
    if (message !== undefined) reads.push(log(clientPod, message), log(clientPod, message, false));
  }
  return clusterRecord(objects, { reads });
}

export function analyzeDeployment(
  analyzer: Cause,
  record: ReturnType<typeof buildDatabaseScenario>,
  name: string,
): CauseResult {
  const state = createClusterState(record);
  const listResult = state.list('Deployment', 'shop');
  const candidate =
    listResult.is === 'found' ? listResult.objects.find((object) => object.metadata.name === name) : undefined;
  if (candidate === undefined) throw new Error(`Deployment ${name} not found`);
  return analyzer.analyze(state, candidate);
}
