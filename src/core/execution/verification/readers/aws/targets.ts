// Measures the state of the AWS resources that a plan changes, and its finding.

import { isRevertAction } from '../../../../../contracts/changes/revert.ts';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import { addSeconds, type Instant } from '../../../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../../contracts/diagnosis/cluster-state.ts';
import type { Plan } from '../../../../../contracts/remediation/plan.ts';
import type { Indicator } from '../../../../../contracts/remediation/verification.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import { getMetricsSource } from '../../../../diagnosis/aws/metrics.ts';
import { isSteady } from '../../../../diagnosis/causes/aws/ecs.ts';
import { getAwsCause } from '../../../../diagnosis/causes/aws/registry.ts';
import { type AwsView, findAwsView, findRecent, isViewOf, listRelated } from '../../../../evidence/aws/view.ts';
import { listPlanResources } from '../../context.ts';
import { type Definition, type FixRound, type Round, recordSample, toUnreadable } from '../round.ts';
import { combineStates, recordState, type TargetReading, type TargetState } from '../target-state.ts';

/** Instances must start and then report two datapoints, which basic monitoring publishes every five minutes. */
const progressDeadlineSeconds = 1800;
const maxFailedTasks = 3;
/** A deployment that a plan has started is at most this much older than its verification. */
const deploymentSeconds = 60;

/** Returns a clause for a longer message. The reason of a gap can end with a hint, which is a sentence. */
export function describeAwsGap({ aws }: ClusterStateRecord): string | undefined {
  const [gap] = aws?.gaps ?? [];
  return gap && `${gap.source}: ${gap.reason.replace(/\.$/, '')}`;
}

/** Says why a resource or its metrics were not read, if so. A gap in other evidence does not hide a recovery. */
export function findMetricsGap(record: ClusterStateRecord, resource: Resource): string | undefined {
  const label = formatAwsRef(resource);
  const view = findAwsView(record, resource);
  if (view === undefined) return describeAwsGap(record) ?? `${label} was not read`;
  if (Object.keys(view.metrics).length > 0) return undefined;
  return record.aws?.gaps.find(({ source }) => source === getMetricsSource(resource))?.reason;
}

/** Whether a plan undoes a change to AWS resources. */
export const restoresAwsState = ({ action }: Plan): boolean =>
  isRevertAction(action.id) || action.id === 'lambda.roll-back-alias';

/** Reads whether the changed resources have settled, and whether the rule of the finding sees a recovery. */
export async function readAwsTargets(round: FixRound): Promise<TargetReading | undefined> {
  const { plan } = round.proposal;
  if (plan.verification.type !== 'aws') return undefined;
  const record = await round.readAwsState();
  const changed = plan.steps.map(({ ref }) => formatAwsRef(ref));
  const targets = listPlanResources(plan)
    .filter((resource, index) => index === 0 || changed.includes(formatAwsRef(resource)))
    .map((resource) => ({ resource, state: readResource(round, record, resource) }));
  const indicators = targets.map(({ resource, state }) => {
    const label = formatAwsRef(resource);
    return recordState(
      round,
      { id: `state ${label}`, name: `the state of ${label}`, resource, kind: 'availability' },
      state,
    );
  });
  const cause = readCause(round, record);
  const state = combineStates(targets.map((target) => target.state));
  return {
    state: cause ? { ...state, progressDeadlineSeconds } : state,
    indicators: cause ? [...indicators, cause] : indicators,
  };
}

/** Reads whether a resource has settled since it was changed. */
export function readResource(
  { subject: { plan }, startedAt, isBeforeFix }: Round,
  record: ClusterStateRecord,
  resource: Resource,
): TargetState {
  const [view, label] = [findAwsView(record, resource, startedAt), formatAwsRef(resource)];
  if (view === undefined) return { is: 'unknown', message: describeAwsGap(record) ?? `${label} was not read` };
  // A service without tasks is otherwise never steady.
  if (!isBeforeFix && isViewOf(view, 'service') && plan && stopsService(plan, resource))
    return view.state.running === 0 ? { is: 'passed' } : waitFor(view, label);
  const replacesTasks =
    plan === undefined || restoresAwsState(plan) || findNewDeployment(view, startedAt)?.createdAt !== undefined;
  // Tasks can fail on the way to a healthy deployment. Each further failure starts the window again.
  if (replacesTasks && isSettled(view))
    return { is: 'passed', restarts: { [label]: findNewDeployment(view, startedAt)?.failed ?? 0 } };
  const failure = replacesTasks ? findFailedDeployment(view, startedAt) : findFailure(view);
  if (failure !== undefined && !isBeforeFix) return { is: 'failed', message: failure };
  return isSettled(view) ? { is: 'passed' } : waitFor(view, label);
}

const stopsService = ({ steps }: Plan, service: Resource): boolean =>
  steps.some(
    (step) =>
      step.type === 'aws.change' &&
      formatAwsRef(step.ref) === formatAwsRef(service) &&
      step.change.action === 'ecs.scale' &&
      step.change.after === 0,
  );

const waitFor = (view: AwsView, label: string): TargetState => ({
  is: 'waiting',
  message: `${label} has not settled yet`,
  progress: measureProgress(view),
  progressDeadlineSeconds,
});

/** No rule says what a revert, a runbook or an LLM's fix must achieve. The metrics and the alerts do. */
function readCause(round: FixRound, record: ClusterStateRecord): Indicator | undefined {
  const { plan } = round.proposal;
  const [precondition] = plan.preconditions;
  const rule = precondition && getAwsCause(precondition.analyzer);
  if (precondition === undefined || rule === undefined || rule.restsOnLogs || plan.runbook || restoresAwsState(plan))
    return undefined;
  const label = formatAwsRef(plan.target);
  const definition: Definition = {
    id: 'cause',
    name: `the finding on ${label}`,
    resource: plan.target,
    kind: 'cause',
    lagSeconds: progressDeadlineSeconds,
  };
  if (round.isBeforeFix) return recordSample(round, definition, { is: 'bad', message: rule.title });
  const view = findAwsView(record, plan.target, round.startedAt);
  if (view && rule.isRecovered(view, precondition.facts)) return recordSample(round, definition, { is: 'good' });
  const problem = view && rule.detect(view)?.evidence.join('; ');
  if (problem !== undefined) return recordSample(round, definition, { is: 'bad', message: problem });
  const gap = findMetricsGap(record, plan.target);
  if (gap !== undefined) return recordSample(round, definition, toUnreadable(gap, `the metrics of ${label}`));
  const message = `the state and metrics of ${label} do not show recovery`;
  return recordSample(round, definition, { is: 'pending', message });
}

function findNewDeployment(view: AwsView, fixedAt: Instant) {
  const deployment = isViewOf(view, 'service') ? view.state.deployments[0] : undefined;
  return (deployment?.createdAt ?? fixedAt) > addSeconds(fixedAt, -deploymentSeconds) ? deployment : undefined;
}

/** The tasks of the deployment that is being replaced may go on failing, so only the new one counts. */
function findFailedDeployment(view: AwsView, fixedAt: Instant): string | undefined {
  const { failed = 0, taskDefinition } = findNewDeployment(view, fixedAt) ?? {};
  return failed >= maxFailedTasks ? `${failed} tasks of ${taskDefinition} failed after the change` : undefined;
}

/** Returns evidence that the change failed, as opposed to being slow. */
function findFailure(view: AwsView): string | undefined {
  if (isViewOf(view, 'queue')) {
    const status = view.state.redrives?.[0]?.status;
    return status === 'FAILED' || status === 'CANCELLED' ? `the redrive ended as ${status}` : undefined;
  }
  const stopped = findRecent(view, 'events', /^Task stopped/);
  return stopped.length >= maxFailedTasks
    ? `${stopped.length} tasks failed after the change. ${stopped[0]?.message}`
    : undefined;
}

/** Whether a resource has reached its desired state. */
function isSettled(view: AwsView): boolean {
  if (isViewOf(view, 'service')) return isSteady(view);
  if (isViewOf(view, 'autoScalingGroup')) return view.state.inService >= view.state.desired;
  if (isViewOf(view, 'queue')) return view.state.redrives?.[0]?.status !== 'RUNNING';
  if (isViewOf(view, 'database'))
    return view.state.pendingStorageGiB === undefined && view.state.status !== 'storage-full';
  if (isViewOf(view, 'nodeGroup')) return view.state.status === 'ACTIVE';
  return !isUpdating(view.state);
}

/** Whether a resource says that a change of it is in progress. */
export const isUpdating = (state: AwsView['state']): boolean => 'status' in state && state.status === 'UPDATING';

function measureProgress(view: AwsView): number {
  if (isViewOf(view, 'service')) return view.state.deployments[0]?.running ?? 0;
  if (isViewOf(view, 'autoScalingGroup')) return view.state.inService;
  if (isViewOf(view, 'queue')) return -view.state.visible;
  if (isViewOf(view, 'database')) return view.state.storageGiB;
  return listRelated(view, 'autoScalingGroup')[0]?.state.inService ?? 0;
}
