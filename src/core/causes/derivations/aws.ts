import { AwsActionId } from '../../../contracts/aws/changes.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { Candidate, Derivation, DerivationContext } from '../../actions/action.ts';
import { median } from '../../model/aws/metrics.ts';
import { type AwsView, findAwsView, getRecent, isViewOf, listRelated } from '../../model/aws/view.ts';
import { awsRules } from '../aws/registry.ts';

type Values = Pick<Candidate, 'params' | 'reason'> | undefined;

const targetCpuPercent = 60;
const gibibyte = 2 ** 30;

/** Restores the usual size of the last hours, if it was larger. */
function restoreSize(view: AwsView, metric: string, current: number): Values {
  const desired = Math.round(median(view.metrics[metric]?.filter(({ value }) => value > 0) ?? []) ?? 0);
  return desired > current
    ? { params: { desired }, reason: `The usual size in the last hours was ${desired}.` }
    : undefined;
}

function sizeForCpu(view: AwsView, current: number, { guardrails }: DerivationContext): Values {
  const cpu = median(getRecent(view, 'CPUUtilization', 3));
  if (cpu === undefined || current === 0) return undefined;
  const desired = Math.ceil(current * Math.min(cpu / targetCpuPercent, guardrails.aws.maxGrowthFactor));
  const expected = Math.round((cpu * current) / desired);
  return {
    params: { desired },
    reason: `The same load would then use ${expected}% of the CPU instead of ${Math.round(cpu)}%.`,
  };
}

/** Leaves a quarter free after another day of growth, because storage cannot be increased again soon. */
function sizeStorage(view: AwsView, { guardrails }: DerivationContext): Values {
  if (!isViewOf(view, 'database')) return undefined;
  const current = view.state.storageGiB;
  const history = view.metrics.FreeStorageSpace ?? [];
  const [first, last] = [history[0], history.at(-1)];
  const days = first && last ? secondsBetween(first.at, last.at) / 86_400 : 0;
  const dailyGiB = first && last && days > 0 ? Math.max(0, first.value - last.value) / gibibyte / days : 0;
  const storageGiB = Math.ceil(Math.min((current + dailyGiB) / 0.75, current * guardrails.aws.maxGrowthFactor));
  const hours = Math.round((24 * (storageGiB - current)) / dailyGiB);
  const reason =
    dailyGiB < 0.1
      ? 'No growth was measured in the last hours.'
      : `Usage grows by ${dailyGiB.toFixed(1)} GiB a day, at which rate the added space lasts ${hours} hours.`;
  return { params: { storageGiB }, reason };
}

/** Requires an outage of the consumer. If only single messages failed, they would fail again. */
function paceRedrive(view: AwsView): Values {
  const sources = listRelated(view, 'queue');
  const outage = sources.flatMap(({ metrics }) => {
    const deleted = new Map(metrics.NumberOfMessagesDeleted?.map(({ at, value }) => [at, value]));
    return (metrics.NumberOfMessagesReceived ?? []).filter(
      ({ at, value }) => value >= 5 && (deleted.get(at) ?? 0) < value / 2,
    );
  });
  if (outage.length < 2) return undefined;
  const perMinute = Math.min(...sources.map((source) => median(getRecent(source, 'NumberOfMessagesDeleted')) ?? 0));
  return {
    params: { messagesPerSecond: Math.min(500, Math.max(1, Math.floor(perMinute / 60 / 2))) },
    reason: `The consumer failed on most messages for ${outage.length} minutes and now finishes ${perMinute} a minute.`,
  };
}

const deriveValues: Record<AwsActionId, (view: AwsView, context: DerivationContext) => Values> = {
  'ecs.redeploy': () => ({
    params: {},
    reason: 'Memory use has grown steadily. New tasks release it until the leak is fixed.',
  }),
  'ecs.scale'(view, context) {
    if (!isViewOf(view, 'service')) return undefined;
    return sizeForCpu(view, view.state.desired, context) ?? restoreSize(view, 'RunningTasks', view.state.desired);
  },
  'autoscaling.set-size'(view, context) {
    if (!isViewOf(view, 'autoScalingGroup')) return undefined;
    return (
      restoreSize(view, 'GroupDesiredCapacity', view.state.desired) ?? sizeForCpu(view, view.state.desired, context)
    );
  },
  // High CPU alone is no reason to add nodes: idle ones would lower the average without helping any pod.
  'eks.set-node-group-size'(view) {
    const [group] = listRelated(view, 'autoScalingGroup');
    return group && restoreSize(group, 'GroupDesiredCapacity', group.state.desired);
  },
  'lambda.roll-back-alias'(_, { analysis }) {
    const { alias, lastGoodVersion: version } = analysis.facts;
    if (alias === undefined || version === undefined) return undefined;
    return { params: { alias, version }, reason: `Version ${version} was healthy until the alias moved.` };
  },
  'sqs.redrive': paceRedrive,
  'rds.grow-storage': sizeStorage,
};

/** Derives the values of each AWS action for the causes whose rules name it. */
export const awsDerivations: readonly Derivation[] = AwsActionId.options.map((id) => ({
  causes: awsRules.filter(({ action }) => action === id).map((rule) => rule.id),
  actions: [id],
  derive(context) {
    const view = findAwsView(context.cluster, context.analysis.object);
    const values = view && deriveValues[id](view, context);
    return values === undefined ? [] : [{ id, ...values }];
  },
}));
