import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { askForImage } from '../fixes/images.ts';
import { getRegistryHost, named, shortenImage } from '../wording.ts';
import { type FailedPull, findLastGoodImage, listFailedPulls } from './image-pulls.ts';
import { hasImage } from './template-faults.ts';

/** Detects an image reference that is malformed or does not exist in the registry. */
export const imageNotFound = defineCause({
  id: 'pod.image-not-found',
  title: 'ImagePullBackOff: image not found',
  summary: 'cannot start because its image is not in the registry',
  describe: ({ image }) => ({
    title: named`Image ${shortenImage(image)} is not in the registry`,
    summary: named`cannot start because ${getRegistryHost(image)} has no image ${shortenImage(image)}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { lastGoodImage: z.string().optional(), container: z.string(), image: z.string() },
  isInTemplate: hasImage,
  recommendations: ['workload.set-image', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    const { pulls, unknown } = listFailedPulls(cluster, view);
    const notFound = pulls.filter((pull) => pull.errorKind === 'missing' || pull.errorKind === 'malformed');
    const first = notFound[0];
    if (first === undefined) return unknown ?? { is: 'healthy' };
    const affected = notFound.filter((pull) => pull.spec.name === first.spec.name);
    // Lower the confidence if another pod got a different error for the same image.
    const isInconsistent = pulls.some((pull) => pull.image === first.image && !notFound.includes(pull));
    const proof = findProofOfImage(view, first);
    const lastGood = proof ? undefined : findLastGoodImage(view.earlier, first.spec.name, first.image);
    const evidence = [...first.evidence, ...(proof ? [proof] : [])];
    if (affected.length > 1)
      evidence.push({ from: citeObject(first.pod), message: `${affected.length} pods are waiting for this image` });
    if (lastGood !== undefined) {
      const from = lastGood.revision.from;
      const { number, available } = lastGood.revision;
      evidence.push({
        from,
        message: `revision ${number} ran ${lastGood.image}, ${available} of its pods are available`,
      });
    }
    return createFinding({
      view,
      container: first.spec.name,
      confidence: isInconsistent || first.inferred ? 'possible' : 'confirmed',
      evidence,
      facts: {
        container: first.spec.name,
        image: first.image,
        lastGoodImage: lastGood?.image,
      },
      recommendations: proof
        ? [
            {
              id: 'escalate',
              message: `${first.image} ran here and has since been removed from the registry: restore it or use a mirror, and keep the ready pods, which could not be started again`,
            },
          ]
        : lastGood === undefined
          ? [{ id: 'workload.set-image', message: `Correct ${first.image}: the registry has no such image` }]
          : [
              {
                id: 'workload.set-image',
                message: `Set the image of ${first.spec.name} to ${lastGood.image}, the last working image`,
              },
              { id: 'workload.roll-back', message: `Roll back to revision ${lastGood.revision.number}` },
            ],
      pods: affected.map((pull) => pull.pod),
    });
  }),
  producedBy: ['image', 'imagePullPolicy'],
  fixes: [askForImage('image')],
});

/** Finds a ready pod that pulled the same image. One that was loaded onto its node has no digest from a registry. */
function findProofOfImage(view: WorkloadView, { image }: FailedPull): Evidence | undefined {
  const running = [...view.pods, ...view.olderPods]
    .filter(isReady)
    .flatMap(listContainers)
    .find(({ spec, status }) => spec.image === image && !String(status.imageID).startsWith('sha256:'));
  return running && { from: citeObject(running.pod), message: `is ready and runs ${image}` };
}
