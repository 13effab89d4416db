import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { truncateText } from '../common/text.ts';
import { Instant } from '../common/time.ts';
import type { Finding } from '../diagnosis/diagnosis.ts';
import { Citation } from '../knowledge/citation.ts';
import { isHealthyAgain } from '../remediation/remediation.ts';
import type { Incident } from './incident.ts';
import { getStatusName, incidentLabels } from './lifecycle.ts';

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
  'title' | 'where' | 'why' | 'isFromLlm' | 'evidence' | 'confidence' | 'seen' | 'next'
>;

/**
 * Shortens an incident ID for display. Its first ten characters are a time, which all incidents of one delivery share,
 * so six more are needed to tell hundreds of them apart.
 */
export const shortenIncidentId = (id: string): string => id.slice(0, 16);

/** Says in a sentence why an incident whose alerts have resolved stays open. */
export const describeObjection = (objection: string): string =>
  `The alerts have resolved, but the incident stays open because ${objection}.`;

/** Names a finding after its object and cause, unless the title of the cause has the name already. */
export const formatFindingTitle = ({ object, cause }: Pick<Finding, 'object' | 'cause'>): string =>
  cause.title
    .toLowerCase()
    .split(/[\s,:]+/)
    .includes(object.name.toLowerCase())
    ? cause.title
    : `${object.name}: ${cause.title}`;

const maxTitleLength = 80;

/** Leaves out the second clause of a long title, or else cuts it at the end of a word, if one is near. */
function shortenTitle(title: string): string {
  if (title.length <= maxTitleLength) return title;
  const end = title.lastIndexOf(', and ', maxTitleLength);
  if (end > maxTitleLength / 2) return title.slice(0, end);
  return truncateText(title, maxTitleLength).replace(/[\s,:]+\S{0,15}…$/, '…');
}

/** Names an incident after its workload and cause, as in `cart: OOMKilled: memory limit exceeded`, or else after its alert. */
export function formatIncidentTitle({
  title,
  workload,
  resource,
  diagnosis,
}: Pick<Incident, 'title' | 'workload' | 'resource' | 'diagnosis'>): string {
  const [finding] = diagnosis?.findings ?? [];
  const name = workload ?? resource?.name;
  const alertTitle = name === undefined || title.includes(name) ? title : `${name}: ${title}`;
  return shortenTitle(finding ? formatFindingTitle(finding).replace(/\.$/, '') : alertTitle);
}

/** Names an incident's status as lists and filters do, followed by its detail: `escalated: cause unknown`. */
export function formatStatus(incident: Incident, { label }: Pick<IncidentOverview, 'label'>): string {
  const status = incidentLabels[getStatusName(incident)].name;
  const detail = label.toLowerCase().replace('mendgate', 'Mendgate');
  return detail === status ? status : `${status}: ${detail}`;
}

/** Returns the heading of a notification about an event. It is that of the templates, unless that would mislead. */
export function getEventHeading(headings: Record<string, string>, event: string, overview: IncidentOverview) {
  const { state, label, awaitsUserSteps } = overview;
  if (awaitsUserSteps && event === 'reminder') return `${label} (reminder)`;
  if (awaitsUserSteps && event === 'approval_escalated') return `${label} (overdue)`;
  // A message can be late, and must not then ask for a human who is no longer needed.
  const isOver = state === 'closed' || isHealthyAgain(state);
  if (event === 'escalated' && (isOver || label === 'Not verified' || label === 'Test alert')) return label;
  return isHealthyAgain(event) && isHealthyAgain(state) && label !== 'Recovered' ? label : headings[event];
}

/** Lays out what follows the header if no plan is shown: what was done, what to do now, and what else is known. */
export function listProgressSections(overview: Pick<IncidentOverview, 'seen' | 'next'> & Partial<IncidentOverview>) {
  const { done = [], next, also = [], seen, changes = [], ruledOut = [], notChecked = [], draft } = overview;
  return Object.entries({
    Fix: done,
    Next: [next.text],
    Commands: next.commands,
    Also: also,
    Seen: seen,
    Changes: changes,
    'Ruled out': ruledOut,
    'Not checked': notChecked,
    Draft: draft === undefined ? [] : [`Runbook ${draft} is about this cause.`],
  }).flatMap(([label, lines]) => (lines.length > 0 ? { label, lines } : []));
}

/** Slack allows 75 characters on a button. */
const maxHostLength = 60;

/** Labels the links of an overview with their hosts, because the sender of an alert chooses where they lead. */
export const listExternalLinks = ({ links }: Pick<IncidentOverview, 'links'>): IncidentOverview['links'] =>
  links.flatMap(({ label, url }) => {
    const parsed = URL.parse(url);
    const isPlain = parsed !== null && !parsed.username && !parsed.password && parsed.host.length <= maxHostLength;
    return isPlain && parsed.href.length <= 2048 ? { label: `${label} (${parsed.host})`, url: parsed.href } : [];
  });

/** Replaces `mendgate` in one of an overview's commands with the invocation that reaches the same server. */
export const withCommandPrefix = (command: string, prefix: string): string =>
  command.replace(/^mendgate(?= )/, () => prefix);
