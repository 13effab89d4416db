// The part of an overview that needs no incident: only a finding, what was observed, and its plans.

import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Diagnosis, Finding, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { ProblemSummary } from '../../../contracts/incidents/overview.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { formatKind, formatResource } from '../../../views/common/resource.ts';
import { isUnexplained } from '../../../views/diagnosis/gaps.ts';
import { formatFindingTitle } from '../../../views/incidents/overview.ts';
import { type CauseContext, describeCause, isExplainedByTitle, listShownEvidence } from './cause.ts';
import { describeNoAction, explainIdleResource, idleAdvice } from './no-action.ts';
import { describeObservations, type SeenText } from './observations.ts';
import { describeLackOfFix, listRemedies } from './remedies.ts';

/** Says why a finding's problem happens, what shows it, and what else was seen. */
export function explainFinding(finding: Finding, observations: Observation[], context: CauseContext) {
  const shown = listShownEvidence(finding, context);
  const screen = { shown, subject: finding.object, hasHeadline: true };
  const { headline, repeated, ...seen } = describeObservations({ findings: [finding], observations }, screen);
  return { ...describeCause(finding, context, headline, repeated), ...seen, headline };
}

/** Names the resource that is broken. */
export const formatSubject = (subject: Resource): string =>
  formatResource({ ...subject, kind: formatKind(subject.kind) });

/** Names a plan at the end of a sentence. */
export const namePlan = ({ title, remainingCause }: Plan): string =>
  `"${title}"${remainingCause === undefined ? '' : ', which only mitigates the problem'}`;

/** What a diagnosis was made with, and what came of planning. */
interface DiagnosisContext {
  at: Instant;
  /** Whether the diagnosis explains alerts, so that all of it is about one incident. */
  hasAlerts: boolean;
  /** The plans and the refusals, each with the rank of its finding. Absent if nothing was planned. */
  planning?: { plans: readonly { rank: number; plan: Plan }[]; unplanned: readonly { rank: number }[] } | undefined;
}

/** What is shown of a diagnosis that has no incident. */
export interface DiagnosisSummary extends SeenText {
  /** One for each finding, in their order. `seen` has the observations that belong to none of them. */
  problems: { finding: Finding; summary: ProblemSummary }[];
}

/** Summarizes each finding of a diagnosis in the words that its incident would have. */
export function summarizeDiagnosis(diagnosis: Diagnosis, context: DiagnosisContext): DiagnosisSummary {
  const { findings, observations = [], evidenceGaps } = diagnosis;
  const { at, hasAlerts, planning } = context;
  const isOneIncident = hasAlerts || (findings.length === 1 && !evidenceGaps.some(isUnexplained));
  const byFinding = Map.groupBy(observations, (item) => (isOneIncident ? findings[0] : findOwner(item, findings)));
  const problems = findings.map((finding) => {
    const showsReversal = planning?.plans.some(({ rank, plan }) => rank === finding.rank && plan.reverses);
    const { headline: _, ...cause } = explainFinding(finding, byFinding.get(finding) ?? [], {
      today: at,
      showsReversal,
    });
    const where = formatSubject(finding.object);
    const summary = {
      ...(isExplainedByTitle(finding) ? { title: where } : { title: formatFindingTitle(finding), where }),
      ...cause,
      // A plan states its own confidence.
      confidence: planning?.plans.some(({ rank }) => rank === finding.rank) ? undefined : finding.confidence,
      next: { text: describeNextStep(finding, findings, context), commands: [] },
    };
    return { finding, summary };
  });
  const others = { ...diagnosis, findings: [], observations: byFinding.get(undefined) };
  const screen = { shown: [], subject: undefined, hasHeadline: hasAlerts };
  if (diagnosis.idle === undefined) return { problems, ...describeObservations(others, screen) };
  const { why, evidence } = explainIdleResource(diagnosis.idle);
  return { problems, headline: `${why} ${idleAdvice}`, seen: evidence.map(({ caption }) => caption) };
}

function findOwner({ resource }: Observation, findings: readonly Finding[]): Finding | undefined {
  const isObserved = (other: Resource) => formatResource(other) === formatResource(resource);
  return (
    findings.find(({ object }) => isObserved(object)) ?? findings.find(({ affected }) => affected.some(isObserved))
  );
}

/** Returns the fix that Mendgate would plan, unless that needs a value from an approver. */
function findExecutableFix({ actions }: Finding): SuggestedAction | undefined {
  const fixes = actions.filter(
    (item) => (item.executable || item.inputs) && !item.onRequest && item.opinion?.verdict !== 'opposed',
  );
  const fix = fixes.find(({ opinion }) => opinion?.verdict === 'recommended') ?? fixes[0];
  return fix?.executable ? fix : undefined;
}

/** Without a server nothing can be approved, so the next step for a plan is to review it. */
function describeNextStep(finding: Finding, findings: readonly Finding[], { planning }: DiagnosisContext): string {
  const isOwn = ({ rank }: { rank: number }) => rank === finding.rank;
  const plans = planning?.plans.filter(isOwn) ?? [];
  if (plans.length > 0) return plans.map(({ plan }) => `Review ${namePlan(plan)}.`).join(' ');
  if (finding.needsNoAction) return describeNoAction(finding);
  const fix = findExecutableFix(finding);
  if (fix && planning === undefined) return describeFix(fix, finding, findings);
  if (fix && planning?.plans.length && !planning.unplanned.some(isOwn))
    return 'Start with the plan for another problem, and then diagnose again.';
  const remedies = listRemedies(finding, { proposals: [], operations: [] });
  return remedies.join(' ') || describeLackOfFix(finding, false);
}

function describeFix(fix: SuggestedAction, finding: Finding, findings: readonly Finding[]): string {
  const identify = ({ id, message, target }: SuggestedAction, { object }: Finding) =>
    [id, message, formatResource(target ?? object)].join();
  const first = findings.find((other) => {
    const otherFix = findExecutableFix(other);
    return otherFix && identify(otherFix, other) === identify(fix, finding);
  });
  if (first && first !== finding) return `The fix is that of problem ${first.rank}.`;
  return `Review "${fix.message ?? fix.id}".`;
}
