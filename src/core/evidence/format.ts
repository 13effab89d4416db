import type * as z from 'zod';
import type { Condition, KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { type Quantity, quantityToNumber } from '../../shared/kubernetes/quantity.ts';
import { shortenAround } from '../../text/excerpt.ts';

/** Formats bytes as a Kubernetes quantity: Gi if exact or from 10Gi, otherwise rounded to Mi or Ki. */
export function formatBytes(bytes: number): string {
  const gibibytes = bytes / 2 ** 30;
  if (gibibytes >= 10 || (gibibytes >= 1 && Number.isInteger(gibibytes))) return `${Number(gibibytes.toFixed(1))}Gi`;
  if (bytes >= 2 ** 20) return `${Math.round(bytes / 2 ** 20)}Mi`;
  return `${Math.round(bytes / 2 ** 10)}Ki`;
}

/** Formats CPU cores as millicores, for example `250m`. */
export const formatMillicores = (cores: number): string => `${Math.round(cores * 1000)}m`;

/** Formats a quantity in the resource's usual unit: cores or millicores, binary bytes, or a plain number. */
export function formatResourceQuantity(resource: string, quantity: Quantity): string {
  const amount = quantityToNumber(quantity);
  if (resource === 'cpu') return Number.isInteger(amount) ? `${amount}` : formatMillicores(amount);
  return /memory|storage|hugepages/.test(resource) ? formatBytes(amount) : `${amount}`;
}

/** Formats a status condition, for example `Ready=False KubeletNotReady since <time>: container runtime is down`. */
export function formatCondition(condition: z.infer<typeof Condition>): string {
  const { type, status, reason, message, lastTransitionTime } = condition;
  const reasonSuffix = reason === undefined || reason === '' ? '' : ` ${reason}`;
  const since = lastTransitionTime ? ` since ${lastTransitionTime}` : '';
  return `${type}=${status}${reasonSuffix}${since}${message ? `: ${shortenAround(message, 300)}` : ''}`;
}

/** Returns the `kind/namespace/name` key of a target, ignoring its container. */
export const toTargetKey = ({ kind, namespace, name }: Omit<Target, 'container'>): string =>
  `${kind}/${namespace ?? ''}/${name}`;
/** Returns the `kind/namespace/name` key of a Kubernetes object. */
export const toObjectKey = ({ kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>): string =>
  `${kind}/${metadata.namespace ?? ''}/${metadata.name}`;

/** Whether two targets are the same object, whatever their containers. */
export const isSameTarget = (a: Target, b: Target): boolean => toTargetKey(a) === toTargetKey(b);
