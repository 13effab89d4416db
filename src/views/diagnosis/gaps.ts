// Words the gaps in the evidence.
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { formatObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';

/** Formats a gap as one line. */
export const describeGap = ({ source, reason }: EvidenceGap): string => `${source}: ${reason}`;

/** The gap for an unhealthy object that has no known cause. */
type UnexplainedGap = EvidenceGap & { ref: { type: 'cause' } };

/** Builds the gap for an unhealthy object that has no known cause. */
export const buildUnexplainedGap = ({ kind, namespace, name }: Target, symptoms: string): EvidenceGap => ({
  source: `cause of ${formatObjectRef({ kind, namespace, name })}`,
  ref: { type: 'cause', kind, ...(namespace !== undefined && { namespace }), name },
  reason: `unhealthy, cause unknown: ${symptoms}`,
  ...(symptoms && { detail: symptoms }),
});

/** Whether a gap is an unhealthy object with no known cause, as opposed to data that could not be read. */
export const isUnexplained = (gap: EvidenceGap): gap is UnexplainedGap => gap.ref?.type === 'cause';

/** Returns the object and symptoms of a gap. One without `detail` has only its recorded text. */
export function getUnexplained({ ref, reason, detail }: UnexplainedGap): { object: Target; symptoms: string } {
  const { type: _, ...object } = ref;
  return { object, symptoms: detail ?? reason };
}
