import type { AwsChange } from '../../../contracts/aws/changes.ts';
import { AwsRef, type AwsState, awsKinds, formatAwsRef } from '../../../contracts/aws/resources.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { AwsStep } from '../../../contracts/remediation/step.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { DryRunContext, ExecutionContext, Executor, StepResult } from './executor.ts';

/**
 * Changes AWS resources. Except for Lambda, these APIs have no conditional write, so each change reads the resource
 * first and is refused if the value is not the one that the approver saw.
 */
export const awsExecutor: Executor<AwsStep> = {
  async dryRun(step, context) {
    const obstacle = await findDryRunObstacle(step, context);
    const result = { ok: obstacle === undefined, message: obstacle ?? 'the resource has the expected state' };
    return {
      forward: result,
      ...(step.effect === 'reversible' && { rollback: result }),
      limitations: ['whether IAM and the service quotas allow the request, because this AWS API has no dry run'],
    };
  },
  execute: (step, context) => applyChange(step, step.change, context),
  async rollBack(step, context) {
    const { change } = step;
    if (step.effect !== 'reversible' || !('after' in change)) return refuse(`${change.action} cannot be undone`);
    if (context.output.changedByOthers === true) return { outcome: 'already_done', message: 'Mendgate made no change' };
    // `before` and `after` have the same type in every variant.
    return applyChange(step, { ...change, before: change.after, after: change.before } as AwsChange, context);
  },
};

const refuse = (message: string): StepResult => ({ outcome: 'refused', message });

async function findDryRunObstacle(step: AwsStep, { ports, proposal }: DryRunContext): Promise<string | undefined> {
  if (!ports.aws.actions.includes(step.change.action)) return `${step.change.action} is not enabled`;
  const account = await ports.aws.open(step.ref, 'reader', { session: proposal.id });
  const state = (await account.describe(AwsRef.parse(step.ref)))?.state;
  return isSameResource(step, state) ? findObstacle(step.change, state) : describeMissing(step);
}

async function readTarget(step: AwsStep, { ports, attribution }: ExecutionContext) {
  const account = await ports.aws.open(step.ref, 'executor', attribution);
  return { account, state: (await account.describe(AwsRef.parse(step.ref)))?.state };
}

async function applyChange(step: AwsStep, change: AwsChange, context: ExecutionContext): Promise<StepResult> {
  const target = await readTarget(step, context).catch((error) => {
    if (step.idempotent) throw error;
    // Throwing would report an unknown result, although nothing has been sent.
    return refuse(toMendgateError(error).message);
  });
  if ('outcome' in target) return target;
  const { account, state } = target;
  if (!isSameResource(step, state)) return refuse(describeMissing(step));
  if ('after' in change && isJsonEqual(readValue(change, state), change.after))
    return {
      outcome: 'already_done',
      message: 'the resource already has this value',
      output: { changedByOthers: context.attempt === 'first' },
    };
  if (state.kind === awsKinds.nodeGroup && state.status === 'UPDATING')
    return { outcome: 'pending', message: 'waiting for an update of the node group to finish' };
  const obstacle = findObstacle(change, state);
  if (obstacle !== undefined) return refuse(obstacle);
  try {
    await account.apply(AwsRef.parse(step.ref), state, change);
    return { outcome: 'done', message: `AWS accepted the change to ${formatAwsRef(step.ref)}` };
  } catch (error) {
    const { code, message } = toMendgateError(error);
    if (code === 'Unavailable' || code === 'Internal' || (code === 'Throttled' && step.idempotent)) throw error;
    return refuse(message);
  }
}

const isSameResource = ({ arn, uid }: AwsStep, state: AwsState | undefined): state is AwsState =>
  state?.arn === arn && state.uid === uid;

const describeMissing = ({ ref }: AwsStep): string => `${formatAwsRef(ref)} was deleted or replaced`;

function findObstacle(change: AwsChange, state: AwsState): string | undefined {
  const current = readValue(change, state);
  if (current === undefined) return 'the current value could not be read';
  if (!isJsonEqual(current, change.before))
    return `someone else changed the value from ${JSON.stringify(change.before)} to ${JSON.stringify(current)}`;
  if (state.kind === awsKinds.database && state.pendingChanges.length > 0)
    return `RDS would also apply these pending modifications: ${state.pendingChanges.join(', ')}`;
  return undefined;
}

/** Returns the current value of what a change sets. */
function readValue(change: AwsChange, state: AwsState): AwsChange['before'] | undefined {
  switch (state.kind) {
    case awsKinds.service:
      return change.action === 'ecs.scale' ? state.desired : state.deployments[0]?.id;
    case awsKinds.autoScalingGroup:
    case awsKinds.nodeGroup:
      return { desired: state.desired, max: state.max };
    case awsKinds.function: {
      const alias = state.aliases?.find(({ name }) => 'alias' in change && name === change.alias);
      return alias?.splitsTraffic ? 'weighted routing' : alias?.version;
    }
    case awsKinds.queue:
      return state.sourceQueues && state.redrives && (state.redrives[0]?.startedAt ?? 'none');
    case awsKinds.database:
      return state.pendingStorageGiB ?? state.storageGiB;
    default:
      return undefined;
  }
}
