import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findContention } from '../../evidence/databases/contention.ts';
import type { Evidence, Recommendation } from '../../evidence/finding.ts';
import { fitsBusyServer } from '../../evidence/logs/error-kinds.ts';
import { clientBlocksDependency } from '../causes/requests/registry.ts';
import { type Explainer, quoteFailure, type WorkloadFailure } from './explanation.ts';
import { stopClient } from './leads.ts';

/** Asks the databases on the path who holds their locks or connections. */
export const explainByContention: Explainer = (failure) => {
  const { cluster, components, error } = failure;
  const workloads = components.map(({ object }) => object);
  const [contention] = error && fitsBusyServer(error) === 'no' ? [] : findContention(cluster, workloads);
  if (contention === undefined) return undefined;
  const { type, database, holder, isHolderInferred, evidence } = contention;
  const what = type === 'lock' ? `a lock in ${database.name}` : `the connections of ${database.name}`;
  const who = holder
    ? `${holder.kind} ${holder.metadata.name}${isHolderInferred ? ' probably' : ''}`
    : 'An unknown client';
  // Stopping a workload that serves the failing requests would complete the outage. A client on the path that takes
  // every connection may only be busy with more requests.
  const needed = type === 'connections' ? components : [failure.source, ...failure.relays];
  const canStop = holder !== undefined && !needed.some(({ object }) => object === holder);
  const inferred = canStop && isHolderInferred ? getWorkloadView(cluster, holder) : undefined;
  const option = inferred?.is === 'found' ? stopClient(cluster, inferred.view) : undefined;
  return {
    cause: clientBlocksDependency,
    object: holder ?? database.workload ?? failure.source.object,
    title: `${who} holds ${what}`,
    confidence: holder && !isHolderInferred ? 'confirmed' : 'likely',
    evidence: [...evidence.slice(0, 1), ...quotePath(failure), ...evidence.slice(1)],
    facts: { dependency: database.name, shouldStop: canStop && !isHolderInferred },
    recommendations: holder
      ? recommendStop(holder, database.name)
      : [{ id: 'escalate', message: `Find the client that holds ${what}, and ask its owner to end its sessions` }],
    options: option && [option],
  };
};

const quotePath = (failure: WorkloadFailure): Evidence[] =>
  [failure.source, ...failure.relays.slice(-1)].flatMap((component) => quoteFailure(failure, component));

function recommendStop({ kind, metadata: { name } }: KubeObject, server: string): Recommendation[] {
  const message = `Ask the owner of ${name} to end its transactions or to reduce its load on ${server}`;
  const suspend: Recommendation[] = kind === 'Job' ? [{ id: 'job.suspend', message: `Suspend Job ${name}` }] : [];
  return [...suspend, { id: 'escalate', message }];
}
