import { toMendgateError } from '../../contracts/common/errors.ts';
import type { DryRunMethod } from '../../contracts/remediation/dry-run.ts';
import type { DryRunResult } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import { hasRollback } from '../../contracts/remediation/step.ts';
import { explainDenial } from '../planning/permissions.ts';
import { findForeignTarget } from '../platform/access/tenancy/plans.ts';
import { redactJson } from '../platform/common/redaction.ts';
import { type DryRunContext, isResultUnknown, type StepDryRun } from './executors/executor.ts';
import { getExecutor } from './executors/registry.ts';

type Check = DryRunResult['forward'];

const methods: Record<PlanStep['type'], DryRunMethod> = {
  'kubernetes.patch': 'server',
  'kubernetes.create': 'server',
  'kubernetes.delete': 'server',
  'kubernetes.evict': 'server',
  'git.change': 'git',
  'aws.change': 'aws',
  'docker.change': 'docker',
  'runbook.step': 'runbook',
  command: 'runbook',
};

/**
 * Dry-runs every step of a plan and its rollback. A dry run that is denied counts as failed.
 *
 * @throws MendgateError if a target cannot be reached. The call is safe to retry.
 */
export async function dryRunSteps(context: Omit<DryRunContext, 'index'>): Promise<DryRunResult> {
  const results: Required<StepDryRun>[] = [];
  const foreign = await findForeignTarget(context.ports.store, context.proposal);
  for (const [index, step] of context.proposal.plan.steps.entries()) {
    const result = foreign === undefined ? await dryRunStep(step, { ...context, index }) : refuseTarget(foreign);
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
  return redactJson({
    at: context.now,
    ok: forward.ok && rollback.ok,
    methods: [...new Set(results.map(({ method }) => method))],
    forward,
    rollback,
    warnings: [...new Set(results.flatMap((result) => result.warnings))],
    limitations: [...new Set(results.flatMap((result) => result.limitations))],
  });
}

const refuseTarget = (name: string): StepDryRun => ({
  forward: { ok: false, message: `${name} belongs to another project; ask that team to make the change` },
});

async function dryRunStep(step: PlanStep, context: DryRunContext): Promise<StepDryRun> {
  try {
    return await getExecutor(step).dryRun(step, context);
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (isResultUnknown(error)) throw error;
    const reason = explainDenial(error.message, context.proposal.plan, step.ref);
    return { forward: { ok: false, message: `the dry run was rejected: ${reason}` } };
  }
}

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
