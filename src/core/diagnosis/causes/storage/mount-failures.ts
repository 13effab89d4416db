import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { findCondition, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getPvcsByName, listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, type Grade, type Recommendation } from '../../../evidence/finding.ts';
import { isStanding, listKnownEvents, type NormalizedEvent, toEventEvidence } from '../../../evidence/state/events.ts';
import { parseNodes, parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause, type WithFixes, type WithWording } from '../cause.ts';
import { stopOldPodFirst } from '../fixes/rollouts.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { findStorageBackend } from './backends.ts';

/** Mounts are retried every two minutes. */
const recentSeconds = 600;
const reasons = ['FailedMount', 'FailedAttachVolume', 'FailedMapVolume'];

const facts = { volume: z.string().optional() };

interface MountRule extends WithWording<typeof facts>, WithFixes<typeof facts> {
  id: `pod.${string}`;
  pattern: RegExp;
  confidence: Grade;
  recommendations: readonly RecommendedActionId[];
  recommend(view: WorkloadView): Recommendation[];
}

/** The first match wins. Missing ConfigMaps and Secrets are reported by other analyzers. */
const rules: readonly MountRule[] = [
  {
    id: 'pod.volume-attached-elsewhere',
    title: 'FailedAttachVolume: volume is still attached to another node',
    summary: 'cannot start because its volume is still attached to another node',
    describe: ({ volume }) => ({
      summary: named`cannot start because volume ${volume} is still attached to another node`,
    }),
    pattern:
      /multi-attach error|already (?:exclusively )?attached to|volume is attached to another|RWO volume.{0,80}in use/i,
    confidence: 'confirmed',
    recommendations: ['workload.set-strategy', 'pod.delete', 'escalate'],
    recommend: ({ kind, object }) => [
      ...(kind === 'Deployment' && (object.spec.strategy as { type?: unknown } | undefined)?.type !== 'Recreate'
        ? [
            {
              id: 'workload.set-strategy',
              message: 'Use the Recreate strategy: the new pod cannot attach the volume while the old pod is using it',
            } as const,
          ]
        : []),
      { id: 'pod.delete', message: 'Delete the old pod that holds the volume, if it still runs and is not needed' },
      {
        id: 'escalate',
        message: 'If the old node is unreachable, confirm that it is off before you force-detach the volume',
      },
    ],
    fixes: [stopOldPodFirst],
  },
  {
    id: 'pod.host-path-invalid',
    title: 'FailedMount: hostPath is missing or has the wrong type',
    summary: 'cannot start because a host path is missing or has the wrong type',
    describe: ({ volume }) => ({
      summary: named`cannot start because the host path of volume ${volume} is missing or has the wrong type`,
    }),
    pattern: /hostPath type check failed/i,
    confidence: 'confirmed',
    recommendations: ['workload.set-volumes', 'escalate'],
    recommend: () => [
      {
        id: 'workload.set-volumes',
        message: 'Correct the path or type of the hostPath volume (DirectoryOrCreate creates the directory)',
      },
      { id: 'escalate', message: 'Create the path on the nodes' },
    ],
    producedBy: templateFields.volumes,
  },
  {
    id: 'pod.volume-not-mounted',
    title: 'FailedMount: volume cannot be attached or mounted',
    summary: 'cannot start because a volume cannot be attached or mounted',
    describe: ({ volume }) => ({
      title: named`Volume ${volume} cannot be attached or mounted`,
      summary: named`cannot start without volume ${volume}`,
    }),
    pattern:
      /(?:Attach|Mount|Map|Unmount)Volume\.\w{1,40} failed|mount failed|failed to attach|driver name \S{1,200} not found/i,
    confidence: 'likely',
    recommendations: ['escalate', 'pod.delete'],
    recommend: () => [
      {
        id: 'escalate',
        message: 'Contact the storage administrator with the driver or server error shown in the evidence',
      },
      {
        id: 'pod.delete',
        message: 'If other nodes can mount the volume, delete the pod so that it can be rescheduled',
      },
    ],
  },
];
const missingReferenceError =
  /(?:configmaps?|secrets?|serviceaccount|object) ?[^ ]{0,120} (?:not found|not registered|is forbidden)|references non-existent/i;

interface MountFailure {
  pod: Pod;
  evidence: Evidence;
  volume: string | undefined;
  rule: MountRule;
}

/** The kubelet's generic timeout, which includes no driver error. */
const mountTimeout = /unable to attach or mount volumes/i;

/** Finds the latest specific mount error, falling back to the generic timeout with lower confidence. */
function findMountFailure(cluster: ClusterState, view: WorkloadView): MountFailure | undefined {
  for (const { pod, symptom } of view.problems) {
    if (symptom !== 'pending' || pod.spec.nodeName === undefined) continue;
    const fresh = listKnownEvents(cluster, pod).filter(
      (event) => reasons.includes(event.reason) && isStanding(cluster, pod, event, recentSeconds, reasons),
    );
    for (const event of fresh.toReversed()) {
      if (missingReferenceError.test(event.message)) return undefined;
      const rule = rules.find((candidate) => candidate.pattern.test(event.message));
      if (rule !== undefined) return toFailure(pod, event, rule);
    }
    const held = findHeldVolume(cluster, pod);
    if (held !== undefined) return held;
    const event = fresh.findLast(({ message }) => mountTimeout.test(message));
    const rule = rules.at(-1);
    if (event !== undefined && rule !== undefined) return toFailure(pod, event, { ...rule, confidence: 'possible' });
  }
  return undefined;
}

const toFailure = (pod: Pod, event: NormalizedEvent, rule: MountRule): MountFailure => ({
  pod,
  rule,
  evidence: toEventEvidence(event),
  volume: /volume "([^"]{1,253})"/.exec(event.message)?.[1],
});

/** Kubernetes deletes an event after an hour. The pods still show that another node has a volume which only one can have. */
function findHeldVolume(cluster: ClusterState, pod: Pod): MountFailure | undefined {
  const holders = listOtherConsumers(cluster, pod).filter(
    (other) => other.spec.nodeName !== pod.spec.nodeName && isReady(other),
  );
  const held = holders.flatMap(listPvcReferences).map(({ claim }) => claim);
  const listed = getPvcsByName(cluster, pod.metadata.namespace);
  const pvc = listPvcReferences(pod)
    .flatMap(({ claim }) => (listed.is !== 'unknown' && held.includes(claim) && listed.claims.get(claim)) || [])
    .find(({ spec }) => spec.accessModes?.every((mode) => mode.startsWith('ReadWriteOnce')));
  const [rule] = rules;
  if (pvc === undefined || rule === undefined) return undefined;
  const evidence = { from: citeObject(pvc), message: 'is ReadWriteOnce, and a pod on another node still uses it' };
  return { pod, rule: { ...rule, confidence: 'likely' }, evidence, volume: pvc.spec.volumeName };
}

/** Detects scheduled pods whose volumes fail to attach or mount. */
export const mountFailureCauses: readonly Cause[] = rules.map((rule) => {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Event', 'PersistentVolumeClaim'],
    facts,
    producedBy: rule.producedBy,
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    followUpQueries(cluster, candidate) {
      const result = getWorkloadView(cluster, candidate);
      const matchesRule = result.is === 'found' && findMountFailure(cluster, result.view)?.rule.id === rule.id;
      return matchesRule ? [{ verb: 'list', kind: 'PersistentVolume' }] : [];
    },
    detect: forWorkload((cluster, view) => {
      const failure = findMountFailure(cluster, view);
      if (failure?.rule.id !== rule.id) return { is: 'healthy' };
      const { pod, evidence, volume } = failure;
      const holders = rule.id === 'pod.volume-attached-elsewhere' ? listOtherConsumers(cluster, pod) : [];
      const backend = findStorageBackend(cluster, pod);
      const notReadyNodes =
        holders.length > 0 || rule.id !== 'pod.volume-attached-elsewhere' ? [] : listNotReadyNodes(cluster);
      const nodes = [
        ...new Set([...[...holders, pod].map(({ spec }) => spec.nodeName ?? ''), ...notReadyNodes]),
      ].sort();
      return createFinding({
        view,
        confidence: failure.rule.confidence,
        evidence: [
          evidence,
          ...holders.slice(0, 2).map((holder) => ({
            from: citeObject(holder),
            message: `uses the volume on ${holder.spec.nodeName}${holder.metadata.deletionTimestamp ? ', and is being deleted' : ''}`,
          })),
        ],
        facts: volume === undefined ? {} : { volume },
        recommendations: rule.recommend(view),
        causedBy: [...listPvcTargets(pod), ...nodes.map((name) => ({ kind: 'Node', name })), ...backend.targets],
        ...(rule.id === 'pod.volume-not-mounted' && backend.name !== undefined && { groupKey: backend.name }),
        pods: [pod],
      });
    }),
  });
});

/** A volume can stay attached to an unreachable node after its pod has been deleted. */
function listNotReadyNodes(cluster: ClusterState): string[] {
  const listed = cluster.list('Node', undefined);
  return (listed.is === 'found' ? parseNodes(listed.objects).valid : [])
    .filter(({ status }) => findCondition(status?.conditions, 'Ready')?.status !== 'True')
    .map(({ metadata }) => metadata.name);
}

const listPvcTargets = (pod: Pod): Target[] =>
  listPvcReferences(pod).map(({ claim }) => ({
    kind: 'PersistentVolumeClaim',
    ...(pod.metadata.namespace === undefined ? {} : { namespace: pod.metadata.namespace }),
    name: claim,
  }));

/** Lists other pods that use the same PVCs, including pods stuck in Terminating on an unreachable node. */
function listOtherConsumers(cluster: ClusterState, waiting: Pod): Pod[] {
  const pvcNames = new Set(listPvcReferences(waiting).map(({ claim }) => claim));
  const listed = cluster.list('Pod', waiting.metadata.namespace);
  if (pvcNames.size === 0 || listed.is === 'unknown') return [];
  return parsePods(listed.objects).valid.filter(
    (pod) =>
      pod.metadata.name !== waiting.metadata.name &&
      pod.spec.nodeName !== undefined &&
      pod.status?.phase !== 'Succeeded' &&
      pod.status?.phase !== 'Failed' &&
      listPvcReferences(pod).some(({ claim }) => pvcNames.has(claim)),
  );
}
