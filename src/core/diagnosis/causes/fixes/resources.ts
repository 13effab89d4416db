import * as z from 'zod';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity, unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { formatAmount, formatMemoryLimit, multiplyQuantity } from '../../../actions/quantities.ts';
import {
  applyResources,
  describeField,
  getAmount,
  type ResourceField,
  resourceFields,
} from '../../../actions/workloads/resources.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { hasUnusableMemoryLimit } from '../../../evidence/cluster/pods/resources.ts';
import type { NodeFilterResult } from '../../../evidence/cluster/scheduling/filters.ts';
import type { Facts } from '../cause.ts';
import { askFor, type Fix, type FixSource, type FixValues, findOnly } from '../fix.ts';
import {
  getLimitRangeBound,
  getPeakUsage,
  getTypicalAmount,
  listEstimates,
  resizeContainers,
  sortAmounts,
} from './sizing.ts';
import {
  canSchedule,
  onWorkload,
  readSchedulerMessage,
  simulateScheduling,
  type WorkloadContext,
} from './workloads.ts';

/** The limits that a finding names. They default to those of the templates. */
export const memoryFacts = { memoryLimit: z.string().optional(), lastGoodLimit: z.string().optional() };
type MemoryFacts = Facts<typeof memoryFacts>;

/** Raises a memory limit. The second candidate is one step larger, for when the first is not enough. */
export const raiseMemory: Fix<MemoryFacts> = {
  action: 'workload.set-resources',
  derive: onWorkload((context) => {
    const { container, guardrails, facts } = context;
    const text = String(facts.memoryLimit ?? container.resources?.limits?.memory);
    const limit = parseQuantity(text);
    const [ceiling] = sortAmounts([
      parseQuantity(guardrails.maxMemoryLimit),
      getLimitRangeBound(context, 'max', 'memory'),
    ]);
    if (limit === undefined || ceiling === undefined) return undefined;
    // A request rises with an equal limit, unless they only became equal when the limit was lowered.
    const request = context.previous?.resources?.requests?.memory;
    const wasLowered = (getAmount(context.previous, { side: 'limits', resource: 'memory' }) ?? 0n) > limit;
    const keepsRequest = wasLowered && request !== undefined && parseQuantity(request) === limit;
    const params = { container: container.name, ...(keepsRequest && { memoryRequest: String(request) }) };
    const first = estimateMemoryLimit(context, text, limit);
    if (first === undefined)
      return askFor(params, { name: 'memoryLimit', description: `The memory limit to use instead of ${text}` });
    const larger = formatMemoryLimit(multiplyQuantity(parseQuantity(first.value) ?? 0n, guardrails.memoryFactor), 'up');
    return [
      first,
      { value: larger, source: 'estimate' as const, reason: `It leaves more headroom than ${first.value}.` },
    ].map(({ value, source, reason }): FixValues | undefined => {
      const isCapped = (parseQuantity(value) ?? 0n) > ceiling;
      const memoryLimit = isCapped ? formatMemoryLimit(ceiling, 'down') : value;
      if ((parseQuantity(memoryLimit) ?? 0n) <= limit) return undefined;
      return {
        params: { ...params, memoryLimit },
        source: isCapped ? 'estimate' : source,
        reason: isCapped ? 'This is the highest limit allowed.' : reason,
      };
    });
  }),
};

/** Few runtimes start with less, so a multiple of such a limit says nothing about what is needed. */
const smallMemoryLimit = 64n * 2n ** 20n * unitQuantity;

function estimateMemoryLimit(
  context: WorkloadContext<MemoryFacts>,
  text: string,
  limit: Quantity,
): { value: string; source: FixSource; reason: string } | undefined {
  const { previous, facts, container, guardrails } = context;
  const before = String(facts.lastGoodLimit ?? previous?.resources?.limits?.memory);
  if ((parseQuantity(before) ?? 0n) > limit)
    return { value: before, source: 'history', reason: 'The last healthy revision had this limit.' };
  if (/^\d{2,5}m$/.test(text))
    return { value: text.replace('m', 'Mi'), source: 'typo', reason: `${text} means thousandths of a byte.` };
  const heap = /-Xmx(\d{1,6})([mg])/i.exec(JSON.stringify([container.env, container.command, container.args]));
  const needs: [Quantity, FixSource, string][] = [
    [
      multiplyQuantity(limit, guardrails.memoryFactor),
      'estimate',
      `The limit is multiplied by ${guardrails.memoryFactor}, because the peak usage is unknown.`,
    ],
    [
      multiplyQuantity(getPeakUsage(context, container.name, 'memory'), 1.5),
      'calculation',
      'It is the observed usage plus 50%.',
    ],
    [
      multiplyQuantity(parseQuantity(`${heap?.[1]}${heap?.[2]?.toUpperCase()}i`) ?? 0n, 1.5),
      'calculation',
      'It is the maximum JVM heap plus 50%.',
    ],
  ];
  if (limit < smallMemoryLimit)
    needs.push([
      getTypicalAmount(context, { side: 'limits', resource: 'memory' }, 0.75) ?? 0n,
      'estimate',
      'Three quarters of the ready pods in the namespace run within this limit.',
    ]);
  const [amount = 0n, source = 'estimate', reason = ''] = needs.sort(([a], [b]) => Number(b - a))[0] ?? [];
  if (amount < smallMemoryLimit && hasUnusableMemoryLimit({ resources: { limits: { memory: text } } }))
    return undefined;
  return { value: formatMemoryLimit(amount, 'up'), source, reason };
}

/**
 * Lowers the requests that keep a pod from being scheduled.
 *
 * @param minFactor - A request counts as a mistake only if it is this many times the estimate.
 * @param otherwise - What to do without an estimate.
 */
export const lowerRequests = (minFactor: bigint, otherwise: 'ask' | 'skip'): Fix<{ resource: string }> => ({
  action: 'workload.set-resources',
  derive: onWorkload((context) => {
    const nodes = simulateScheduling(context, context.template);
    const lacks = ({ failures }: NodeFilterResult, name: string) =>
      failures.some((item) => item.is === 'resources' && item.shortages.some(({ resource }) => resource === name));
    const isScarce = (resource: string) =>
      resource === context.facts.resource ||
      (nodes?.every((node) => lacks(node, resource)) ??
        readSchedulerMessage(context).includes(`Insufficient ${resource}`));
    const scarce = resourceFields.filter(({ side, resource }) => side === 'requests' && isScarce(resource));
    // The workload was meant to be large, so try the size of its largest neighbor before the median.
    const fix = fitRequests(context, scarce, minFactor, 1) ?? fitRequests(context, scarce, minFactor, 0.5);
    const [field] = scarce;
    if (fix !== undefined || field === undefined || otherwise === 'skip') return fix;
    return askFor(
      { container: context.container.name },
      { name: field.param, description: `A ${describeField(field)} that fits on a node` },
    );
  }),
});

function fitRequests(
  context: WorkloadContext,
  scarce: readonly ResourceField[],
  minFactor: bigint,
  quantile: number,
): FixValues | undefined {
  const resized = structuredClone(context.template);
  const fix = resizeContainers(context, (container, field) => {
    if (!scarce.includes(field)) return undefined;
    const { name } = container;
    const request = getAmount(container, field) ?? getAmount(container, { ...field, side: 'limits' }) ?? 0n;
    // Replicas that run with this request may need it, unless their usage shows otherwise.
    const isInUse = context.pods.some((pod) => isReady(pod) && getAmount(findContainer(pod, name), field) === request);
    const estimates = listEstimates(context, name, field, quantile);
    const wasInUse = estimates[0]?.amount === request;
    if ((isInUse || wasInUse) && getPeakUsage(context, name, field.resource) === 0n) return undefined;
    const estimate = estimates.find(({ amount }) => amount !== request);
    if (estimate === undefined || estimate.amount * minFactor > request) return undefined;
    applyResources(resized, { container: name, [field.param]: formatAmount(field.resource, estimate.amount) });
    return estimate;
  });
  return canSchedule(context, resized) === false ? undefined : fix;
}

/**
 * Adds missing requests and limits.
 *
 * @param listed - Entries such as `limits.cpu`, or for requests also `cpu` and `CONTAINER: cpu`.
 */
export function addMissingResources(context: WorkloadContext, listed: readonly string[]): FixValues | undefined {
  const isMissing = (container: Container, field: ResourceField) => {
    const { side, resource } = field;
    const names = [`${side}.${resource}`, ...(side === 'requests' ? [resource, `${container.name}: ${resource}`] : [])];
    return getAmount(container, field) === undefined && names.some((name) => listed.includes(name));
  };
  const unknown: [container: string, field: ResourceField][] = [];
  const fix = resizeContainers(context, (container, field) => {
    if (!isMissing(container, field)) return undefined;
    const request = getAmount(container, { ...field, side: 'requests' }) ?? 0n;
    const estimate = listEstimates(context, container.name, field).find(({ amount }) => amount >= request);
    if (estimate !== undefined) return estimate;
    if (request > 0n) return { amount: 4n * request, source: 'estimate', basis: 'four times the request' };
    unknown.push([container.name, field]);
    return undefined;
  });
  if (unknown.length === 0) return fix;
  const container = findOnly(unknown.map(([name]) => name));
  if (container === undefined || (fix !== undefined && fix.params.container !== container)) return undefined;
  const inputs = unknown.map(([, field]) => ({
    name: field.param,
    description: `The ${describeField(field)} of ${container}`,
  }));
  return {
    params: { ...fix?.params, container },
    source: fix?.source ?? 'state',
    inputs,
    reason: 'No usage was observed.',
  };
}

/** Restores the blamed resources if the current revision raised or removed them. */
export const restoreResources = (context: WorkloadContext, blamed: readonly string[]): FixValues | undefined =>
  resizeContainers(context, (container, field) => {
    const { lastGood } = context;
    const amount = getAmount(lastGood && findContainer(lastGood.template, container.name), field);
    const current = getAmount(container, field);
    const isBlamed = blamed.some((name) => name.includes(field.resource));
    if (amount === undefined || !isBlamed || (current !== undefined && current <= amount)) return undefined;
    return { amount, source: 'history', basis: 'the last healthy revision' };
  });
