import { canBorrow, findBurstReserve } from '../../evidence/aws/burst.ts';
import { minSurgeFactor } from '../../evidence/aws/signals.ts';
import { formatMetricValue } from '../../evidence/aws/units.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { isRecognized } from '../../evidence/logs/pattern.ts';
import { saturationPercent } from '../causes/aws/define.ts';
import { overloaded } from '../causes/requests/registry.ts';
import { isThrottled, runsCode } from '../graph/aws.ts';
import { type AwsComponent, isAwsComponent } from '../graph/aws-component.ts';
import type { Component } from '../graph/component.ts';
import { type Explainer, type Explanation, quoteFailure, quoteObservations } from './explanation.ts';

const maxSignals = 4;

/** Explains the failure of a managed service, such as a database, by a throughput, utilization or reserve that has reached its limit. */
export const explainBySaturation: Explainer<Component> = (failure) => {
  const { source, relays, onset } = failure;
  // Errors point to another fault than load, but a busy server logs a single one at any time.
  const error = [failure.error, ...source.errors].find(
    (item) => item && (item.severity !== 'error' || item.count > 1 || isRecognized(item)),
  );
  if (!isAwsComponent(source) || runsCode(source.view) || error?.severity === 'error') return undefined;
  const throttling = explainThrottling(source);
  if (throttling !== undefined) return throttling;
  const { resource } = source;
  const signals = source.signals.filter(({ ended }) => ended === undefined);
  // CloudWatch names a share of a capacity in one of these two ways.
  const full = signals.find(
    ({ name, role, isWorse, after }) =>
      isWorse && role === 'usage' && /Utilization|Percent/.test(name) && after >= saturationPercent,
  );
  // A reserve that began to drain before the failure is no effect of it. One for bursts can run out within minutes.
  const drained = signals.find(
    ({ name, role, isExhausted, since, until }) =>
      isExhausted &&
      role === 'capacity' &&
      !canBorrow(source.view, name) &&
      (findBurstReserve(source.view, name) ? since <= onset.latest : until && since < onset.earliest),
  );
  const limit = (source.results.length === 0 && drained) || full;
  if (limit === undefined) return undefined;
  const demand = signals.find(
    ({ name, role, before, after }) =>
      (role === 'traffic' || name.includes('Connections')) && after >= minSurgeFactor * before,
  );
  const clients =
    relays.filter((relay) => isAwsComponent(relay) && runsCode(relay.view)).at(-1)?.resource.name ?? 'its clients';
  const reserve = limit === drained ? findBurstReserve(source.view, limit.name) : undefined;
  const advice = demand
    ? `Limit the connections or the concurrency of ${clients}, or give ${resource.name} more capacity. A longer timeout would add to the load`
    : `Find the queries or jobs that load ${resource.name}, and stop or tune them, or give it more capacity`;
  const reason = demand ? `, since ${demand.name} rose` : `: ${limit.name} is at ${Math.round(limit.after)} %`;
  return {
    cause: overloaded,
    object: resource,
    title: `${resource.name} ${reserve?.summary ?? (limit === drained ? `is running out of ${limit.name}` : `is saturated${reason}`)}`,
    confidence: reserve ? 'likely' : 'possible',
    evidence: [
      ...(error ? quoteFailure({ ...failure, error }, source) : []),
      ...quoteObservations(source, ({ type }) => type === 'signal').slice(0, maxSignals),
    ],
    facts: { demandFactor: Math.ceil(demand?.factor ?? 1) },
    recommendations: [{ id: 'escalate', message: reserve?.advice ?? advice }],
  };
};

/** Explains throttled requests by a limit that is set on the resource, and that it still uses up. */
function explainThrottling(source: AwsComponent): Explanation | undefined {
  const { resource, signals } = source;
  const use = signals.find(({ failsAtLimit, ended }) => failsAtLimit && !ended);
  if (use?.limit === undefined || !isThrottled(source)) return undefined;
  const { name, metric, path, value } = use.limit;
  const advice = `Raise the ${name} of ${resource.name}, or slow down the clients or jobs that use it up`;
  return {
    cause: overloaded,
    object: resource,
    title: `${resource.name} has reached the ${name} of ${formatMetricValue(source.view, metric, value)}`,
    confidence: 'possible',
    evidence: [
      ...quoteObservations(source, (item) => item.type === 'signal' && item.name === metric),
      ...quoteObservations(source, (item) => item.type === 'signal' && item.name !== metric),
    ].slice(0, maxSignals),
    facts: {
      demandFactor: use.after > use.before ? Math.ceil(use.factor) : 1,
      limit: { path, value: getField(source.view.settings, path) },
    },
    recommendations: [{ id: 'escalate', message: advice }],
  };
}
