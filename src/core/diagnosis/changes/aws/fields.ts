// What a changed setting of an AWS resource can do.

import type { StoppedTask } from '../../../../contracts/aws/evidence.ts';
import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import { isLowered } from '../../../evidence/aws/limits.ts';
import { median } from '../../../evidence/aws/metrics.ts';
import type { AwsView } from '../../../evidence/aws/view.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { getAwsCause } from '../../causes/aws/registry.ts';
import { type AwsComponent, listSymptoms } from '../../graph/aws-component.ts';
import { findFailedCall } from '../../graph/component.ts';
import type { FieldEffect } from '../release.ts';
import { getSetting, isServedByAlias, isVersioned, listStandingChanges, type StandingChange } from './changes.ts';
import { getEffectiveTime, wasHealthy } from './timing.ts';

/** The weights of fields, where 1 is an edit of a setting that requests depend on. */
const weights = { unknown: 0.9, looseLimit: 0.15, unlikely: 0.05, noEffect: 0, newVariable: 0.06 };

/** The errors that a change to access or to the network causes, by its setting or by the kind that was changed. */
const effects: readonly [subject: RegExp, kinds: readonly LogSignalKind[]][] = [
  [/role|policy|kms|AWS::IAM::/i, ['access-denied', 'authentication-failed']],
  [/subnet|securityGroup/i, ['timed-out', 'connection-refused', 'lookup-failed']],
];

const findErrorKinds = (subject: unknown) => effects.find(([pattern]) => pattern.test(String(subject)))?.[1];

/** Describes each field of a change, including those that the move of an alias has published. */
export function listAwsFields(component: AwsComponent, change: StandingChange): FieldEffect[] {
  const { diff = [], published = [], object } = change;
  if (diff.length > 0) return [...published, ...diff].map((field) => describeField(component, change, field));
  const errorKinds = findErrorKinds(object?.kind);
  return [{ diff: undefined, weight: weights.unknown, mentionable: [], errorKinds, canProduce: () => undefined }];
}

function describeField(component: AwsComponent, change: StandingChange, diff: FieldDiff): FieldEffect {
  const { view } = component;
  const weight = weighSetting(component, change, diff);
  // A version can produce a cause only through an edit that could be blamed by itself.
  const contents = listContents(view, change, diff)?.filter(
    (field) => field === diff || weighSetting(component, change, field) > weights.newVariable,
  );
  return {
    diff,
    weight,
    // The events of a service name its task definition anyway.
    mentionable: weight > weights.unlikely && diff.path[0] !== 'taskDefinition' ? [diff] : [],
    controlsDelivery: getSetting(view, diff).controlsDelivery === true,
    limit: describeLimit(component, change, diff),
    errorKinds: findErrorKinds(diff.path[0]),
    canProduce({ analyzer }) {
      const isProducedBy = getAwsCause(analyzer)?.isProducedBy;
      return isProducedBy && contents?.some((field) => isProducedBy(field, view));
    },
  };
}

/** Lists the edits that a field stands for. It is undefined if it refers to a version whose content is not known. */
function listContents(view: AwsView, change: StandingChange, field: FieldDiff): readonly FieldDiff[] | undefined {
  const { diff = [], published = [], details = [] } = change;
  const [setting] = field.path;
  if (setting === 'aliases') return details.length > 0 && published.length > 0 ? published : undefined;
  if (setting !== 'taskDefinition') return [field];
  const edits = diff.filter((other) => getSetting(view, other).detailOf === setting);
  return edits.length > 0 ? edits : undefined;
}

/** Returns a weight from 0 to 1. An edit of a setting that the requests depend on has 1. */
export function weighSetting(component: AwsComponent, change: StandingChange, field: FieldDiff): number {
  const { view } = component;
  const { path, before, after } = field;
  const { limits } = getSetting(view, field);
  if (isVersioned(view, field) && isServedByAlias(view) && !change.published?.includes(field)) return weights.unlikely;
  // If it is known how two versions differ, the move of an alias is as risky as the edits that it published.
  if (path[0] === 'aliases' && change.details?.length && change.published?.length)
    return Math.max(...change.published.map((edit) => weighSetting(component, change, edit)));
  if (actsAfterFailure(view, change, field)) return weights.noEffect;
  if (limits && typeof (before ?? after) !== 'object')
    return isTight(component, change, field) ? 1 : isLowered(field) ? weights.looseLimit : weights.unlikely;
  // Most new variables belong to a feature that nothing uses yet.
  return before === undefined && path.at(-2) === 'env' ? weights.newVariable : 1;
}

/** The settings of a container that have no effect until ECS begins to create that container. */
const containerSettings = ['image', 'entryPoint', 'command', 'user', 'env'];

/** Whether the tasks of a service all fail before an edit takes effect. A task definition stands for its edits. */
function actsAfterFailure(view: AwsView, change: StandingChange, field: FieldDiff): boolean {
  const stops = view.events.flatMap(({ at, task }) => (task && at >= (change.notBefore ?? change.at) ? task : []));
  const precedes = ({ stage, containers }: StoppedTask, edit: FieldDiff) => {
    const [setting, container, name] = edit.path;
    if (setting !== 'containers' || typeof container !== 'object' || !containerSettings.includes(String(name)))
      return false;
    const isAboutOthers = containers.length > 0 && !containers.includes(String(container.value));
    return stage === 'provisioning' || (stage === 'creation' && isAboutOthers);
  };
  const edits = listContents(view, change, field);
  return edits !== undefined && stops.length > 0 && stops.every((task) => edits.every((edit) => precedes(task, edit)));
}

function describeLimit(component: AwsComponent, change: StandingChange, field: FieldDiff): FieldEffect['limit'] {
  const { limits } = getSetting(component.view, field);
  if (limits === undefined) return undefined;
  if (!isLowered(field) || isBehindStop(component, field)) return 'loose';
  if (isReached(component, change, field)) return 'reached';
  if (limits.length > 0 && isStop(component, change, field)) return 'zero';
  return isTight(component, change, field) ? 'tight' : 'loose';
}

/** Whether a limit was set to zero. A resource that has logged new errors since then still runs. */
const isStop = (component: AwsComponent, change: StandingChange, { after }: FieldDiff): boolean =>
  Number(after) === 0 && !component.errors.some(({ entry: { at = '' } }) => at > getEffectiveTime(component, change));

/** No request reaches a limit while another one, of the same part or of the whole resource, is zero. */
function isBehindStop(component: AwsComponent, field: FieldDiff): boolean {
  const { view } = component;
  if (Number(field.after) === 0) return false;
  const stops = listStandingChanges(view).flatMap((change) =>
    (change.diff ?? []).filter((other) => getSetting(view, other).limits?.length && isStop(component, change, other)),
  );
  return stops.some(({ path }) => path.length === 1 || isJsonEqual(path.slice(0, -1), field.path.slice(0, -1)));
}

/**
 * Whether a signal shows a lowered limit to be reached. Load can reach it long after the change. Errors and
 * latency have too many other causes, and so does a backlog if its consumer fails.
 */
function isReached(component: AwsComponent, change: StandingChange, field: FieldDiff): boolean {
  const { limits = [] } = getSetting(component.view, field);
  const isStopped = isStop(component, change, field);
  const wasHealthyAfter = wasHealthy(component, change, component.condition.workedUntil);
  // Requests that wait for a failing server reach any limit, and a higher one would send that server more.
  if (wasHealthyAfter && !isStopped && findFailedCall(component)) return false;
  if (failsAtSetting(component, field)) return true;
  const own = component.signals.filter(({ role }) => role === 'throttles' || (role === 'capacity' && isStopped));
  const isFailing = component.errors.length > 0 || listSymptoms(component).some(({ role }) => role === 'errors');
  const explainsBacklog = isStopped || (!isFailing && !wasHealthyAfter);
  const waiting = component.callers.flatMap(({ signals }) =>
    signals.filter(({ role }) => role === 'backlog' && explainsBacklog),
  );
  // A table is throttled on reads and on writes apart.
  const direction = /read|write/i.exec(String(field.path.at(-1)))?.[0].toLowerCase() ?? '';
  return [...own, ...waiting].some(
    ({ name, role, isWorse }) => isWorse && role && limits.includes(role) && name.toLowerCase().includes(direction),
  );
}

/** Whether the metric that a setting caps is at that limit, and requests fail in the way that the limit makes them. */
const failsAtSetting = ({ signals }: Pick<AwsComponent, 'signals'>, { path }: FieldDiff): boolean =>
  signals.some(({ failsAtLimit, limit }) => failsAtLimit && isJsonEqual(limit?.path, path));

/** Whether a limit was lowered to about what was in use. Without a metric of that, whether it was at least halved. */
function isTight({ view, signals }: AwsComponent, change: StandingChange, field: FieldDiff): boolean {
  const { limits, caps } = getSetting(view, field);
  if (limits === undefined || !isLowered(field)) return false;
  if (failsAtSetting({ signals }, field)) return true;
  if (limits.includes('throttles')) return signals.some(({ role, isWorse }) => role === 'throttles' && isWorse);
  const used = median((view.metrics[caps?.signal ?? ''] ?? []).filter(({ at }) => at < change.at));
  const limit = Number(field.after);
  return caps && used !== undefined ? limit * caps.scale < 2 * used : 2 * limit <= Number(field.before);
}
