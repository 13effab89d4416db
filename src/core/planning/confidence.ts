import type { ValueSource } from '../../contracts/remediation/value-source.ts';
import { memoryLimitExceeded } from '../diagnosis/causes/container/memory-limit-exceeded.ts';

/** The probability that a fix with values from a source works, if the diagnosis is right. */
export const sourceReliability: Readonly<Record<ValueSource, number>> = {
  history: 0.95,
  earlier: 0.95,
  state: 0.9,
  typo: 0.9,
  linked: 0.85,
  calculation: 0.85,
  human: 0.85,
  runbook: 0.85,
  default: 0.75,
  estimate: 0.75,
  alert: 0.75,
  llm: 0.75,
  'llm-target': 0.75,
  submitter: 0.65,
};

/** An OOM kill shows which limit is too low, so a multiple of that limit is as reliable as a calculated value. */
const getReliability = (source: ValueSource, cause: string | undefined): number =>
  sourceReliability[source === 'estimate' && cause === memoryLimitExceeded.id ? 'calculation' : source];

/** The cause that a mitigation leaves in place may bring the fault back. */
const mitigationFactor = 0.7;
/** Another visible fault may be a consequence of this one, or may not matter. Most are neither. */
const otherFaultFactor = 0.4;

/**
 * Estimates the probability that a plan restores its resource, before any learned record: that the diagnosis is right,
 * times that this action works with its least reliable value. Rounded down to a percent.
 */
export function estimateConfidence(plan: {
  diagnosis: number;
  /** The cause whose own fix this is, if it is one. */
  cause?: string | undefined;
  isMitigation: boolean;
  sources: readonly ValueSource[];
  hasOtherFaults: boolean;
}): number {
  const confidence =
    plan.diagnosis *
    Math.min(...plan.sources.map((source) => getReliability(source, plan.cause))) *
    (plan.isMitigation ? mitigationFactor : 1) *
    (plan.hasOtherFaults ? otherFaultFactor : 1);
  return Math.floor(confidence * 100 + 1e-6) / 100;
}
