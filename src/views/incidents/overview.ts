import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { IncidentOverview } from '../../contracts/incidents/overview.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import { truncateText } from '../../text/text.ts';
import { getStatusName, incidentLabels } from './lifecycle.ts';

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
