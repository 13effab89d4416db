import { type AwsChange, getAwsAction, invertChange, listChangedValues } from '../../../contracts/aws/changes.ts';
import type { AwsDescription } from '../../../contracts/aws/evidence.ts';
import { findResourceType, findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import { AwsRef } from '../../../contracts/aws/resources.ts';
import { MendgateError, PostponedError, toMendgateError } from '../../../contracts/common/errors.ts';
import type { AwsStep } from '../../../contracts/remediation/step.ts';
import { hasRollback } from '../../../contracts/remediation/step.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { describeAbsent, getStatus, listChangeReferences } from '../../actions/aws/references.ts';
import { dropPseudonyms } from '../../actions/masked-text.ts';
import { maskSettings } from '../../evidence/aws/settings.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { maskText } from '../../platform/common/masking.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { AwsReader } from '../../platform/ports/aws.ts';
import type { DryRunContext, ExecutionContext, Executor, ObserveContext, StepResult, StepState } from './executor.ts';

/**
 * Changes AWS resources. Except for a function's configuration and aliases, these APIs have no conditional write, so each change reads the resource
 * first and is refused if the value is not the one that the approver saw. The change recorder reports an edit that came
 * between the last read and the write.
 */
export const awsExecutor: Executor<AwsStep> = {
  async dryRun(step, context) {
    const obstacle = await findDryRunObstacle(step, context);
    const result = { ok: obstacle === undefined, message: obstacle ?? 'the resource has the expected state' };
    return {
      forward: result,
      ...(hasRollback(step) && { rollback: result }),
      limitations: ['whether IAM and the service quotas allow the request'],
    };
  },
  observe: observeChange,
  execute: (step, context) => applyChange(step, step.change, context),
  async rollBack(step, context) {
    const inverse = hasRollback(step) ? invertChange(step.change) : undefined;
    if (inverse === undefined) return refuse(`${step.change.action} cannot be undone`);
    if (context.output.changedByOthers === true) return { outcome: 'already_done', message: 'Mendgate made no change' };
    return applyChange(step, inverse, context);
  },
};

const refuse = (message: string): StepResult => ({ outcome: 'refused', message });

async function findDryRunObstacle(step: AwsStep, { ports, proposal }: DryRunContext): Promise<string | undefined> {
  const { action } = step.change;
  if (!ports.aws.actions.includes(action))
    throw new MendgateError('Forbidden', `${action} is not enabled`, 'Add it to awsActions or --aws-action.');
  const account = await ports.aws.open(step.ref, 'reader', { session: proposal.id });
  const resource = await account.describe(AwsRef.parse(step.ref));
  return isSameResource(step, resource) ? findObstacle(step, step.change, resource) : describeMissing(step);
}

/** Only a change of a value shows. A new deployment or a redrive could be anybody's. */
async function observeChange(step: AwsStep, { ports, proposal, direction }: ObserveContext): Promise<StepState> {
  const inverse = invertChange(step.change);
  const account = await ports.aws.open(step.ref, 'reader', { session: proposal.id });
  const resource = await account.describe(AwsRef.parse(step.ref));
  if (!isSameResource(step, resource)) return { is: 'stale', message: describeMissing(step) };
  if (inverse === undefined) return { is: 'unknown' };
  const [change, opposite] = direction === 'forward' ? [step.change, inverse] : [inverse, step.change];
  if (findDifference(step, opposite, resource) === undefined) return { is: 'applied' };
  const difference = findDifference(step, change, resource);
  if (difference === undefined) return { is: 'waiting' };
  // The command may have made a copy, such as a new version, whose name the plan could not know.
  const isUncertain = resource.gaps.length > 0 || listChangeReferences(step.ref.kind, change).length > 0;
  return isUncertain ? { is: 'unknown' } : { is: 'stale', message: difference, isEdited: true };
}

async function readTarget(step: AwsStep, { ports, attribution }: ExecutionContext) {
  const account = await ports.aws.open(step.ref, 'executor', attribution);
  return { account, resource: await account.describe(AwsRef.parse(step.ref)) };
}

/** Only reads are postponed, so the step has sent nothing. */
const waitForQuota = ({ message }: PostponedError): StepResult => ({ outcome: 'pending', message });

async function applyChange(step: AwsStep, change: AwsChange, context: ExecutionContext): Promise<StepResult> {
  if (context.output.mayBeSent === true)
    return {
      outcome: 'failed',
      message: `AWS did not confirm the request, so check ${formatAwsRef(step.ref)} before you repeat it`,
    };
  const target = await readTarget(step, context).catch((error) => {
    if (error instanceof PostponedError) return waitForQuota(error);
    if (step.idempotent) throw error;
    // Throwing would report an unknown result, although nothing has been sent.
    return refuse(toMendgateError(error).message);
  });
  if ('outcome' in target) return target;
  const { account, resource } = target;
  if (!isSameResource(step, resource)) return refuse(describeMissing(step));
  // AWS rejects a second update, and may still report the values from before the first.
  if ('status' in resource.state && resource.state.status === 'UPDATING')
    return { outcome: 'pending', message: `waiting for an update of ${formatAwsRef(step.ref)} to finish` };
  const inverse = invertChange(change);
  if (inverse !== undefined && findDifference(step, inverse, resource) === undefined)
    return {
      outcome: 'already_done',
      message: 'the resource already has this value',
      output: { changedByOthers: context.attempt === 'first' },
    };
  const obstacle = findObstacle(step, change, resource);
  if (obstacle !== undefined) return refuse(obstacle);
  try {
    const edited = getAwsAction(change.action).isConditional ? undefined : await findLateEdit(account, step, resource);
    if (edited !== undefined) return refuse(`someone else changed ${edited}`);
    const { pendingCopy } = context.output;
    const known = typeof pendingCopy === 'string' ? pendingCopy : undefined;
    // A step that has been pending is called again after any error, even if it must not be repeated.
    if (!step.idempotent && context.attempt === 'poll') await context.reportProgress({ mayBeSent: true });
    const waiting = await account.apply(AwsRef.parse(step.ref), resource, change, known);
    if (waiting)
      return {
        outcome: 'pending',
        message: `waiting for version ${waiting.pendingCopy} to become active`,
        output: waiting,
      };
    return { outcome: 'done', message: `AWS accepted the change to ${formatAwsRef(step.ref)}` };
  } catch (error) {
    if (error instanceof PostponedError) return waitForQuota(error);
    const { code, message } = toMendgateError(error);
    if (code === 'Unavailable' || code === 'Internal' || (code === 'Throttled' && step.idempotent)) throw error;
    return refuse(message);
  }
}

/**
 * Returns a setting of the step's action that has changed since a resource was described. A description takes many
 * requests, so the settings alone are read again as the last thing before the write.
 */
async function findLateEdit(account: AwsReader, { ref, change }: AwsStep, { settings }: AwsDescription) {
  const written = Object.entries(findResourceType(ref.kind)?.settings ?? {})
    .filter(([, { writtenBy }]) => writtenBy === change.action)
    .map(([name]) => name);
  if (written.length === 0 || settings === undefined) return undefined;
  const latest = (await account.describe(AwsRef.parse(ref), { mayUseList: false, needsDetails: false }))?.settings;
  return latest && written.find((name) => !isJsonEqual(latest[name], settings[name]));
}

const isSameResource = ({ arn, uid }: AwsStep, resource: AwsDescription | undefined): resource is AwsDescription =>
  resource?.state.arn === arn && resource.state.uid === uid;

const describeMissing = ({ ref }: AwsStep): string => `${formatAwsRef(ref)} was deleted or replaced`;

function findObstacle(step: AwsStep, change: AwsChange, resource: AwsDescription): string | undefined {
  const { state, settings = {} } = resource;
  if ('fields' in change && change.fields.some(({ after = null }) => hasPlaceholder(after)))
    return 'a masked value is never written';
  // A rollback has no safety check of its own.
  const absent = listChangeReferences(step.ref.kind, change).find((item) => getStatus(resource, item) === 'absent');
  if (absent !== undefined) return describeAbsent(absent);
  return (
    findDifference(step, change, resource) ??
    getAwsAction(change.action).findObstacle?.(change, { ...step.ref, state, settings })
  );
}

/** Says how a resource differs from what a change expects to find. Mendgate's copy of that does not differ. */
function findDifference(
  { ref }: AwsStep,
  change: AwsChange,
  { state, settings, gaps }: AwsDescription,
): string | undefined {
  const hasCopy = listChangedValues(change).every(
    (value) =>
      value.before !== undefined && findSetting(ref.kind, value.path).findOriginal?.(value, state) === value.before,
  );
  if (hasCopy) return undefined;
  const unread = `the current value could not be read${gaps[0] ? `: ${maskText(gaps[0].reason)}` : ''}`;
  if ('fields' in change) {
    if (settings === undefined) return unread;
    // Two masked values cannot be told apart here. The plan's precondition has just compared their keyed hashes.
    const masked = dropPseudonyms(maskSettings(ref.kind, settings, undefined));
    const edited = change.fields.find(({ path, before }) =>
      hasPlaceholder(before ?? null)
        ? !isJsonEqual(getField(masked, path), dropPseudonyms(before))
        : !isJsonEqual(getField(settings, path), before),
    );
    return edited && `someone else changed ${formatFieldPath(edited.path)}`;
  }
  const current = getAwsAction(change.action).readValue?.(change, state);
  if (current === undefined) return unread;
  if (isJsonEqual(current, change.before)) return undefined;
  return `someone else changed the value from ${JSON.stringify(change.before)} to ${JSON.stringify(current)}`;
}
