import type { LabelSelector, SelectorRequirement } from '../../../../contracts/kubernetes/core.ts';

/** An object's labels, which may be missing. */
export type Labels = Readonly<Record<string, string>> | null | undefined;

/**
 * Whether the labels satisfy a selector requirement. As in Kubernetes, `NotIn` matches a missing key and an unknown
 * operator matches nothing.
 */
export function matchesRequirement({ key, operator, values }: SelectorRequirement, labels: Labels): boolean {
  const value = labels?.[key];
  switch (operator) {
    case 'In':
      return value !== undefined && (values ?? []).includes(value);
    case 'NotIn':
      return value === undefined || !(values ?? []).includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
    case 'Lt': {
      const [actual, threshold] = [parseInteger(value), parseInteger(values?.[0])];
      if (actual === undefined || threshold === undefined) return false;
      return operator === 'Gt' ? actual > threshold : actual < threshold;
    }
    default:
      return false;
  }
}

const parseInteger = (text: string | undefined): bigint | undefined =>
  text !== undefined && /^[+-]?\d{1,19}$/.test(text) ? BigInt(text) : undefined;

/** Whether the labels match a selector. An empty selector matches everything; a missing one matches nothing. */
export function matchesLabelSelector(selector: LabelSelector | null | undefined, labels: Labels): boolean {
  if (selector === undefined || selector === null) return false;
  return (
    Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels?.[key] === value) &&
    (selector.matchExpressions ?? []).every((requirement) => matchesRequirement(requirement, labels))
  );
}
