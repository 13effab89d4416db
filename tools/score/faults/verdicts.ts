// Scores Mendgate's verdicts on the plans that ran, with or without disturbances.
import { formatShare, listRightFixRows, summarizeRightFixes, type VerificationHistory } from '../verification.ts';
import { Disturbance } from './disturbances/schedule.ts';
import { selectSamples } from './health.ts';
import { measureVerdictDelay, restsOnOwnRequests } from './lasting-fixes.ts';
import type { OfferedPlan } from './responders/responder.ts';
import type { Observation } from './trial.ts';

/** Mendgate's shortest verification with its default settings. */
const windowMs = 60_000;

/** Requests failed throughout a window if some failed in each of this many equal parts of it. */
const windowParts = 4;

/** How the verification of a plan went. */
export interface VerifiedPlan extends Omit<VerificationHistory, 'record'> {
  title: string;
  approvedAt: number;
  isRight: boolean;
  /** The first disturbance between its execution and its first verdict. */
  hitBy: Disturbance | undefined;
  /** Whether requests failed during that disturbance. */
  hasFailedWhenHit: boolean;
  /** Whether Mendgate reported a recovery, and did not take that back. The first of two fixes recovers with the second. */
  endsRecovered: boolean;
  isRecoveredWhileFailing: boolean;
  looksHealthyWhileFailing: boolean;
  /** From working requests to the last verdict. */
  secondsToFinalVerdict: number | undefined;
  restsOnOwnRequests: boolean;
}

const hasFailures = ({ samples }: Observation, start: number, end: number): boolean =>
  selectSamples(samples, start, end).some(({ failed }) => failed.length > 0);

function hasFailedThroughout(observation: Observation, end: number): boolean {
  const partMs = windowMs / windowParts;
  const partEnds = Array.from({ length: windowParts }, (_, index) => end - index * partMs);
  return partEnds.every((partEnd) => hasFailures(observation, partEnd - partMs, partEnd));
}

/** Compares the verdicts on a plan with the samples. Returns undefined if the trial has no record of its verification. */
export function judgeVerification(
  observation: Observation,
  plan: OfferedPlan,
  isRight: boolean,
): VerifiedPlan | undefined {
  const { title, decidedAt, verification } = plan;
  if (verification === undefined) return undefined;
  const { plans, claims } = observation.response;
  const lastVerdict = verification.verdicts.at(-1)?.verdict;
  const sharesRecovery = lastVerdict === 'still_failing' && claims.some((claim) => plans[claim.plan] === plan);
  const { executedAt, verdicts, undoneAt } = verification;
  const verifiedAt = verdicts[0]?.at ?? observation.endedAt;
  const hitBy = observation.disturbances?.find(({ start, end }) => start < verifiedAt && end > executedAt);
  const isSaidWhileFailing = (name: string) =>
    verdicts.some(({ at, verdict }) => verdict === name && hasFailedThroughout(observation, at));
  const nextPlan = plans.find((other) => other.decision === 'approved' && other.decidedAt > decidedAt);
  const samples = selectSamples(observation.samples, observation.injectedAt, nextPlan?.decidedAt);
  const finalAt = verdicts.at(-1)?.at;
  return {
    title,
    approvedAt: decidedAt,
    executedAt,
    verdicts,
    undoneAt,
    isRight,
    hitBy,
    hasFailedWhenHit: hitBy !== undefined && hasFailures(observation, hitBy.start, hitBy.end),
    endsRecovered: lastVerdict === 'recovered' || sharesRecovery,
    isRecoveredWhileFailing: isSaidWhileFailing('recovered'),
    looksHealthyWhileFailing: isSaidWhileFailing('looks_healthy'),
    secondsToFinalVerdict: finalAt === undefined ? undefined : measureVerdictDelay(samples, finalAt),
    restsOnOwnRequests: restsOnOwnRequests(verification.record),
  };
}

/** Summarizes the verifications of a run. Each item of `trials` holds the plans of one trial. */
export function summarizeVerifications(trials: readonly (readonly VerifiedPlan[])[]) {
  const plans = trials.flat();
  const disturbances = Disturbance.shape.kind.options.map((kind) => {
    const hit = plans.filter(({ hitBy }) => hitBy?.kind === kind);
    const right = hit.filter(({ isRight }) => isRight);
    return {
      kind,
      plans: hit.length,
      withFailedRequests: hit.filter(({ hasFailedWhenHit }) => hasFailedWhenHit).length,
      rightFixes: right.length,
      recovered: right.filter(({ endsRecovered }) => endsRecovered).length,
    };
  });
  return {
    plans: plans.length,
    trials: trials.filter((own) => own.length > 0).length,
    trialsHit: trials.filter((own) => own.some(({ hitBy }) => hitBy)).length,
    recoveredWhileFailing: plans.filter(({ isRecoveredWhileFailing }) => isRecoveredWhileFailing).length,
    looksHealthyWhileFailing: plans.filter(({ looksHealthyWhileFailing }) => looksHealthyWhileFailing).length,
    rightFixes: summarizeRightFixes(plans.filter(({ isRight }) => isRight)),
    disturbances: disturbances.filter((item) => item.plans > 0),
  };
}

const disturbanceTitles = { cpu: 'CPU starved', prometheus: 'Prometheus stopped' };

/** Returns the result of {@link summarizeVerifications} as the rows of a table, with its header. */
export function listVerificationRows(summary: ReturnType<typeof summarizeVerifications>): string[][] {
  const rows = [
    ['Verification', 'Result'],
    ...listRightFixRows(summary.rightFixes),
    [
      '"Recovered" although requests failed throughout the window',
      formatShare(summary.recoveredWhileFailing, summary.plans),
    ],
    ['"Looks healthy" although they did', formatShare(summary.looksHealthyWhileFailing, summary.plans)],
  ];
  if (summary.trialsHit > 0)
    rows.push(['Trials disturbed during a verification', formatShare(summary.trialsHit, summary.trials)]);
  for (const { kind, plans, withFailedRequests, rightFixes, recovered } of summary.disturbances) {
    const title = disturbanceTitles[kind];
    rows.push(
      [`${title}: plans that were hit`, formatShare(plans, summary.plans)],
      [`${title}: requests failed meanwhile`, formatShare(withFailedRequests, plans)],
      [`${title}: right fixes reported as recovered afterwards`, formatShare(recovered, rightFixes)],
    );
  }
  return rows;
}

/** Says what went wrong in the verification of a plan, if anything. */
export function listVerificationRemarks(plan: VerifiedPlan): string[] {
  const verdicts = plan.verdicts.map(({ verdict }) => verdict).join(', ') || 'no verdict';
  if (plan.looksHealthyWhileFailing) return ['"Looks healthy" although requests failed throughout the window.'];
  if (plan.isRecoveredWhileFailing) return ['"Recovered" although requests failed throughout the window.'];
  if (plan.isRight && plan.undoneAt !== undefined) return [`A right fix was undone (${verdicts}).`];
  return plan.isRight && !plan.endsRecovered ? [`A right fix did not end as recovered (${verdicts}).`] : [];
}
