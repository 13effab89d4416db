import * as z from 'zod';
import type { Container, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity } from '../../../shared/kubernetes/quantity.ts';
import { findContainer } from '../../evidence/cluster/configuration/environment.ts';
import type { ActionRefusal } from '../action.ts';
import { PositiveQuantity } from '../objects/define.ts';
import { formatAmount } from '../quantities.ts';
import { defineContainerAction, nameContainer, ObjectName } from './template-action.ts';

/** The field of `resources` that each parameter sets. */
export const resourceFields = [
  { param: 'memoryLimit', side: 'limits', resource: 'memory' },
  { param: 'memoryRequest', side: 'requests', resource: 'memory' },
  { param: 'cpuLimit', side: 'limits', resource: 'cpu' },
  { param: 'cpuRequest', side: 'requests', resource: 'cpu' },
  { param: 'storageLimit', side: 'limits', resource: 'ephemeral-storage' },
  { param: 'storageRequest', side: 'requests', resource: 'ephemeral-storage' },
] as const;
/** A request or limit of one resource. */
export type ResourceField = (typeof resourceFields)[number];

const ContainerResources = z.strictObject({
  container: ObjectName,
  memoryLimit: PositiveQuantity.optional(),
  memoryRequest: PositiveQuantity.optional(),
  cpuLimit: PositiveQuantity.optional(),
  cpuRequest: PositiveQuantity.optional(),
  storageLimit: PositiveQuantity.optional(),
  storageRequest: PositiveQuantity.optional(),
});
type ContainerResources = z.infer<typeof ContainerResources>;

/** Sets the requests and limits of a container, and of the `others` that need a change in the same rollout. */
export const setResources = defineContainerAction({
  id: 'workload.set-resources',
  params: ContainerResources.extend({ others: z.array(ContainerResources).max(20).optional() }),
  edit({ others = [], ...params }, { target, template, workload, container }) {
    for (const values of [params, ...others]) {
      const refusal = applyResources(template, values);
      if (refusal !== undefined) return refusal;
    }
    const original = findContainer(workload.template, container.name);
    const first = resourceFields.find((field) => getAmount(original, field) !== getAmount(container, field));
    if (first === undefined) return { refused: `${container.name} already has these resources: diagnose again` };
    if (others.length > 0)
      return { title: `Set the requests and limits of ${others.length + 1} containers of ${target.name}` };
    const before = getAmount(original, first);
    const direction = (getAmount(container, first) ?? 0n) > (before ?? 0n) ? 'Raise' : 'Lower';
    const value = container.resources?.[first.side]?.[first.resource];
    return {
      title: `${before === undefined ? 'Set' : direction} the ${describeField(first)} of ${nameContainer(container, template, target)} to ${value}`,
    };
  },
});

/** Returns a container's request or limit, if it is set. */
export const getAmount = (
  container: Container | undefined,
  { side, resource }: Omit<ResourceField, 'param'>,
): Quantity | undefined => parseQuantity(container?.resources?.[side]?.[resource]);

/** Names a field in a sentence, such as `memory limit`. */
export const describeField = ({ side, resource }: ResourceField): string =>
  `${resource === 'cpu' ? 'CPU' : resource} ${side.slice(0, -1)}`;

/** Writes the values into the template. Refuses a request above its limit. */
export function applyResources(template: PodTemplate, values: ContainerResources): ActionRefusal | undefined {
  const container = findContainer(template, values.container);
  if (container === undefined) return { refused: `there is no container ${values.container}: diagnose again` };
  const getPair = (resource: ResourceField['resource']) => ({
    request: getAmount(container, { side: 'requests', resource }),
    limit: getAmount(container, { side: 'limits', resource }),
  });
  const memory = getPair('memory');
  // An equal request and limit is deliberate: it determines the QoS class, and some namespaces require it.
  const wanted =
    memory.limit !== undefined && memory.limit === memory.request
      ? { memoryRequest: values.memoryLimit, ...values }
      : values;
  for (const field of resourceFields) {
    const value = wanted[field.param];
    if (value === undefined || parseQuantity(value) === getAmount(container, field)) continue;
    container.resources ??= {};
    container.resources[field.side] = {
      ...container.resources[field.side],
      [field.resource]: toCanonical(field.resource, value),
    };
  }
  for (const { resource } of resourceFields) {
    const { request, limit } = getPair(resource);
    if (request !== undefined && limit !== undefined && request > limit)
      return {
        refused: `${container.name} requests ${container.resources?.requests?.[resource]} of ${resource}, more than the limit`,
      };
  }
  return undefined;
}

/** The API server stores `0.5` as `500m` and `1024Mi` as `1Gi`, but keeps decimal suffixes for memory. */
function toCanonical(resource: string, value: string): string {
  const formatted = formatAmount(resource, parseQuantity(value) ?? 0n);
  const isRewritten = resource === 'cpu' || value.endsWith('i');
  return isRewritten && parseQuantity(formatted) === parseQuantity(value) ? formatted : value;
}
