import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRegistry, type ImageReference, parseImage } from '../../../../shared/kubernetes/image.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listAllContainers, listItems } from '../../../actions/workloads/workload.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { asRecord, asText } from '../../../evidence/state/parse.ts';
import { askFor, type Fix } from '../fix.ts';
import { listReadyNeighbors, onWorkload, type WorkloadContext } from './workloads.ts';

/** What another image must differ in to avoid a failed pull. */
type Fault = 'image' | 'repository' | 'registry';

/** Another tag does not help if the whole registry or repository is the problem. */
function avoidsFailure({ container: { image: current = '' } }: WorkloadContext, fault: Fault, image: string): boolean {
  if (fault === 'registry') return getRegistry(image) !== getRegistry(current);
  const [before, after] = [parseImage(current), parseImage(image)];
  return (
    before.repository !== after.repository || (fault === 'image' && formatVersion(before) !== formatVersion(after))
  );
}

const formatVersion = ({ tag, digest }: ImageReference): string =>
  `${tag ? `:${tag}` : ''}${digest ? `@${digest}` : ''}` || ':latest';

const isInSameFolder = (a: ImageReference, b: ImageReference): boolean =>
  a.registry === b.registry && a.folder === b.folder;

const listNeighborImages = (context: WorkloadContext): string[] => [
  ...new Set(
    listReadyNeighbors(context)
      .flatMap(listAllContainers)
      .flatMap(({ image }) => image ?? []),
  ),
];

/** Lists the images of ready pods in the namespace and of the nodes. They may belong to anyone. */
const listObservedImages = (context: WorkloadContext): string[] => [
  ...listNeighborImages(context),
  ...listKnown(context.cluster, 'Node', undefined)
    .flatMap(({ status }) => listItems(asRecord(status).images))
    .flatMap(({ names }) => (Array.isArray(names) ? names.map(String) : []))
    .filter((name) => !name.includes('@')),
];

/** The tag or registry of one image says nothing about another. Those that several share are a convention. */
const minSiblings = 2;

/**
 * Combines the name of an image with the registries and tags that ready pods in the namespace use for other images of its
 * folder. Nothing shows that the results exist, so they are only suggestions.
 *
 * @param canMove - Whether the registry may be another one.
 * @returns Each result with the images that it was derived from, the most common first.
 */
function listSiblingVariants(context: WorkloadContext, wrong: ImageReference, canMove: boolean) {
  const siblings = listNeighborImages(context)
    .sort()
    .map((image) => ({ image, ...parseImage(image) }))
    // Docker Official Images have no folder, and nothing else in common.
    .filter(({ repository, folder, baseName }) => repository !== baseName && folder === wrong.folder)
    .filter(({ registry, baseName }) => baseName !== wrong.baseName && (canMove || registry === wrong.registry));
  const variants = siblings.flatMap((sibling) => {
    const name = sibling.name.slice(0, -sibling.baseName.length) + wrong.baseName;
    const versions = new Set([formatVersion(wrong), ...(sibling.tag ? [`:${sibling.tag}`] : [])]);
    return [...versions].map((version) => ({ variant: name + version, sibling }));
  });
  return [...Map.groupBy(variants, ({ variant }) => variant)]
    .map(([image, group]) => ({
      image,
      sources: [...new Map(group.map(({ sibling }) => [sibling.baseName, sibling.image])).values()],
    }))
    .filter(({ sources }) => sources.length >= minSiblings)
    .sort((a, b) => b.sources.length - a.sources.length);
}

/** Asks for an image. It suggests those that the workload's own ready pods run, and no other from another folder. */
export const askForImage = (fault: Fault): Fix => ({
  action: 'workload.set-image',
  derive: onWorkload((context) => {
    const { container, pods, previous } = context;
    const params = { container: container.name };
    const listOwn = (ready: boolean) =>
      pods.filter((pod) => isReady(pod) === ready).flatMap((pod) => findContainer(pod, container.name)?.image ?? []);
    const isUsable = (image: string) => avoidsFailure(context, fault, image) && !listOwn(false).includes(image);
    const own = listOwn(true).filter(isUsable);
    const wrong = parseImage(container.image ?? '');
    const observed = [...new Set(listObservedImages(context))];
    const similar = observed.filter((other) => {
      const found = parseImage(other);
      const isSimilar = found.baseName === wrong.baseName || isEvidentTypo(wrong.baseName, found.baseName);
      return isInSameFolder(found, wrong) && isSimilar && isUsable(other);
    });
    // A registry that an image came from has the right name. If it does not answer now, it is down.
    const isNewRegistry = previous === undefined && !observed.some((other) => getRegistry(other) === wrong.registry);
    const variants =
      similar.length > 0 || previous !== undefined
        ? []
        : listSiblingVariants(context, wrong, isNewRegistry).filter((variant) => isUsable(variant.image));
    const suggestions = [...new Set([...own, ...similar, ...variants.map((variant) => variant.image)])].slice(0, 5);
    const mayBeWrong = fault === 'image' || (fault === 'registry' && isNewRegistry);
    if (!mayBeWrong && suggestions.length === 0) return undefined;
    const examples = variants[0]?.sources.slice(0, minSiblings).join(' and ');
    const source = `. Suggestions use the registry or tag of other ready pods in the namespace, such as ${examples}`;
    return askFor(params, {
      name: 'image',
      description: `The image to run instead of ${container.image}${examples ? source : ''}`,
      suggestions,
    });
  }),
});

const listSecretNames = ({ spec }: Pick<PodTemplate, 'spec'>): string[] =>
  listItems(spec.imagePullSecrets).flatMap(({ name }) => asText(name) ?? []);

/** Asks for a pull secret, and suggests those that ready pods use for the same registry path. */
export const askForPullSecret: Fix = {
  action: 'workload.set-pull-secret',
  derive: onWorkload((context) => {
    const { image: failing = '' } = context.container;
    // Pods also get the pull secrets of their ServiceAccount.
    const tried = [context.template, ...context.pods.filter((pod) => !isReady(pod))].flatMap(listSecretNames);
    const working = listReadyNeighbors(context)
      .filter((pod) =>
        listAllContainers(pod).some(({ image }) => isInSameFolder(parseImage(image), parseImage(failing))),
      )
      .flatMap(listSecretNames)
      .filter((name) => !tried.includes(name));
    return askFor(
      {},
      {
        name: 'name',
        description: `The name of an existing pull secret for ${getRegistry(failing)}`,
        suggestions: [...new Set(working)],
      },
    );
  }),
};
