import * as z from 'zod';
import { ChangeView } from '../changes/report.ts';
import { nameSchema } from '../common/schema-names.ts';
import { SignalType } from './signals.ts';

/** Where a model's claim comes from: the digest of an observation, and the words that it quoted from it. */
export const Quotation = z.strictObject({ observation: z.string(), quote: z.string() });
export type Quotation = z.infer<typeof Quotation>;

/** The evidence source that a log was read from instead of the kubelet, and the same search in its UI. */
export const LogStore = z.strictObject({
  source: z.string(),
  link: z.string().optional(),
  /** Says which lines may be missing. */
  truncated: z.string().optional(),
});
export type LogStore = z.infer<typeof LogStore>;

const namespace = z.string().optional();
const identity = { kind: z.string(), namespace, name: z.string() };

/** What evidence was read from, or what a gap is about. The `cause` of an unhealthy object is a gap if it is unknown. */
export const EvidenceRef = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('object'), ...identity }),
  z.strictObject({ type: z.literal('cause'), ...identity }),
  z.strictObject({ type: z.literal('list'), kind: z.string(), namespace }),
  z.strictObject({
    type: z.literal('log'),
    ...identity,
    container: z.string().optional(),
    previous: z.boolean().optional(),
  }),
  z.strictObject({
    type: z.literal('signals'),
    of: SignalType,
    namespace,
    name: z.string().optional(),
    /** The metric whose change the evidence states. */
    metric: z.string().optional(),
  }),
  z.strictObject({ type: z.literal('custom-resources'), namespace }),
  /** Without a path, it stands for all files of a snapshot. */
  z.strictObject({ type: z.literal('file'), path: z.string().optional() }),
]);
export type EvidenceRef = z.infer<typeof EvidenceRef>;
nameSchema({ EvidenceRef }, 'What evidence was read from, or what a gap is about.');

/** An observation. `from` tells people where it was read, and `ref` tells code. */
export const CitedLine = z.strictObject({
  from: z.string(),
  ref: EvidenceRef.optional(),
  /**
   * A recent change is a `suspect` if it is blamed, a `weak-suspect` if too little links it to the failure, and an
   * `other-change` if nothing does. `context` says nothing about the cause. Absent for other evidence.
   */
  role: z.enum(['suspect', 'weak-suspect', 'other-change', 'context']).optional(),
  /** For a log or a model's citation, only the quoted text. */
  message: z.string(),
  /** What Mendgate or the model says about it, such as how often it was logged. */
  note: z.string().optional(),
  /** The change that `message` describes. */
  change: ChangeView.optional(),
});
export type CitedLine = z.infer<typeof CitedLine>;

/** A numbered piece of evidence. */
export const EvidenceLine = z.strictObject({ id: z.string(), ...CitedLine.shape, quotation: Quotation.optional() });
export type EvidenceLine = z.infer<typeof EvidenceLine>;
nameSchema({ EvidenceLine }, 'An observation and its source.');

/** Why something was not read. `reason` says it for people, and `cause` for code. */
export const ReadFailure = z.strictObject({
  /** Absent for any other cause, and in what earlier versions stored. `uncollected` is what a snapshot lacks. */
  cause: z
    .enum(['not_requested', 'uncollected', 'not_served', 'forbidden', 'unauthorized', 'unavailable', 'source_failed'])
    .optional(),
  reason: z.string(),
  /** The error of a server that is unavailable, or the symptoms of an object with no known cause. */
  detail: z.string().optional(),
});
export type ReadFailure = z.infer<typeof ReadFailure>;

/** Whether the data was never asked for, or a snapshot or simulation does not have it. */
export const isUncollected = ({ cause }: ReadFailure): boolean => cause === 'not_requested' || cause === 'uncollected';

/** Whether a read was tried and failed, as opposed to data that was not collected or that the cluster does not have. */
export const isFailedRead = (failure: ReadFailure): boolean =>
  !isUncollected(failure) && failure.cause !== 'not_served';

/** Returns only the failure of a result. A text alone is a failure without a cause. */
export function toReadFailure(failure: ReadFailure | string): ReadFailure {
  if (typeof failure === 'string') return { reason: failure };
  const { cause, reason, detail } = failure;
  return { ...(cause && { cause }), reason, ...(detail && { detail }) };
}

/** Returns the first gap that the failure of an evidence source left. */
export const findSourceFailure = (gaps: readonly (ReadFailure | string)[] = []): ReadFailure | undefined =>
  gaps.map(toReadFailure).find(({ cause }) => cause === 'source_failed');

/** What could not be read, and why. `source` names it for people, and `ref` for code. */
export const FailedRead = z.strictObject({ source: z.string(), ref: EvidenceRef.optional(), ...ReadFailure.shape });
export type FailedRead = z.infer<typeof FailedRead>;
