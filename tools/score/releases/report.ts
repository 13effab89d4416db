import { median } from 'simple-statistics';
import { ReleaseVerdict } from '../../../src/contracts/releases/verdict.ts';
import type { Reads } from './testbed.ts';
import type { Trial } from './trial.ts';

/** The results of one run. */
export interface Run {
  trials: Trial[];
  /** The cases that could not be run, with the error. */
  errors: Record<string, string>;
  /** Mendgate's requests in the run, less those that the change history makes without any release. */
  reads: Reads;
}

const isCaught = ({ release }: Trial): boolean => release?.verdict === 'worse';
/** The alert of a release can join the incident of another namespace. */
const hasIncident = (trial: Trial): boolean => isCaught(trial) || trial.incidents.length > 0;
const isRight = (trial: Trial): boolean =>
  trial.case.isFaulty ? isCaught(trial) : trial.release?.verdict === 'healthy' && trial.incidents.length === 0;

const formatShare = (trials: readonly Trial[], matches: (trial: Trial) => boolean): string =>
  `${trials.filter(matches).length} of ${trials.length}`;
const formatMedian = (seconds: readonly (number | undefined)[]): string => {
  const known = seconds.filter((value) => value !== undefined);
  return known.length === 0 ? '-' : `${Math.round(median(known))} s`;
};
const formatTable = (head: readonly string[], rows: readonly (readonly (string | number)[])[]): string =>
  [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

/** Describes a trial in one line. */
export function describeTrial({ case: subject, release, verdictSeconds, incidents, request, requests }: Trial): string {
  const { id, kind, requestsPerSecond, before, change } = subject;
  const setup = `${id} ${kind} ${requestsPerSecond}/s ${JSON.stringify(before)} → ${JSON.stringify(change)}`;
  const outcome = [
    release ? [release.verdict, release.reason && `(${release.reason})`].filter(Boolean).join(' ') : 'not noticed',
    verdictSeconds !== undefined && `after ${Math.round(verdictSeconds)} s`,
    incidents.length > 0 && `incidents: ${incidents.length}`,
    request && `"${request.title}" offered after ${Math.round(request.seconds)} s`,
    `bad requests: ${requests.before.bad}/${requests.before.total} → ${requests.after.bad}/${requests.after.total}`,
  ];
  return `${setup}: ${outcome.filter(Boolean).join(', ')}`;
}

/** Formats the measures, the verdicts for each kind of release, and every case that went wrong. */
export function formatReport({ trials, errors, reads }: Run): string {
  const { faulty = [], harmless = [] } = Object.groupBy(trials, (trial) =>
    trial.case.isFaulty ? 'faulty' : 'harmless',
  );
  const caught = faulty.filter(isCaught);
  const healthy = harmless.filter(({ release }) => release?.verdict === 'healthy');
  const perRelease = (count: number) => (count / Math.max(1, trials.length)).toFixed(1);
  const measures = [
    ['Faulty releases that were caught', formatShare(faulty, isCaught)],
    ['Caught releases with an approval request', formatShare(caught, ({ request }) => request !== undefined)],
    ['Faulty releases that were called healthy', formatShare(faulty, ({ release }) => release?.verdict === 'healthy')],
    ['Harmless releases that opened an incident', formatShare(harmless, hasIncident)],
    ['Harmless releases that were called healthy', `${healthy.length} of ${harmless.length}`],
    ['Median time to "worse"', formatMedian(caught.map(({ verdictSeconds }) => verdictSeconds))],
    ['Median time to the approval request', formatMedian(caught.map(({ request }) => request?.seconds))],
    ['Median time to "healthy"', formatMedian(healthy.map(({ verdictSeconds }) => verdictSeconds))],
    [
      'Median time to a complete rollout',
      formatMedian(healthy.map(({ release }) => release?.verification?.rollout.effectAt)),
    ],
    ['Requests to Kubernetes for each release', perRelease(reads.kubernetes)],
    ['Requests to Prometheus for each release', perRelease(reads.prometheus)],
  ];
  const kinds = [...Map.groupBy([...faulty, ...harmless], (trial) => trial.case.kind)].map(([kind, own]) => [
    kind,
    own.length,
    ...ReleaseVerdict.options.map((verdict) => own.filter(({ release }) => release?.verdict === verdict).length),
    formatMedian(own.map(({ verdictSeconds }) => verdictSeconds)),
  ]);
  const problems = [
    ...trials.filter((trial) => !isRight(trial)).map(describeTrial),
    ...Object.entries(errors).map(([id, message]) => `${id} could not be run: ${message}`),
  ];
  return [
    formatTable(['Measure', 'Result'], measures),
    formatTable(['Kind', 'Releases', ...ReleaseVerdict.options, 'Median time'], kinds),
    problems.map((line) => `- ${line}`).join('\n'),
  ].join('\n\n');
}
