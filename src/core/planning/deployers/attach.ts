import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Overwrite } from '../../../contracts/remediation/deployer.ts';
import { listAllSteps, type Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { isUserStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { findApplier } from '../../../shared/kubernetes/field-managers.ts';
import { nameDeployer } from '../../../views/remediation/deployer.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { attachPullRequests, type PlanningPorts, planKeepSteps, proofSeconds } from '../gitops/plan-pull-requests.ts';
import { listWritableRepositories } from '../gitops/repositories.ts';
import { toGitStep } from '../managed-objects.ts';
import { computePlanHash } from '../plan-hash.ts';
import { planHelmChange } from './helm-change.ts';
import { readChanges } from './helm-steps.ts';
import { findLiveFix } from './live-fix.ts';
import { listOverwrites } from './overwrites.ts';
import { readTargets } from './targets.ts';

/** The ports that finding the sources of a plan's targets uses. */
export type SourcePorts = PlanningPorts & Pick<Ports, 'aws'>;

/** What decides how a proposal is adapted, besides its plan. */
export interface SourceOptions {
  /** `request` shortens the time for rendering, because an API request is waiting. */
  caller?: keyof typeof proofSeconds;
  /** Set for the undo of a fix that its source has. The undo of any other fix returns to the source. */
  undoesDeclaredFix?: boolean;
  /** What the plan was built from, which saves reads. */
  evidence?: ClusterState;
}

/**
 * Adapts a drafted proposal to where the values of its targets are declared. Every proposal passes this last, whoever
 * wrote its plan.
 */
export async function attachDeployers(
  ports: SourcePorts,
  drafted: Proposal,
  options: SourceOptions = {},
): Promise<Proposal> {
  const { caller = drafted.submission ? 'request' : 'workflow' } = options;
  const fresh = { ...drafted, plan: omitSources(drafted.plan) };
  const inGit = await attachPullRequests(ports, fresh, caller);
  const proposal = (await findLiveFix(ports, fresh, inGit)) ?? inGit;
  const targets = await readTargets(ports, proposal, options);
  const objects = targets.map((target) => (target && 'object' in target ? target.object : undefined));
  let plan: Plan = {
    ...proposal.plan,
    steps: proposal.plan.steps.map((step, index) => addApplier(step, objects[index])),
  };
  for (const overwrite of listOverwrites(plan, targets)) {
    const kept = await keepInGit(ports, { ...proposal, plan }, overwrite, caller);
    const seconds = proofSeconds[caller];
    const helm = 'plan' in kept ? undefined : await planHelmChange(ports, proposal, overwrite, { objects, seconds });
    const how = 'plan' in kept ? { keptBy: listAllSteps(plan).length } : { ...kept, ...(helm && { helm }) };
    const next = 'plan' in kept ? kept.plan : plan;
    plan = { ...next, overwrittenBy: [...(plan.overwrittenBy ?? []), { ...overwrite, ...how }] };
  }
  return { ...proposal, plan, planHash: computePlanHash(plan, proposal.cluster) };
}

/** A typed patch knows its applier from its draft. A command can edit another object than the one that it is about. */
function addApplier(step: PlanStep, object: KubeObject | undefined): PlanStep {
  if (step.type !== 'command' || step.command?.program !== 'kubectl' || object === undefined) return step;
  const appliedBy = findApplier(object);
  const isNamed = step.command.args.some((word) => word.split('/').at(-1) === step.ref.name);
  return appliedBy !== undefined && isNamed ? { ...step, appliedBy } : step;
}

/** The plan of an edit is a copy of one that has been adapted. */
function omitSources({ overwrittenBy: _overwrites, finalSteps = [], ...plan }: Plan): Plan {
  const others = finalSteps.filter(({ type }) => type !== 'git.keep');
  return { ...plan, ...(others.length > 0 && { finalSteps: others }) };
}

/** Adds the pull request that keeps some patches, if a mapping says where a pipeline deploys their objects from. */
async function keepInGit(
  ports: SourcePorts,
  proposal: Proposal,
  { deployer, steps }: Overwrite,
  caller: keyof typeof proofSeconds,
): Promise<{ plan: Plan } | Pick<Overwrite, 'editProblem'>> {
  const placed = steps.flatMap(({ position: index, fields }) => {
    const step = proposal.plan.steps[index];
    // A pull request is a write by Mendgate too, so it keeps no change that Mendgate must never make.
    if (step?.type !== 'kubernetes.patch' || isUserStep(step)) return [];
    return { index, step: toGitStep(step, nameDeployer(deployer), readChanges(step, fields)) };
  });
  if (!['helm', 'kubectl'].includes(deployer.tool) || placed.length < steps.length) return {};
  const isMapped = (await listWritableRepositories(ports.store, proposal.tenant))
    .flatMap(({ mappings }) => mappings)
    .some(({ cluster, namespace }) => cluster === proposal.cluster && namespace === placed[0]?.step.ref.namespace);
  if (!isMapped) return {};
  const result = await planKeepSteps(ports, proposal, placed, caller);
  return 'problem' in result ? { editProblem: result.problem } : result;
}
