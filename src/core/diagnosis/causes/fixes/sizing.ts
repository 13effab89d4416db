import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity, unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { listKnown } from '../../../actions/edit.ts';
import { formatAmount, multiplyQuantity } from '../../../actions/quantities.ts';
import { getAmount, type ResourceField, resourceFields } from '../../../actions/workloads/resources.ts';
import { listAllContainers, listItems } from '../../../actions/workloads/workload.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { FixSource, FixValues } from '../fix.ts';
import { listReadyNeighbors, type WorkloadContext } from './workloads.ts';

/** Sorts quantities from smallest to largest. */
export const sortAmounts = (amounts: readonly (Quantity | undefined)[]): Quantity[] =>
  amounts.filter((amount) => amount !== undefined).sort((a, b) => Number(a - b));

/** Returns the largest of the known quantities, or zero. */
export const maxAmount = (...amounts: (Quantity | undefined)[]): Quantity => sortAmounts(amounts).at(-1) ?? 0n;

/** Returns the highest usage that metrics-server reports for a container, in any pod of the workload. */
export function getPeakUsage(
  { cluster, namespace, pods }: WorkloadContext,
  container: string,
  resource: string,
): Quantity {
  const names = new Set(pods.map(({ metadata }) => metadata.name));
  const samples = listKnown(cluster, 'PodMetrics', namespace)
    .filter(({ metadata }) => names.has(metadata.name))
    .flatMap(({ containers }) => listItems(containers))
    .filter(({ name }) => name === container);
  return maxAmount(...samples.map(({ usage }) => parseQuantity(asRecord(usage)[resource])));
}

/** Returns a quantile of a request or limit over the other ready pods in the namespace. */
export function getTypicalAmount(
  context: WorkloadContext,
  field: Omit<ResourceField, 'param'>,
  quantile = 0.5,
): Quantity | undefined {
  const others = listReadyNeighbors(context).filter((pod) => !context.pods.includes(pod));
  const amounts = sortAmounts(others.map(({ spec }) => getAmount(spec.containers[0], field)));
  return amounts[Math.ceil((amounts.length - 1) * quantile)];
}

/** Returns the strictest bound that the namespace's LimitRanges set for a container. */
export function getLimitRangeBound(
  { cluster, namespace }: WorkloadContext,
  bound: 'min' | 'max',
  resource: string,
): Quantity | undefined {
  const limits = listKnown(cluster, 'LimitRange', namespace)
    .flatMap(({ spec }) => listItems(asRecord(spec).limits))
    .filter(({ type }) => type === 'Container');
  return sortAmounts(limits.map((limit) => parseQuantity(asRecord(limit[bound])[resource]))).at(
    bound === 'max' ? 0 : -1,
  );
}

/** An amount and where it comes from. */
export interface Estimate {
  amount: Quantity;
  source: FixSource;
  /** Completes "Based on". */
  basis: string;
}

/** Lists values for a request or limit, most trustworthy first. */
export function listEstimates(
  context: WorkloadContext,
  container: string,
  field: ResourceField,
  quantile = 0.5,
): Estimate[] {
  const { lastGood } = context;
  const usage = getPeakUsage(context, container, field.resource);
  const estimates: (Omit<Estimate, 'amount'> & { amount: Quantity | undefined })[] = [
    {
      amount: getAmount(lastGood && findContainer(lastGood.template, container), field),
      source: 'history',
      basis: 'the last healthy revision',
    },
    {
      amount: multiplyQuantity(usage, field.side === 'limits' ? 3 : 1.25),
      source: 'calculation',
      basis: 'the observed usage, with headroom',
    },
    {
      amount: getTypicalAmount(context, field, quantile),
      source: 'estimate',
      basis: 'the other ready pods in the namespace, because no usage was observed',
    },
  ];
  return estimates.flatMap(({ amount, ...origin }) => (amount ? [{ amount, ...origin }] : []));
}

const leastReliableFirst: readonly FixSource[] = ['estimate', 'calculation', 'linked'];

/** Builds one fix for all containers from the fields that `choose` returns a value for. */
export function resizeContainers(
  { template }: WorkloadContext,
  choose: (container: Container, field: ResourceField) => Estimate | undefined,
): FixValues | undefined {
  const used = new Map<string, FixSource>();
  const [first, ...others] = listAllContainers(template).flatMap((container) => {
    const values: Record<string, string> = {};
    for (const field of resourceFields) {
      const estimate = choose(container, field);
      if (estimate === undefined) continue;
      used.set(estimate.basis, estimate.source);
      values[field.param] = formatExactAmount(field.resource, estimate.amount);
    }
    return Object.keys(values).length === 0 ? [] : [{ container: container.name, ...values }];
  });
  return (
    first && {
      params: { ...first, ...(others.length > 0 && { others }) },
      source: leastReliableFirst.find((source) => [...used.values()].includes(source)) ?? 'history',
      reason: `Based on ${[...used.keys()].join(' and ')}.`,
    }
  );
}

/** Keeps a configured value such as `100Mi` or `500M` exact, because rounding could cross a bound. */
function formatExactAmount(resource: string, amount: Quantity): string {
  const bytes = amount / unitQuantity;
  const rounded = formatAmount(resource, amount);
  if (resource === 'cpu') return rounded;
  const spellings = [rounded, `${bytes / 2n ** 20n}Mi`, `${bytes / 10n ** 9n}G`, `${bytes / 10n ** 6n}M`];
  return spellings.find((text) => parseQuantity(text) === amount) ?? rounded;
}
