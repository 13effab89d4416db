import type { PlanInput } from '../../contracts/remediation/plan.ts';

/** Tells an approver what to enter for an input. */
export function describeInput({ description, type = 'string', suggestions = [], sources = {} }: PlanInput): string {
  const offered = suggestions.map((value) =>
    Object.hasOwn(sources, value) ? `${value} from ${sources[value]}` : value,
  );
  const format = { string: '', integer: ' (integer)', json: ' (JSON)' }[type];
  return `${description}${format}${offered.length > 0 ? ` (suggested, not checked: ${offered.join(', ')})` : ''}`;
}
