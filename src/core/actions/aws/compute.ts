import * as z from 'zod';
import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { ActionRefusal } from '../action.ts';
import { defineAwsAction } from './define.ts';

const Size = z.strictObject({ desired: z.int().min(1) });

function checkGrowth(current: number, desired: number, { maxSize }: Guardrails['aws']): ActionRefusal | undefined {
  if (desired < current)
    return {
      refused: `this action only adds capacity, and ${desired} is below the desired size of ${current}: scale down manually`,
    };
  if (desired === current) return { refused: `the desired size is already ${current}` };
  return desired > maxSize ? { refused: `${desired} exceeds the guardrail aws.maxSize of ${maxSize}` } : undefined;
}

const isDeploying = ({ deployments }: AwsStateOf<'service'>): boolean => deployments.length > 1;

/** Replaces the tasks of an ECS service. */
export const redeployService = defineAwsAction('service', {
  id: 'ecs.redeploy',
  title: 'Redeploy an ECS service',
  risk: 'medium',
  params: z.strictObject({}),
  step: { effect: 'restart', idempotent: false },
  build(_, { ref: { namespace, name }, state }) {
    const [primary] = state.deployments;
    if (state.controller !== 'ECS' || primary === undefined)
      return { refused: `${state.controller} controls the deployments of this service` };
    if (isDeploying(state)) return { refused: 'a deployment is in progress' };
    return {
      title: `Redeploy ECS service ${namespace}/${name}`,
      solution: `Replace the tasks with new ones of ${primary.taskDefinition}. If an image tag has moved, they run the new image.`,
      change: { action: 'ecs.redeploy', before: primary.id },
    };
  },
});

/** Sets the desired count of an ECS service. The safety check judges a lower one. */
export const scaleService = defineAwsAction('service', {
  id: 'ecs.scale',
  title: 'Scale an ECS service',
  risk: 'medium',
  params: z.strictObject({ desired: z.int().min(0) }),
  step: { effect: 'reversible', idempotent: true },
  build({ desired }, { ref: { namespace, name }, state }, limits) {
    if (state.isDaemon) return { refused: 'a daemon service runs one task per instance' };
    if (state.hasTargetTracking !== false)
      return { refused: 'a target tracking policy may revert the count: change its limits instead' };
    const isGrowth = desired >= state.desired;
    if (isGrowth && (isDeploying(state) || state.running < state.desired))
      return { refused: 'the service is still starting tasks' };
    const refusal = isGrowth ? checkGrowth(state.desired, desired, limits) : undefined;
    if (refusal !== undefined) return refusal;
    return {
      title: `Scale ECS service ${namespace}/${name} from ${state.desired} to ${desired} tasks`,
      solution: `${isGrowth ? 'Raise the desired count' : 'Stop the other tasks, with any work that they have not finished'}. A scheduled or step scaling policy can change the count again.`,
      change: { action: 'ecs.scale', before: state.desired, after: desired },
    };
  },
});

/** Shrinking a group terminates instances, without regard for PodDisruptionBudgets, so a human confirms it. */
const resizeStep = { effect: 'reversible', idempotent: true, confirmRollback: true } as const;

function planResize({ desired, max }: { desired: number; max: number }, size: number) {
  return {
    before: { desired, max },
    after: { desired: size, max: Math.max(max, size) },
    solution: `Launch ${size - desired} more instances.${size > max ? ` This raises the maximum size from ${max}.` : ''}`,
  };
}

/** Grows an Auto Scaling group. */
export const setGroupSize = defineAwsAction('autoScalingGroup', {
  id: 'autoscaling.set-size',
  title: 'Set the size of an Auto Scaling group',
  risk: 'high',
  params: Size,
  step: resizeStep,
  build({ desired }, { ref: { name }, state }, limits) {
    if (state.managedBy !== undefined) return { refused: `${state.managedBy} manages the size of this group` };
    if (state.isLaunchSuspended) return { refused: 'the Launch process is suspended' };
    const refusal = checkGrowth(state.desired, desired, limits);
    if (refusal !== undefined) return refusal;
    const { before, after, solution } = planResize(state, desired);
    return {
      title: `Grow Auto Scaling group ${name} from ${state.desired} to ${desired}`,
      solution,
      change: { action: 'autoscaling.set-size', before, after },
    };
  },
});

/** Grows an EKS managed node group. */
export const setNodeGroupSize = defineAwsAction('nodeGroup', {
  id: 'eks.set-node-group-size',
  title: 'Set the size of an EKS node group',
  risk: 'high',
  params: Size,
  step: resizeStep,
  build({ desired }, { ref: { name }, state }, limits) {
    if (state.status !== 'ACTIVE') return { refused: `the node group is ${state.status}` };
    const refusal = checkGrowth(state.desired, desired, limits);
    if (refusal !== undefined) return refusal;
    const { before, after, solution } = planResize(state, desired);
    return {
      title: `Grow node group ${name} from ${state.desired} to ${desired} nodes`,
      solution: `${solution} Running pods do not move, and Cluster Autoscaler removes nodes that stay idle.`,
      change: { action: 'eks.set-node-group-size', before, after },
    };
  },
});

/** Points a Lambda alias at an earlier version. */
export const rollBackAlias = defineAwsAction('function', {
  id: 'lambda.roll-back-alias',
  title: 'Roll back a Lambda alias',
  risk: 'medium',
  params: z.strictObject({ alias: z.string().max(128), version: z.string().max(20) }),
  step: { effect: 'reversible', idempotent: true },
  build({ alias, version }, { ref: { name }, state }) {
    const current = state.aliases?.find((item) => item.name === alias);
    if (!current?.earlierVersions.includes(version))
      return { refused: `alias ${alias} has no active earlier version ${version}` };
    if (current.splitsTraffic) return { refused: `alias ${alias} is shifting traffic: stop that deployment instead` };
    return {
      title: `Roll back alias ${alias} of ${name} from version ${current.version} to ${version}`,
      solution:
        'Serve the earlier code and configuration. This does not undo changes to data, schemas or IAM policies.',
      change: { action: 'lambda.roll-back-alias', alias, before: current.version, after: version },
    };
  },
});
