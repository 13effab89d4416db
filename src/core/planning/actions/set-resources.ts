import * as z from 'zod';
import type { Container } from '../../../contracts/kubernetes/core.ts';
import { ceilDiv, parseQuantity, type Quantity, unitQuantity } from '../../../contracts/kubernetes/quantity.ts';
import type { FieldChange } from '../../../contracts/remediation/plan.ts';
import { hasUnusableMemoryLimit } from '../../diagnosis/model/pods/resources.ts';
import { type Action, formatKubectl, parseCauseFacts } from './action.ts';
import { formatPointer } from './json.ts';
import { findPatchableWorkload, findTemplateContainer } from './workload.ts';

/** Multiplies a positive quantity by a factor with six decimal places of precision, rounding up. */
export const multiplyQuantity = (quantity: Quantity, factor: number): Quantity =>
  ceilDiv(quantity * BigInt(Math.round(factor * 1_000_000)), 1_000_000n);

/**
 * Formats memory in the API server's canonical form (`1Gi`, not `1024Mi`), so that the stored value equals the patched
 * one. Rounds to 1Mi below 64Mi, to 8Mi below 1Gi and to 64Mi above that.
 */
export function formatMemoryLimit(quantity: Quantity, round: 'up' | 'down'): string {
  const mebi = 2n ** 20n * unitQuantity;
  const step = (quantity < 64n * mebi ? 1n : quantity < 1024n * mebi ? 8n : 64n) * mebi;
  const steps = round === 'up' ? ceilDiv(quantity, step) : quantity / step;
  const size = (steps * step) / mebi;
  const units = ['Mi', 'Gi', 'Ti', 'Pi'];
  let unitIndex = 0;
  let amount = size;
  while (unitIndex < units.length - 1 && amount > 0n && amount % 1024n === 0n) {
    amount /= 1024n;
    unitIndex += 1;
  }
  return amount === 0n ? '0' : `${amount}${units[unitIndex]}`;
}

const Params = z.strictObject({ container: z.string().min(1), memoryLimit: z.string().min(1) });
type Params = z.infer<typeof Params>;

/** Raises a container's memory limit to its last working value, or by the configured factor, up to the guardrail. */
export const setResources: Action<Params> = {
  id: 'workload.set-resources',
  title: 'Raise the memory limit of a container',
  risk: 'medium',
  writes: ['Deployment'],
  causes: ['pod.memory-limit-exceeded'],
  params: Params,

  propose(analysis, guardrails) {
    const parsed = parseCauseFacts(analysis, 'pod.memory-limit-exceeded');
    if ('refused' in parsed) return parsed;
    const limit = parseQuantity(parsed.facts.memoryLimit);
    const maxLimit = parseQuantity(guardrails.maxMemoryLimit);
    if (limit === undefined || limit <= 0n)
      return { refused: `memory limit ${parsed.facts.memoryLimit} is not a valid quantity` };
    if (maxLimit === undefined)
      return { refused: `guardrail maxMemoryLimit ${guardrails.maxMemoryLimit} is not a valid quantity` };
    const before = parseQuantity(parsed.facts.lastGoodLimit) ?? 0n;
    // A limit this small is a unit typo, so multiplying it would not help.
    if (before === 0n && hasUnusableMemoryLimit({ resources: { limits: { memory: parsed.facts.memoryLimit } } }))
      return {
        refused: `memory limit ${parsed.facts.memoryLimit} is too low for any process: check the unit`,
      };
    const scaled = parseQuantity(formatMemoryLimit(multiplyQuantity(limit, guardrails.memoryFactor), 'up')) ?? limit;
    // Prefer a limit that is known to have worked, in its original notation.
    const hasWorkingLimit = before > limit;
    const raised = hasWorkingLimit ? before : scaled;
    const text = hasWorkingLimit ? (parsed.facts.lastGoodLimit ?? '') : formatMemoryLimit(raised, 'up');
    const memoryLimit = raised > maxLimit ? formatMemoryLimit(maxLimit, 'down') : text;
    if ((parseQuantity(memoryLimit) ?? 0n) <= limit)
      return {
        refused: `memory limit ${parsed.facts.memoryLimit} cannot be raised: the guardrail allows ${guardrails.maxMemoryLimit} at most`,
      };
    return { params: { container: parsed.facts.container, memoryLimit } };
  },

  computeChanges(params, target, objects) {
    const found = findPatchableWorkload(target, objects);
    if ('refused' in found) return found;
    const match = findTemplateContainer(found.workload, params.container);
    if ('refused' in match) return match;
    const before = match.container.resources?.limits?.memory;
    const newLimit = parseQuantity(params.memoryLimit);
    if (newLimit === undefined || newLimit <= 0n)
      return { refused: `${params.memoryLimit} is not a valid memory quantity` };
    if (before !== undefined && parseQuantity(before) === newLimit)
      return { refused: `${params.container} already has the memory limit ${before}: diagnose again` };
    const request = match.container.resources?.requests?.memory;
    const raisesRequest = isRequestEqualToLimit(match.container);
    if (!raisesRequest && request !== undefined && (parseQuantity(request) ?? newLimit + 1n) > newLimit)
      return {
        refused: `${params.container} requests ${request} of memory, more than a limit of ${params.memoryLimit}`,
      };
    const change: FieldChange = {
      path: formatPointer([...match.keys, 'resources', 'limits', 'memory']),
      after: params.memoryLimit,
    };
    if (before === undefined) return { computeChanges: [change] };
    const changes = [{ ...change, before }];
    if (raisesRequest && request !== undefined) {
      const path = formatPointer([...match.keys, 'resources', 'requests', 'memory']);
      changes.push({ path, before: request, after: params.memoryLimit });
    }
    return { computeChanges: changes };
  },

  describe(params, target, workload) {
    const match = findTemplateContainer(workload, params.container);
    const raisesRequest = !('refused' in match) && isRequestEqualToLimit(match.container);
    return {
      title: `Raise the memory limit of ${target.name}/${params.container} to ${params.memoryLimit}`,
      solution: raisesRequest
        ? `Set the memory limit and request of container ${params.container} to ${params.memoryLimit}, keeping them equal. Nodes need that much allocatable memory for each pod.`
        : `Set the memory limit of container ${params.container} to ${params.memoryLimit}. Requests are unchanged; if none is set, the scheduler uses the limit.`,
      preview: formatKubectl(
        target,
        'set',
        'resources',
        `${target.kind.toLowerCase()}/${target.name}`,
        '-c',
        params.container,
        `--limits=memory=${params.memoryLimit}`,
        ...(raisesRequest ? [`--requests=memory=${params.memoryLimit}`] : []),
      ),
    };
  },
};

/** An equal request and limit is deliberate: it determines the QoS class, and some namespaces require it. */
function isRequestEqualToLimit({ resources }: Container): boolean {
  const limit = parseQuantity(resources?.limits?.memory);
  return limit !== undefined && parseQuantity(resources?.requests?.memory) === limit;
}
