import { AwsRef } from '../../../contracts/aws/resources.ts';
import { errorCodes, toMendgateError } from '../../../contracts/common/errors.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import type { AwsStep, PlanStep } from '../../../contracts/remediation/step.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { attachPullRequests, type PlanningPorts } from '../gitops/plan-pull-requests.ts';
import { listOverwrites, mayBeDeclared, type StepTarget } from './overwrites.ts';

/** The ports that finding the sources of a plan's targets uses. */
export type SourcePorts = PlanningPorts & Pick<Ports, 'aws'>;

/**
 * Adapts a drafted proposal to where the values of its targets are declared. Every proposal passes this last, whoever
 * wrote its plan.
 *
 * @param caller - `request` shortens the time for rendering, because an API request is waiting.
 */
export async function attachSources(ports: SourcePorts, drafted: Proposal, caller?: 'request'): Promise<Proposal> {
  const proposal = await attachPullRequests(ports, drafted, caller);
  const { overwrittenBy: _earlier, ...plan } = proposal.plan;
  const targets = await Promise.all(
    plan.steps.map((step) => (mayBeDeclared(step, plan) ? readTarget(ports, proposal, step) : undefined)),
  );
  const overwrittenBy = listOverwrites(plan, targets);
  return { ...proposal, plan: { ...plan, ...(overwrittenBy.length > 0 && { overwrittenBy }) } };
}

function readTarget(ports: SourcePorts, proposal: Proposal, step: PlanStep): Promise<StepTarget> {
  return step.type === 'aws.change' ? readAwsDeployer(ports, proposal, step) : readObject(ports, proposal, step);
}

async function readObject({ clusters }: SourcePorts, proposal: Proposal, step: PlanStep): Promise<StepTarget> {
  if (step.type !== 'kubernetes.patch' && step.type !== 'kubernetes.delete') return undefined;
  const cluster = await clusters.open(requireCluster(proposal), 'reader', { session: proposal.id });
  // The plan is still offered if its object may only be listed.
  const object = await cluster.get(step.ref).catch((error) => {
    if (errorCodes[toMendgateError(error).code].retryable) throw error;
  });
  return object ? { object } : undefined;
}

async function readAwsDeployer({ aws }: SourcePorts, { id, plan }: Proposal, step: AwsStep): Promise<StepTarget> {
  const findStack = async () => {
    const ref = AwsRef.parse(step.ref);
    const account = await aws.open(step.ref, 'reader', { session: id });
    const resource = await account.describe(ref);
    return resource && account.findStack(ref, resource);
  };
  // CloudFormation allows few reads, and a fix must not wait for one.
  const stack = await findStack().catch(() => plan.reverses?.stack);
  return stack === undefined ? undefined : { deployer: { tool: 'cloudformation', stack } };
}
