import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { type AwsVerification, getOrigin } from '../../../contracts/remediation/plan.ts';
import { findAction } from '../../actions/registry.ts';
import { isSteady } from '../../diagnosis/causes/aws/ecs.ts';
import { isAliasFailing } from '../../diagnosis/causes/aws/lambda.ts';
import { awsCausesVersion, getAwsCause } from '../../diagnosis/causes/aws/registry.ts';
import type { RevalidationResult } from '../../diagnosis/revalidate.ts';
import { type AwsView, findAwsView, findRecent, isViewOf, listRelated } from '../../evidence/aws/view.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { CheckContext, PreconditionChecker, Verifier } from './verifier.ts';

/** Instances must start and then report two datapoints, which basic monitoring publishes every five minutes. */
const progressDeadlineSeconds = 1800;
const maxFailedTasks = 3;

function describeGap({ aws }: ClusterStateRecord): string | undefined {
  const [gap] = aws?.gaps ?? [];
  return gap && `${gap.source}: ${gap.reason}`;
}

/** Requires that the rule still detects the same problem, and that the action would still be safe. */
export const awsChecker: PreconditionChecker = {
  handles: ({ analyzer, version }) => getAwsCause(analyzer) !== undefined && version === awsCausesVersion,
  async check({ analyzer, object, facts }, context) {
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
    const view = findAwsView(record, plan.target, startedAt);
    const [precondition] = plan.preconditions;
    const gap = describeGap(record);
    if (view === undefined || precondition === undefined)
      return { is: 'unknown', message: gap ?? 'the plan has no finding' };
    const rule = getAwsCause(precondition.analyzer);
    const failure = findFailure(view, plan.action.params.alias);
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

/** Returns evidence that the change failed, as opposed to being slow. */
function findFailure(view: AwsView, alias: unknown): string | undefined {
  if (isViewOf(view, 'function')) return isAliasFailing(view, alias) ? 'the earlier version fails too' : undefined;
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
  return !isViewOf(view, 'nodeGroup') || view.state.status === 'ACTIVE';
}

function measureProgress(view: AwsView): number {
  if (isViewOf(view, 'service')) return view.state.deployments[0]?.running ?? 0;
  if (isViewOf(view, 'autoScalingGroup')) return view.state.inService;
  if (isViewOf(view, 'queue')) return -view.state.visible;
  if (isViewOf(view, 'database')) return view.state.storageGiB;
  return listRelated(view, 'autoScalingGroup')[0]?.state.inService ?? 0;
}
