// Measures whether a fix outlasts the team's next deployment, and how soon and how truly it got its final verdict.
import { setTimeout } from 'node:timers/promises';
import * as z from 'zod';
import { ownRequestsId } from '../../../src/contracts/remediation/verification.ts';
import { formatShare, formatSpread, getSpread } from '../verification.ts';
import { isHealthy, type Sample, sampleIntervalMs, selectSamples } from './health.ts';
import type { Installation } from './installation.ts';

/** What happened when the application was deployed again from its source, and all pods were replaced. */
export const Redeployment = z.strictObject({
  /** Why the deployment failed at first. It was then repeated with force. */
  refusal: z.string().optional(),
  isHealthy: z.boolean(),
});
export type Redeployment = z.infer<typeof Redeployment>;

/** Deploys a recovered application again, replaces its pods, and watches it. */
export async function redeploy(installation: Installation, watchMs: number): Promise<Redeployment> {
  const refusal = await installation.pipeline?.deployAgain();
  await installation.replacePods();
  if (!(await installation.waitUntilHealthy())) return { refusal, isHealthy: false };
  const start = Date.now();
  await setTimeout(watchMs);
  return { refusal, isHealthy: isHealthy(selectSamples(installation.samples, start)) };
}

/** Whether the team's next deployment succeeded, and the fault stayed away. */
export const hasLasted = (redeployment: Redeployment | undefined): boolean =>
  redeployment?.isHealthy === true && redeployment.refusal === undefined;

/**
 * Returns the seconds from working requests to a verdict. Requests work from the end of the last two failed samples in
 * a row, because a busy machine loses a single request now and then.
 *
 * @param samples - From the fault until the next plan or the end of the trial.
 * @returns Undefined if no requests failed, or if they still failed after the verdict.
 */
export function measureVerdictDelay(samples: readonly Sample[], verdictAt: number): number | undefined {
  const hasFailed = (index: number) => (samples[index]?.failed.length ?? 0) > 0;
  const lastFailure = samples.findLast((_, index) => hasFailed(index) && hasFailed(index - 1));
  const delayMs = verdictAt - (lastFailure?.at ?? Infinity) - sampleIntervalMs;
  return delayMs >= 0 ? Math.round(delayMs / 1000) : undefined;
}

const Measured = z.object({ indicators: z.array(z.object({ id: z.string() })) });

/** Whether a stored verification counted Mendgate's own requests, which it does only if nothing else can give the verdict as soon. */
export const restsOnOwnRequests = (record: unknown): boolean =>
  Measured.safeParse(record).data?.indicators.some(({ id }) => id === ownRequestsId) ?? false;

/** What the summary needs of a trial. */
interface ScoredTrial {
  invalid?: string | undefined;
  recovered: boolean;
  redeployment?: Redeployment | undefined;
  verifications: readonly {
    isRight: boolean;
    verdicts: readonly { verdict: string }[];
    secondsToFinalVerdict: number | undefined;
    restsOnOwnRequests: boolean;
  }[];
}

const doubts = ['still_failing', 'worse', 'unverified'];

/** Summarizes the trials of one responder. A verdict must be right on an overloaded machine too, so those of invalid trials count. */
export function summarizeLastingFixes(trials: readonly ScoredTrial[]) {
  const redeployments = trials.flatMap(({ invalid, recovered, redeployment }) =>
    !invalid && recovered && redeployment ? redeployment : [],
  );
  const right = trials.flatMap(({ verifications }) => verifications).filter(({ isRight }) => isRight);
  function measureDelays(isOwn: boolean) {
    const delays = right.flatMap((fix) => (fix.restsOnOwnRequests === isOwn ? (fix.secondsToFinalVerdict ?? []) : []));
    return { count: delays.length, seconds: getSpread(delays) };
  }
  return {
    recoveries: redeployments.length,
    lasted: redeployments.filter(hasLasted).length,
    blockedDeployments: redeployments.filter(({ refusal }) => refusal !== undefined).length,
    returnedFaults: redeployments.filter((item) => !item.isHealthy).length,
    rightFixes: right.length,
    doubted: right.filter(({ verdicts }) => verdicts.some(({ verdict }) => doubts.includes(verdict))).length,
    finalVerdicts: { others: measureDelays(false), ownRequests: measureDelays(true) },
  };
}

/** Returns the result of {@link summarizeLastingFixes} as the rows of a table, with its header. */
export function listLastingFixRows(summary: ReturnType<typeof summarizeLastingFixes>): string[][] {
  const { recoveries, finalVerdicts } = summary;
  const formatDelays = ({ count, seconds }: typeof finalVerdicts.others) =>
    count === 0 ? '-' : `${formatSpread(seconds)} (${count} verdicts)`;
  return [
    ['Lasting fixes and final verdicts', 'Result'],
    ['Recoveries that lasted', formatShare(summary.lasted, recoveries)],
    ['The next deployment failed without force', formatShare(summary.blockedDeployments, recoveries)],
    ['The next deployment brought a fault back', formatShare(summary.returnedFaults, recoveries)],
    ['Right fixes called failing or not verified at any time', formatShare(summary.doubted, summary.rightFixes)],
    [
      'Seconds from working requests to the final verdict (median, 90th percentile)',
      formatDelays(finalVerdicts.others),
    ],
    ["The same, for verdicts that rest on Mendgate's own requests", formatDelays(finalVerdicts.ownRequests)],
  ];
}
