import { formatOwnManager } from '../../../../contracts/changes/change.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { KubeObject, ObjectRef } from '../../../../contracts/kubernetes/core.ts';
import type { PlanStep } from '../../../../contracts/remediation/step.ts';
import { formatKind } from '../../../../views/common/resource.ts';
import { requireCluster } from '../../../platform/access/tenancy/clusters.ts';
import type { Cluster, WriteOptions } from '../../../platform/ports/cluster.ts';
import type { DryRunContext, ExecutionContext, ObserveContext } from '../executor.ts';
import { refuseProtectedWrites } from './protected-writes.ts';

/** A cluster client and the options for its writes. */
export interface ClusterWriter {
  cluster: Cluster;
  options: WriteOptions;
}

/** Opens the plan's cluster with the dry-run identity. */
export async function openForDryRun({ ports, proposal }: DryRunContext): Promise<ClusterWriter> {
  return {
    cluster: await ports.clusters.open(requireCluster(proposal), 'dryRun', { session: proposal.id }),
    options: { dryRun: true, manager: `mendgate-dry-run-${proposal.id}` },
  };
}

/** Opens the plan's cluster with the executor identity. Every write and every rollback uses this client. */
export async function openForExecution({ ports, proposal, attribution }: ExecutionContext): Promise<ClusterWriter> {
  return {
    cluster: refuseProtectedWrites(await ports.clusters.open(requireCluster(proposal), 'executor', attribution)),
    options: { dryRun: false, manager: formatOwnManager(proposal.id) },
  };
}

type ReadContext = Pick<ObserveContext, 'ports' | 'proposal'>;

/** Opens the plan's cluster with the reader identity. */
export const openForReading = ({ ports, proposal }: ReadContext): Promise<Cluster> =>
  ports.clusters.open(requireCluster(proposal), 'reader', { session: proposal.id });

/** Reads an object of the plan's cluster with the reader identity. */
export const readObject = async (context: ReadContext, ref: ObjectRef): Promise<KubeObject | undefined> =>
  (await openForReading(context)).get(ref);

/** Lists the steps that run before this one. A dry run does not see their changes. */
export const listEarlierSteps = ({ proposal, index }: DryRunContext): PlanStep[] => proposal.plan.steps.slice(0, index);

/** Formats an object for messages, such as `Deployment cart`. */
export const formatName = ({ kind, name }: Resource): string => `${formatKind(kind)} ${name}`;

/** Whether two references name the same Kubernetes object. */
export const isSameObject = (a: Resource, b: Resource): boolean =>
  a.kind === b.kind && a.namespace === b.namespace && a.name === b.name;
