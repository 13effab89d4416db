import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import { formatRoughDuration } from '../../../../views/common/time.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { toAmount } from '../../../actions/objects/limits.ts';
import { findDiskFullEvidence } from '../../../evidence/cluster/storage/disk-full.ts';
import { getStorageClassName, listStorageClasses, readPvcs } from '../../../evidence/cluster/storage/volumes.ts';
import { createFinding, type Recommendation } from '../../../evidence/finding.ts';
import type { MetricName } from '../../../evidence/metrics/definitions.ts';
import { getPvcMetrics } from '../../../evidence/metrics/lookup.ts';
import type { Metric } from '../../../evidence/metrics/metric.ts';
import { formatSeriesEnd } from '../../../evidence/metrics/series-end.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';
import type { Fix } from '../fix.ts';
import { formatStoredAmount } from '../fixes/limits.ts';

/** At this usage, the next write may fail. */
const fullPercent = 97;
/** Many volumes are stable at this usage, so it is reported only while it grows. */
const highPercent = 85;
const forecastSeconds = 4 * 24 * 3600;
/** Growth of fewer percentage points is normal fluctuation. */
const minGrowthPoints = 3;

interface UsageRule {
  fixes?: readonly Fix[];
  id: `pvc.${string}`;
  title: string;
  summary: string;
  metric: MetricName;
  recommendations: readonly RecommendedActionId[];
  recommend(cluster: ClusterState, candidate: KubeObject): Recommendation[];
}

const rules: readonly UsageRule[] = [
  {
    id: 'pvc.filling-up',
    title: 'Volume is full, or will be within days',
    summary: 'is full, or will be within days',
    metric: 'volume_used_percent',
    recommendations: ['pvc.expand', 'escalate'],
    recommend: (cluster, candidate) => [
      ...(isExpandable(cluster, candidate) === false
        ? []
        : [{ id: 'pvc.expand', message: `Expand PVC ${candidate.metadata.name}. This cannot be undone` } as const]),
      { id: 'escalate', message: 'Delete or move data that is no longer needed' },
    ],
    fixes: [
      {
        action: 'pvc.expand',
        derive: ({ analysis, cluster }) => {
          const pvc = readObject(cluster, analysis.object, PersistentVolumeClaim);
          const capacity = toAmount(pvc?.status?.capacity?.storage ?? pvc?.spec.resources?.requests?.storage);
          if (capacity === 0) return undefined;
          const size = formatStoredAmount('storage', Math.ceil((capacity * growthFactor) / gib) * gib);
          return {
            params: { size },
            source: 'calculation',
            reason: 'At least a third of the expanded volume is free.',
          };
        },
      },
    ],
  },
  {
    id: 'pvc.inodes-exhausted',
    title: 'Volume is out of inodes, or will be within days',
    summary: 'has no inodes left, or will have none within days',
    metric: 'volume_inodes_used_percent',
    recommendations: ['escalate'],
    recommend: () => [
      {
        id: 'escalate',
        message: 'Delete unneeded small files. Expanding the volume adds inodes only with some drivers',
      },
    ],
  },
];

/** Detects PVCs that are out of space or inodes, or will be within four days. */
export const volumeUsageCauses: readonly Cause[] = rules.map((rule) => {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    kinds: ['PersistentVolumeClaim'],
    requiredKinds: ['PersistentVolumeClaim'],
    facts: {},
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    detect(cluster, candidate) {
      const { namespace, name } = candidate.metadata;
      const metric = getPvcMetrics(cluster, namespace, name).find((series) => series.name === rule.metric);
      const used = metric?.current;
      const formatUse = (percent: number) => `${Math.floor(percent)} % used${formatSeriesEnd(metric?.endedAt)}`;
      const logEvidence =
        rule.metric === 'volume_used_percent' ? findDiskFullEvidence(cluster, namespace, name) : undefined;
      if (logEvidence !== undefined && (used === undefined || used >= highPercent))
        return createFinding({
          view: candidate,
          confidence: 'confirmed',
          evidence: [
            logEvidence,
            {
              from: citeObject(candidate),
              message: used === undefined ? 'is mounted by the pod that logged the error' : formatUse(used),
            },
          ],
          facts: {},
          recommendations: rule.recommend(cluster, candidate),
        });
      if (metric === undefined || used === undefined || used < highPercent) return { is: 'healthy' };
      const remainingSeconds = estimateSecondsUntilFull(metric, used);
      if (used < fullPercent && (remainingSeconds === undefined || remainingSeconds > forecastSeconds))
        return { is: 'healthy' };
      const forecast =
        remainingSeconds === undefined || used >= fullPercent
          ? ''
          : `, full in ${formatRoughDuration(remainingSeconds)} at the current rate`;
      return createFinding({
        view: candidate,
        confidence: used >= fullPercent ? 'confirmed' : 'likely',
        evidence: [{ from: citeObject(candidate), message: `${formatUse(used)}${forecast}` }],
        facts: {},
        recommendations: rule.recommend(cluster, candidate),
      });
    },
  });
});

/** Extrapolates the samples linearly. Returns undefined if usage is not growing. */
function estimateSecondsUntilFull({ samples }: Metric, used: number): number | undefined {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || last[1] - first[1] < minGrowthPoints) return undefined;
  return ((100 - used) * (last[0] - first[0])) / (last[1] - first[1]);
}

/** Returns undefined if StorageClasses cannot be listed. */
function isExpandable(cluster: ClusterState, candidate: KubeObject): boolean | undefined {
  const [pvc] = readPvcs([candidate]).valid;
  const listed = listStorageClasses(cluster);
  if (pvc === undefined || listed.is === 'unknown') return undefined;
  const name = getStorageClassName(pvc);
  return listed.classes.find((storageClass) => storageClass.metadata.name === name)?.allowVolumeExpansion === true;
}

/** A full volume is two thirds full afterwards, well below the usage at which it is reported. */
const growthFactor = 1.5;

const gib = 2 ** 30;
