import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity, unitQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import { formatAmount, formatMemoryLimit, multiplyQuantity } from '../../../actions/quantities.ts';
import {
  applyResources,
  describeField,
  getAmount,
  type ResourceField,
  resourceFields,
} from '../../../actions/workloads/resources.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import { findContainer } from '../../../model/configuration/environment.ts';
import { isReady } from '../../../model/pods/pod-state.ts';
import { hasUnusableMemoryLimit } from '../../../model/pods/resources.ts';
import type { NodeFilterResult } from '../../../model/scheduling/filters.ts';
import type { Fix } from './define.ts';
import {
  askFor,
  canSchedule,
  defineFixes,
  findOnly,
  getEvidenceText,
  simulateScheduling,
  type WorkloadContext,
} from './define.ts';
import {
  getLimitRangeBound,
  getPeakUsage,
  getTypicalAmount,
  listEstimates,
  maxAmount,
  resizeContainers,
  sortAmounts,
} from './sizing.ts';

const id = 'workload.set-resources';

/** Raises a memory limit. The second candidate is one step larger, for when the first is not enough. */
export const raiseMemory = defineFixes(id, ['pod.memory-limit-exceeded', 'workload.memory-near-limit'], (context) => {
  const { container, guardrails, facts } = context;
  const text = String(facts.memoryLimit ?? container.resources?.limits?.memory);
  const limit = parseQuantity(text);
  const [ceiling] = sortAmounts([
    parseQuantity(guardrails.maxMemoryLimit),
    getLimitRangeBound(context, 'max', 'memory'),
  ]);
  if (limit === undefined || ceiling === undefined) return [];
  const params = { container: container.name };
  const first = estimateMemoryLimit(context, text, limit);
  if (first === undefined)
    return [askFor(params, { name: 'memoryLimit', description: `The memory limit to use instead of ${text}` })];
  const larger = formatMemoryLimit(multiplyQuantity(parseQuantity(first.value) ?? 0n, guardrails.memoryFactor), 'up');
  return [first, { value: larger, reason: `It leaves more headroom than ${first.value}.` }].map(({ value, reason }) => {
    const isCapped = (parseQuantity(value) ?? 0n) > ceiling;
    const memoryLimit = isCapped ? formatMemoryLimit(ceiling, 'down') : value;
    if ((parseQuantity(memoryLimit) ?? 0n) <= limit) return undefined;
    return { params: { ...params, memoryLimit }, reason: isCapped ? 'This is the highest limit allowed.' : reason };
  });
});

/** Few runtimes start with less, so a multiple of such a limit says nothing about what is needed. */
const SMALL_MEMORY_LIMIT = 64n * 2n ** 20n * unitQuantity;

function estimateMemoryLimit(
  context: WorkloadContext,
  text: string,
  limit: Quantity,
): { value: string; reason: string } | undefined {
  const { previous, facts, container, guardrails } = context;
  const before = String(facts.lastGoodLimit ?? previous?.resources?.limits?.memory);
  if ((parseQuantity(before) ?? 0n) > limit)
    return { value: before, reason: 'The last healthy revision had this limit.' };
  if (/^\d{2,5}m$/.test(text))
    return { value: text.replace('m', 'Mi'), reason: `${text} means thousandths of a byte.` };
  const heap = /-Xmx(\d{1,6})([mg])/i.exec(JSON.stringify([container.env, container.command, container.args]));
  const needs: [Quantity, string][] = [
    [
      multiplyQuantity(limit, guardrails.memoryFactor),
      `The limit is multiplied by ${guardrails.memoryFactor}, because the peak usage is unknown.`,
    ],
    [multiplyQuantity(getPeakUsage(context, container.name, 'memory'), 1.5), 'It is the observed usage plus 50%.'],
    [
      multiplyQuantity(parseQuantity(`${heap?.[1]}${heap?.[2]?.toUpperCase()}i`) ?? 0n, 1.5),
      'It is the maximum JVM heap plus 50%.',
    ],
  ];
  if (limit < SMALL_MEMORY_LIMIT)
    needs.push([
      getTypicalAmount(context, { side: 'limits', resource: 'memory' }, 0.75) ?? 0n,
      'Three quarters of the ready pods in the namespace run within this limit.',
    ]);
  const [amount = 0n, reason = ''] = needs.sort(([a], [b]) => Number(b - a))[0] ?? [];
  if (amount < SMALL_MEMORY_LIMIT && hasUnusableMemoryLimit({ resources: { limits: { memory: text } } }))
    return undefined;
  return { value: formatMemoryLimit(amount, 'up'), reason };
}

/** Throttling hides the real demand, and an unused CPU limit reserves nothing, so the step is large. */
const CPU_FACTOR = 4;

const raiseCpu = defineFixes(id, ['workload.cpu-throttled'], (context) => {
  const field = { side: 'limits', resource: 'cpu' } as const;
  const limit = getAmount(context.container, field) ?? 0n;
  const before = getAmount(context.previous, field) ?? 0n;
  const wanted = before > limit ? before : maxAmount(multiplyQuantity(limit, CPU_FACTOR), unitQuantity);
  const [amount = 0n] = sortAmounts([wanted, getLimitRangeBound(context, 'max', 'cpu')]);
  if (limit === 0n || amount <= limit) return [];
  // A missing request defaults to the limit, and the pod may then no longer fit on a node.
  const request = context.container.resources?.requests?.cpu === undefined && {
    cpuRequest: formatAmount('cpu', limit, 'up'),
  };
  return [
    {
      params: { container: context.container.name, cpuLimit: formatAmount('cpu', amount, 'up'), ...request },
      reason:
        amount === before
          ? 'The last healthy revision had this limit.'
          : 'Throttling hides the real demand, so the value is an estimate.',
    },
  ];
});

const raiseStorage = defineFixes(id, ['pod.local-storage-exceeded'], (context) => {
  const field = { side: 'limits', resource: 'ephemeral-storage' } as const;
  const limit = getAmount(context.container, field);
  if (limit === undefined || context.facts.volume !== undefined) return [];
  const storageLimit = formatMemoryLimit(maxAmount(2n * limit, getAmount(context.previous, field)), 'up');
  return [
    {
      params: { container: context.container.name, storageLimit },
      reason: 'Pods are evicted at the current limit. If usage keeps growing, this only buys time.',
    },
  ];
});

/** A request counts as a mistake only if it is this many times the estimate. A full cluster needs stronger evidence. */
const oversizedFactors: Readonly<Record<string, bigint>> = {
  'pod.requests-exceed-nodes': 2n,
  'pod.insufficient-resources': 8n,
};

const lowerRequests = defineFixes(id, Object.keys(oversizedFactors), (context) => {
  const nodes = simulateScheduling(context, context.template);
  const lacks = ({ failures }: NodeFilterResult, name: string) =>
    failures.some((item) => item.is === 'resources' && item.shortages.some(({ resource }) => resource === name));
  const isScarce = (resource: string) =>
    resource === context.facts.resource ||
    (nodes?.every((node) => lacks(node, resource)) ?? getEvidenceText(context).includes(`Insufficient ${resource}`));
  const scarce = resourceFields.filter(({ side, resource }) => side === 'requests' && isScarce(resource));
  // The workload was meant to be large, so try the size of its largest neighbor before the median.
  const fix = fitRequests(context, scarce, 1) ?? fitRequests(context, scarce, 0.5);
  const [field] = scarce;
  if (fix !== undefined || field === undefined || context.cause !== 'pod.requests-exceed-nodes') return [fix];
  return [
    askFor(
      { container: context.container.name },
      { name: field.param, description: `A ${describeField(field)} that fits on a node` },
    ),
  ];
});

function fitRequests(context: WorkloadContext, scarce: readonly ResourceField[], quantile: number): Fix | undefined {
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
    if (estimate === undefined || estimate.amount * (oversizedFactors[context.cause] ?? 1n) > request) return undefined;
    applyResources(resized, { container: name, [field.param]: formatAmount(field.resource, estimate.amount, 'up') });
    return estimate;
  });
  return canSchedule(context, resized) === false ? undefined : fix;
}

const addMissing = defineFixes(id, ['workload.requests-missing', 'workload.resources-required'], (context) => {
  const listed = [context.facts.missing, context.facts.resources].flat();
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
    if (request > 0n) return { amount: 4n * request, source: 'four times the request' };
    unknown.push([container.name, field]);
    return undefined;
  });
  if (unknown.length === 0) return [fix];
  const container = findOnly(unknown.map(([name]) => name));
  if (container === undefined || (fix !== undefined && fix.params.container !== container)) return [];
  const inputs = unknown.map(([, field]) => ({
    name: field.param,
    description: `The ${describeField(field)} of ${container}`,
  }));
  return [{ params: { ...fix?.params, container }, inputs, reason: 'No usage was observed.' }];
});

const fitLimitRange = defineFixes(id, ['workload.outside-limit-range'], (context) => {
  const getBound = (bound: 'min' | 'max', resource: string) =>
    getLimitRangeBound(context, bound, resource) ??
    parseQuantity(
      new RegExp(`${bound}imum ${resource} usage per Container is (\\w{1,20})`).exec(getEvidenceText(context))?.[1],
    );
  const maxMemory = getBound('max', 'memory');
  const needsMore = ({ name }: Container) =>
    maxMemory !== undefined && getPeakUsage(context, name, 'memory') > maxMemory;
  if (listAllContainers(context.template).some(needsMore)) return [];
  return [
    resizeContainers(context, (container, field) => {
      const value = getAmount(container, field);
      if (value === undefined) return undefined;
      const [amount = value] = sortAmounts([
        maxAmount(value, getBound('min', field.resource)),
        getBound('max', field.resource),
      ]);
      return amount === value ? undefined : { amount, source: 'the bounds of the LimitRange' };
    }),
  ];
});

/** Restores resources that the current revision raised beyond a quota, or removed. */
const restoreResources = defineFixes(id, ['workload.quota-exceeded', 'pod.node-out-of-memory'], (context) => {
  const { lastGood, facts, cause } = context;
  const blamed = cause === 'pod.node-out-of-memory' ? 'memory' : String(facts.resources);
  return [
    resizeContainers(context, (container, field) => {
      const amount = getAmount(lastGood && findContainer(lastGood.template, container.name), field);
      const current = getAmount(container, field);
      if (amount === undefined || !blamed.includes(field.resource) || (current !== undefined && current <= amount))
        return undefined;
      return { amount, source: 'the last healthy revision' };
    }),
  ];
});

/** Fixes for requests and limits, other than a memory limit that is too low. */
export const resourceDerivations = [raiseCpu, raiseStorage, lowerRequests, addMissing, fitLimitRange, restoreResources];
