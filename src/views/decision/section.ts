import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { PolicyRecord } from '../../contracts/remediation/policy.ts';
import { formatUtcMinute } from '../common/time.ts';
import type { StepContext } from './steps.ts';

/**
 * A plan with what is known about it. `ApprovalDetails` has every field, and a `Proposal` has some. Only a request has
 * a `kind`: the `confirmation` of a proposal may have been answered long ago.
 */
export type PlanContext = Pick<ApprovalDetails, 'plan'> &
  Pick<StepContext, 'status' | 'operations' | 'isOffline'> & {
    [Key in Exclude<keyof ApprovalDetails, 'plan' | 'status' | 'policy'>]?: ApprovalDetails[Key] | undefined;
  } & {
    policy?: PolicyRecord | null | undefined;
    /** Set if the screen has less room for the diff than a message has. */
    maxDiffLines?: number | undefined;
  };

/** Who reads a view. An email can be forwarded, and the members of a channel need not be users. */
export type Readers = 'users' | 'mailbox' | 'channel';

/** A labeled statement that is clear by itself. Its label and lines are untrusted text. */
export interface Entry {
  label: string;
  lines: string[];
  /** Set on a notice, and absent on a plain fact. */
  level?: 'error' | 'warning' | 'info';
  /** Set on what a teammate said. */
  remark?: { at: Instant };
  /** Set if a decision does not depend on reading all of it, so that a short message may cut it. */
  isBackground?: true;
  /** Set on a warning or an error whose backticks mark a command. In any other, they are part of a value. */
  hasCode?: true;
  /** Set if the lines that start with `> ` are quoted from a log. */
  hasQuotes?: true;
}

/** A block of preformatted text that shows what a plan does. */
export interface Change {
  label: string;
  text: string;
  isDiff?: boolean;
  /** Set on a diff that has been shortened. `isCut` means that `text` lacks a part of the change, and not only context. */
  whole?: { text: string; isCut: boolean };
  /** Set on what a step has printed, which must not be taken for what is approved. */
  isOutput?: boolean;
}

type OptionalText = string | false | null | undefined;

/** Returns an entry with the texts that are not empty, or no entry if all are. */
export function toEntries(
  label: string,
  texts: OptionalText | readonly OptionalText[],
  options: Omit<Entry, 'label' | 'lines'> = {},
): Entry[] {
  const lines = [texts].flat().flatMap((text) => text || []);
  return lines.length > 0 ? [{ label, lines, ...options }] : [];
}

/** Formats the label of an entry with its time. */
export const formatLabel = ({ label, remark }: Entry): string =>
  remark ? `${label} (${formatUtcMinute(remark.at)})` : label;

/** Formats an entry as plain text, with its label on each line. The caller sanitizes the lines. */
export const formatEntry = (entry: Entry): string[] =>
  entry.lines.length === 0 ? [formatLabel(entry)] : entry.lines.map((line) => `${formatLabel(entry)}: ${line}`);
