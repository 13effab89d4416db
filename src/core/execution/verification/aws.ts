import { AwsRef, formatAwsRef } from '../../../contracts/aws/resources.ts';
import { isRevertAction } from '../../../contracts/changes/revert.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { type AwsVerification, getOrigin, type Plan } from '../../../contracts/remediation/plan.ts';
import { findAction } from '../../actions/registry.ts';
import { isSteady } from '../../diagnosis/causes/aws/ecs.ts';
import { awsCausesVersion, getAwsCause } from '../../diagnosis/causes/aws/registry.ts';
import { ChangeFacts } from '../../diagnosis/causes/changes/suspect-change.ts';
import type { RevalidationResult } from '../../diagnosis/revalidate.ts';
import { type AwsView, findAwsView, findRecent, isViewOf, listRelated } from '../../evidence/aws/view.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { judgeSignals } from './aws-signals.ts';
import type { CheckContext, PreconditionChecker, RecoveryCheck, Verifier } from './verifier.ts';

/** Instances must start and then report two datapoints, which basic monitoring publishes every five minutes. */
const progressDeadlineSeconds = 1800;
const maxFailedTasks = 3;
/** A deployment that a plan has started is at most this much older than its verification. */
const deploymentSeconds = 60;

/** Returns a clause for a longer message. The reason of a gap can end with a hint, which is a sentence. */
function describeGap({ aws }: ClusterStateRecord): string | undefined {
  const [gap] = aws?.gaps ?? [];
  return gap && `${gap.source}: ${gap.reason.replace(/\.$/, '')}`;
}

/** Requires that the rule still detects the same problem, and that the action would still be safe. */
export const awsChecker: PreconditionChecker = {
  handles: ({ analyzer, version }) => getAwsCause(analyzer) !== undefined && version === awsCausesVersion,
  async check({ analyzer, object, facts }, context) {
    // The rule may rest on logs, which are not read again. The change that a revert undoes has its own precondition.
    if (isRevertAction(context.proposal.plan.action.id)) return { is: 'valid' };
    const record = await context.readAwsState();
    const label = formatAwsRef(object);
    if (record.aws?.absent) return { is: 'gone', state: 'absent', message: `${label} no longer exists` };
    const rule = getAwsCause(analyzer);
    const view = findAwsView(record, object);
    const detection = view && rule?.detect(view);
    if (view && !detection && rule?.isRecovered(view, facts))
      return { is: 'gone', state: 'healthy', message: `${label} has recovered` };
    const result: RevalidationResult =
      detection && isJsonEqual(detection.facts, facts)
        ? await checkAction(record, context)
        : { is: 'changed', message: `${label} has changed since the diagnosis` };
    const gap = describeGap(record);
    return result.is === 'valid' || gap === undefined ? result : { is: 'unknown', message: gap };
  },
};

/** Requires that the resource of a plan exists, and that its action would still be safe. */
export async function checkAwsAction(context: CheckContext): Promise<RevalidationResult> {
  const record = await context.readAwsState();
  const { target } = context.proposal.plan;
  if (record.aws?.absent) return { is: 'gone', state: 'absent', message: `${formatAwsRef(target)} no longer exists` };
  const [result, gap] = [await checkAction(record, context), describeGap(record)];
  return result.is === 'valid' || gap === undefined ? result : { is: 'unknown', message: gap };
}

async function checkAction(record: ClusterStateRecord, { ports, proposal }: CheckContext): Promise<RevalidationResult> {
  const { action, target } = proposal.plan;
  const guardrails = (await ports.settings.read(proposal.tenant, 'guardrails')).value;
  const draft = findAction(action.id)?.build(action.params, {
    target,
    cluster: createClusterState(record),
    guardrails,
  });
  return draft !== undefined && 'refused' in draft ? { is: 'changed', message: draft.refused } : { is: 'valid' };
}

/** Requires the rule's positive evidence of recovery, from datapoints and events after the change. */
export const awsVerifier: Verifier<AwsVerification> = {
  // CloudWatch charges for each read and has one new datapoint a minute.
  minIntervalSeconds: 60,
  async check(_, { proposal: { plan }, startedAt, readAwsState }) {
    const record = await readAwsState();
    if (plan.runbook) return checkRunbookActions(plan, record, startedAt);
    const view = findAwsView(record, plan.target, startedAt);
    const [precondition] = plan.preconditions;
    const gap = describeGap(record);
    if (view === undefined || precondition === undefined)
      return { is: 'unknown', message: gap ?? 'the plan has no finding' };
    if (isRevertAction(plan.action.id) || plan.action.id === 'lambda.roll-back-alias')
      return checkRestore(plan, record, startedAt);
    const rule = getAwsCause(precondition.analyzer);
    const failure = findFailure(view);
    if (failure !== undefined) return { is: 'failed', message: failure };
    // No rule says what an LLM's fix must achieve. The alerts do, once the change has taken effect.
    const isRecovered =
      getOrigin(precondition) === 'llm' ? isSettled(view) : rule?.isRecovered(view, precondition.facts);
    if (isRecovered) return { is: 'passed' };
    const message =
      rule?.detect(view)?.evidence.join('; ') ??
      gap ??
      `the state and metrics of ${formatAwsRef(view.ref)} do not show recovery`;
    return { is: 'waiting', message, progress: measureProgress(view), progressDeadlineSeconds };
  },
};

/** Lists the AWS resources that a plan changes, and those that must recover. The target is first. */
export function listPlanResources({ target, steps, preconditions }: Plan): Resource[] {
  const failing = preconditions.flatMap(({ object, facts }) => [
    object,
    ...(ChangeFacts.safeParse(facts).data?.failing ?? []),
  ]);
  const all = [target, ...steps.map(({ ref }) => ref), ...failing].filter((item) => AwsRef.safeParse(item).success);
  return [...new Map(all.map((resource) => [formatAwsRef(resource), resource])).values()];
}

/** Requires that the resources of a runbook have settled. No rule says what it must achieve, so the alerts do. */
function checkRunbookActions(plan: Plan, record: ClusterStateRecord, fixedAt: Instant): RecoveryCheck {
  const checks = listPlanResources(plan).map((resource): RecoveryCheck => {
    const [view, name] = [findAwsView(record, resource, fixedAt), formatAwsRef(resource)];
    if (view === undefined) return { is: 'unknown', message: describeGap(record) ?? `${name} was not read` };
    const failure = findFailure(view);
    if (failure !== undefined) return { is: 'failed', message: failure };
    if (isSettled(view)) return { is: 'passed' };
    return {
      is: 'waiting',
      message: `${name} has not settled yet`,
      progress: measureProgress(view),
      progressDeadlineSeconds,
    };
  });
  return checks.find(({ is }) => is === 'failed') ?? checks.find(({ is }) => is !== 'passed') ?? { is: 'passed' };
}

/** Requires that the restored resources have settled, and that they and the failing ones work again. */
function checkRestore(plan: Plan, record: ClusterStateRecord, fixedAt: Instant): RecoveryCheck {
  const views: AwsView[] = [];
  for (const resource of listPlanResources(plan)) {
    const view = findAwsView(record, resource, fixedAt);
    if (view === undefined)
      return { is: 'unknown', message: describeGap(record) ?? `${formatAwsRef(resource)} was not read` };
    views.push(view);
  }
  const changed = views.filter((view) => plan.steps.some(({ ref }) => formatAwsRef(ref) === formatAwsRef(view.ref)));
  const services = changed.filter((view) => isViewOf(view, 'service'));
  // The tasks of the deployment that is being replaced may go on failing, so only the new one counts.
  const failed = services
    .flatMap(({ state }) => state.deployments.slice(0, 1))
    .find(
      ({ createdAt = fixedAt, failed }) =>
        failed >= maxFailedTasks && createdAt > addSeconds(fixedAt, -deploymentSeconds),
    );
  if (failed)
    return { is: 'failed', message: `${failed.failed} tasks of ${failed.taskDefinition} failed after the change` };
  const progress = changed.reduce((total, view) => total + (isViewOf(view, 'queue') ? 0 : measureProgress(view)), 0);
  const waiting = { is: 'waiting', progress, progressDeadlineSeconds } as const;
  const unsettled = changed.find((view) => !isSettled(view));
  if (unsettled) return { ...waiting, message: `${formatAwsRef(unsettled.ref)} has not settled yet` };

  const times = {
    brokenAt: parseInstant(plan.action.params.at) ?? fixedAt,
    fixedAt,
    // A service serves with its old tasks until the last event of the deployment.
    settledAt: [fixedAt, ...services.flatMap(({ events }) => events.map(({ at }) => at))].sort().at(-1) ?? fixedAt,
  };
  const verdicts = [...views, ...services.flatMap((view) => listRelated(view, 'targetGroup'))]
    .map((view) => judgeSignals(view, times, view !== views[0]))
    .filter((verdict) => verdict.is !== 'works');
  const failure = verdicts.find(({ is }) => is === 'fails');
  if (failure) return { is: 'failed', message: failure.message, isSameCause: true };
  return verdicts[0] ? { ...waiting, message: verdicts[0].message } : { is: 'passed' };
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
  return !('status' in view.state) || view.state.status !== 'UPDATING';
}

function measureProgress(view: AwsView): number {
  if (isViewOf(view, 'service')) return view.state.deployments[0]?.running ?? 0;
  if (isViewOf(view, 'autoScalingGroup')) return view.state.inService;
  if (isViewOf(view, 'queue')) return -view.state.visible;
  if (isViewOf(view, 'database')) return view.state.storageGiB;
  return listRelated(view, 'autoScalingGroup')[0]?.state.inService ?? 0;
}
