import * as z from 'zod';
import { type Deployment, type KubeObject, ReplicaSet } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { type Action, formatKubectl, parseCauseFacts } from './action.ts';
import { formatPointer } from './json.ts';
import { findPatchableWorkload, findTemplateContainer } from './workload.ts';

const Params = z.strictObject({ container: z.string().min(1), image: z.string().min(1).max(1024).regex(/^\S+$/) });
type Params = z.infer<typeof Params>;

/** Restores a container's last working image, including in other containers that use the same broken image. */
export const setImage: Action<Params> = {
  id: 'workload.set-image',
  title: "Restore a container's last working image",
  risk: 'medium',
  writes: ['Deployment'],
  causes: ['pod.image-not-found'],
  params: Params,

  propose(analysis) {
    const parsed = parseCauseFacts(analysis, 'pod.image-not-found');
    if ('refused' in parsed) return parsed;
    const { container, image, lastGoodImage } = parsed.facts;
    // Propose only an image that is known to have run. Never guess a tag.
    if (lastGoodImage === undefined)
      return { refused: `no earlier working image is known for ${container}: specify an image that exists` };
    if (lastGoodImage === image)
      return { refused: `the last working image is also ${image}: restore it in the registry` };
    const params = Params.safeParse({ container, image: lastGoodImage });
    return params.success ? { params: params.data } : { refused: `${lastGoodImage} is not a valid image reference` };
  },

  computeChanges(params, target, objects) {
    const found = findPatchableWorkload(target, objects);
    if ('refused' in found) return found;
    const match = findTemplateContainer(found.workload, params.container);
    if ('refused' in match) return match;
    const before = match.container.image;
    if (before === params.image) return { refused: `${params.container} already runs ${params.image}: diagnose again` };
    const change = { path: formatPointer([...match.keys, 'image']), after: params.image };
    if (before === undefined) return { computeChanges: [change] };
    const others = findContainersSharingImage(found.workload, params.container);
    const unverified = others.find(
      ({ name }) => !hasRevisionWithImage([params.container, name], params.image, target, objects),
    );
    if (unverified !== undefined)
      return {
        refused: `${unverified.name} uses the same image but is not known to have run ${params.image}: fix both containers manually`,
      };
    return {
      computeChanges: [
        { ...change, before },
        ...others.map(({ keys }) => ({ path: formatPointer([...keys, 'image']), before, after: params.image })),
      ],
    };
  },

  describe(params, target, workload) {
    const names = [params.container, ...findContainersSharingImage(workload, params.container).map(({ name }) => name)];
    return {
      title: `Set the image of ${target.name}/${params.container} to ${params.image}`,
      solution: `Set the image of ${names.length > 1 ? 'containers' : 'container'} ${names.join(', ')} to ${params.image}, as in the last healthy revision.`,
      preview: formatKubectl(
        target,
        'set',
        'image',
        `${target.kind.toLowerCase()}/${target.name}`,
        ...names.map((name) => `${name}=${params.image}`),
      ),
    };
  },
};

/** Finds other containers with the same image, such as a migration init container. They fail to pull it too. */
function findContainersSharingImage(
  { spec }: Deployment,
  container: string,
): { name: string; keys: (string | number)[] }[] {
  const containers = (['containers', 'initContainers'] as const).flatMap((list) =>
    (spec.template.spec[list] ?? []).map(({ name, image }, index) => ({
      name,
      image,
      keys: ['spec', 'template', 'spec', list, index],
    })),
  );
  const sharedImage = containers.find(({ name }) => name === container)?.image;
  return containers.filter(({ name, image }) => name !== container && image !== undefined && image === sharedImage);
}

/** Whether any revision of the workload used the image in all of these containers. */
const hasRevisionWithImage = (
  names: string[],
  image: string,
  target: Target,
  objects: readonly KubeObject[],
): boolean =>
  objects.some((object) => {
    const replicaSet = object.kind === 'ReplicaSet' ? ReplicaSet.safeParse(object).data : undefined;
    if (replicaSet === undefined || replicaSet.metadata.namespace !== target.namespace) return false;
    if (
      !(replicaSet.metadata.ownerReferences ?? []).some(
        ({ kind, name }) => kind === target.kind && name === target.name,
      )
    )
      return false;
    const { containers, initContainers = [] } = replicaSet.spec.template.spec;
    const matchingNames = [...containers, ...initContainers]
      .filter((item) => item.image === image)
      .map(({ name }) => name);
    return names.every((name) => matchingNames.includes(name));
  });
