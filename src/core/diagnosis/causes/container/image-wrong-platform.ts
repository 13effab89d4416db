import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findLoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import { listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, type Recommendation } from '../../../evidence/finding.ts';
import { parseNodes } from '../../../evidence/state/parse.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askForImage } from '../fixes/images.ts';
import { templateFields } from '../template-fields.ts';
import { named, shortenImage } from '../wording.ts';
import { listFailedPulls } from './image-pulls.ts';
import { findStartError } from './start-errors.ts';
import { hasImage } from './template-faults.ts';

/** The kernel's error for a binary of another architecture, or a script without a shebang. */
const execFormatError = /exec format error/i;

/** Detects an image that cannot run on the node's CPU architecture or operating system. */
export const imageWrongPlatform = defineCause({
  id: 'pod.image-wrong-platform',
  title: "Image does not match the node's architecture or OS",
  summary: 'cannot start because its image was built for another platform',
  describe: ({ image }) => ({
    title: named`Image ${shortenImage(image)} is for another platform`,
    summary: named`cannot start because ${shortenImage(image)} was built for another architecture or OS than its node has`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), image: z.string() },
  isInTemplate: hasImage,
  recommendations: ['workload.set-image', 'workload.set-scheduling'],
  detect: forWorkload((cluster, view) => {
    if (view.problems.length === 0) return { is: 'healthy' };
    const found = findPlatformError(cluster, view);
    if (found === undefined || 'is' in found) return found ?? { is: 'healthy' };
    const { podContainer, evidence } = found;
    const image = podContainer.spec.image ?? '';
    const platform = getNodePlatform(cluster, podContainer.pod.spec.nodeName);
    const remedies: Recommendation[] = [
      { id: 'workload.set-image', message: `Use a build of ${image} for ${platform ?? 'the node platform'}` },
      {
        id: 'workload.set-scheduling',
        message: 'Schedule the pods on nodes that match the image (label kubernetes.io/arch)',
      },
    ];
    return createFinding({
      view,
      container: podContainer.spec.name,
      confidence: 'confirmed',
      evidence:
        platform === undefined
          ? evidence
          : [
              ...evidence,
              {
                from: citeObject({ kind: 'Node', name: podContainer.pod.spec.nodeName ?? '' }),
                message: `is ${platform}`,
              },
            ],
      facts: { container: podContainer.spec.name, image },
      recommendations: remedies,
      pods: view.problems.map(({ pod }) => pod),
    });
  }),
  producedBy: ['image', ...templateFields.placement],
  fixes: [askForImage('image')],
});

/** Looks for a platform mismatch in pull errors, container start errors and logs, in that order. */
function findPlatformError(
  cluster: ClusterState,
  view: WorkloadView,
): { podContainer: PodContainer; evidence: Evidence[] } | UnknownResult | undefined {
  const pull = listFailedPulls(cluster, view).pulls.find(({ errorKind }) => errorKind === 'platform');
  if (pull !== undefined) return { podContainer: pull, evidence: pull.evidence };
  let gap: UnknownResult | undefined;
  for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
    const startError = findStartError(cluster, podContainer);
    if (startError !== undefined && 'is' in startError) gap ??= startError;
    else if (startError !== undefined && execFormatError.test(startError.text))
      return { podContainer, evidence: [startError.line] };
  }
  const { failure } = findLoggedFailure(cluster, view);
  if (failure === undefined || !execFormatError.test(failure.signal.line)) return gap;
  return {
    podContainer: failure.podContainer,
    evidence: [{ from: failure.signal.from, message: failure.signal.line }],
  };
}

/** Returns `os/arch`. This is optional context, so unreadable nodes are not an evidence gap. */
function getNodePlatform(cluster: ClusterState, name: string | undefined): string | undefined {
  const listed = cluster.list('Node', undefined);
  if (listed.is === 'unknown') return undefined;
  const node = parseNodes(listed.objects).valid.find((item) => item.metadata.name === name);
  const [os, arch] = ['os', 'arch'].map((item) => node?.metadata.labels?.[`kubernetes.io/${item}`]);
  return arch === undefined ? undefined : `${os ?? 'linux'}/${arch}`;
}
