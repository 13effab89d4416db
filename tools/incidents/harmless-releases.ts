// Adds releases that caused nothing to a recording, and checks that none of them becomes the recommended plan.

import type { Change } from '../../src/contracts/changes/change.ts';
import { addSeconds, type Instant } from '../../src/contracts/common/time.ts';
import type { ClusterStateRecord } from '../../src/contracts/diagnosis/cluster-state.ts';
import { describeFailure } from '../../src/core/diagnosis/changes/failures.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import { toTarget } from '../../src/core/evidence/finding.ts';
import { toTargetKey } from '../../src/core/evidence/format.ts';
import { getClusterState } from '../../src/core/evidence/state/cluster-state.ts';
import { suggestFixes } from '../../src/core/planning/suggestions.ts';
import { loadConfig } from '../../src/runtime/local/offline-diagnosis.ts';
import type { LoadedRecording } from './score-perturbed.ts';

const { guardrails } = loadConfig(undefined);
const earlierImage = 'registry.example/harmless:1';

/** The seconds between the added releases and the first alert. */
export const releaseLeads = [60, 120, 300, 900];
/** A recording without alerts gets one that began this long ago. */
const alertAgeSeconds = 120;

/** Records a new image for every Deployment that shows no failure, each by another pipeline. */
function addReleases(record: ClusterStateRecord, at: Instant): ClusterStateRecord {
  const cluster = getClusterState(record);
  const objects = record.reads.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  const added = objects.flatMap((object): Change[] => {
    const failure = object.kind === 'Deployment' ? describeFailure(cluster, object) : undefined;
    const [container] = failure?.shows === 'nothing' ? failure.view.template.spec.containers : [];
    if (container === undefined) return [];
    const path = ['spec', 'template', 'spec', 'containers', { key: 'name', value: container.name }, 'image'];
    const diff = [{ path, before: earlierImage, after: container.image }];
    return [
      { type: 'updated', object: toTarget(object), at, by: `ci-${object.metadata.name}`, message: 'released', diff },
    ];
  });
  const { history = [], others = [] } = Object.groupBy(record.reads, ({ query }) =>
    query.verb === 'signals' && query.of === 'changes' ? 'history' : 'others',
  );
  const recorded = history.flatMap(({ result }) => (result.is === 'changes' ? result.items : []));
  // Two releases of one object would contradict each other.
  const edited = new Set(recorded.flatMap(({ type, object }) => (type === 'updated' ? toTargetKey(object) : [])));
  const items = [...recorded, ...added.filter(({ object }) => !edited.has(toTargetKey(object)))];
  return {
    ...record,
    reads: [...others, { query: { verb: 'signals', of: 'changes' }, result: { is: 'changes', items } }],
  };
}

/** Lists the recommended plans that undo an added release, with and without a critical alert. */
export function findHarmlessReverts({ record, symptoms }: LoadedRecording, leadSeconds: number): string[] {
  const startedAt = addSeconds(record.at, -alertAgeSeconds);
  const alerts =
    symptoms.find((item) => item.alerts)?.alerts ??
    diagnose(record, {})
      .findings.slice(0, 1)
      .map(({ object, affected: [resource = object] }) => ({ resource, severity: 'critical', startedAt }) as const);
  const perturbed = addReleases(record, addSeconds(alerts[0]?.startedAt ?? startedAt, -leadSeconds));
  return [{}, { alerts }]
    .flatMap((item) => suggestFixes(diagnose(perturbed, item), perturbed, guardrails).findings)
    .flatMap(({ actions }) => actions.find(({ executable }) => executable) ?? [])
    .filter(({ params }) => JSON.stringify(params).includes(earlierImage))
    .map(({ id, message = id }) => message);
}
