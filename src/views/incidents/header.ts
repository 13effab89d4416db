import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Header } from '../../contracts/incidents/header.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Exhibit, IncidentOverview } from '../../contracts/incidents/overview.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { isHealthyAgain, type Proposal } from '../../contracts/remediation/remediation.ts';
import { targetsCluster } from '../../contracts/remediation/step.ts';
import { listCommandQuotes } from '../../shared/remediation/command-quotes.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { toSentence } from '../../text/text.ts';
import { formatLocation } from '../aws/resources.ts';
import { formatAwsLocation } from '../common/resource.ts';
import { formatUtcMinute } from '../common/time.ts';
import { opinionLabel } from '../llm/opinion.ts';

type HeaderIncident = Pick<Incident, 'triage' | 'cluster' | 'namespace' | 'resource' | 'located' | 'isOutsideCluster'>;
type HeaderProposal = Pick<Proposal, 'id' | 'plan' | 'cluster'>;

const maxQuoteLength = 200;
/** More would push the buttons off the first screen of a phone. */
const maxObserved = 2;

/**
 * Builds the header of an incident.
 *
 * @param proposal - The plan that is shown below it. The header then has that plan's location and reason, because the
 * plans of one incident can have different ones. It has the incident's evidence whichever plan is shown.
 */
export function describeHeader(
  incident: HeaderIncident,
  overview: IncidentOverview,
  proposal?: HeaderProposal,
): Header {
  const { title, state, now = { text: overview.what }, caution, correction, explainedProposals } = overview;
  const plan = proposal?.plan;
  // Why is the one place that marks the model's part, so a model's plan for a cause from the rules has its own.
  const isExplained = plan && explainedProposals.includes(proposal.id) && (plan.origin !== 'llm' || overview.isFromLlm);
  const shared = describeWhy(overview, plan);
  const own = plan && !isExplained && describeWhy({ state, correction, ...explainPlan(plan) }, plan);
  return {
    title,
    severity: incident.triage?.severity,
    location: describeLocation(incident, proposal),
    // A plan takes the place of the next step, which has the caution otherwise.
    now: plan && caution ? { ...now, text: `${now.text} ${caution}` } : now,
    ...(own ? { why: own.why, evidence: omitRepeats([...own.evidence, ...shared.evidence]) } : shared),
  };
}

type Cause = Pick<IncidentOverview, 'why' | 'isFromLlm' | 'evidence'>;

/** Builds the Why of a header, which needs no incident. `plan` is the one that is shown below it. */
export function describeWhy(
  cause: Cause & Partial<Pick<IncidentOverview, 'state' | 'correction' | 'isWhyInTitle' | 'decisive'>>,
  plan?: Plan,
): Pick<Header, 'why' | 'evidence'> {
  const { state, correction, isWhyInTitle } = cause;
  // What was observed of a fault that is over would read as if it continued.
  const isOver = isHealthyAgain(state) || state === 'closed';
  const exhibits = cause.evidence.filter(({ type }) => !isOver || type === 'change');
  const isInTitle = isWhyInTitle && exhibits.length > 0 && !isOver && !cause.isFromLlm;
  const evidence = plan ? selectEvidence(exhibits, isOver ? [] : (cause.decisive ?? []), plan) : exhibits;
  const opinion = plan?.opinion?.verdict === 'recommended' && !cause.isFromLlm ? plan.opinion.reason : undefined;
  return {
    why: [
      ...(correction === undefined ? [] : [{ text: correction }]),
      ...(isInTitle ? [] : [{ text: cause.why, isFromLlm: cause.isFromLlm }]),
      ...(opinion === undefined ? [] : [{ text: toSentence(opinion), isFromLlm: true as const }]),
    ],
    evidence,
  };
}

/** Returns the cause that a plan states itself. */
export function explainPlan({ rootCause, origin, evidence }: Plan): Cause {
  // The pods of a workload tend to report the same.
  const distinct = [...new Map(evidence.map((line) => [line.message, line])).values()];
  return {
    why: toSentence(rootCause),
    ...(origin === 'llm' && { isFromLlm: true }),
    evidence: distinct
      .filter(({ message }) => message !== rootCause)
      .slice(0, 1)
      .map(({ from, message }) => ({
        type: 'log',
        caption: `From ${from}`,
        lines: [shortenAround(message, maxQuoteLength)],
      })),
  };
}

/** The diff of a blamed change adds the fault, so above a plan it would be taken for that plan's diff. */
function selectEvidence(evidence: readonly Exhibit[], decisive: readonly Exhibit[], { reverses }: Plan): Exhibit[] {
  const observed = evidence.filter(({ type }) => type !== 'change').slice(0, maxObserved);
  const change = reverses === undefined ? evidence.find(({ type }) => type === 'change') : undefined;
  return [...observed, ...decisive, ...(change ? [{ ...change, lines: [] }] : [])];
}

const getText = ({ caption, lines }: Exhibit): string => (lines.join(' ') || caption).replace(/\.$/, '');

/** Of two exhibits that say the same, keeps the one that says more. */
const omitRepeats = (exhibits: readonly Exhibit[]): Exhibit[] =>
  exhibits.filter((exhibit, index) => {
    const own = getText(exhibit);
    return !exhibits.map(getText).some((other, at) => (other === own ? at < index : other.includes(own)));
  });

/** Stands for a command in a text whose reader is not signed in. */
export const hiddenCommand = '[command in Mendgate]';

/** Removes a plan's commands from the evidence of its header. A model can take a command from a line of a log. */
export function hidePlanCommands(header: Header, { steps }: Plan): Header {
  const quotes = steps
    .flatMap((step) => (step.type === 'command' ? [step.command ?? [], step.undo ?? []].flat() : []))
    .flatMap(listCommandQuotes);
  const hide = (text: string) => quotes.reduce((rest, quote) => rest.replaceAll(quote, hiddenCommand), text);
  return {
    ...header,
    evidence: header.evidence.map((item) => ({ ...item, caption: hide(item.caption), lines: item.lines.map(hide) })),
  };
}

/** Returns the other findings and observations of an overview that its header does not have. */
export function omitShown({ also, seen }: IncidentOverview, header: Header): Pick<IncidentOverview, 'also' | 'seen'> {
  const why = header.why.map(({ text }) => text).join(' ');
  const quotes = header.evidence.map(getText);
  return {
    also: also.filter((line) => !why.includes(line)),
    seen: seen.filter((line) => !quotes.some((quote) => line.includes(quote))),
  };
}

function describeLocation(incident: HeaderIncident, proposal: HeaderProposal | undefined): string {
  const join = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join('/');
  if (proposal === undefined) return join(!incident.isOutsideCluster && formatLocation(incident), incident.namespace);
  const { target, steps } = proposal.plan;
  const account = formatAwsLocation(target);
  return join(account, (account === undefined || steps.some(targetsCluster)) && proposal.cluster, target.namespace);
}

const maxReadingAgeSeconds = 300;

/** Returns when Now was measured, if that is so long before `at` that a reader has to be told. */
export const findOldReadingTime = ({ now }: Pick<Header, 'now'>, at: Instant): Instant | undefined =>
  now.at !== undefined && addSeconds(now.at, maxReadingAgeSeconds) < at ? now.at : undefined;

/** Whether Now says more than the title. Without an alert or a measurement, as for a submitted plan, it does not. */
export const hasNow = ({ title, now }: Pick<Header, 'title' | 'now'>): boolean => now.text !== toSentence(title);

/** Formats Now for a reader at the time `at`. */
export function formatNow(header: Pick<Header, 'now'>, at: Instant): string {
  const { now } = header;
  const readAt = findOldReadingTime(header, at);
  return readAt ? `${now.text} Read at ${formatUtcMinute(readAt)}.` : now.text;
}

/** Formats what follows the title, as in `critical, prod/shop`. */
export const formatContext = ({ severity, location }: Header): string =>
  [severity, location].filter(Boolean).join(', ');

/** Formats Why and its evidence as lines of text. A quoted line starts with `>`. */
export const listWhyLines = ({ why, evidence }: Pick<Header, 'why' | 'evidence'>): string[] => [
  ...why.map(({ text, isFromLlm }) => (isFromLlm ? `${text} (${opinionLabel})` : text)),
  ...evidence.flatMap(({ type, caption, lines }) =>
    type === 'log' ? lines.map((line) => `> ${line}`) : [caption, ...lines],
  ),
];
