// Words the verdict on a release.

import type { ReleaseJudgment, ReleaseReason } from '../../contracts/releases/release.ts';
import type { ChangeVerdict, ReleaseVerdict } from '../../contracts/releases/verdict.ts';
import { formatCount } from '../../text/text.ts';
import { formatShare } from '../remediation/measurement-rows.ts';

/** The name of each verdict. */
const verdictLabels: Record<ReleaseVerdict, string> = {
  pending: 'Pending',
  healthy: 'Healthy',
  worse: 'Worse',
  not_measured: 'Not measured',
};

const reasons: Record<ReleaseReason, string> = {
  requests: 'more requests fail or are slow than before the release',
  rejections: 'it rejects requests that it served before the release',
  silence: 'requests that it answered before the release have stopped',
  rollout: 'the rollout has failed',
  no_metrics: 'no source counts or logs its requests',
  no_traffic: 'it gets too few requests',
  no_baseline: 'it fails, and nothing shows how it worked before the release',
  was_failing: 'it fails, and already did before the release',
  disturbed: 'it fails, but so does something that the release did not change',
  clients_failing: 'its clients have had more failures since the release, which may have another cause',
  unreadable: 'its state or its requests cannot be read',
  inconclusive: 'the measurements show neither that it is healthy nor that it is worse',
  not_running: 'it is deleted, paused or scaled to zero',
  not_loaded: 'what serves its requests may not have loaded the change yet',
  superseded: 'a later change replaced it before its verdict',
  too_late: 'it was noticed too long after it was made',
  disabled: 'verdicts on releases were turned off',
};

type Requests = NonNullable<ReleaseJudgment['requests']>;

const formatFailed = ({ total, failed }: Requests['after']): string =>
  `${failed === 0 ? 'none' : formatShare(failed / Math.max(1, total))} of ${formatCount(total, 'request')}`;

function describeRequests({ before, after }: Requests): string {
  const since = `${formatFailed(after)} failed or were slow`;
  return before.total === 0 ? since : `${since}, against ${formatFailed(before)} before the release`;
}

/** Gives a verdict and its grounds in a sentence, such as `Not measured: it gets too few requests.` */
export function describeVerdict({ verdict, reason, requests, problem }: ReleaseJudgment): string {
  if (verdict === 'pending') return 'Pending: the release is being measured.';
  const grounds = requests ? describeRequests(requests) : reason && reasons[reason];
  return `${verdictLabels[verdict]}: ${grounds ?? 'nothing got worse'}${problem && !requests ? ` (${problem})` : ''}.`;
}

/** Says in a few words what the releases of a change showed. It names them only if they are of several workloads. */
export const listChangeVerdicts = (verdicts: readonly ChangeVerdict[] = []): string[] =>
  verdicts.map(({ resource, verdict, resolvedAt }) => {
    const subject = verdicts.length > 1 ? `release of ${resource.name}` : 'release';
    return `${subject} ${verdictLabels[verdict].toLowerCase()}${resolvedAt ? ' (resolved)' : ''}`;
  });
