import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Citation } from '../knowledge/citation.ts';
import { Note } from '../notes/note.ts';

/** A piece of evidence for a cause. The lines of a `log` are quoted, and those of a `change` are a unified diff. */
export const Exhibit = z.strictObject({
  type: z.enum(['log', 'change', 'fact']),
  /** Says where the lines come from. For a `fact`, it can be all that there is to say. */
  caption: z.string(),
  lines: z.array(z.string()),
});
export type Exhibit = z.infer<typeof Exhibit>;

/**
 * What is broken and where, why, what was done, and what to do now. The console, the CLI and all notifications lay out
 * this one summary. It is derived from the incident's records, and never stored. All text is untrusted plain text.
 */
export const IncidentOverview = z.strictObject({
  /** `unexplained` is an escalated incident without a cause. A merged incident is `closed`. */
  state: z.enum([
    'investigating',
    'pending',
    'running',
    'verifying',
    'recovered',
    'looks_healthy',
    'escalated',
    'unexplained',
    'no_action',
    'closed',
  ]),
  /** A detail of the status, such as "Needs approval" or "Not verified". Show it with `formatStatus`. */
  label: z.string(),
  /** Set while the incident waits for a user to run steps. `label` then says which. */
  awaitsUserSteps: z.literal(true).optional(),
  title: z.string(),
  what: z.string(),
  /** The resource and its cluster or account. Absent if the alerts name neither. */
  where: z.string().optional(),
  /** What was last measured, and when. Absent if the target has been changed since, or is no longer read. */
  now: z.strictObject({ text: z.string(), at: Instant }).optional(),
  /** What to know before deciding on a plan, such as that the alerts have resolved. `next` says it too. */
  caution: z.string().optional(),
  /** The cause as one sentence, without field paths, JSON or IDs. Without a cause, it starts with the best observation. */
  why: z.string(),
  /** Set if `title` says all that `why` does. */
  isWhyInTitle: z.literal(true).optional(),
  /** The IDs of the proposals that are for the cause in `why`. Any other plan has a reason of its own. */
  explainedProposals: z.array(z.string()),
  /** A sentence with the likely cause that a user has entered. It is shown before `why`. */
  correction: z.string().optional(),
  /** Set if a model has found the cause. */
  isFromLlm: z.literal(true).optional(),
  /** What shows the cause: at most a few log lines, states and changes. */
  evidence: z.array(Exhibit),
  /** The titles of other findings, which can be second faults or other views of the first. */
  also: z.array(z.string()),
  /** The confidence in the cause. Absent without a diagnosis, and once there is a plan, which states its own. */
  confidence: z.number().min(0).max(1).optional(),
  /** The observations that add most to the cause, or that matter most without one. Empty once the incident is over. */
  seen: z.array(z.string()),
  /** The items of `seen` that a decision depends on, such as the application's own error. They are shown above a plan. */
  decisive: z.array(Exhibit).optional(),
  /** One entry for each attempt or decision, oldest first. */
  done: z.array(z.string()),
  /** No command changes the target without an approval. Their arguments are quoted for a POSIX shell. */
  next: z.strictObject({ text: z.string(), commands: z.array(z.string()) }),
  /** What changed before the incident. Like `ruledOut` and `notChecked`, it is filled only if a user has to take over. */
  changes: z.array(z.string()),
  /** What was checked and found in order. */
  ruledOut: z.array(z.string()),
  /** Evidence that could not be read. */
  notChecked: z.array(z.string()),
  /** The team's notes on what the incident is about and its plans change, if there are any. */
  notes: z.array(Note).optional(),
  /** The knowledge page that is about this alert. */
  page: Citation.shape.document.optional(),
  /** The name of the runbook that was drafted or found for an incident without a fix. */
  draft: z.string().optional(),
  /** The alert's runbook, dashboard and source, and pull requests. Only HTTP and HTTPS. */
  links: z.array(z.strictObject({ label: z.string(), url: z.string() })),
});
export type IncidentOverview = z.infer<typeof IncidentOverview>;
nameSchema({ IncidentOverview }, 'What is broken and where, why, what was done, and what to do now.');

/** The part of an overview that a finding gives without an incident. `diagnose` shows one for each problem. */
export type ProblemSummary = Pick<
  IncidentOverview,
  'title' | 'where' | 'why' | 'isFromLlm' | 'evidence' | 'confidence' | 'seen' | 'decisive' | 'next'
>;
