import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { IncidentOverview } from '../../contracts/incidents/overview.ts';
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

const maxTitleLength = 80;
/** Fewer words than this do not say what is wrong. */
const minTitleWords = 3;

/** Where a sentence is complete without what follows. A comma alone can be part of a list. */
const clauseEnd =
  /, (?=(?:and|but|so|which|whose|who|where)\b)|[.;:] | [(–—]|,? (?=(?:after|although|because|before|due to|since|so that|until|when|whereas|while) )/g;

/** Names a finding after its object and cause, unless the title of the cause has the name already. */
export const formatFindingTitle = ({ object, cause }: Pick<Finding, 'object' | 'cause'>): string =>
  cause.title
    .toLowerCase()
    .split(/[\s,:]+/)
    .includes(object.name.toLowerCase())
    ? cause.title
    : `${object.name}: ${cause.title}`;

/** Whether an incident that is named after a finding has room for all of its title. */
export const hasWholeTitle = (finding: Finding): boolean => formatFindingTitle(finding).length <= maxTitleLength;

/** Whether a text can stand alone: it is long enough, and closes its quotes and brackets. */
function isComplete(text: string): boolean {
  const count = (character: string) => text.split(character).length - 1;
  return text.split(' ').length > minTitleWords && count('"') % 2 === 0 && count('(') === count(')');
}

/** Returns a text, or as many of its first clauses as fit, or undefined if none does. */
function fitClauses(text: string): string | undefined {
  if (text.length <= maxTitleLength) return text;
  const starts = [...text.slice(0, 2 * maxTitleLength).matchAll(clauseEnd)].map(({ index }) => text.slice(0, index));
  return starts.findLast((start) => start.length <= maxTitleLength && isComplete(start));
}

/**
 * Names an incident after its workload and cause, as in `cart: OOMKilled: memory limit exceeded`. If no clause of that
 * fits, it leaves out the workload, and then takes the title of the alert. Only that is ever cut, at the end of a word.
 */
export function formatIncidentTitle({
  title,
  workload,
  resource,
  diagnosis,
}: Pick<Incident, 'title' | 'workload' | 'resource' | 'diagnosis'>): string {
  const [finding] = diagnosis?.findings ?? [];
  const name = workload ?? resource?.name;
  const causes = finding ? [formatFindingTitle(finding), finding.cause.title] : [];
  const alerts = name === undefined || title.includes(name) ? [title] : [`${name}: ${title}`, title];
  return (
    [...causes.map((text) => text.replace(/\.$/, '')), ...alerts].map(fitClauses).find(Boolean) ??
    truncateText(title, maxTitleLength).replace(/[\s,:]+\S{0,15}…$/, '…')
  );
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
