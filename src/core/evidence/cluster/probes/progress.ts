import { addSeconds } from '../../../../contracts/common/time.ts';
import { citeQuery } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { parseLogEntries } from '../../logs/entries.ts';
import { findLastStep } from '../../logs/progress.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, type PodContainer } from '../pods/pod-state.ts';

/** Quotes the line that shows that the previous run of a container was still advancing when it ended. */
export function findProgress(cluster: ClusterState, { pod, spec, status }: PodContainer): Evidence | undefined {
  const query = {
    namespace: pod.metadata.namespace ?? '',
    pod: pod.metadata.name,
    container: spec.name,
    previous: true,
  };
  const log = cluster.peekLog(query);
  const endedAgo = ageSeconds(status.lastState?.terminated?.finishedAt, cluster.at) ?? 0;
  const shutdown =
    status.lastState?.terminated?.exitCode === 137 ? Number(pod.spec.terminationGracePeriodSeconds ?? 30) : 0;
  const entries = parseLogEntries(log?.text ?? '', cluster.at, log?.ages);
  const last = findLastStep(entries, addSeconds(cluster.at, -endedAgo - shutdown));
  return (
    last && {
      from: citeQuery({ verb: 'logs', ...query }),
      message: `still making progress when it was killed: ${last.line}`,
    }
  );
}
