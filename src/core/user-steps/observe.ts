// Looks at the targets of the steps that a user runs. Mendgate changes none of them.

import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { PlanStep, UserSteps } from '../../contracts/remediation/step.ts';
import type { ObserveContext, StepState } from '../execution/executors/executor.ts';
import { isSameObject } from '../execution/executors/kubernetes/client.ts';
import { getExecutor } from '../execution/executors/registry.ts';

/** The ports with which Mendgate reads a step's target. */
export type ObservePorts = ObserveContext['ports'];

/** Lists the steps that a request asks for, in the order in which a user runs them. */
export const listRequestedSteps = ({ steps }: Plan, { positions }: UserSteps): PlanStep[] =>
  positions.flatMap((position) => steps[position] ?? []);

/** Reads the state of each requested step. A read that fails is a state too, so this does not throw. */
export async function observeSteps(userSteps: UserSteps, context: Omit<ObserveContext, 'index' | 'direction'>) {
  const { direction, positions } = userSteps;
  const steps = listRequestedSteps(context.proposal.plan, userSteps);
  const states: StepState[] = [];
  for (const [order, step] of steps.entries()) {
    const state = await observeStep(step, { ...context, direction, index: positions[order] ?? 0 });
    // A step expects its target as the earlier steps leave it.
    const awaitsEarlier = states.some(
      ({ is }, at) => is !== 'applied' && isSameObject(steps[at]?.ref ?? step.ref, step.ref),
    );
    states.push(state.is === 'stale' && awaitsEarlier ? { is: 'waiting' } : state);
  }
  return states;
}

async function observeStep(step: PlanStep, context: ObserveContext): Promise<StepState> {
  try {
    return (await getExecutor(step).observe?.(step, context)) ?? { is: 'unknown' };
  } catch (error) {
    const { code } = toMendgateError(error);
    if (code === 'Internal') throw error;
    return { is: code === 'Forbidden' ? 'unknown' : 'unreadable' };
  }
}
