import type { Json } from '../../contracts/common/json.ts';
import { truncateText } from '../../contracts/common/text.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import type { FieldChange } from '../../contracts/remediation/step.ts';
import { diffFields, findTarget } from '../actions/edit.ts';
import { repeatChange } from '../actions/workloads/repeat-change.ts';
import { revalidatePrecondition } from '../diagnosis/revalidate.ts';
import { createClusterState } from '../evidence/state/cluster-state.ts';
import { deriveId } from '../platform/store/hash.ts';
import { hashChanges, toProblem, toStoredFix } from './fixes.ts';

/** Lists the edits to a finding's object between evidence that shows the problem and evidence that shows it healthy. */
export function findManualChanges(
  analysis: AnalysisResult,
  broken: ClusterStateRecord,
  fixed: ClusterStateRecord,
): FieldChange[] {
  const { analyzer, version, object: target, cause, facts } = analysis;
  const precondition = { analyzer, version, object: target, cause: cause.id, facts };
  const result = revalidatePrecondition(precondition, createClusterState(fixed));
  if (result.is !== 'gone' || result.state !== 'healthy') return [];
  if (revalidatePrecondition(precondition, createClusterState(broken)).is !== 'valid') return [];
  const before = findTarget({ target, cluster: createClusterState(broken) });
  const after = findTarget({ target, cluster: createClusterState(fixed) });
  if ('refused' in before || 'refused' in after) return [];
  // Deployment tools stamp the template's metadata, and an autoscaler changes the replicas of a running workload.
  return ['spec', 'data']
    .flatMap((field) => diffFields([field], before.object[field], after.object[field]))
    .filter((change) => !change.path.includes('/template/metadata/'))
    .filter((change) => change.path !== '/spec/replicas' || change.before === 0);
}

const formatValue = (value: unknown): string =>
  value === undefined ? 'unset' : truncateText(JSON.stringify(value), 120);

/** Describes a human's fix as an episode. */
export function toManualEpisode(
  incident: Incident & { isSimulated: boolean | undefined },
  { cause, object }: AnalysisResult,
  changes: FieldChange[],
  now: Instant,
): Episode {
  const { id, risk } = repeatChange;
  const hash = hashChanges(changes);
  const lines = changes.map(({ path, before, after }) => `${path}: ${formatValue(before)} to ${formatValue(after)}`);
  const total = secondsBetween(incident.openedAt, now);
  return {
    ...toProblem(incident, cause.id, object),
    id: deriveId(incident.id, 'manual', cause.id, object.kind, object.name, hash),
    incident: incident.id,
    attempt: 1,
    openedAt: incident.openedAt,
    at: now,
    strategy: id,
    fix: toStoredFix({
      title: `Manual fix of ${object.name}`,
      hash,
      call: { id, risk, params: { changes: changes as Json } },
    }),
    confidence: null,
    canEarnAutonomy: false,
    decision: 'manual',
    outcome: 'success',
    observation: {
      message: truncateText(`Changed ${lines.join('; ')}`, 1000),
      seconds: { diagnosis: null, approval: null, execution: null, verification: null, total },
      resources: null,
      anomalies: [],
    },
  };
}
