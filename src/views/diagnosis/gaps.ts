// The reason of a gap is a string in stored records, snapshots and the API. Only this file knows its fixed prefixes.
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { formatObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';

const reasonPrefixes = [
  ['uncollected', /^not (?:in the snapshot|simulated|collected)/],
  ['not_served', /^not served/],
  ['forbidden', /^forbidden/],
  ['unauthorized', /^unauthorized/],
  ['unavailable', /^unavailable: /],
  ['source_failed', /^source \S+ failed: /],
] as const;

/** Returns why evidence is missing, from the fixed prefix of a gap's reason, and the text after that prefix. */
export function parseGapReason(reason: string): { is: (typeof reasonPrefixes)[number][0] | 'other'; detail: string } {
  const [is, prefix] = reasonPrefixes.find(([, pattern]) => pattern.test(reason)) ?? ['other', ''];
  return { is, detail: reason.replace(prefix, '') };
}

/** Builds the reason for evidence that a source did not return. `detail` says what failed and what to do. */
export const formatSourceFailure = (source: string, detail: string): string => `source ${source} failed: ${detail}`;

/** Whether a reason is the failure of an evidence source. */
export const isSourceFailure = (reason: string): boolean => parseGapReason(reason).is === 'source_failed';

/** Whether a read was tried and failed, as opposed to data that was not collected or that the cluster does not have. */
export const isFailedRead = (reason: string): boolean =>
  !['uncollected', 'not_served'].includes(parseGapReason(reason).is);

/** Formats a gap as one line that names its source once. */
export const describeGap = ({ source, reason }: EvidenceGap): string =>
  reason.startsWith(source) ? reason : `${source}: ${reason}`;

const unexplainedPrefix = 'unhealthy, cause unknown: ';

/** The gap for an unhealthy object that has no known cause. */
type UnexplainedGap = EvidenceGap & { ref: { type: 'cause' } };

/** Builds the gap for an unhealthy object that has no known cause. */
export const buildUnexplainedGap = ({ kind, namespace, name }: Target, symptoms: string): EvidenceGap => ({
  source: `cause of ${formatObjectRef({ kind, namespace, name })}`,
  ref: { type: 'cause', kind, ...(namespace !== undefined && { namespace }), name },
  reason: unexplainedPrefix + symptoms,
});

/** Whether a gap is an unhealthy object with no known cause, as opposed to data that could not be read. */
export const isUnexplained = (gap: EvidenceGap): gap is UnexplainedGap => gap.ref?.type === 'cause';

/** Reverses `buildUnexplainedGap`. */
export function parseUnexplainedGap({ ref, reason }: UnexplainedGap): { object: Target; symptoms: string } {
  const { type: _, ...object } = ref;
  return { object, symptoms: reason.replace(unexplainedPrefix, '') };
}
