// Reads the resource of a temporary change, to see whether the change has ended.
import { getAwsAction } from '../../contracts/aws/changes.ts';
import { AwsRef } from '../../contracts/aws/resources.ts';
import { ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { type AwsStep, type PlanStep, targetsCluster } from '../../contracts/remediation/step.ts';
import type { TemporaryChange, TemporaryEnd } from '../../contracts/remediation/temporary-change.ts';
import { findRevision } from '../evidence/history/authors.ts';
import { getAwsHistory, listObjectChanges } from '../evidence/history/list-changes.ts';
import { getExecutor } from '../execution/executors/registry.ts';
import { requireCluster } from '../platform/access/tenancy/clusters.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { findObjectEnd } from './object-end.ts';

type ReadPorts = Pick<Ports, 'clock' | 'store' | 'clusters' | 'aws' | 'docker'>;
type Ending = Omit<TemporaryEnd, 'at'> | undefined;

/**
 * Returns how a change has ended, or undefined if it is still temporary.
 *
 * @throws MendgateError if the resource cannot be read.
 */
export async function readEnd(ports: ReadPorts, change: TemporaryChange): Promise<Ending> {
  const key = keys.proposal(change.tenant, change.incident, change.proposal);
  const proposal = (await requireItem(ports.store, schemas.proposal, key, `proposal ${change.proposal}`)).value;
  const steps = proposal.plan.steps.filter((_, index) => change.steps.includes(index));
  return steps.every(targetsCluster) ? readObjectEnd(ports, change, steps) : readStepEnd(ports, change, proposal);
}

async function readObjectEnd({ clusters, clock }: ReadPorts, change: TemporaryChange, steps: readonly PlanStep[]) {
  const cluster = await clusters.open(requireCluster(change), 'reader', { session: change.proposal });
  const object = await cluster.get(ObjectRef.parse(change.resource));
  const end = findObjectEnd(change, steps, object, clock.now());
  const { revision } = end && object ? await findRevision(cluster, object, end.by) : {};
  return end && { ...end, revision };
}

/** Asks the executor of the last step, which knows how an AWS resource or a container shows it. */
async function readStepEnd(ports: ReadPorts, change: TemporaryChange, proposal: Proposal): Promise<Ending> {
  const index = Math.max(...change.steps);
  const step = proposal.plan.steps[index];
  const state = step && (await getExecutor(step).observe?.(step, { ports, proposal, index, direction: 'forward' }));
  const calls = step?.type === 'aws.change' ? await listCalls(ports, change, step) : [];
  if (state?.is === 'applied') {
    // CloudFormation makes the call only if its template has changed what the call writes.
    const deployment = change.stopgap === undefined && calls.find(({ isFromStack }) => isFromStack);
    return deployment ? { type: 'deployed', by: deployment.by } : undefined;
  }
  if (state?.is === 'waiting') return { type: 'reverted', by: calls[0]?.by };
  if (state?.is !== 'stale') return undefined;
  if (step?.type !== 'aws.change') return { type: 'changed' };
  const account = await ports.aws.open(step.ref, 'reader', { session: proposal.id });
  return (await account.describe(AwsRef.parse(step.ref))) ? { type: 'changed', by: calls[0]?.by } : { type: 'deleted' };
}

/** Lists the calls since a fix that can write what its step wrote, newest first. CloudTrail can add a version to a name. */
async function listCalls({ store, clock }: ReadPorts, { tenant, since, proposal }: TemporaryChange, step: AwsStep) {
  const { ref, arn, change, present = {} } = step;
  const target = { ...ref, state: { ...present, arn }, settings: present };
  const { operation } = getAwsAction(change.action).buildRequest(change, target);
  const query = { tenant, cluster: getAwsHistory(ref.region ?? ''), from: since, to: clock.now() };
  return (await listObjectChanges(store, query, ref)).filter(
    ({ type, message, by }) => type === undefined && message.startsWith(operation) && by !== proposal,
  );
}
