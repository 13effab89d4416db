// Reads what shows the deployer of each target of a plan.
import type { AwsResourceNow } from '../../../contracts/aws/evidence.ts';
import { AwsRef } from '../../../contracts/aws/resources.ts';
import { errorCodes, toMendgateError } from '../../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import { type KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../../contracts/remediation/step.ts';
import { isSameTarget } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { mayBeDeclared, type StepTarget } from './overwrites.ts';

type TargetPorts = Pick<Ports, 'clusters' | 'aws'>;

/**
 * Returns one item for each step. It is undefined if the step changes nothing that a source may declare.
 *
 * @param evidence - What the plan was built from. A target in it is not read again.
 */
export const readTargets = (
  ports: TargetPorts,
  proposal: Proposal,
  { undoesDeclaredFix = false, evidence }: { undoesDeclaredFix?: boolean; evidence?: ClusterState },
): Promise<StepTarget[]> =>
  Promise.all(
    proposal.plan.steps.map((step) => {
      if (!mayBeDeclared(step, proposal.plan, undoesDeclaredFix)) return undefined;
      if (!isAwsResource(step.ref)) return readObject(ports, proposal, step, evidence);
      const known = evidence?.aws?.resources.find(({ ref }) => isSameTarget(ref, step.ref));
      return readAwsDeployer(ports, proposal, step, known);
    }),
  );

async function readObject(
  { clusters }: TargetPorts,
  { incident, cluster }: Proposal,
  step: PlanStep,
  evidence: ClusterState | undefined,
): Promise<StepTarget> {
  if (step.type === 'kubernetes.create') return { object: step.manifest as KubeObject };
  const { kind, namespace, name } = step.ref;
  const ref = ObjectRef.safeParse({ kind, namespace, name }).data;
  if (ref === undefined || cluster === undefined) return undefined;
  const known = evidence?.get(ref);
  if (known?.is === 'found') return { object: known.object };
  // The plan is still offered if its object may only be listed.
  const object = await (await clusters.open(cluster, 'reader', { session: incident })).get(ref).catch((error) => {
    if (errorCodes[toMendgateError(error).code].retryable) throw error;
  });
  return object ? { object } : undefined;
}

async function readAwsDeployer(
  { aws }: TargetPorts,
  { incident, plan }: Proposal,
  step: PlanStep,
  known: AwsResourceNow | undefined,
): Promise<StepTarget> {
  const read = async (): Promise<StepTarget> => {
    const ref = AwsRef.parse(step.ref);
    const account = await aws.open(step.ref as Resource, 'reader', { session: incident });
    const resource = known ?? (await account.describe(ref));
    if (resource === undefined) return undefined;
    // The reader's role in another account may not read tags.
    const tags = await account.readTags(ref, resource).catch((): Record<string, string> => ({}));
    if (Object.entries(tags).some(isTerraformTag)) return { deployer: { tool: 'terraform' } };
    return toStack(tags['aws:cloudformation:stack-name'] ?? (await account.findStack(ref, resource)));
  };
  // CloudFormation allows few reads, and a fix must not wait for one.
  return read().catch(() => toStack(plan.reverses?.stack));
}

/** Terraform sets no tag by itself. Teams commonly set `ManagedBy=terraform` or `Terraform=true`. */
const isTerraformTag = ([key, value]: [string, string]): boolean =>
  /^(?:terraform|terragrunt|opentofu)\b/i.test(key)
    ? !/^(?:false|no)$/i.test(value)
    : /(?:by|iac|tool|provisioner)$/i.test(key) && /^(?:terraform|terragrunt|opentofu)\b/i.test(value);

const toStack = (stack: string | undefined): StepTarget =>
  stack === undefined ? undefined : { deployer: { tool: 'cloudformation', stack } };
