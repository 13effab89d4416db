import { toMendgateError } from '../../contracts/common/errors.ts';
import { getKindGroup, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { AnyKind, formatGroup } from '../../contracts/kubernetes/core.ts';
import type { DryRunMethod } from '../../contracts/remediation/dry-run.ts';
import type { DryRunResult } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import {
  hasLastingEffect,
  hasRollback,
  isUserStep,
  leaveToUser,
  targetsCluster,
} from '../../contracts/remediation/step.ts';
import { mayCause } from '../evidence/cluster/admission/refused-writes.ts';
import { parseAdmissionError } from '../evidence/cluster/admission/rejection-messages.ts';
import { isSameTarget } from '../evidence/format.ts';
import { describeMissingGrants } from '../planning/permissions.ts';
import { requireCluster } from '../platform/access/tenancy/clusters.ts';
import { findForeignTarget } from '../platform/access/tenancy/plans.ts';
import { redactJson } from '../platform/common/redaction.ts';
import type { ResourceType } from '../platform/ports/cluster.ts';
import { type DryRunContext, isRejection, type StepDryRun } from './executors/executor.ts';
import { formatName } from './executors/kubernetes/client.ts';
import { getExecutor } from './executors/registry.ts';

type Check = DryRunResult['forward'];
type StepCheck = StepDryRun & { isDenied?: true };

const methods: Record<PlanStep['type'], DryRunMethod> = {
  'kubernetes.patch': 'server',
  'kubernetes.create': 'server',
  'kubernetes.delete': 'server',
  'kubernetes.evict': 'server',
  'git.change': 'git',
  'git.keep': 'git',
  'aws.change': 'aws',
  'docker.change': 'docker',
  'runbook.step': 'runbook',
  command: 'runbook',
};

/**
 * Dry-runs every step of a plan and its rollback. A step that Mendgate has no permission for is left to a user.
 *
 * @returns The result, and the plan's steps with who runs them.
 * @throws MendgateError if a target cannot be reached. The call is safe to retry.
 */
export async function dryRunSteps(
  context: Omit<DryRunContext, 'index'>,
): Promise<{ dryRun: DryRunResult; steps: PlanStep[] }> {
  const results: Required<StepDryRun>[] = [];
  const steps: PlanStep[] = [];
  const ungranted: PlanStep[] = [];
  const foreign = await findForeignTarget(context.ports.store, context.proposal);
  for (const [index, step] of context.proposal.plan.steps.entries()) {
    const { isDenied, ...result } =
      foreign === undefined ? await dryRunStep(step, { ...context, index }) : refuseTarget(foreign);
    steps.push(isDenied ? leaveToUser(step, `it has no permission to change ${formatName(step.ref)}`) : step);
    // Planning has already left the step of a disabled AWS action to a user.
    if (isDenied || (step.type === 'aws.change' && !context.ports.aws.actions.includes(step.change.action)))
      ungranted.push(step);
    const defaults = { method: methods[step.type], warnings: [], limitations: [] };
    results.push({ ...defaults, ...result, rollback: getRollbackCheck(step, result) });
  }
  const forward = combine(
    results.map((result) => result.forward),
    '; ',
  );
  const rollback = combine(
    results.map((result) => result.rollback),
    ' ',
  );
  const missingGrants = describeMissingGrants(context.proposal.plan, ungranted, await findTypes(ungranted, context));
  const dryRun = redactJson({
    at: context.now,
    ok: forward.ok && rollback.ok,
    methods: [...new Set(results.map(({ method }) => method))],
    forward,
    rollback,
    warnings: [...new Set(results.flatMap((result) => result.warnings))],
    limitations: [...new Set(results.flatMap((result) => result.limitations))],
    ...(missingGrants && { missingGrants }),
  });
  return { dryRun, steps };
}

/** Looks up the kinds that Mendgate does not know, because a grant names a kind by its plural. */
async function findTypes(
  steps: readonly PlanStep[],
  { ports, proposal }: Omit<DryRunContext, 'index'>,
): Promise<ResourceType[]> {
  const otherKinds = steps
    .filter(targetsCluster)
    .flatMap(({ ref }) => (isKnownKind(ref.kind) ? [] : AnyKind.parse(ref.kind)));
  if (otherKinds.length === 0) return [];
  const cluster = await ports.clusters
    .open(requireCluster(proposal), 'dryRun', { session: proposal.id })
    .catch((error) => {
      // A read-only cluster has no such identity, and the function that runs this step has no other.
      if (toMendgateError(error).code !== 'Forbidden') throw error;
    });
  return (await cluster?.findResourceTypes?.(otherKinds.map((kind) => `*.${formatGroup(getKindGroup(kind))}`))) ?? [];
}

const refuseTarget = (name: string): StepCheck => ({
  forward: { ok: false, message: `${name} is outside the project; ask its team to make the change` },
});

async function dryRunStep(step: PlanStep, context: DryRunContext): Promise<StepCheck> {
  // The cluster can still try the equivalent of a commit.
  const isTried = step.type === 'git.change' && !isUserStep(step.equivalent);
  if (step.byUser && !isTried) return skip(`skipped, because ${step.byUser.reason}`);
  try {
    return await getExecutor(step).dryRun(step, context);
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (!isRejection(error)) throw error;
    if (error.code === 'Forbidden') return { ...skip(`skipped: ${error.message}`), isDenied: true };
    const earlier = findStepForObstacle(error.message, step, context);
    if (earlier === undefined) return { forward: { ok: false, message: `the dry run was rejected: ${error.message}` } };
    return {
      forward: { ok: true, message: `"${step.title}" cannot be tried before "${earlier.title}" has run` },
      rollback: { ok: true, message: `The rollback of "${step.title}" cannot be tried yet either.` },
      warnings: [`"${step.title}" fails unless "${earlier.title}" removes this error: ${error.message}`],
    };
  }
}

/** Finds an earlier step of the plan that may remove what has kept the API server from admitting a step. */
function findStepForObstacle(error: string, step: PlanStep, { proposal, index }: DryRunContext): PlanStep | undefined {
  const refusal = parseAdmissionError(error);
  if (refusal === undefined) return undefined;
  return proposal.plan.steps
    .slice(0, index)
    .filter(hasLastingEffect)
    .findLast(({ ref }) => !isSameTarget(ref, step.ref) && mayCause(ref, refusal));
}

const skip = (message: string): StepDryRun => ({
  method: 'skipped',
  forward: { ok: true, message },
  rollback: { ok: true, message: 'A user can undo the change.' },
});

function getRollbackCheck({ title, effect }: PlanStep, { forward, rollback }: StepDryRun): Check {
  if (!forward.ok) return { ok: false, message: 'skipped because the dry run of the change failed' };
  if (hasRollback({ effect })) return rollback ?? { ok: false, message: `The rollback of "${title}" was not checked.` };
  if (effect === 'restart') return { ok: true, message: `"${title}" leaves nothing to roll back.` };
  return { ok: true, message: `"${title}" ${effect === 'read_only' ? 'changes nothing' : 'cannot be rolled back'}.` };
}

function combine(checks: readonly Check[], separator: string): Check {
  if (checks.length === 0) return { ok: false, message: 'the plan has no steps' };
  const messages = new Set(checks.map(({ message }) => message));
  return checks.find(({ ok }) => !ok) ?? { ok: true, message: [...messages].join(separator) };
}
