import type { Alert } from '../../../contracts/alerts/alert.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { Exhibit, IncidentOverview } from '../../../contracts/incidents/overview.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import { getPullRequestUrl } from '../../../contracts/remediation/step.ts';
import { addPeriod, toSentence } from '../../../text/text.ts';
import { formatLocation } from '../../../views/aws/resources.ts';
import { formatResource, nameResource } from '../../../views/common/resource.ts';
import { getUnexplained, isUnexplained } from '../../../views/diagnosis/gaps.ts';
import { findMatchingPage } from '../../../views/incidents/matching-page.ts';
import { formatFindingTitle, formatIncidentTitle, hasWholeTitle } from '../../../views/incidents/overview.ts';
import { describeReasons } from '../../../views/incidents/status-reason.ts';
import { describeAttempts, describeCarriedRejections } from './attempts.ts';
import { excerpt, getCauseContext, isExplainedByTitle, listsChangesOnly } from './cause.ts';
import { hasOwnReason, listCurrentPlans, type OverviewFacts } from './facts.ts';
import { describeFindings, findSubject } from './handover.ts';
import { explainIdleResource } from './no-action.ts';
import { describeNow } from './now.ts';
import { describeObservations, type SeenText } from './observations.ts';
import { explainFinding, formatSubject } from './problem.ts';
import { describeCaution, describeProgress } from './progress.ts';

const maxAlertTitles = 3;
const maxOthers = 3;

/** Summarizes an incident. */
export function buildOverview(facts: OverviewFacts): IncidentOverview {
  const { incident, proposals, reasoning, draft } = facts;
  const { state, label, awaitsUserSteps, text, commands = [] } = describeProgress(facts);
  const isEscalated = incident.status === 'escalated' && !incident.needsNoAction;
  const isOver = isEscalated || incident.status === 'closed';
  const { headline, seen, decisive, ...explained } = explainIncident(facts);
  const cause = incident.erasedAt ? explainWith('The diagnosis was erased.') : explained.cause;
  // Instructions belong to the next step, and not also to what was done.
  const refusals = incident.reasons.flatMap((reason) =>
    reason.type === 'plans_refused' ? reason.refusals.map(({ refusal }) => refusal) : [],
  );
  const isNextStep = incident.diagnosis?.findings[0]?.actions.some(
    ({ refusal }) => refusal && refusals.includes(refusal) && text.toLowerCase().includes(refusal.toLowerCase()),
  );
  const ending = isOver && hasOwnReason(facts) && !isNextStep ? toSentence(describeReasons(incident)) : undefined;
  // Without a cause, the reason for an escalation says why none is known.
  const isEndingCause = isEscalated && cause === undefined;
  const unknown = isOver || isHealthyAgain(incident.status) ? 'No cause was found.' : 'The cause is not known yet.';
  const alertText = describeAlerts(facts);
  const likelyCause = incident.correction?.likelyCause;
  return {
    state,
    label,
    awaitsUserSteps,
    title: formatIncidentTitle(incident),
    what: [alertText, describeLabels(facts), incident.located?.assumption].filter(Boolean).join(' '),
    where: describeLocation(incident),
    now: describeNow(facts, alertText),
    caution: describeCaution(facts),
    ...(cause ?? (isEndingCause ? describeUnknownCause(facts, headline, ending ?? unknown) : explainWith(unknown))),
    explainedProposals: listExplainedProposals(facts),
    ...(likelyCause && { correction: addPeriod(`A user corrected the likely cause: ${likelyCause}`) }),
    // A plan states its own confidence, and once one has failed, that of the diagnosis is out of date.
    confidence: proposals.length === 0 ? incident.diagnosis?.findings[0]?.confidence : undefined,
    seen,
    ...(decisive?.length && { decisive }),
    done: [
      ...describeCarriedRejections(facts),
      ...describeAttempts(facts),
      ...(ending === undefined || isEndingCause ? [] : [ending]),
    ],
    next: { text, commands },
    ...(isEscalated ? describeFindings(facts) : { changes: [], ruledOut: [], notChecked: [] }),
    notes: facts.notes,
    page: findMatchingPage(incident, reasoning)?.document,
    draft: isEscalated ? draft?.runbook?.name : undefined,
    links: listLinks(facts),
  };
}

const explainWith = (why: string, evidence: Exhibit[] = []) => ({ why, evidence, also: [] });

function describeLocation(incident: Incident): string | undefined {
  const subject = findSubject(incident);
  const resource = subject && formatSubject(subject);
  return [resource, !incident.isOutsideCluster && formatLocation(incident)].filter(Boolean).join(' in ') || undefined;
}

interface Explanation extends Pick<SeenText, 'headline' | 'seen' | 'decisive'> {
  /** Absent without a finding or plan. */
  cause: Pick<IncidentOverview, 'why' | 'isWhyInTitle' | 'isFromLlm' | 'evidence' | 'also'> | undefined;
}

/** Says why an incident happens, and what else was seen. */
function explainIncident(facts: OverviewFacts): Explanation {
  const { incident } = facts;
  const { diagnosis, status } = incident;
  const [finding, ...others] = diagnosis?.findings ?? [];
  const observations = listCurrentObservations(facts);
  if (finding) {
    const { seen, decisive, headline, ...cause } = explainFinding(finding, observations, getCauseContext(facts));
    const isWhyInTitle = (!headline && isExplainedByTitle(finding) && hasWholeTitle(finding)) || undefined;
    const also = others.filter((other) => !listsChangesOnly(other)).slice(0, maxOthers);
    return { cause: { ...cause, isWhyInTitle, also: also.map(formatFindingTitle) }, seen, decisive };
  }
  const plans = listCurrentPlans(facts);
  if (diagnosis?.idle && plans.length === 0)
    return { cause: { ...explainIdleResource(diagnosis.idle), also: [] }, seen: [] };
  const hasHeadline = status === 'escalated' && plans.length === 0;
  const screen = { shown: [], subject: findSubject(incident), hasHeadline };
  const seen = describeObservations({ findings: [], observations, starting: diagnosis?.starting }, screen);
  const [reason, ...otherReasons] = new Set(plans.map(({ proposal }) => proposal.plan.rootCause));
  const why = otherReasons.length > 0 ? 'The plans have different reasons, and each states its own.' : reason;
  return { ...seen, cause: why === undefined ? undefined : explainWith(toSentence(why)) };
}

function listExplainedProposals({ incident, findings = [], remediations }: OverviewFacts): string[] {
  const [first] = incident.diagnosis?.findings ?? [];
  if (first === undefined) return [];
  // The findings of a model can share one ID, so only their titles tell them apart.
  const hasTitle = (title: string) =>
    first.origin !== 'llm' || [first, ...(first.mergedFrom ?? [])].some(({ cause }) => cause.title === title);
  const records = findings.filter(
    ({ analysis: { cause, object } }) =>
      cause.id === first.cause.id && formatResource(object) === formatResource(first.object) && hasTitle(cause.title),
  );
  return remediations.flatMap(({ source, proposal }) =>
    source.type === 'finding' && records.some(({ id }) => id === source.finding) ? proposal : [],
  );
}

function listCurrentObservations({ incident: { diagnosis, status }, changes }: OverviewFacts): Observation[] {
  // Once a problem is over, what was seen would read as if it continued.
  if (hasEnded(status)) return [];
  const listsChanges = status === 'escalated' && changes !== undefined && changes.items.length > 0;
  return (diagnosis?.observations ?? []).filter(({ type }) => type !== 'change' || !listsChanges);
}

const maxLabels = 8;

/** If Mendgate cannot read what an alert is about, only the labels say which machine, disk or queue is meant. */
function describeLabels({ incident, alerts }: OverviewFacts): string | undefined {
  const alert = alerts[0]?.alert;
  const isUnread = incident.isOutsideCluster || incident.notExamined || findSubject(incident) === undefined;
  if (!isUnread || alert === undefined || alert.alarm) return undefined;
  const labels = Object.entries(alert.labels)
    .filter(([name, value]) => name !== 'severity' && value !== alert.title)
    .slice(0, maxLabels)
    .map(([name, value]) => `${name}=${value}`);
  return labels.length > 0 ? `Labels: ${excerpt(labels.join(', '))}.` : undefined;
}

function describeAlerts({ incident, alerts, reading }: OverviewFacts): string {
  if (incident.correction?.summary !== undefined) return incident.correction.summary;
  const firing = alerts.filter(({ resolvedAt }) => resolvedAt === undefined);
  const shown = (firing.length > 0 ? firing : alerts).map(({ alert }) => alert);
  if (shown.length === 0) return toSentence(incident.title);
  if (shown.every(({ source }) => source === 'manual')) return addPeriod(`Reported by a user: ${incident.title}`);
  const titles = [...new Set(shown.map(({ title }) => title))];
  const others = titles.length > maxAlertTitles ? ` and ${titles.length - maxAlertTitles} more` : '';
  const names = `${titles.length === 1 ? 'Alert' : 'Alerts'} ${titles.slice(0, maxAlertTitles).join(', ')}${others}`;
  // Some sources never report the end of an alert, so one that has not resolved need not be firing.
  const unresolved = firing.every(({ noData }) => noData) ? 'fired and then had no data' : 'fired';
  const status = firing.length > 0 ? unresolved : 'fired and resolved';
  const quotes = shown.map((alert) => ({
    alert,
    text: quoteAlert(alert, reading?.query !== undefined || reading?.chart !== undefined),
  }));
  const quote = quotes.find(({ text }) => text !== '');
  if (quote === undefined) return addPeriod(`${names} ${status}`);
  // Each alert has its own threshold, so the text must say whose it is.
  const speaker = titles.length > 1 ? `. From ${quote.alert.title}` : '';
  return addPeriod(`${names} ${status}${speaker}: ${quote.text}`);
}

/**
 * A summary is usually followed by a line with the measured value, which is the last line for a CloudWatch alarm.
 * It is left out if Mendgate has measured, because values of different times read as a contradiction.
 */
function quoteAlert(alert: Alert, hasMeasured: boolean): string {
  const lines = (alert.description ?? '').split('\n').filter((line) => line.trim() !== '');
  const summary = (alert.alarm ? lines.slice(0, -1) : lines).slice(0, 1);
  return excerpt((hasMeasured ? summary : lines.slice(0, 2)).map(addPeriod).join(' '));
}

/** Leads with the best observation. `ending` is a sentence that says why the incident was escalated. */
function describeUnknownCause({ incident }: OverviewFacts, headline: string | undefined, ending: string) {
  const gap = incident.diagnosis?.evidenceGaps.find(isUnexplained);
  if (
    gap === undefined ||
    !incident.reasons.some((reason) => reason.type === 'evidence_gap' && reason.kind === 'unexplained')
  )
    return explainWith(headline ? `${headline} ${ending}` : ending);
  const { object, symptoms } = getUnexplained(gap);
  // The only symptom of an AWS resource is its alert, which does not show that the resource is unhealthy.
  const hasSymptoms = !isAwsResource(object);
  const evidence: Exhibit[] = hasSymptoms ? [{ type: 'fact', caption: toSentence(excerpt(symptoms)), lines: [] }] : [];
  if (headline) return explainWith(`${headline} No cause was found.`, evidence);
  if (!hasSymptoms) return explainWith(`No cause was found for the alert on ${nameResource(object)}.`);
  return explainWith(`${nameResource(object)} is unhealthy, and no cause was found.`, evidence);
}

/** Uses the alerts that the incident is named after. Other alerts link to other problems. */
function listLinks({ incident, alerts, operations }: OverviewFacts): IncidentOverview['links'] {
  const all = alerts.map(({ alert }) => alert);
  const named = all.filter(({ title }) => title === incident.title);
  const find = (field: 'runbookUrl' | 'dashboardUrl' | 'link') =>
    (named.length > 0 ? named : all.slice(0, 1)).find((alert) => alert[field])?.[field];
  const pullRequests = new Set(operations.map(({ output }) => getPullRequestUrl(output)));
  return [
    ...[...pullRequests].map((url) => ({ label: 'Pull request', url })),
    { label: 'Runbook', url: find('runbookUrl') },
    { label: 'Dashboard', url: find('dashboardUrl') },
    { label: 'Alert source', url: find('link') },
  ].flatMap(({ label, url }) => (url !== undefined && /^https?:\/\/[^\s/]\S*$/i.test(url) ? { label, url } : []));
}
